"""Writes, reads and searches many megabytes of a tiered topic on one node, with little CPU."""
import struct
import time
from collections.abc import Callable

from faults.batches import encode
from harness.calls import ask
from harness.codec import Values
from harness.waiting import eventually
from harness.wire import Connection

VALUE_BYTES = 300_000  # The size of a download is no multiple of it.
TIME_MS = 1_000_000
LATEST, LOCAL_START = -1, -4


class BulkTopic:
    """Each batch has one record. Those of the second half have a later time."""

    def __init__(self, address: str, name: str, partitions: int, segment_bytes: int = 128_000_000) -> None:
        self.address, self.name, self.partitions = address, name, range(partitions)
        self.end = self.middle = self.written_bytes = 0
        self.aborted: set[int] = set()  # the first offsets that read() has got
        configs = {"segment.bytes": segment_bytes, "retention.ms": -1, "file.delete.delay.ms": 0}
        topic = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1,
                 "Configs": [{"Name": key, "Value": str(value)} for key, value in configs.items()]}
        assert ask(address, "CreateTopics", {"Topics": [topic]}, seconds=60)["Topics"][0]["ErrorCode"] == 0
        self.wait_offsets(LATEST)

    def offsets(self, time_ms: int, timeout_ms: int = 30_000) -> list[int]:
        """Has -1 for a partition with an error."""
        wanted = [{"PartitionIndex": one, "Timestamp": time_ms} for one in self.partitions]
        request = {"ReplicaId": -1, "TimeoutMs": timeout_ms,
                   "Topics": [{"Name": self.name, "Partitions": wanted}]}
        answer = ask(self.address, "ListOffsets", request, 10, 40)
        return [one["Offset"] for one in answer["Topics"][0]["Partitions"]]

    def search_middle(self, timeout_ms: int = 30_000) -> int:
        """Returns the number of partitions with the right answer."""
        return self.offsets(TIME_MS + 1, timeout_ms).count(self.middle)

    def wait_offsets(self, kind: int) -> None:
        eventually(f"ListOffsets {kind} gives the end", lambda: set(self.offsets(kind)) == {self.end}, 300)

    def append(self, batch: bytes, transaction: str | None = None) -> None:
        data = [{"Index": one, "Records": batch} for one in self.partitions]
        for at in range(0, len(data), 4):
            request = {"Acks": -1, "TimeoutMs": 30_000, "TransactionalId": transaction,
                       "TopicData": [{"Name": self.name, "PartitionData": data[at:at + 4]}]}
            answer = ask(self.address, "Produce", request, 12, 40)
            assert not any(one["ErrorCode"] for one in answer["Responses"][0]["PartitionResponses"]), answer
        self.end += 1
        self.written_bytes += len(batch) * len(data)

    def write(self, batches: int, aborts: bool = False) -> None:
        """With `aborts`, small batches of one aborted transaction lie between them."""
        producer: Values = {}

        def has_producer() -> bool:
            request = {"TransactionalId": self.name, "TransactionTimeoutMs": 600_000}
            ask(self.address, "FindCoordinator", {"Key": self.name, "KeyType": 1}, 3)
            answer = ask(self.address, "InitProducerId", request, 4)
            producer.update({key: answer[key] for key in ("ProducerId", "ProducerEpoch")})
            return not answer["ErrorCode"]
        if aborts:
            eventually("the producer has an id", has_producer)
        halves = [encode([bytes(VALUE_BYTES)], time_ms=TIME_MS + half) for half in (0, 1)]
        for number in range(batches):
            if aborts:
                self.append(encode([b"aborted"], producer["ProducerId"], producer["ProducerEpoch"], number,
                                   attributes=0x10, time_ms=TIME_MS), self.name)
            if number == batches // 2:
                self.middle = self.end
            self.append(halves[number >= batches // 2])
        if aborts:
            ending = {"TransactionalId": self.name, "Committed": False, **producer}
            assert ask(self.address, "EndTxn", ending, 5)["ErrorCode"] == 0
            self.end += 1
            self.wait_offsets(LATEST)

    def offload(self) -> None:
        """Waits until only the store has the records."""
        configs = [{"Name": "remote.storage.enable", "Value": "true"},
                   {"Name": "local.retention.ms", "Value": "1"}]
        request = {"Resources": [{"ResourceType": 2, "ResourceName": self.name, "Configs": configs}]}
        assert ask(self.address, "IncrementalAlterConfigs", request)["Responses"][0]["ErrorCode"] == 0
        self.wait_offsets(LOCAL_START)

    def read(self, process: Callable[[int], object] = lambda _: None) -> None:
        """Fetches all with the sizes of Kafka's consumer. `process` gets the size of each response."""
        offsets, deadline = dict.fromkeys(self.partitions, 0), time.monotonic() + 180
        with Connection(self.address) as connection:
            while offsets:
                assert time.monotonic() < deadline, f"the consumer stalls at {offsets}"
                wanted = [{"Partition": one, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
                          for one, offset in offsets.items()]
                request = {"ReplicaId": -1, "MaxWaitMs": 500, "MinBytes": 1, "MaxBytes": 50 << 20,
                           "IsolationLevel": 1, "Topics": [{"Topic": self.name, "Partitions": wanted}]}
                parts = connection.call("Fetch", request, 12)["Responses"][0]["Partitions"]
                for part in parts:
                    assert part["ErrorCode"] == 0, part
                    self.aborted |= {one["FirstOffset"] for one in part["AbortedTransactions"] or []}
                    number, records = part["PartitionIndex"], part["Records"]
                    if records and (offset := offset_after(records, offsets.pop(number))) < self.end:
                        offsets[number] = offset
                if offsets:
                    process(sum(len(part["Records"] or b"") for part in parts))


def offset_after(records: bytes, offset: int) -> int:
    """The batches must begin at `offset`, and have no gaps."""
    position = 0
    while position < len(records):
        base, length = struct.unpack_from(">qi", records, position)
        assert base == offset, f"offset {base} comes in place of {offset}"
        position, offset = position + 12 + length, offset + 1
    return offset
