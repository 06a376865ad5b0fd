"""Writes records, transactions and group offsets to many partitions, and checks each replica."""
import itertools
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from faults import requests
from faults.batches import TRANSACTIONAL, Batch, difference, encode, stored
from faults.requests import accepted, retried
from harness import calls
from harness.broker import Broker, Settings
from harness.codec import Values
from harness.waiting import eventually

KEPT, COMPACTED, OFFSETS, STATES = "kept", "compacted", "__consumer_offsets", "__transaction_state"
DAY_MS = 86_400_000
START = 2  # DeleteRecords removes the offsets of KEPT below this one.
SMALL: Settings = {"internal.segment.bytes": 1024, "index.interval.bytes": 100, "segment.index.bytes": 1024}
# Retention and compaction run all the time. No record is a day old and no key repeats, so they may remove
# only aborted records. The internal topics are not compacted, so that their replicas can be compared.
TOPICS: dict[str, Settings] = {
    KEPT: {**SMALL, "retention.ms": DAY_MS},
    COMPACTED: {**SMALL, "retention.ms": DAY_MS, "cleanup.policy": "compact,delete",
                "min.cleanable.dirty.ratio": 0.01},
    OFFSETS: {**SMALL, "cleanup.policy": "compact", "min.compaction.lag.ms": DAY_MS},
    STATES: {**SMALL, "cleanup.policy": "compact", "min.compaction.lag.ms": DAY_MS},
}
Partition = tuple[str, int]


def ledger_settings(partitions: int) -> Settings:
    """Returns the settings that the nodes of a Ledger need."""
    return {"offsets.topic.num.partitions": partitions, "transaction.state.log.num.partitions": partitions,
            "log.retention.check.interval.ms": 200, "log.cleaner.backoff.ms": 200,
            "replica.high.watermark.checkpoint.interval.ms": 500,
            "log.flush.offset.checkpoint.interval.ms": 500, "auto.leader.rebalance.enable": "false"}


def name_in(partition: int, partitions: int, prefix: str) -> str:
    """Returns a group id or transactional id that belongs to this partition of its internal topic."""
    def partition_of(name: str) -> int:
        code = 0
        for letter in name:
            code = (code * 31 + ord(letter)) & 0xFFFFFFFF
        return min(code, (1 << 32) - code) % partitions

    names = (f"{prefix}-{number}" for number in itertools.count())
    return next(name for name in names if partition_of(name) == partition)


def aborted_in(values: Mapping[int, bytes]) -> list[int]:
    return [offset for offset, value in values.items() if value.startswith(b"aborted")]


def read(address: str, topic: str, starts: Mapping[int, int]) -> dict[int, dict[int, bytes]]:
    """Reads partitions from one replica until their end, an error or damage."""
    values: dict[int, dict[int, bytes]] = {index: {} for index in starts}
    positions = dict(starts)
    while positions:
        for index, answer in requests.fetch(address, topic, positions).items():
            values[index] |= {offset: value for batch in requests.committed_batches(answer)
                              for offset, _, value in batch.records()}
            batches = answer["Batches"]
            if batches and all(map(Batch.is_sound, batches)) and batches[-1].next_offset > positions[index]:
                positions[index] = batches[-1].next_offset
            else:
                del positions[index]
    return values


class Producer:
    """An idempotent producer, which uses the old transaction protocol if it has a name."""

    def __init__(self, ledger: Ledger, name: str | None) -> None:
        self.ledger = ledger
        self.name = name
        self.sequence = 0
        answer = retried("a producer id is given", lambda: accepted(
            self.ask("InitProducerId", {"TransactionalId": name, "TransactionTimeoutMs": 900_000})))
        self.id, self.epoch = answer["ProducerId"], answer["ProducerEpoch"]
        self.identity = {"TransactionalId": name, "ProducerId": self.id, "ProducerEpoch": self.epoch}
        self.state = "Empty"

    def ask(self, api: str, values: Values, version: int = 3) -> Values:
        address = self.ledger.coordinator(self.name, 1) if self.name else self.ledger.address()
        return calls.ask(address, api, values, version)

    def add(self, partitions: Sequence[int]) -> None:
        request = {f"V3AndBelow{key}": value for key, value in self.identity.items()}
        request["V3AndBelowTopics"] = [{"Name": topic, "Partitions": partitions}
                                       for topic in (KEPT, COMPACTED)]
        retried("partitions join a transaction", lambda: [
            accepted({"ErrorCode": one["PartitionErrorCode"]})
            for topic in self.ask("AddPartitionsToTxn", request)["ResultsByTopicV3AndBelow"]
            for one in topic["ResultsByPartition"]])
        self.state = "Ongoing"

    def add_offset(self, group: str, offset: int) -> None:
        request = {**self.identity, "GroupId": group}
        retried("a group joins a transaction", lambda: accepted(self.ask("AddOffsetsToTxn", request)))
        request["Topics"] = [{"Name": KEPT, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]
        retried("a transaction takes an offset", lambda: accepted(calls.ask(
            self.ledger.coordinator(group, 0), "TxnOffsetCommit", request, 3)["Topics"][0]["Partitions"][0]))

    def end(self, commits: bool) -> None:
        request = {**self.identity, "Committed": commits}
        retried("a transaction ends", lambda: accepted(self.ask("EndTxn", request)))
        self.state = "CompleteCommit" if commits else "CompleteAbort"

    def is_known(self) -> bool:
        found = self.ask("DescribeTransactions", {"TransactionalIds": [self.name]}, 0)["TransactionStates"][0]
        return (found["ProducerId"], found["ProducerEpoch"], found["TransactionState"]) == (
            self.id, self.epoch, self.state)


class Ledger:
    """The four TOPICS, each with one partition for each list of replicas, and what was acknowledged in them.
    Each partition of the internal topics has its own groups and its own transactional id."""

    def __init__(self, nodes: Sequence[Broker], replicas: Sequence[Sequence[int]]) -> None:
        self.nodes = nodes
        self.indexes = range(len(replicas))
        for topic, settings in TOPICS.items():
            requests.create(self.address(), topic, replicas, settings)
        requests.create(self.address(), "expiring", replicas[:1], {"retention.ms": DAY_MS})
        self.numbers = itertools.count(1)
        self.acknowledged: dict[Partition, dict[int, bytes]] = defaultdict(dict)
        self.offsets: dict[str, int] = {}
        self.times: list[tuple[int, dict[int, int]]] = []  # A time has one offset in each partition of KEPT.
        self.exposed: dict[Partition, str] = {}  # Aborted and skipped records count even if shown once.
        self.plain = Producer(self, None)
        self.owners = [Producer(self, name_in(index, len(replicas), "owner")) for index in self.indexes]
        self.wide = Producer(self, "wide")
        self.send(self.plain, "plain")
        self.last = self.send(self.plain, "plain")
        for index in self.indexes:
            retried("records are deleted", partial(self.delete_start, index))
            self.acknowledged[KEPT, index] = {offset: value for offset, value
                                              in self.acknowledged[KEPT, index].items() if offset >= START}
        self.times.clear()

    def address(self) -> str:
        return next(node.address for node in self.nodes if node.runs())

    def coordinator(self, name: str, kind: int) -> str:
        found = accepted(calls.ask(self.address(), "FindCoordinator", {"Key": name, "KeyType": kind}, 3))
        return f"{found['Host']}:{found['Port']}"

    def leaders(self, topic: str) -> dict[int, str]:
        """Returns the address of the leader of each partition."""
        answer = calls.ask(self.address(), "Metadata", {"Topics": [{"Name": topic}]})
        brokers = {one["NodeId"]: f"{one['Host']}:{one['Port']}" for one in answer["Brokers"]}
        return {one["PartitionIndex"]: brokers[one["LeaderId"]]
                for one in accepted(answer["Topics"][0])["Partitions"]}

    def delete_start(self, index: int) -> None:
        requests.delete_records(self.leaders(KEPT)[index], KEPT, START, index)

    def produce(self, topic: str, batch: bytes, transaction: str | None = None) -> dict[int, int]:
        """Sends the batch to all partitions, and returns its offset in each."""
        offsets: dict[int, int] = {}

        def send_rest() -> None:
            leaders = {index: one for index, one in self.leaders(topic).items() if index not in offsets}
            results: dict[int, Values] = {}
            for address in set(leaders.values()):
                batches = {index: batch for index, one in leaders.items() if one == address}
                results |= requests.produce(address, topic, batches, transaction)
            offsets.update({index: one["BaseOffset"] for index, one in results.items()
                            if not one["ErrorCode"]})
            for result in results.values():
                accepted(result)

        retried(f"{topic} takes a batch", send_rest)
        return offsets

    def send(self, producer: Producer, kind: str) -> tuple[bytes, dict[int, int]]:
        """Writes two records to all partitions of both topics. Returns the batch and its offsets in KEPT."""
        values = [f"{kind}-{next(self.numbers)}".encode() for _ in range(2)]
        time_ms = max([int(time.time() * 1000), *(known + 1 for known, _ in self.times[-1:])])
        batch = encode(values, producer.id, producer.epoch, producer.sequence,
                       TRANSACTIONAL if producer.name else 0, time_ms)
        producer.sequence += len(values)
        for topic in (COMPACTED, KEPT):
            offsets = self.produce(topic, batch, producer.name)
            for index, offset in offsets.items() if kind != "aborted" else ():
                self.acknowledged[topic, index] |= dict(enumerate(values, offset))
        self.times.append((time_ms, offsets))
        return batch, offsets

    def write(self, rounds: int = 2) -> None:
        """Each round writes plain, committed and aborted records, which fill most of a segment."""
        for _ in range(rounds):
            for commits in (True, False):
                self.wide.add(self.indexes)
                self.send(self.wide, "committed" if commits else "aborted")
                self.last = self.send(self.plain, "plain")
                self.wide.end(commits)
            self.commit_offsets()

    def commit_offsets(self) -> None:
        """Uses new groups each time, so that no later commit hides a lost one."""
        number = next(self.numbers)
        groups = [name_in(index, len(self.indexes), f"group-{number}") for index in self.indexes]
        for commits in (True, False):
            for owner, group in zip(self.owners, groups, strict=True):
                owner.add_offset(group, number if commits else 0)
                owner.end(commits)
        self.offsets |= dict.fromkeys(groups, number)

    def leave_open(self) -> None:
        """Begins a transaction that resume() aborts."""
        self.wide.add(self.indexes)
        self.send(self.wide, "aborted")
        self.last = self.send(self.plain, "plain")

    def resume(self) -> None:
        """Checks that the leaders know the producers, and ends the open transaction."""
        batch, offsets = self.last
        assert self.produce(KEPT, batch) == offsets, "a batch that is sent again is stored again"
        self.wide.end(False)

    def batches(self, node: Broker) -> dict[Partition, list[Batch]]:
        """Returns what this node stores in the topics that compaction does not change."""
        return {(topic, index): [batch for batch in stored(node.data / f"{topic}-{index}")
                                 if topic != KEPT or batch.next_offset > START]
                for topic in (KEPT, OFFSETS, STATES) for index in self.indexes}

    def faults_of(self, node: Broker) -> Iterator[tuple[Partition, str]]:
        """Yields what this replica serves wrongly."""
        for topic, start in ((KEPT, START), (COMPACTED, 0)):
            for index, values in read(node.address, topic, dict.fromkeys(self.indexes, start)).items():
                if aborted := aborted_in(values):
                    self.exposed[topic, index] = f"{node.folder.name} has shown the aborted offsets {aborted}"
                elif wrong := values.items() ^ self.acknowledged[topic, index].items():
                    absent = sorted(offset for offset, _ in wrong)
                    if not values.keys() & absent and absent[0] < max(values, default=0):
                        self.exposed[topic, index] = f"{node.folder.name} has skipped offset {absent[0]}"
                    yield (topic, index), f"lacks or adds the offsets {absent}"
        for index, offset in requests.offsets_at(node.address, KEPT, dict.fromkeys(self.indexes, -2)).items():
            if offset != START:
                yield (KEPT, index), f"starts at offset {offset}"
        # These look-ups use each entry of the indexes.
        for time_ms, offsets in self.times:
            found = requests.offsets_at(node.address, KEPT, dict.fromkeys(self.indexes, time_ms))
            for index, answer in requests.fetch(node.address, KEPT, offsets).items():
                # The marker of a transaction can have the same time as the next batch.
                if not offsets[index] - 1 <= found[index] <= offsets[index]:
                    yield (KEPT, index), f"finds offset {found[index]} for the time of {offsets[index]}"
                if [batch.offset for batch in answer["Batches"][:1]] != [offsets[index]]:
                    yield (KEPT, index), f"serves {answer['Batches'][:1]} for offset {offsets[index]}"

    def faults(self, before: Mapping[Partition, list[Batch]]) -> Iterator[tuple[Partition, str]]:
        """Yields what is wrong now. All replicas must be equal and begin with the batches of `before`."""
        first = self.batches(self.nodes[0])
        for node in self.nodes:
            for partition, batches in self.batches(node).items():
                old = before.get(partition, [])
                if text := difference(old, batches[:len(old)]) or difference(first[partition], batches):
                    yield partition, f"{node.folder.name} {text}"
            for partition, text in self.faults_of(node):
                yield partition, f"{node.folder.name} {text}"
        for group, offset in self.offsets.items():
            if (found := calls.committed(self.coordinator(group, 0), group, KEPT)) != offset:
                yield (OFFSETS, -1), f"{group} has the offset {found} instead of {offset}"
        for index, owner in enumerate(self.owners):
            if not owner.is_known():
                yield (STATES, index), f"{owner.name} has another state"

    def check(self, before: Mapping[Partition, list[Batch]], causes: Mapping[Partition, str]) -> None:
        """Waits until nothing is wrong. A failure names each wrong partition with its entry in `causes`."""
        def described(wrong: Mapping[Partition, str]) -> list[str]:
            return [f"{topic}-{index} ({causes.get((topic, index))}): {text}"
                    for (topic, index), text in sorted(wrong.items())]

        def is_right() -> None:
            if wrong := dict(reversed(list(self.faults(before)))):
                raise OSError(described(wrong | self.exposed))

        retried("all replicas are right", is_right, 60)
        assert not self.exposed, "\n".join(described(self.exposed))

    def wait_for_cleaning(self) -> None:
        """Returns when retention has run on each node, and compaction has removed the aborted records."""
        # This batch fills a segment, so that the earlier ones are closed.
        value = f"plain-{next(self.numbers)}".encode().ljust(900)
        for index, offset in self.produce(COMPACTED, encode([value])).items():
            self.acknowledged[COMPACTED, index][offset] = value
        expired = self.produce("expiring", encode([b"old"], time_ms=1))[0]

        def has_cleaned(node: Broker) -> bool:
            return requests.start_offset(node.address, "expiring") > expired and not any(
                b"aborted" in batch.data for index in self.indexes
                for batch in stored(node.data / f"{COMPACTED}-{index}"))

        for node in self.nodes:
            eventually(f"{node.folder.name} has cleaned its logs", partial(has_cleaned, node))
