"""The verifier's clients on a cluster, together with committed offsets and a share group."""
import contextlib
import itertools
import threading
from collections.abc import Callable
from pathlib import Path

from faults.machines import Cluster
from harness import calls
from harness.nodes import REPLICATED
from harness.waiting import eventually
from verifier.checker import Silence, parse_reader, share_anomalies
from verifier.clients import Clients, read_history, wait_for_commit
from verifier.stage import IMPATIENT, SETTINGS

ROUND_SETTINGS = {**REPLICATED, **SETTINGS, **IMPATIENT, "share.coordinator.state.topic.num.partitions": 3,
                  "group.share.min.record.lock.duration.ms": 5000,
                  "group.share.record.lock.duration.ms": 5000}
TOPIC = "append-1"


class Committer(threading.Thread):
    """Commits each offset under a new group, so that no later commit hides a lost one."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.stops = threading.Event()
        self.acknowledged: list[int] = []

    def run(self) -> None:
        for number, node in enumerate(itertools.cycle(self.cluster.brokers)):
            if self.stops.wait(0.05):
                return
            with contextlib.suppress(OSError):
                group = f"group-{number}"
                if calls.commit(calls.coordinator(node.address, group), group, TOPIC, number) == 0:
                    self.acknowledged.append(number)

    def is_kept(self, number: int) -> bool:
        group = f"group-{number}"
        found = []

        def is_known() -> bool:
            found.append(calls.committed(calls.coordinator(self.cluster.address(), group), group, TOPIC))
            return found[-1] is not None

        eventually(f"the coordinator of {group} answers", is_known)
        return found[-1] == number


def judge_shares(folder: Path) -> list[str]:
    everything = read_history(folder / f"final-read_uncommitted-{TOPIC}.history", parse_reader)
    return share_anomalies(read_history(folder / "share.history", parse_reader), everything)


def under_load(cluster: Cluster, seed: int, disturb: Callable[[], None]) -> tuple[list[str], str]:
    """Calls `disturb` while the clients work. Returns the anomalies, and how much was checked."""
    folder = cluster.folder / "histories"
    folder.mkdir()
    committer = Committer(cluster)
    clients = Clients(",".join(node.address for node in cluster.brokers), cluster.folder)
    try:
        clients.begin(folder, 1, seed)
        clients.java.tell(f"share {folder} {TOPIC}")
        committer.start()
        wait_for_commit(folder)
        eventually("the share group has records", lambda: (folder / "share.history").stat().st_size)
        cluster.wait_whole()
        disturb()
        before = len(committer.acknowledged)
        eventually("offsets are committed again", lambda: len(committer.acknowledged) > before + 10)
        committer.stops.set()
        anomalies, counts = clients.end(folder, 1, Silence())
        with contextlib.suppress(AssertionError):  # the anomalies name what is missing
            eventually("the share group has all records", lambda: not judge_shares(folder), 70)
        anomalies += judge_shares(folder)
        anomalies += [f"lost: the offset of group-{number}" for number in committer.acknowledged
                      if not committer.is_kept(number)]
        cluster.create("afterwards", [node.id for node in cluster.brokers])
        cluster.write("afterwards", 1)
        return anomalies, f"{counts}, {len(committer.acknowledged)} offsets"
    finally:
        committer.stops.set()
        for program in clients.programs:
            program.process.kill()
            program.stop()
