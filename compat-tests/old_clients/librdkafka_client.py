"""Like OldClient.java, with librdkafka (confluent-kafka).

    librdkafka_client.py VERSION ADDRESS TOPIC NAME TOTAL CODEC...

It uses the protocol of VERSION of Kafka or, if that is "current", asks the broker for its versions.
"""
import sys
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

RECORDS = 20


def delivered(error: object, _: object) -> None:
    if error:
        sys.exit(f"not delivered: {error}")


def main() -> None:
    version, address, topic, name, total, *codecs = sys.argv[1:]
    common: dict[str, Any] = {"bootstrap.servers": address}
    if version != "current":
        common.update({"api.version.request": False, "broker.version.fallback": version})
    for codec in codecs:
        producer = Producer({"compression.type": codec, "linger.ms": 50, **common})
        # Old message formats have no headers.
        headers = [("header", b"1")] if version == "current" else None
        for i in range(RECORDS):
            producer.produce(topic, key=f"{name}-{codec}", value=str(i), headers=headers,
                             on_delivery=delivered)
        if producer.flush(20):
            sys.exit(f"no answer for records with {codec}")
    consumer = Consumer({"group.id": name, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                         **common})
    consumer.subscribe([topic])
    for _ in range(int(total)):
        while (record := consumer.poll(1)) is None or record.error():
            pass
        print("read", record.key().decode(), record.value().decode())
    consumer.commit(asynchronous=False)
    print("committed", consumer.committed([TopicPartition(topic, 0)], timeout=10)[0].offset)
    consumer.close()


main()
