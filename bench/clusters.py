"""Starts three brokers of a kind that replicate every topic, and measures their processes together."""
from pathlib import Path
from typing import Self

from brokers import Barnabas, Broker, Earlier, Kafka, Settings


class Cluster(Broker):
    """The first broker, which is also the controller, with two others."""

    member: type[Broker]

    def __init__(self, folder: Path) -> None:
        super().__init__(folder / "node-1")
        controller = f"1@127.0.0.1:{self.controller_port}"
        self.others = [self.member(folder / f"node-{node}", node, controller) for node in (2, 3)]

    def own_settings(self) -> Settings:
        return {**super().own_settings(), "default.replication.factor": 3}

    def start(self) -> Self:
        super().start()
        for other in self.others:
            other.start()
        return self

    def stop(self) -> None:
        for other in self.others:
            other.stop()
        super().stop()

    def cpu_seconds(self) -> float:
        return super().cpu_seconds() + sum(other.cpu_seconds() for other in self.others)

    def rss_mib(self) -> float:
        return super().rss_mib() + sum(other.rss_mib() for other in self.others)


class BarnabasCluster(Cluster, Barnabas):
    member = Barnabas


class EarlierCluster(Cluster, Earlier):
    member = Earlier


class KafkaCluster(Cluster, Kafka):
    member = Kafka


CLUSTERS: dict[type[Broker], type[Broker]] = {Barnabas: BarnabasCluster, Earlier: EarlierCluster,
                                              Kafka: KafkaCluster}
