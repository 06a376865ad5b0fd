"""Clusters of several brokers, of Barnabas and of Apache Kafka."""
from collections.abc import Sequence
from pathlib import Path

from harness.broker import Broker, Kafka, Settings

CLUSTER_ID = Kafka.cluster_id
# Everything has three replicas, and survives the loss of one.
REPLICATED: Settings = {
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 2,
    "share.coordinator.state.topic.replication.factor": 3,
    "share.coordinator.state.topic.min.isr": 2,
}


def join(broker: Broker, node: int, controllers: str) -> None:
    """Makes it a broker whose controllers (`ID@HOST:PORT,...`) are other processes."""
    broker.change({"process.roles": "broker", "node.id": node, "controller.quorum.voters": controllers,
                   "listeners": f"PLAINTEXT://{broker.address}", **REPLICATED})


def new_nodes(kinds: Sequence[type[Broker]], folder: Path, settings: Settings) -> list[Broker]:
    """Returns brokers that are not running yet. With more than one, all are also controllers, and each has a
    rack and a replica of everything."""
    if len(kinds) == 1:
        return [kinds[0](folder, settings)]
    nodes = [kind(folder / f"node-{node}") for node, kind in enumerate(kinds, 1)]
    voters = ",".join(f"{node}@127.0.0.1:{broker.controller_port}" for node, broker in enumerate(nodes, 1))
    for node, broker in enumerate(nodes, 1):
        broker.change({"node.id": node, "controller.quorum.voters": voters, "broker.rack": f"RACK{node}",
                       "barnabas.cluster.id": CLUSTER_ID, **REPLICATED, **settings})
    return nodes


def start_all(nodes: Sequence[Broker]) -> None:
    """Starts them together, because a controller needs a majority."""
    for node in nodes:
        node.launch()
    for node in nodes:
        node.wait_open()
