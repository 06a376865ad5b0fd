"""Waits until nodes show the expected brokers, voters or records."""
from collections.abc import Sequence

from harness import calls
from harness.broker import Broker
from harness.waiting import eventually


def voter_ports(node: Broker) -> list[int]:
    """The controller ports of the voters, as the leader knows them."""
    topics = [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]
    answer = calls.ask(node.address, "DescribeQuorum", {"Topics": topics}, seconds=3)
    return [listener["Port"] for one in sorted(answer["Nodes"], key=lambda one: one["NodeId"])
            for listener in one["Listeners"][:1]]


def brokers(nodes: Sequence[Broker]) -> None:
    """Until each of them shows exactly these brokers to its clients."""
    ports = {node.port for node in nodes}
    eventually(f"the brokers at {ports}", lambda: all(
        ports == {broker["Port"] for broker in calls.metadata(node.address)["Brokers"]} for node in nodes))


def cluster(nodes: Sequence[Broker]) -> None:
    """Until they are the brokers and the voters of one cluster."""
    brokers(nodes)
    ports = [node.controller_port for node in nodes]
    eventually(f"the voters at {ports}", lambda: voter_ports(nodes[0]) == ports)


def records(nodes: Sequence[Broker], count: int) -> None:
    eventually(f"{count} records", lambda: max(
        calls.end_offset(node.address, "orders") for node in nodes if node.runs()) == count)
