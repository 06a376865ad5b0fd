"""The nodes of a cluster with a separate controller, and what the tests ask of them."""
import resource
from dataclasses import dataclass
from pathlib import Path

from cluster.brokers import BROKERS, Brokers
from harness.broker import Broker, Kafka
from harness.nodes import CLUSTER_ID, join

CONTROLLERS = (101, 102, 103)


class Controller(Broker):
    """A Barnabas node that is no broker."""

    name = "controller"
    replaces_within = 3.0  # most seconds until a killed broker's partitions have other leaders

    def __init__(self, folder: Path, node: int) -> None:
        super().__init__(folder)
        self.enter = ["env", "--ignore-signal=XFSZ"]  # for fail_disk()
        self.become_controller(node)
        self.change({"barnabas.cluster.id": CLUSTER_ID})

    def fail_disk(self) -> None:
        """Lets all writes to files fail until the next start."""
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (0, 0))


class KafkaController(Kafka):
    """Apache Kafka's controller on the directory and the port of another one."""

    replaces_within = 30.0

    def __init__(self, like: Controller) -> None:
        super().__init__(like.folder, like=like)
        self.settings = {key: value for key, value in like.settings.items()
                         if not key.startswith(("admin.", "barnabas."))}
        self.change(self.own_settings())


@dataclass(frozen=True)
class Layout:
    """Which program each node runs at the beginning: ours, or Apache Kafka."""

    controllers: tuple[type[Broker], ...]
    brokers: tuple[type[Broker], ...]


LAYOUTS = {
    "barnabas": Layout((Broker,), (Broker, Broker, Broker)),
    "quorum": Layout((Broker, Broker, Broker), (Broker, Broker, Broker)),
    "kafka-brokers": Layout((Broker,), (Kafka, Kafka, Kafka)),
    "mixed": Layout((Kafka,), (Broker, Kafka, Broker)),
    "mixed-quorum": Layout((Broker, Kafka, Broker), (Broker, Kafka, Broker)),
    "kafka": Layout((Kafka,), (Kafka, Kafka, Kafka)),
}


class Cluster(Brokers):
    def __init__(self, folder: Path, layout: Layout) -> None:
        ids = CONTROLLERS[:len(layout.controllers)]
        ours = {node: Controller(folder / f"controller-{node}", node) for node in ids}
        self.voters = ",".join(f"{node}@{one.address}" for node, one in ours.items())
        for one in ours.values():
            one.change({"controller.quorum.voters": self.voters, "default.replication.factor": len(BROKERS)})
        super().__init__(folder, ours[ids[0]].binary,
                         {node: kind(folder / f"broker-{node}")
                          for node, kind in zip(BROKERS, layout.brokers, strict=True)})
        # Both programs for each node, and the one that runs.
        self.programs = {node: (one, KafkaController(one)) for node, one in ours.items()}
        self.controllers = {node: self.programs[node][kind is Kafka]
                            for node, kind in zip(ids, layout.controllers, strict=True)}
        for controller in self.controllers.values():
            controller.change({})  # both have written their settings to one file
        for node, broker in self.brokers.items():
            join(broker, node, self.voters)
            broker.change({"offsets.topic.num.partitions": 3})

    def active(self) -> int:
        """Returns the id of the active controller."""
        return CONTROLLERS[0] if len(self.controllers) == 1 else self.active_controller()

    def exchange(self, node: int) -> None:
        """Continues with the other program on the directory of a broker that runs."""
        old = self.brokers[node]
        old.stop()
        kind = Broker if isinstance(old, Kafka) else Kafka
        self.brokers[node] = new = kind(old.folder, like=old)
        join(new, node, self.voters)
        new.start()

    def exchange_controller(self, node: int) -> None:
        """The same for a controller."""
        old = self.controllers[node]
        old.stop()
        self.controllers[node] = new = self.programs[node][isinstance(old, Controller)]
        new.change({})
        new.start()
