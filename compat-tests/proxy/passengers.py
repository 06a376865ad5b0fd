"""Clients of librdkafka that use the three partitions of `orders` while their cluster is switched.

    passengers.py ADDRESS

Each line of input is written in a transaction, and the end of the input ends the program. It prints
`written|read ROLE VALUE`, `failed ROLE WHY`, and `renewed ROLE WHY` for a new transactional producer.
"""
import itertools
import os
import sys
import threading
import time
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def say(event: str, role: str, text: object) -> None:
    os.write(1, f"{event} {role} {text}\n".encode())


def write(address: str, role: str) -> None:
    def report(error: object, record: Any) -> None:
        say("failed" if error else "written", role, error or record.value().decode())

    producer = Producer({"bootstrap.servers": address, "enable.idempotence": role == "idempotent"})
    for number in itertools.count():
        producer.produce("orders", f"librdkafka-{role}-{number}", partition=number % 3, on_delivery=report)
        producer.poll(0)
        time.sleep(0.05)


def read(address: str, role: str) -> None:
    consumer = Consumer({"bootstrap.servers": address, "group.id": f"librdkafka-{role}",
                         "group.protocol": "consumer" if role == "consumer" else "classic",
                         "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500})
    if role == "manual":
        consumer.assign([TopicPartition("orders", index) for index in range(3)])
    else:
        consumer.subscribe(["orders"])
    while True:
        for one in consumer.consume(500, 0.2):
            say("failed" if one.error() else "read", role, one.error() or one.value().decode())


def transactional(address: str) -> Producer:
    producer = Producer({"bootstrap.servers": address, "transactional.id": "librdkafka"})
    producer.init_transactions()
    return producer


def transact(producer: Producer, value: str) -> None:
    producer.begin_transaction()
    producer.produce("orders", value)
    producer.commit_transaction()
    say("written", "transactional", value)


def main() -> None:
    address = sys.argv[1]
    for work, roles in ((write, ["idempotent", "plain"]), (read, ["classic", "consumer", "manual"])):
        for role in roles:
            threading.Thread(target=work, args=[address, role], daemon=True).start()
    producer = transactional(address)
    for line in sys.stdin:
        try:
            transact(producer, line.strip())
        except KafkaException as error:
            say("renewed", "transactional", error)
            producer = transactional(address)
            transact(producer, line.strip())
    os._exit(0)


if __name__ == "__main__":
    main()
