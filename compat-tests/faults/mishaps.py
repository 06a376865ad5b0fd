"""The faults of a round: one, or two that overlap. Each hits another node, so one disk stays intact.

Beside them, records are deleted and a follower may be throttled. Afterwards, one node may get damaged files.
"""
import contextlib
import random
import time
from collections.abc import Iterator
from pathlib import Path

from faults import requests
from faults.batches import stored
from faults.damage import DAMAGES, PARTITION_FILES, choose, damage
from faults.machines import Cluster, Machine
from harness import calls
from harness.waiting import eventually

LOSSES = ("empty_disk", "lost_tail", "old_copy")
KINDS = (*LOSSES, "full_disk", "stop_all", "one_way_cut")
TRIMMED = "trimmed"  # DeleteRecords works on this topic, because the verifier needs all records of its own.


class Mishaps:
    """Create it while the cluster is whole: it takes the backups for old_copy."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster = cluster
        self.dice = random.Random(seed)
        kinds = self.dice.choices(KINDS, k=self.dice.choice((1, 2, 2, 2)))
        self.plan = list(zip(kinds, self.dice.sample(cluster.nodes, len(kinds)), strict=True))
        self.done = [f"{kind}({node.id})" for kind, node in self.plan]
        self.backups = {node: self.backup(node) for kind, node in self.plan if kind == "old_copy"}
        # These choices have their own dice, so that a seed keeps its plan.
        self.extras = random.Random(f"extras {seed}")
        self.throttled = self.extras.choice([None, *cluster.brokers])
        self.damaged = self.extras.choice([None, *cluster.brokers])
        self.done += [f"{kind}({node.id})" for kind, node in (("throttle", self.throttled),
                                                              ("damage", self.damaged)) if node]
        self.start = self.extras.randrange(1, 30)

    @staticmethod
    def backup(node: Machine) -> Path:
        node.pause()
        time.sleep(0.05)  # until its threads have stopped
        copy = node.disk.backup()
        node.resume()
        return copy

    def wait(self, most: float) -> None:
        time.sleep(self.dice.uniform(0, most))

    def shuffled(self) -> list[Machine]:
        return self.dice.sample(self.cluster.nodes, len(self.cluster.nodes))

    def run(self) -> None:
        """Applies the faults, ends them, and waits until the cluster is whole again."""
        requests.create(self.cluster.address(), TRIMMED, [[node.id for node in self.cluster.brokers]],
                        {"internal.segment.bytes": 2048})
        self.cluster.write(TRIMMED, 60)
        self.delete_records()
        with contextlib.ExitStack() as lasting:
            if self.throttled:
                lasting.enter_context(self.throttle(self.throttled))
            for kind, node in self.plan:
                if kind in ("full_disk", "one_way_cut"):
                    lasting.enter_context(getattr(self, kind)(node))
                self.wait(3)
            self.take_down()
            for node in self.shuffled():
                if not node.runs():
                    self.wait(self.dice.choice((0, 2)))
                    node.launch()
            self.wait(3)
        self.cluster.wait_whole()
        self.check_start()
        self.start += self.extras.randrange(1, 30)
        self.delete_records()
        if self.damaged:
            self.damage_files(self.damaged)
        self.check_start()

    def delete_records(self) -> None:
        requests.retried("records are deleted", lambda: requests.delete_records(
            self.cluster.leader(TRIMMED).address, TRIMMED, self.start))

    def check_start(self) -> None:
        eventually(f"all replicas of {TRIMMED} start at offset {self.start}", lambda: all(
            requests.start_offset(node.address, TRIMMED) == self.start for node in self.cluster.brokers))
        assert self.cluster.count(TRIMMED) >= 60

    def damage_files(self, node: Machine) -> None:
        """Damages one file of each partition while the other nodes are in sync, and waits for the repair."""
        self.cluster.wait_whole()
        self.extras.choice((node.stop, node.kill))()
        partitions = sorted(file.parent for file in node.data.glob("*/partition.metadata"))
        with (self.cluster.folder / "damage.txt").open("w") as causes:
            for directory in partitions:
                kind = self.extras.choice((*PARTITION_FILES, *["*.log"] * 8))
                if file := choose(directory, kind, self.extras):
                    print(directory.name, damage(file, self.extras.choice(DAMAGES), self.extras), file=causes)
        self.cluster.launch(node.id)
        eventually(f"node {node.id} is ready or has refused", lambda: node.is_ready() or not node.runs())
        if not node.runs():
            # The founder of a stack with ZooKeeper may know the other controllers only from its log.
            assert "zookeeper.connect" in node.settings and "start with empty directories" in node.log()
            node.disk.wipe()
        self.cluster.start()
        intact = next(one for one in self.cluster.brokers if one is not node)

        def has_all_batches() -> bool:
            # Clients keep writing, so the intact replica is read first. Internal topics may be compacted.
            return all({batch for batch in stored(intact.data / name)
                        if not name.startswith(TRIMMED) or batch.offset >= self.start}
                       <= set(stored(node.data / name))
                       for name in (directory.name for directory in partitions) if not name.startswith("__"))

        eventually(f"node {node.id} has all batches again", has_all_batches)
        self.cluster.wait_whole()

    def take_down(self) -> None:
        losses = {node: kind for kind, node in self.plan if kind in LOSSES}
        if any(kind == "stop_all" for kind, _ in self.plan):
            for node in self.shuffled():
                if losses.get(node) == "lost_tail" or self.dice.random() < 0.5:
                    node.kill()
                else:
                    node.stop()
                self.wait(self.dice.choice((0, 1.5)))
        # Two disks fail together. In between, the second could take records that only the first has, too.
        for node in losses:
            node.pause()
        for node, kind in losses.items():
            node.kill()
            if kind == "empty_disk":
                node.disk.wipe()
            elif kind == "lost_tail":
                node.disk.lose_tails(self.dice)
            else:
                node.disk.restore(self.backups[node])

    @contextlib.contextmanager
    def full_disk(self, node: Machine) -> Iterator[None]:
        node.disk.fill()
        yield
        node.disk.free()

    @contextlib.contextmanager
    def one_way_cut(self, node: Machine) -> Iterator[None]:
        others = [one.host for one in self.shuffled() if one is not node][:self.dice.randint(1, 2)]
        sends = self.dice.random() < 0.5
        self.cluster.network.cut((node.host, other) if sends else (other, node.host) for other in others)
        yield
        self.cluster.network.heal()

    @contextlib.contextmanager
    def throttle(self, node: Machine) -> Iterator[None]:
        """Restarts the node, because only a follower that is out of sync is throttled."""
        for topic in {topic for topic, _ in calls.partitions(node.address) if not topic.startswith("__")}:
            requests.configure(node.address, requests.TOPIC, topic,
                               {"follower.replication.throttled.replicas": "*"})
        requests.throttle(node.address, node.id, self.extras.choice((1000, 20_000)))
        # With two lost disks, the third one must have everything.
        if sum(kind in LOSSES for kind, _ in self.plan) < 2:
            node.stop()
            time.sleep(self.extras.uniform(0, 2))
            node.launch()
            self.cluster.wait_ready(node.id)
        yield
        requests.throttle(node.address, node.id, None)
