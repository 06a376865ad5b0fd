"""The faults of a round: one, or two that overlap. Each hits another node, so one disk stays intact."""
import contextlib
import random
import time
from collections.abc import Iterator
from pathlib import Path

from faults.machines import Cluster, Machine

LOSSES = ("empty_disk", "lost_tail", "old_copy")
KINDS = (*LOSSES, "full_disk", "stop_all", "one_way_cut")


class Mishaps:
    """Create it while the cluster is whole: it takes the backups for old_copy."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster = cluster
        self.dice = random.Random(seed)
        kinds = self.dice.choices(KINDS, k=self.dice.choice((1, 2, 2, 2)))
        self.plan = list(zip(kinds, self.dice.sample(cluster.nodes, len(kinds)), strict=True))
        self.done = [f"{kind}({node.id})" for kind, node in self.plan]
        self.backups = {node: self.backup(node) for kind, node in self.plan if kind == "old_copy"}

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
        with contextlib.ExitStack() as lasting:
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
