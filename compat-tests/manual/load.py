"""An idempotent producer and a group, which use the topic `orders` until SIGTERM and then check it.

The argument has the bootstrap servers. The file `load-count` has the number of consumed records.
"""
import signal
import sys
import threading
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.waiting import wait

Records = dict[tuple[int, int], int]  # the values by partition and offset


def consumer_of(servers: str, group: str) -> Any:
    return Consumer({"bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest"})


def read_into(records: Records, consumer: Any) -> int:
    for record in consumer.consume(1000, 0.05):
        if not record.error():
            value = int(record.value())
            assert records.setdefault((record.partition(), record.offset()), value) == value
    return len(records)


def main(servers: str) -> None:
    ends = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ends.set())
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    idle, member = consumer_of(servers, "idle"), consumer_of(servers, "billing")
    member.subscribe(["orders"])
    wait("the group has partitions", lambda: (member.poll(0.05), member.assignment())[1])
    idle.commit(offsets=[TopicPartition("orders", 0, 7)], asynchronous=False)
    idle.close()

    sent = 0
    errors: list[object] = []  # None for each acknowledgment
    seen: Records = {}
    while not ends.is_set():
        for _ in range(10):
            producer.produce("orders", f"{sent:200}", str(sent),
                             on_delivery=lambda error, _: errors.append(error))
            sent += 1
        producer.poll(0)
        Path("load-next").write_text(str(read_into(seen, member)))
        Path("load-next").replace("load-count")
    producer.flush(30)
    assert errors == [None] * sent, f"{len(errors)} results of {sent} writes: {set(map(str, errors))}"
    wait("the group has all records", lambda: read_into(seen, member) >= sent, pause=0)
    member.close()
    assert sorted(seen.values()) == list(range(sent)), "records are lost or doubled"
    assert sorted(seen) == sorted(seen, key=lambda place: (place[0], seen[place])), "records are out of order"

    partitions = [TopicPartition("orders", number, 0) for number in {number for number, _ in seen}]
    assert sum(one.offset for one in consumer_of(servers, "billing").committed(partitions, 30)) == sent
    reader = consumer_of(servers, "idle")
    assert reader.committed([TopicPartition("orders", 0)], 30)[0].offset == 7
    reader.assign(partitions)
    stored: Records = {}
    wait("the topic still has all records", lambda: read_into(stored, reader) >= sent, pause=0)
    reader.close()
    assert stored == seen
    print(f"Checked {sent} records.")


if __name__ == "__main__":
    main(sys.argv[1])
