"""Fixed scripts of requests, with the shapes that the loads of applications have. One request is handled at a
time, so the counts repeat."""
import contextlib
import random
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from brokers import ROOT, Broker, Failure
from counted import Counted, Counts

sys.path.extend([str(ROOT / "compat-tests"), str(ROOT / "protocol/generator")])
from harness.codec import Values, frame, parse
from harness.records import batch_of
from harness.wire import Connection

PARTITIONS, CONSUMERS, VALUE_BYTES = 100, 4, 1024
PRODUCE_VERSION, FETCH_VERSION = 13, 17
Figures = dict[str, float]


def insist(client: Connection, api: str, values: Values, is_ready: Callable[[Values], bool],
           version: int | None = None) -> Values:
    deadline = time.monotonic() + 120
    while not is_ready(answer := client.call(api, values, version)):
        if time.monotonic() > deadline:
            raise Failure(f"{api} has not succeeded: {answer}")
        time.sleep(0.2)
    return answer


@dataclass
class Consumer:
    """Has a session, and always a waiting fetch."""
    client: Connection
    topic_id: object
    offsets: dict[int, int]
    session: int = 0
    epoch: int = 0

    def ask(self, partitions: Sequence[int]) -> None:
        wanted = [{"Partition": one, "FetchOffset": self.offsets[one], "CurrentLeaderEpoch": 0,
                   "PartitionMaxBytes": 1 << 20} for one in partitions]
        request = {"MaxWaitMs": 60_000 if self.epoch else 0, "MinBytes": 1, "SessionId": self.session,
                   "SessionEpoch": self.epoch, "Topics": [{"TopicId": self.topic_id, "Partitions": wanted}]}
        self.client.send(frame("Fetch", FETCH_VERSION, request))
        self.epoch += 1

    def read_to(self, ends: dict[int, int]) -> None:
        while True:
            answer = parse("Fetch", FETCH_VERSION, self.client.receive())
            self.session = answer["SessionId"]
            changed = {one["PartitionIndex"]: one["HighWatermark"] for topic in answer["Responses"]
                       for one in topic["Partitions"] if one["Records"]}
            if answer["ErrorCode"] or not self.session:
                raise Failure(f"a fetch has failed: {answer}")
            self.offsets |= changed
            self.ask(list(changed))
            if all(offset == ends[one] for one, offset in self.offsets.items()):
                return


@dataclass
class Script:
    """Writes to the partitions that the first node leads."""
    stack: contextlib.ExitStack
    broker: Broker
    replicas: list[int]
    ends: dict[int, int] = field(default_factory=lambda: dict.fromkeys(range(PARTITIONS), 0))
    consumers: list[Consumer] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.client = self.connect()
        self.dice = random.Random(1)
        assignments = [{"PartitionIndex": one, "BrokerIds": self.replicas} for one in self.ends]
        topic = {"Name": "counted", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
        self.topic_id = insist(self.client, "CreateTopics", {"Topics": [topic], "TimeoutMs": 100_000},
                               lambda answer: not answer["Topics"][0]["ErrorCode"])["Topics"][0]["TopicId"]
        self.producer = insist(self.client, "InitProducerId", {"TransactionalId": None},
                               lambda answer: not answer["ErrorCode"])["ProducerId"]
        for _ in range(2):
            self.write(PARTITIONS)

    def connect(self) -> Connection:
        return self.stack.enter_context(Connection(self.broker.address, seconds=120))

    def add_consumers(self) -> None:
        for first in range(CONSUMERS):
            offsets = {one: self.ends[one] for one in range(first, PARTITIONS, CONSUMERS)}
            self.consumers.append(consumer := Consumer(self.connect(), self.topic_id, offsets))
            consumer.ask(list(offsets))
            consumer.read_to(self.ends)

    def write(self, count: int) -> int:
        """Sends a record to so many partitions. Returns how many consumers have read some."""
        chosen = sorted(self.dice.sample(range(PARTITIONS), count))
        now_ms = int(time.time() * 1000)
        data = [{"Index": one, "Records": batch_of(VALUE_BYTES, now_ms, self.producer, self.ends[one])}
                for one in chosen]
        request = {"Acks": -1, "TimeoutMs": 100_000,
                   "TopicData": [{"TopicId": self.topic_id, "PartitionData": data}]}
        answer = self.client.call("Produce", request, PRODUCE_VERSION)
        if any(one["ErrorCode"] for one in answer["Responses"][0]["PartitionResponses"]):
            raise Failure(f"a write has failed: {answer}")
        for one in chosen:
            self.ends[one] += 1
        readers = [one for one in self.consumers if not one.offsets.keys().isdisjoint(chosen)]
        for reader in readers:
            reader.read_to(self.ends)
        return len(readers)

    def count(self, nodes: Sequence[Counted], rounds: int, partitions: int) -> tuple[list[Counts], float]:
        """Returns each node's counts for a round, and the fetches of consumers in it."""
        for node in nodes:
            node.take_counts()
        fetches = sum(self.write(partitions) for _ in range(rounds))
        return [{name: value / rounds for name, value in node.take_counts().items()}
                for node in nodes], fetches / rounds


def named(work: str, counts: Counts) -> Figures:
    return {f"{work}: {name}": value for name, value in counts.items()}


def one_node(broker: Broker, rounds: int) -> Figures:
    """At 20,000 records a second, a request of app-100 has 22 partitions."""
    assert isinstance(broker, Counted)
    with broker, contextlib.ExitStack() as stack:
        script = Script(stack, broker, [1])
        (single,), _ = script.count([broker], 4 * rounds, 1)
        (alone,), _ = script.count([broker], rounds, 22)
        script.add_consumers()
        (read,), fetches = script.count([broker], rounds, 22)
    return (named("produce 1", single) | named("produce 22", alone)
            | named("fetch", {name: (read[name] - alone[name]) / fetches for name in read}))


def three_nodes(broker: Broker, rounds: int) -> Figures:
    """At 5,000 records a second, a request of app-cluster-100 has two partitions."""
    assert isinstance(broker, Counted)
    controller = f"1@127.0.0.1:{broker.controller_port}"
    followers = [type(broker)(broker.folder / f"node-{node}", node, controller) for node in (2, 3)]
    with broker, contextlib.ExitStack() as stack:
        for follower in followers:
            stack.enter_context(follower)
        counts, _ = Script(stack, broker, [1, 2, 3]).count([broker, *followers], rounds, 2)
    return named("leader", counts[0]) | named("follower", counts[1])
