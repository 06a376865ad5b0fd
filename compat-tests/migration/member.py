"""A group member with librdkafka (confluent-kafka's wheel); group.py describes its output.

    member.py ADDRESS GROUP TOPIC classic|consumer ASSIGNOR [KEY=VALUE]...
"""
import sys
import threading
import time
from typing import Any

from confluent_kafka import Consumer, KafkaException, TopicPartition


def say(*words: object) -> None:
    print(time.time_ns() // 1000, *words, flush=True)


def settings(address: str, group: str, protocol: str, assignor: str) -> dict[str, Any]:
    chosen = {"bootstrap.servers": address, "group.id": group, "group.protocol": protocol,
              "auto.offset.reset": "earliest", "enable.auto.commit": False, "reconnect.backoff.max.ms": 200,
              "fetch.wait.max.ms": 50}
    if protocol == "classic":
        chosen.update({"partition.assignment.strategy": assignor, "heartbeat.interval.ms": 500})
    return chosen


def stop_at_the_end_of_input(stopping: threading.Event) -> None:
    sys.stdin.read()
    stopping.set()


def commit(consumer: Consumer, topic: str, next_offsets: dict[int, int]) -> None:
    try:
        done = consumer.commit(offsets=[TopicPartition(topic, *one) for one in next_offsets.items()],
                               asynchronous=False)
    except KafkaException as refused:
        say("refused", refused.args[0].name())
        return
    for one in done:
        if one.error is None:
            say("committed", one.partition, one.offset)
        else:
            say("refused", one.error.name())


def main() -> None:
    address, group, topic, protocol, assignor, *login = sys.argv[1:]
    stopping = threading.Event()
    threading.Thread(target=stop_at_the_end_of_input, args=[stopping], daemon=True).start()
    chosen = settings(address, group, protocol, assignor) | dict(one.split("=", 1) for one in login)
    consumer = Consumer(chosen)
    consumer.subscribe([topic])
    assigned = None
    while not stopping.is_set():
        records = consumer.consume(num_messages=100, timeout=0.1)
        now = sorted(one.partition for one in consumer.assignment())
        if now != assigned:
            assigned = now
            say("assigned", *assigned)
        next_offsets = {}
        for record in records:
            if record.error() is None:
                say("read", record.partition(), record.offset(), record.value().decode())
                next_offsets[record.partition()] = record.offset() + 1
            else:
                say("told", record.error().name())
        if next_offsets:
            commit(consumer, topic, next_offsets)
    consumer.close()
    say("left")


if __name__ == "__main__":
    main()
