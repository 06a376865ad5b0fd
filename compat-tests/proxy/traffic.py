"""Like Traffic.java, with librdkafka or kafka-python.

    traffic.py librdkafka|kafka-python ADDRESS TOPIC
"""
import functools
import itertools
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

PARTITIONS = 3
Send = Callable[[int, int], object]  # partition, number
Read = Callable[[], list[tuple[int, bytes]]]  # returns partitions and values


def say(*words: object) -> None:
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def with_librdkafka(address: str, topic: str) -> tuple[Send, Read]:
    from confluent_kafka import Consumer, Producer  # noqa: PLC0415

    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True})
    consumer = Consumer({"bootstrap.servers": address, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])

    def send(partition: int, number: int) -> None:
        def report(error: object, _: object) -> None:
            say("failed" if error else "written", partition, number)

        producer.produce(topic, str(number), partition=partition, on_delivery=report)
        producer.poll(0)

    def read() -> list[tuple[int, bytes]]:
        return [(one.partition(), one.value()) for one in consumer.consume(500, 0.2) if not one.error()]

    return send, read


def with_kafka_python(address: str, topic: str) -> tuple[Send, Read]:
    from kafka import KafkaConsumer, KafkaProducer  # noqa: PLC0415

    producer = KafkaProducer(bootstrap_servers=address, acks="all")
    consumer = KafkaConsumer(topic, bootstrap_servers=address, group_id=topic, auto_offset_reset="earliest")

    def report(outcome: str, partition: int, number: int, _: Any) -> None:
        say(outcome, partition, number)

    def send(partition: int, number: int) -> None:
        sent = producer.send(topic, str(number).encode(), partition=partition)
        sent.add_callback(functools.partial(report, "written", partition, number))
        sent.add_errback(functools.partial(report, "failed", partition, number))

    return send, lambda: [(one.partition, one.value) for some in consumer.poll(200).values() for one in some]


def main() -> None:
    library, address, topic = sys.argv[1:]
    send, read = (with_librdkafka if library == "librdkafka" else with_kafka_python)(address, topic)

    def write_all() -> None:
        for number in itertools.count():
            for partition in range(PARTITIONS):
                send(partition, number)
            time.sleep(0.1)

    def read_all() -> None:
        while True:
            for partition, value in read():
                say("read", partition, int(value))

    for work in (write_all, read_all):
        threading.Thread(target=work, daemon=True).start()
    sys.stdin.read()


if __name__ == "__main__":
    main()
