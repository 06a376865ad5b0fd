"""What the tests ask of the brokers of a cluster."""
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Self

from harness.broker import PROGRAM, Broker, run
from harness.nodes import new_nodes, start_all
from harness.waiting import wait

BROKERS = (1, 2, 3)


class Brokers:
    """Brokers of one cluster, and clients that use them. Leaving the `with` block stops all nodes."""

    topic = "orders"

    def __init__(self, folder: Path, binary: Path, brokers: dict[int, Broker]) -> None:
        self.folder = folder
        self.binary = binary
        self.brokers = brokers
        self.controllers = brokers  # by id
        self.login: list[str] = []  # arguments of the tools
        self.sent: list[str] = []

    @staticmethod
    def combined(kinds: Sequence[type[Broker]], folder: Path) -> Brokers:
        """Returns three nodes that are controllers, too, and are not running yet."""
        nodes = dict(zip(BROKERS, new_nodes(kinds, folder, {}), strict=True))
        return Brokers(folder, PROGRAM, nodes)

    def nodes(self) -> list[Broker]:
        return list({**self.controllers, **self.brokers}.values())

    def start(self) -> None:
        start_all(self.nodes())
        self.wait_registered()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in reversed(self.nodes()):
            if node.runs():
                node.stop()

    def servers(self) -> str:
        return ",".join(broker.address for broker in self.brokers.values() if broker.runs())

    def tool(self, call: str, stdin: str = "") -> str:
        """Runs one of our tools against the brokers that run."""
        tool, *words = call.split()
        return run(self.binary, tool, "--bootstrap-server", self.servers(), *words, *self.login, stdin=stdin,
                   seconds=90)

    def fill(self, partitions: int = 3) -> None:
        """Creates `self.topic` on all brokers, with 200 records."""
        self.tool(f"topics --create --topic {self.topic} --partitions {partitions} --replication-factor 3")
        self.wait_in_sync("the creation")
        self.write("first")

    def write(self, mark: str, count: int = 200) -> None:
        lines = [f"{mark}-{number}" for number in range(count)]
        self.tool(f"console-producer --topic {self.topic} --producer-property acks=all",
                  "\n".join(lines) + "\n")
        self.sent += lines

    def check_records(self, options: str = "--timeout-ms 5000") -> None:
        """A consumer with these options must read exactly what write() has sent."""
        read = self.tool(f"console-consumer --topic {self.topic} --from-beginning {options}").split()
        missing = sorted(set(self.sent) - set(read))
        assert sorted(read) == sorted(self.sent), f"{len(read)} of {len(self.sent)}, missing: {missing[:5]}"

    def describe(self) -> list[tuple[int, list[int]]]:
        """Returns the leader and the in-sync replicas of each partition of `self.topic`."""
        text = self.tool(f"topics --describe --topic {self.topic}")
        found = re.findall(r"Leader: (\S+)\s.*?Isr: ([\d,]*)", text)
        return [(int(leader) if leader.isdigit() else -1, [int(one) for one in isr.split(",") if one])
                for leader, isr in found]

    def active_controller(self) -> int:
        """Returns the id of the node that leads the quorum."""
        found = re.search(r"LeaderId:\s+(\d+)", self.tool("metadata-quorum describe --status"))
        assert found, "no active controller"
        return int(found[1])

    def wait_registered(self) -> None:
        """Waits until all brokers are known; their ports are open before."""
        wait("three registered brokers", lambda: self.unfenced() == len(BROKERS), despite=(AssertionError,))

    def unfenced(self) -> int:
        return self.tool("broker-api-versions").count("isFenced: false")

    def wait_in_sync(self, after: str, seconds: float = 90) -> float:
        def in_sync() -> bool:
            partitions = self.describe()
            return bool(partitions) and all(sorted(isr) == list(self.brokers) for _, isr in partitions)
        return wait(f"all replicas in sync after {after}", in_sync, seconds)
