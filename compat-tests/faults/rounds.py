"""Runs a plan on real processes, and judges its history."""
import base64
import contextlib
import dataclasses
import random
import re
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

from faults import requests, views
from faults.client import Client
from faults.damage import METADATA
from faults.history import History, Partition, Reading, Record, View
from faults.invariants import violations
from faults.machines import Cluster
from faults.mishaps import Mishaps
from faults.operations import Operator, existence_of
from faults.plans import Fault, Plan
from faults.workloads import (
    EXPIRING,
    KEYED,
    PLAIN,
    QUEUE,
    RENEWED,
    SHARE_GROUP,
    Committer,
    IdempotentProducer,
    Reader,
    Refresher,
    ShareConsumer,
    TransactionalProducer,
    Workload,
)
from harness import calls
from harness.broker import Settings

PATIENCE_SECONDS = 60  # for any kind of progress
URGED_SECONDS, URGED_PAUSE_SECONDS = 0.7, 0.04  # The operator hurries while a node starts or stops.
GROUP = 32  # the type of a resource that has settings
COMPACTED = frozenset((KEYED, "__consumer_offsets", "__transaction_state"))
# While one of these faults lasts alone, the other nodes must serve clients.
SURVIVED = ("kill", "stop", "freeze", "isolate", "full_disk", "power_cut", "empty_disk", "absent_store")
# Lines of the nodes' logs, which show the mechanisms that a round has reached.
MECHANISMS = {"truncations": "Truncated ", "recoveries": r", [1-9]\d* of them recovered",
              "journal_replays": "Restored offsets", "cleanings": "Cleaned ",
              "repairs": "is damaged at offset"}
SNAPSHOTS = f"node-*/disk/data/{METADATA}/0*[1-9]*.checkpoint"


class Runner(threading.Thread):
    """Repeats the steps of a workload."""

    def __init__(self, workload: Workload) -> None:
        super().__init__(daemon=True)
        self.workload = workload
        self.urged = threading.Event()  # ends the pause, and shortens the next ones
        self.ends = False
        self.failure: Exception | None = None
        self.urged_steps = 0
        self.start()

    def run(self) -> None:
        hurries_until = 0.0
        while True:
            pause = URGED_PAUSE_SECONDS if time.monotonic() < hurries_until else self.workload.pause_seconds
            if self.urged.wait(self.workload.dice.uniform(0, 2 * pause)):
                self.urged.clear()
                hurries_until = time.monotonic() + URGED_SECONDS
            is_urged = time.monotonic() < hurries_until
            if self.ends:
                return
            try:
                with contextlib.suppress(OSError, LookupError):
                    self.workload.step()
                    self.urged_steps += is_urged
            except Exception as failure:  # noqa: BLE001
                self.failure = failure
                return

    @staticmethod
    def end_all(runners: Sequence[Runner]) -> None:
        for runner in runners:
            runner.ends = True
            runner.urged.set()
        for runner in runners:
            runner.join()
            if runner.failure:
                raise runner.failure


class Round:
    """One seed. It makes the cluster in `folder`, and `stack` ends it."""

    def __init__(self, plan: Plan, folder: Path, stack: contextlib.ExitStack) -> None:
        self.plan = plan
        self.began = time.monotonic()
        self.steps: list[str] = []
        (store := folder / "store").mkdir()
        settings = {**plan.settings(), **({"barnabas.remote.url": store.as_uri()} if plan.is_tiered else {})}
        self.cluster = stack.enter_context(contextlib.closing(
            Cluster(folder, plan.layout, range(1, plan.nodes + 1), settings, plan.file_system,
                    None if plan.layout == "zookeeper" else 3)))
        self.history = History(COMPACTED, frozenset((EXPIRING, "__share_group_state")))
        self.client = Client({node.id: node.address for node in self.cluster.brokers}, self.dice("client"))
        self.operator = Operator(self.client, self.history, self.dice("operator"), plan.operations)
        self.runners: dict[Workload, Runner] = {}
        self.mishaps = Mishaps(self.cluster, self.history, self.dice("faults"), self.log,
                               self.urge_operator)
        stack.callback(lambda: Runner.end_all(list(self.runners.values())))

    def dice(self, name: str) -> random.Random:
        return random.Random(f"{name} {self.plan.seed}")

    def urge_operator(self) -> None:
        self.runners[self.operator].urged.set()

    def log(self, text: str) -> None:
        self.steps.append(f"{time.strftime('%H:%M:%S')} {time.monotonic() - self.began:5.1f} s  {text}")

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        """A condition may also raise OSError, which then explains the failure."""
        began = time.monotonic()
        while True:
            self.mishaps.watch()
            reason = ""
            try:
                if condition():
                    return
            except (OSError, KeyError) as error:
                reason = f": {error!r}"
            waited = time.monotonic() - began
            assert waited < PATIENCE_SECONDS, f"progress: not within {PATIENCE_SECONDS} s: {what}{reason}"
            time.sleep(0.1 + waited / 10)

    def run(self) -> list[str]:
        """Returns the violations."""
        stalls = []
        try:
            workloads = self.begin()
            for faults in self.plan.episodes:
                self.disturb(faults)
            self.finish(workloads)
            self.inspect()
        except AssertionError as stall:
            stalls.append(str(stall))
        Runner.end_all(list(self.runners.values()))
        self.log("the end")
        self.history.reached["uploads"] = len(list(self.mishaps.store.rglob("*.log")))
        self.history.reached["metadata_snapshots"] = len(list(self.cluster.folder.glob(SNAPSHOTS)))
        logs = "".join(node.log() for node in self.cluster.nodes if node.child)
        self.history.reached.update({name: len(re.findall(text, logs)) for name, text in MECHANISMS.items()})
        return stalls + violations(self.history)

    def topics(self) -> dict[str, tuple[int, Settings]]:
        """Returns the number of partitions and the settings of each topic."""
        plan = self.plan
        tiered = {"remote.storage.enable": "true", "local.retention.bytes": 2 * plan.segment_bytes}
        chosen = {PLAIN: (2, tiered if plan.is_tiered else {})}
        chosen |= {KEYED: (2, {"cleanup.policy": "compact"})} if "compaction" in plan.workloads else {}
        chosen |= {QUEUE: (1, {})} if "shares" in plan.workloads else {}
        chosen |= {EXPIRING: (1, {"retention.ms": 1000})} if "expiry" in plan.workloads else {}
        return chosen | ({RENEWED: (1, {})} if "renew_topic" in plan.operations else {})

    def workloads(self) -> Iterator[Workload]:
        def common(name: str) -> tuple[Client, History, random.Random]:
            return self.client, self.history, self.dice(name)

        for topic in self.topics():
            producer = IdempotentProducer(*common(topic), topic)
            producer.pause_seconds *= 1 if topic in (PLAIN, KEYED) else 3
            yield producer
        optional = {"old_transactions": TransactionalProducer(*common("old"), 1),
                    "new_transactions": TransactionalProducer(*common("new"), 2),
                    "commits": Committer(*common("commits")), "shares": ShareConsumer(*common("shares"))}
        yield from (workload for name, workload in optional.items() if name in self.plan.workloads)
        yield Reader(*common("reader"))
        yield self.operator

    def begin(self) -> list[Workload]:
        self.cluster.start()
        address = self.cluster.address()
        small = {"internal.segment.bytes": self.plan.segment_bytes}
        for topic, (count, settings) in {**self.topics(), "idle": (1, {})}.items():
            requests.create(address, topic, [self.operator.any_replicas() for _ in range(count)],
                            {**small, **settings})
        requests.configure(address, GROUP, SHARE_GROUP, {"share.auto.offset.reset": "earliest"})
        self.wait("the topics are known", lambda: self.knows({*self.topics(), "idle"}))
        for is_transaction, topic in enumerate(("__consumer_offsets", "__transaction_state")):
            requests.retried(f"{topic} exists", partial(self.client.coordinator, "any", bool(is_transaction)))
            requests.configure(address, requests.TOPIC, topic, {"internal.segment.bytes": 8192})
        refreshers = [Refresher(self.client, self.history, self.dice(f"refresher {node}"), node)
                      for node in self.client.addresses]
        workloads = list(self.workloads())
        self.runners = {workload: Runner(workload) for workload in (*refreshers, *workloads)}
        self.wait_served()
        for node in {node for faults in self.plan.episodes for kind, node in faults if kind == "old_copy"}:
            self.mishaps.back_up(self.cluster[node])
        return workloads

    def knows(self, topics: set[str]) -> bool:
        self.client.refresh(self.client.any_node())
        return self.client.topics.keys() >= topics

    def wait_served(self) -> None:
        ends = self.history.ends
        before = {one: ends[one] for one in self.client.topics[PLAIN][:2]}
        self.wait(f"{PLAIN} takes records", lambda: all(ends[one] > before[one] for one in before))

    def is_whole(self) -> bool:
        """Raises OSError with the reason, or returns false if a voter lags."""
        for node in self.cluster.nodes:
            node.get("/readyz")
        for node in self.cluster.brokers:
            if not self.cluster.sees_all_in_sync(node):
                behind = {name: (one["LeaderId"], one["IsrNodes"], one["ReplicaNodes"])
                          for name, one in calls.partitions(node.address).items()
                          if len(one["IsrNodes"]) != len(one["ReplicaNodes"]) or one["LeaderId"] < 0}
                raise OSError(f"node {node.id} lacks a broker, or has as leader, ISR and replicas {behind}")
            self.mishaps.note_reports(node)
        return self.cluster.voters_follow()

    def disturb(self, faults: Sequence[Fault]) -> None:
        time.sleep(self.mishaps.dice.uniform(0.3, 1.5))
        self.wait("the cluster is whole", self.is_whole)
        with self.mishaps.episode(faults):
            time.sleep(self.mishaps.dice.choice((0.1, 1, 2.5)))
            kind, node = faults[0]
            if len(faults) == 1 < self.plan.nodes and kind in SURVIVED and node in self.client.addresses:
                self.wait_served()
                self.history.reached["served_during_fault"] += 1
        self.wait("the cluster is whole again", self.is_whole)
        self.log("the cluster is whole")
        self.wait_served()

    def finish(self, workloads: Sequence[Workload]) -> None:
        reached = self.history.reached
        for goal, before in [(one.goal, reached[one.goal]) for one in workloads if one.goal]:
            self.wait(f"{goal} rises", partial(self.exceeds, goal, before))
        Runner.end_all([self.runners[workload] for workload in workloads])
        reached["operations_in_start_or_stop"] += self.runners[self.operator].urged_steps
        for workload in workloads:
            self.wait(f"{type(workload).__name__} finishes", workload.finish)
        self.log("the workloads have finished")

    def exceeds(self, counter: str, count: int) -> bool:
        return self.history.reached[counter] > count

    def inspect(self) -> None:
        """Adds the final views and readings to the history."""
        history = self.history
        groups = [name for name in history.registers if name.startswith("group-")]
        for group in groups + [one.name for one in history.transactions if one.has_offset]:
            self.wait(f"{group} has a stable offset", partial(self.read_offset, group))
        found = History()

        def has_settled() -> bool:
            """A repair may still be under way, so this looks again until the replicas are right."""
            nonlocal found
            if not self.is_whole():
                return False
            found = dataclasses.replace(history, views=history.views + list(self.stored_views()),
                                        readings=history.readings + list(self.readings()))
            if new := sorted(set(violations(found)) - known):
                raise OSError(f"{len(new)} violations")
            return True

        known = set(violations(history))
        try:
            self.wait("all replicas are complete and equal", has_settled)
        finally:
            history.views, history.readings = found.views or history.views, found.readings or history.readings
        self.log("the files are read")
        states = self.client.metadata(self.client.any_node())
        partitions = [one for one in states if one.topic in self.topics() and one.topic != EXPIRING]
        for partition in partitions:
            for node in states[partition].replicas:
                self.wait(f"node {node} serves {partition}", partial(self.read_replica, node, partition))
        self.consume(partitions)

    def read_offset(self, group: str) -> bool:
        node = self.client.coordinator(group)
        offset = self.client.committed(node, group, PLAIN, is_stable=True)
        self.history.readings.append(Reading(f"node {node}", group, offset))
        return True

    def read_replica(self, node: int, partition: Partition) -> bool:
        self.history.views.append(views.served_view(self.client, node, partition))
        return True

    def readings(self) -> Iterator[Reading]:
        """A deleted topic must also leave the disks."""
        for node in self.cluster.brokers:
            yield from self.operator.readings(node.id)
            for file in node.data.glob(f"{RENEWED}-0/partition.metadata"):
                topic_id = uuid.UUID(bytes=base64.urlsafe_b64decode(file.read_text().split()[-1] + "=="))
                yield Reading(f"the files of node {node.id}", existence_of(topic_id), True)

    def stored_views(self) -> Iterator[View]:
        """Raises OSError while a replica is behind, a transaction is open, or an expired record is left."""
        for partition, state in self.client.metadata(self.client.any_node()).items():
            end = views.list_offset(self.client, state.leader, partition, views.END)
            for node in state.replicas:
                answer = views.fetch(self.client, node, partition, end, 1, wait_ms=0)
                start, stable = answer["LogStartOffset"], answer["LastStableOffset"]
                if stable < end or (partition.topic == EXPIRING and start < end):
                    raise OSError(f"{partition} on node {node} has start {start}, stable {stable}, end {end}")
                view = views.stored_view(node, partition, self.cluster[node].data / str(partition), start,
                                         self.plan.is_tiered and partition.topic == PLAIN)
                if view.end < end:
                    raise OSError(f"the files of {partition} on node {node} end at {view.end}, not at {end}")
                view.deleted_before = self.history.deletions_done[partition]
                yield view
        metadata = Partition(METADATA.removesuffix("-0"), 0, uuid.UUID(int=1))
        for voter in self.cluster.voters:
            # A snapshot may have replaced the records before it.
            directory = voter.data / METADATA
            start = min((int(file.name[:20]) for file in directory.glob("*.checkpoint")), default=0)
            view = views.stored_view(voter.id, metadata, directory, 0, is_tiered=True)
            yield dataclasses.replace(view, start=max(view.start, start))

    def consume(self, partitions: Sequence[Partition]) -> None:
        """Reads everything with librdkafka, which must get to each end."""
        found = {(one.topic, one.number): View("librdkafka", one, self.history.deletions_asked[one], 0, {},
                                               is_final=True) for one in partitions}
        unfinished = set(found)
        consumer = Consumer({"bootstrap.servers": ",".join(self.client.addresses.values()), "log_level": 0,
                             "group.id": "final", "enable.auto.commit": False, "enable.partition.eof": True,
                             "check.crcs": True, "fetch.wait.max.ms": 100, "auto.offset.reset": "earliest"})

        def is_at_end() -> bool:
            for one in consumer.consume(100_000, 0.1):
                if not one.error():
                    view = found[one.topic(), one.partition()]
                    view.records[one.offset()] = Record(one.key(), one.value() or b"")
                elif one.error().code() == KafkaError._PARTITION_EOF:
                    unfinished.discard((one.topic(), one.partition()))
            return not unfinished

        with contextlib.closing(consumer):
            consumer.assign([TopicPartition(*one, OFFSET_BEGINNING) for one in found])
            self.wait("librdkafka reads to the end", is_at_end)
        self.history.views += found.values()
