"""A check of run_cluster.py: a new broker begins with a snapshot of the other program's controller."""
import shutil

from brokers import wait
from layouts import Cluster

from broker import Broker, Kafka

SNAPSHOTS = "__cluster_metadata-0/*[1-9]*.checkpoint"  # without the one from formatting


def has_fetched_snapshot(broker: Broker) -> bool:
    if isinstance(broker, Kafka):
        return any(broker.data.glob(SNAPSHOTS))  # its own first one would come after 20 MB
    return "from the controller's snapshot" in (broker.folder / "broker.log").read_text()


def check_snapshot(cluster: Cluster) -> str:
    """The broker has an empty disk. Ours knows only a bootstrap server of the quorum."""
    controller, broker = cluster.controllers[cluster.active()], cluster.brokers[3]
    controller.stop()
    controller.change({"metadata.log.max.record.bytes.between.snapshots": 1000})
    controller.start()
    cluster.tool("topics --create --topic in-snapshot --partitions 20")
    wait("a snapshot", lambda: any(controller.data.glob(SNAPSHOTS)))
    broker.stop()
    shutil.rmtree(broker.data)
    (broker.folder / "broker.log").rename(broker.folder / "before-snapshot.log")
    if not isinstance(broker, Kafka):  # which needs the voters if they are fixed
        del broker.settings["controller.quorum.voters"]
        broker.change({"controller.quorum.bootstrap.servers": controller.address})
    broker.start()
    cluster.wait_in_sync("the start with an empty disk")
    if not has_fetched_snapshot(broker):
        raise AssertionError("the broker has fetched no snapshot")
    return ""
