"""A partition of a tiered topic, and what a test has written to it. Ten records fill a segment."""
import time
import uuid
from collections import Counter
from pathlib import Path
from typing import Self

from confluent_kafka import Consumer, KafkaError, TopicPartition

from faults.batches import Batch, encode, split
from harness.broker import Broker, Settings
from harness.calls import ask, partitions
from harness.codec import Values
from harness.layouts import Service
from harness.waiting import eventually
from tiered.stores import KafkaFolder, Store, tiering

END, START, LARGEST_TIME, LOCAL_START, LAST_COPIED, NEXT_TO_COPY = range(-1, -7, -1)
PASSING = (3, 5, 6, 9, 19, 78, 100)  # the errors of a leader that is not ready
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": 1, "internal.segment.bytes": 5000,
          "index.interval.bytes": 1000, "file.delete.delay.ms": 0}


def value_at(offset: int) -> bytes:
    return f"{offset:09} ".encode() * 40


SEGMENT_BYTES = 5 * len(encode([value_at(0)] * 2))


def settings_for(layout: str, store: Store) -> Settings:
    nodes = 1 if layout in ("one", "tenant", "kafka") else 3
    return {**tiering(nodes), **store.settings, "auto.create.topics.enable": "false",
            "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
            "share.coordinator.state.topic.num.partitions": 1, "share.coordinator.state.topic.min.isr": 1,
            "share.coordinator.state.topic.replication.factor": nodes, "log.cleaner.backoff.ms": 100,
            "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 300}


class Log:
    def __init__(self, service: Service, store: Store, name: str = "", partition: int = 0) -> None:
        self.service, self.store, self.partition = service, store, partition
        self.name = name or f"test-{uuid.uuid4().hex[:10]}"
        self.written: dict[int, bytes] = {}  # by offset
        self.first_ms = int(time.time() * 1000) - 10 * 3_600_000

    @property
    def address(self) -> str:
        return next(node.address for node in self.service.brokers if node.runs())

    def try_create(self, configs: Settings, count: int = 1) -> int:
        """Returns the error code."""
        wanted = {"Name": self.name, "NumPartitions": count, "ReplicationFactor": len(self.service.brokers),
                  "Configs": [{"Name": key, "Value": str(one)} for key, one in {**TIERED, **configs}.items()]}
        return int(ask(self.address, "CreateTopics", {"Topics": [wanted]})["Topics"][0]["ErrorCode"])

    def create(self, configs: Settings | None = None, count: int = 1) -> Self:
        assert self.try_create(configs or {}, count) == 0
        return self

    def try_alter(self, configs: Settings, kind: int = 2) -> int:
        """Returns the error code. The kind 32 is the group with the topic's name."""
        resource = {"ResourceType": kind, "ResourceName": self.name,
                    "Configs": [{"Name": key, "Value": str(value)} for key, value in configs.items()]}
        answer = ask(self.address, "IncrementalAlterConfigs", {"Resources": [resource]})
        return int(answer["Responses"][0]["ErrorCode"])

    def alter(self, configs: Settings) -> None:
        assert self.try_alter(configs) == 0

    def delete(self) -> None:
        answer = ask(self.address, "DeleteTopics", {"TopicNames": [self.name], "TimeoutMs": 9000}, 5)
        assert answer["Responses"][0]["ErrorCode"] == 0

    def state(self) -> Values:
        return partitions(self.address)[self.name, self.partition]

    def leader(self) -> Broker:
        """Raises KeyError without one."""
        return dict(enumerate(self.service.brokers, 1))[self.state()["LeaderId"]]

    def follower(self) -> Broker:
        return next(node for node in self.service.brokers if node is not self.leader())

    def wait_in_sync(self) -> None:
        eventually("all are in sync", lambda: len(self.state()["IsrNodes"]) == len(self.service.brokers))

    def elect(self, node: Broker) -> None:
        """Moves the leadership while all nodes run."""
        eventually("a restarted node answers", self.state)
        ids = sorted(self.state()["ReplicaNodes"], key=lambda one: one != node.settings["node.id"])
        order = {"Name": self.name, "Partitions": [{"PartitionIndex": self.partition, "Replicas": ids}]}
        election = {"TopicPartitions": [{"Topic": self.name, "Partitions": [self.partition]}]}

        def leads() -> bool:
            ask(self.address, "AlterPartitionReassignments", {"Topics": [order]}, 0)
            ask(self.address, "ElectLeaders", election)
            return all(partitions(one)[self.name, self.partition]["LeaderId"] == ids[0]
                       for one in self.service.addresses)
        eventually("the node leads", leads)

    def ask_leader(self, api: str, values: Values, version: int | None = None) -> Values:
        """Returns the partition's part of the response, as soon as a leader is ready."""
        found: Values = {}

        def is_answered() -> bool:
            answer = ask(self.leader().address, api, values, version, 35)
            topic = (answer.get("Topics") or answer["Responses"])[0]
            found.update((topic.get("Partitions") or topic["PartitionResponses"])[0])
            return found["ErrorCode"] not in PASSING
        eventually(f"the leader answers {api}", is_answered)
        return found

    def time_at(self, offset: int) -> int:
        """A record is a minute younger than the one before, but the two of a batch have the same time."""
        return self.first_ms + offset // 2 * 120_000

    def append(self, batch: bytes) -> Values:
        topics = [{"Name": self.name, "PartitionData": [{"Index": self.partition, "Records": batch}]}]
        return self.ask_leader("Produce", {"Acks": -1, "TimeoutMs": 30_000, "TopicData": topics}, 9)

    def write(self, count: int) -> Self:
        """`count` is even."""
        end = self.offset(END)
        for offset in range(end, end + count, 2):
            values = {at: value_at(at) for at in (offset, offset + 1)}
            answer = self.append(encode(list(values.values()), time_ms=self.time_at(offset)))
            assert (answer["ErrorCode"], answer["BaseOffset"]) == (0, offset), answer
            self.written |= values
        return self

    def list_offsets(self, time_ms: int, version: int = 11, timeout_ms: int = 30_000) -> Values:
        topic = {"Name": self.name, "Partitions": [{"PartitionIndex": self.partition, "Timestamp": time_ms}]}
        request = {"ReplicaId": -1, "Topics": [topic], "TimeoutMs": timeout_ms}
        return self.ask_leader("ListOffsets", request, version)

    def offset(self, time_ms: int) -> int:
        answer = self.list_offsets(time_ms)
        assert answer["ErrorCode"] == 0, answer
        return int(answer["Offset"])

    def wait_offset(self, kind: int, offset: int) -> None:
        eventually(f"ListOffsets {kind} gives {offset}", lambda: self.offset(kind) == offset)

    def delete_before(self, offset: int) -> None:
        topics = [{"Name": self.name, "Partitions": [{"PartitionIndex": self.partition, "Offset": offset}]}]
        answer = self.ask_leader("DeleteRecords", {"Topics": topics, "TimeoutMs": 30_000})
        assert (answer["ErrorCode"], answer["LowWatermark"]) == (0, offset), answer

    def fetch(self, offset: int, most_bytes: int = 1 << 20, wait_ms: int = 500) -> Values:
        wanted = {"Partition": self.partition, "FetchOffset": offset, "PartitionMaxBytes": most_bytes}
        return self.ask_leader("Fetch", {"ReplicaId": -1, "MaxWaitMs": wait_ms, "MinBytes": 1,
                                         "Topics": [{"Topic": self.name, "Partitions": [wanted]}]}, 12)

    def batches(self, offset: int, most_bytes: int = 1 << 20) -> list[Batch]:
        """Those of the first response that has any."""
        found: list[Batch] = []

        def has_some() -> bool:
            answer = self.fetch(offset, most_bytes)
            assert answer["ErrorCode"] == 0, answer
            found.extend(split(answer["Records"] or b""))
            return bool(found)
        eventually(f"a fetch of offset {offset} has records", has_some)
        return found

    def consume(self, offset: int = START, isolation: str = "read_committed") -> list[tuple[int, bytes]]:
        """What librdkafka reads up to the end. Any error fails."""
        consumer = Consumer({"bootstrap.servers": self.address, "group.id": "reader", "check.crcs": True,
                             "enable.auto.commit": False, "enable.partition.eof": True, "log_level": 0,
                             "auto.offset.reset": "error", "isolation.level": isolation,
                             "fetch.wait.max.ms": 50})
        found: list[tuple[int, bytes]] = []
        try:
            consumer.assign([TopicPartition(self.name, self.partition, offset)])
            while (record := consumer.poll(40)) is not None and not record.error():
                found.append((record.offset(), record.value()))
            assert record is not None, f"the consumer stalls after {len(found)} records"
            assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
        finally:
            consumer.close()
        return found

    def check(self, start: int = 0) -> None:
        """The log begins at `start`, and has exactly what was written from there on."""
        assert (found := self.offset(START)) == start, f"the log starts at {found}, not at {start}"
        read = self.consume()
        assert read == [one for one in self.written.items() if one[0] >= start], [at for at, _ in read]

    def directory(self, node: Broker) -> Path:
        return node.data / f"{self.name}-{self.partition}"

    def local(self, node: Broker) -> list[int]:
        """The first offsets of the node's segments."""
        return sorted(int(file.stem) for file in self.directory(node).glob("*.log"))

    def remote(self) -> list[int]:
        """The same for the store."""
        keys = self.store.objects(self.name)
        return sorted(int(Path(key).name[:20]) for key in keys if key.endswith(".log"))

    def offloaded(self) -> Self:
        """Waits until no running replica has a segment that ends before the leader's active one."""
        def is_done() -> bool:
            active = max(self.local(self.leader()), default=0)
            replicas = self.state()["ReplicaNodes"]
            return all(sum(base <= active for base in self.local(node)) == 1
                       for at, node in enumerate(self.service.brokers, 1) if at in replicas and node.runs())
        eventually("the closed segments leave the disks", is_done)
        return self

    def segment_objects(self, store: Store) -> list[str]:
        """Leaves out the state of the log, which a broker writes some time after a segment."""
        return [key for key in store.objects(self.name) if "log-state.json" not in key]

    def wait_remote(self, *offsets: int) -> None:
        """Waits until the store has these segments, each once, and no parts of others."""
        def is_tidy() -> bool:
            keys = [Path(key) for key in self.segment_objects(self.store)]
            parts = Counter(key.stem for key in keys)
            return (sorted(int(stem[:20]) for stem in parts) == list(offsets)
                    and (isinstance(self.store, KafkaFolder) or set(parts.values()) <= {3}))
        try:
            eventually(f"the store has just the segments {offsets}", is_tidy)
        except AssertionError as error:
            error.add_note("\n".join(self.store.objects(self.name)))
            raise

    def wait_gone(self) -> None:
        eventually("the store has nothing of the topic", lambda: not self.store.objects(self.name))
