"""Clusters whose nodes have a host and a disk of their own, and format their directories themselves."""
import contextlib
import http.client
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from cluster.network import CLIENT, Host, Network
from faults.disks import Disk, ImageDisk
from harness import calls
from harness.broker import Broker, Settings
from harness.nodes import CLUSTER_ID, REPLICATED
from harness.waiting import eventually, throughout
from zookeeper.server import ZooKeeper

# How the nodes find each other: controller.quorum.voters, controller.quorum.bootstrap.servers, or
# zookeeper.connect. With "sole", the last node is the only controller, and no broker.
Layout = Literal["fixed", "changing", "zookeeper", "sole"]


class Machine(Broker):
    """One node."""

    def __init__(self, folder: Path, node: int, host: Host, file_system: str) -> None:
        super().__init__(folder)
        self.id = node
        self.host = host
        self.enter = host.enter
        root = folder / "disk"
        self.disk = Disk(root) if file_system == "tmpfs" else ImageDisk(root, file_system)
        self.disks = [self.disk]
        self.data = self.disk.data
        self.port, self.controller_port, self.admin_port = 9092, 9093, 9080
        self.address = f"{host.address}:{self.port}"
        self.controller = f"{host.address}:{self.controller_port}"
        self.settings = {"log.dirs": self.data, "listeners": f"PLAINTEXT://{self.address}",
                         "admin.listeners": f"http://{host.address}:{self.admin_port}",
                         "auto.create.topics.enable": "false", "offsets.topic.num.partitions": 3}

    def add_disk(self, file_system: str = "tmpfs") -> Disk:
        """Gives it a further log directory from its next start on."""
        root = self.folder / f"bay-{len(self.disks)}" / "disk"
        self.disks.append(Disk(root) if file_system == "tmpfs" else ImageDisk(root, file_system))
        self.change({"log.dirs": ",".join(str(disk.data) for disk in self.disks)})
        return self.disks[-1]

    def get(self, path: str) -> bytes:
        """Raises OSError unless the HTTP endpoint answers with 200."""
        connection = http.client.HTTPConnection(self.host.address, self.admin_port, timeout=3)
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            if response.status != 200:
                raise OSError(f"node {self.id} answers {path} with {response.status}")
            return response.read()

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            self.get("/readyz")
            return True
        return False

    def strays(self) -> list[Path]:
        return list(self.data.glob("*-stray"))


class Cluster:
    """Nodes that are not running yet. `cluster[2]` is the one with id 2."""

    def __init__(self, folder: Path, layout: Layout, ids: Sequence[int] = (1, 2, 3),
                 settings: Settings = REPLICATED, file_system: str = "tmpfs",
                 voters: int | None = None) -> None:
        """With `voters`, only so many of the first nodes are controllers."""
        self.folder = folder
        self.network = Network(len(ids))
        self.nodes = [Machine(folder / f"node-{node}", node, host, file_system)
                      for node, host in zip(ids, self.network.hosts, strict=True)]
        self.brokers = self.nodes[:-1] if layout == "sole" else self.nodes
        self.voters = self.nodes[-1:] if layout == "sole" else self.nodes[:voters]
        self.zookeeper = ZooKeeper(folder / "zookeeper", CLIENT)
        self.layout = layout
        for node in self.nodes:
            node.change({**self.settings_of(node), **settings})

    def settings_of(self, node: Machine) -> Settings:
        if self.layout == "zookeeper":
            return {"broker.id": node.id, "zookeeper.connect": self.zookeeper.address}
        roles = {"broker": f"PLAINTEXT://{node.address}"} if node in self.brokers else {}
        roles |= {"controller": f"CONTROLLER://{node.controller}"} if node in self.voters else {}
        quorum = ({"controller.quorum.bootstrap.servers": ",".join(one.controller for one in self.voters)}
                  if self.layout == "changing" else
                  {"controller.quorum.voters": ",".join(f"{one.id}@{one.controller}" for one in self.voters)})
        return {"node.id": node.id, "process.roles": ",".join(roles), "listeners": ",".join(roles.values()),
                "controller.listener.names": "CONTROLLER", "barnabas.cluster.id": CLUSTER_ID, **quorum}

    def __getitem__(self, node: int) -> Machine:
        return {one.id: one for one in self.nodes}[node]

    def launch(self, *ids: int) -> None:
        """Starts these nodes, or all that are down, and does not wait."""
        for node in [self[one] for one in ids] or self.nodes:
            if not node.runs():
                node.launch()

    def start(self) -> Cluster:
        """Starts all that is down, and waits until the cluster is whole."""
        if self.layout == "zookeeper" and not self.zookeeper.runs():
            self.zookeeper.start()
        self.launch()
        self.wait_whole()
        return self

    def wait_ready(self, *ids: int) -> None:
        for node in ids:
            eventually(f"node {node} is ready", self[node].is_ready)

    def wait_whole(self) -> None:
        """Waits until all nodes are ready, and all voters and replicas are in sync."""
        self.wait_ready(*(node.id for node in self.nodes))
        eventually("all voters follow", self.voters_follow)
        eventually("all replicas are in sync", lambda: all(map(self.sees_all_in_sync, self.brokers)))

    def voters_follow(self) -> bool:
        state = calls.quorum(self.address())
        ends = [voter["LogEndOffset"] for voter in state["CurrentVoters"]]
        return len(ends) == len(self.voters) and min(ends) >= state["HighWatermark"]

    def sees_all_in_sync(self, node: Machine) -> bool:
        return len(calls.metadata(node.address)["Brokers"]) == len(self.brokers) and all(
            one["LeaderId"] >= 0 and len(one["IsrNodes"]) == len(one["ReplicaNodes"])
            for one in calls.partitions(node.address).values())

    def address(self) -> str:
        """Of a broker that runs."""
        return next(node.address for node in self.brokers if node.runs())

    def active(self) -> Machine:
        return self[calls.quorum(self.address())["LeaderId"]]

    def leader(self, topic: str, partition: int = 0) -> Machine:
        """Raises KeyError if there is none."""
        return self[calls.partitions(self.address())[topic, partition]["LeaderId"]]

    def create(self, topic: str, *replicas: list[int]) -> None:
        exists = 36
        eventually(f"{topic} is created",
                   lambda: calls.create(self.address(), topic, *replicas) in (0, exists))

    def write(self, topic: str, count: int, partition: int = 0, size: int = 100) -> None:
        """Returns when so many records are acknowledged."""
        for _ in range(count):
            eventually(f"{topic}-{partition} takes a record", lambda: calls.produce(
                self.leader(topic, partition).address, topic, partition, size) == 0)

    def count(self, topic: str) -> int:
        """The number of committed records in partition 0."""
        ends = []

        def is_known() -> bool:
            ends.append(calls.end_offset(self.leader(topic).address, topic))
            return ends[-1] >= 0

        eventually(f"{topic} has a leader that knows its end", is_known)
        return ends[-1]

    def check_no_shorter_log_leads(self, topic: str, records: int, seconds: float) -> None:
        """For so long, no broker may serve partition 0 with fewer records. None needs to answer."""
        def serves_fewer(node: Machine) -> bool:
            with contextlib.suppress(OSError):
                return 0 <= calls.end_offset(node.address, topic, seconds=0.3) < records
            return False

        throughout(f"no leader lacks records of {topic}", lambda: not any(map(serves_fewer, self.brokers)),
                   seconds)

    def close(self) -> None:
        for node in self.nodes:
            if node.runs():
                node.kill()
            for disk in node.disks:
                disk.close()
        self.zookeeper.stop()
        self.network.close()
