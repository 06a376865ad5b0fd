"""Stacks that begin with an old Apache Kafka, and continue with Barnabas on the same directories."""
from collections.abc import Sequence
from pathlib import Path

from harness.broker import Command, Settings, install_kafka
from harness.waiting import wait
from zookeeper.stack import Stack, StackBroker

SMALL = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
         "group.initial.rebalance.delay.ms": 0, "log.cleaner.dedupe.buffer.size": 4 << 20,
         "log.cleaner.backoff.ms": 200, "log.index.size.max.bytes": 4096,
         "zookeeper.session.timeout.ms": 6000}


class SwappedBroker(StackBroker):
    """Runs Apache Kafka while `kafka` is the folder of its jars."""

    ready_seconds = 90
    kafka: Path | None = None

    def java(self, main: str, *arguments: object) -> Command:
        return ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                f"-Dlog4j2.configurationFile={self.kafka}/log4j2.properties", "-cp", f"{self.kafka}/libs/*",
                main, *map(str, arguments)]

    def command(self) -> Command:
        return self.java("kafka.Kafka", self.config) if self.kafka else super().command()


class OldStack(Stack):
    """Brokers of this version of Kafka, none of which runs yet. Its nodes are below `root` in ZooKeeper."""

    def __init__(self, folder: Path, version: str, settings: Settings, ids: Sequence[int], root: str = ""):
        super().__init__(folder, {**SMALL, **settings}, ids, SwappedBroker)
        self.root = root
        self.kafka = install_kafka(version)
        self.swapped = {node: one for node, one in self.brokers.items() if isinstance(one, SwappedBroker)}
        for broker in self.nodes():
            broker.change({"zookeeper.connect": self.zookeeper.address + root})
        self.use(self.kafka)

    def use(self, kafka: Path | None) -> None:
        """Chooses the program of the next starts; None is Barnabas."""
        for broker in self.swapped.values():
            broker.kafka = kafka

    def wait_unregistered(self) -> None:
        wait("the end of the sessions", lambda: not self.zookeeper.children(f"{self.root}/brokers/ids"))

    def kafka_nodes(self) -> dict[str, str | None]:
        """The lasting nodes that Kafka has written."""
        found: dict[str, str | None] = {}
        for top in ("brokers/topics", "config", "admin", "cluster", "controller_epoch", "kafka-acl",
                    "latest_producer_id_block"):
            found |= self.zookeeper.tree(f"{self.root}/{top}")
        return found
