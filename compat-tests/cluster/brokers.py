"""What the checks of this folder ask of the brokers of a cluster."""
import re
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from nodes import new_nodes

from broker import Broker

BROKERS = (1, 2, 3)


class Brokers:
    """Brokers of one cluster, and clients that use them."""

    topic = "orders"

    def __init__(self, folder: Path, binary: Path, brokers: dict[int, Broker]) -> None:
        self.folder = folder
        self.binary = binary
        self.brokers = brokers
        self.sent: list[str] = []

    @staticmethod
    def combined(kinds: Sequence[type[Broker]], folder: Path) -> "Brokers":
        """Returns three nodes that are controllers, too, and are not running yet."""
        nodes = dict(zip(BROKERS, new_nodes(kinds, folder, {}), strict=True))
        return Brokers(folder, Broker(folder / "tools").binary, nodes)

    def servers(self) -> str:
        return ",".join(broker.address for broker in self.brokers.values() if broker.runs())

    def tool(self, call: str, stdin: str = "") -> str:
        """Runs one of our tools against the brokers that run."""
        tool, *words = call.split()
        done = subprocess.run([self.binary, tool, "--bootstrap-server", self.servers(), *words],
                              input=stdin, capture_output=True, text=True, timeout=90, check=False)
        if done.returncode:
            raise AssertionError(f"{call}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def write(self, mark: str, count: int = 200) -> None:
        lines = [f"{mark}-{number}" for number in range(count)]
        self.tool(f"console-producer --topic {self.topic} --producer-property acks=all",
                  "\n".join(lines) + "\n")
        self.sent += lines

    def describe(self) -> list[tuple[int, list[int]]]:
        """Returns the leader and the in-sync replicas of each partition of `self.topic`."""
        text = self.tool(f"topics --describe --topic {self.topic}")
        found = re.findall(r"Leader: (\S+)\s.*?Isr: ([\d,]*)", text)
        return [(int(leader) if leader.isdigit() else -1, [int(one) for one in isr.split(",") if one])
                for leader, isr in found]

    def active_controller(self) -> int:
        """Returns the id of the node that leads the quorum."""
        found = re.search(r"LeaderId:\s+(\d+)", self.tool("metadata-quorum describe --status"))
        if not found:
            raise AssertionError("no active controller")
        return int(found[1])

    def wait_registered(self) -> None:
        """Waits until all brokers are known; their ports are open before."""
        def registered() -> bool:
            try:
                return self.tool("broker-api-versions").count("isFenced: false") == len(BROKERS)
            except AssertionError:
                return False
        wait("three registered brokers", registered)

    def wait_in_sync(self, after: str) -> float:
        def in_sync() -> bool:
            partitions = self.describe()
            return bool(partitions) and all(sorted(isr) == list(BROKERS) for _, isr in partitions)
        return wait(f"three replicas in sync after {after}", in_sync, 90)


def wait(what: str, condition: Callable[[], bool], seconds: float = 40, pause: float = 0.1) -> float:
    """Returns the seconds until the condition holds. `pause` is the time between two looks."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > seconds:
            raise AssertionError(f"not within {seconds} s: {what}")
        time.sleep(pause)
    return time.monotonic() - began
