"""librdkafka on the host, as the client of a container."""
import contextlib
import time
import uuid
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer
from confluent_kafka.admin import AdminClient

from harness.waiting import wait

TOPIC = "drop-in"


def topics_of(address: str, seconds: float = 15) -> dict[str, Any]:
    """Waits until a broker answers."""
    answers = []

    def is_answered() -> bool:
        with contextlib.suppress(KafkaException):
            answers.append(AdminClient({"bootstrap.servers": address, "log_level": 0}).list_topics(timeout=1))
        return bool(answers)

    wait(f"a broker answers at {address}", is_answered, seconds, 0.05)
    return dict(answers[0].topics)


def produce(address: str, value: bytes) -> None:
    producer = Producer({"bootstrap.servers": address, "message.timeout.ms": 10000})
    errors: list[object] = []
    producer.produce(TOPIC, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush(15)
    assert errors == [None], f"not delivered: {errors}"


def consume(address: str, count: int) -> list[bytes]:
    consumer = Consumer({"bootstrap.servers": address, "group.id": str(uuid.uuid4()),
                         "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    values: list[bytes] = []
    end = time.monotonic() + 20
    while len(values) < count and time.monotonic() < end:
        message = consumer.poll(0.5)
        if message and not message.error():
            values.append(message.value())
    consumer.close()
    return values
