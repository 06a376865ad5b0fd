"""With --bad-input: requests that brokers and controllers exchange, from a client that is neither.

It claims to be a follower with offsets and epochs that do not exist, and a broker with a wrong epoch. Three
nodes must answer as Apache Kafka does without ACLs, which --peer shows, and keep their in-sync replicas, high
watermarks and records.
"""
import uuid

import pytest

from cluster.brokers import BROKERS, Brokers
from harness import calls
from harness.broker import broker_kind
from harness.codec import frame
from harness.waiting import eventually
from harness.wire import Connection

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("foreign")]
NO_TOPIC = {"Topics": [{"TopicId": uuid.UUID(bytes=b"\1" * 16), "Partitions": [{"NewIsr": [1]}]}]}
LEAVING = {"CurrentMetadataOffset": 9, "WantFence": True, "WantShutDown": True}
CREATION = frame("CreateTopics", 5, {
    "Topics": [{"Name": "enveloped", "NumPartitions": 1, "ReplicationFactor": 1}], "TimeoutMs": 5000})
METADATA = frame("Metadata", 9, {"AllowAutoTopicCreation": False})
PRINCIPAL = b"\0\0\5User\3me\0\0"


class Target:
    """The ids and the addresses that the requests name."""

    def __init__(self, cluster):
        leader, _ = cluster.describe()[0]
        self.ids = {"leader": leader, "follower": min(set(BROKERS) - {leader}), "unknown": 99}
        self.addresses = {"broker": cluster.brokers[leader].address,
                          "controller": cluster.brokers[cluster.active_controller()].controller_port}

    def ask(self, node, api, version, values):
        """Returns None if the node closes the connection."""
        with Connection(self.addresses[node], seconds=30) as connection:
            return connection.ask(api, values, version)


@pytest.fixture(scope="module")
def cluster(options, tmp_path_factory):
    with Brokers.combined([broker_kind(options.peer)] * 3, tmp_path_factory.mktemp("foreign")) as made:
        made.start()
        made.fill(partitions=1)
        eventually("all brokers know the in-sync replicas", lambda: all(
            len(calls.partitions(node.address)["orders", 0]["IsrNodes"]) == 3 for node in made.nodes()))
        eventually("the records are committed",
                   lambda: any(calls.end_offset(node.address, "orders") == 200 for node in made.nodes()))
        yield made


@pytest.fixture(scope="module")
def target(cluster):
    return Target(cluster)


def cases(names, rows):
    return pytest.mark.parametrize(names, rows.values(), ids=list(rows))


@cases("replica, wanted, error", {
    "beyond the end": ("follower", {"FetchOffset": 10_000}, 1),
    "below the start": ("follower", {"FetchOffset": -5}, 1),
    "with a later epoch": ("follower", {"CurrentLeaderEpoch": 9}, 75),
    "after an unknown epoch": ("follower", {"FetchOffset": 200, "LastFetchedEpoch": 5}, 1),
    "with a last epoch beyond the end": ("follower", {"FetchOffset": 10_000, "LastFetchedEpoch": 0}, 0),
    "as the leader itself": ("leader", {"FetchOffset": 200}, 75),
    "as a broker without a replica": ("unknown", {"FetchOffset": 200}, 75),
    "of an unknown partition": ("follower", {"Partition": 9}, 3)})
def test_fetch(target, replica, wanted, error):
    partition = {"CurrentLeaderEpoch": 0, "LogStartOffset": 0, "PartitionMaxBytes": 1000, **wanted}
    answer = target.ask("broker", "Fetch", 12, {"ReplicaId": target.ids[replica], "MaxBytes": 10_000,
                                                "Topics": [{"Topic": "orders", "Partitions": [partition]}]})
    (found,) = answer["Responses"][0]["Partitions"]
    assert (answer["ErrorCode"], found["ErrorCode"]) == (0, error)
    assert not found["AbortedTransactions"]
    if not error:
        assert (found["HighWatermark"], found["DivergingEpoch"]) == (200, {"Epoch": 0, "EndOffset": 200})


@cases("node, api, version, sender, values, error", {
    "heartbeat with a wrong epoch": ("controller", "BrokerHeartbeat", 0, "follower", LEAVING, 77),
    "heartbeat of an unknown broker":
        ("controller", "BrokerHeartbeat", 0, "unknown", {"CurrentMetadataOffset": 9}, 77),
    "heartbeat to a broker": ("broker", "BrokerHeartbeat", 0, "follower", LEAVING, None),
    "in-sync replicas with a wrong epoch": ("controller", "AlterPartition", 2, "leader", NO_TOPIC, 77),
    "in-sync replicas of an unknown broker": ("controller", "AlterPartition", 2, "unknown", NO_TOPIC, 77),
    "in-sync replicas to a broker": ("broker", "AlterPartition", 2, "leader", NO_TOPIC, None),
    "producer ids with a wrong epoch": ("controller", "AllocateProducerIds", 0, "leader", {}, 77),
    "directories with a wrong epoch": ("controller", "AssignReplicasToDirs", 0, "leader", {}, 77)})
def test_request(target, node, api, version, sender, values, error):
    answer = target.ask(node, api, version, {"BrokerId": target.ids[sender], "BrokerEpoch": 1, **values})
    assert (answer and answer["ErrorCode"]) == error


@cases("node, content, principal, error", {
    "with a topic to create": ("controller", CREATION, PRINCIPAL, 0),
    "with a request that is not forwarded": ("controller", METADATA, PRINCIPAL, 42),
    "with damaged content": ("controller", b"\0", PRINCIPAL, 35),
    "without a principal": ("controller", CREATION, b"x", 97),
    "to a broker": ("broker", b"x", b"x", None)})
def test_envelope(target, node, content, principal, error):
    answer = target.ask(node, "Envelope", 0, {"RequestData": content, "RequestPrincipal": principal,
                                              "ClientHostAddress": bytes([127, 0, 0, 1])})
    assert (answer and answer["ErrorCode"]) == error
    assert bool(answer and answer["ResponseData"]) == (error == 0)


@cases("epoch, topic, error", {"without a transaction": (0, "orders", 0),
                               "of an earlier coordinator": (-1, "orders", 52),
                               "for an unknown topic": (0, "unknown", 3)})
def test_marker(target, epoch, topic, error):
    answer = target.ask("broker", "WriteTxnMarkers", 1, {"Markers": [{
        "ProducerId": 7777, "TransactionResult": True, "CoordinatorEpoch": epoch,
        "Topics": [{"Name": topic, "PartitionIndexes": [0]}]}]})
    assert answer["Markers"][0]["Topics"][0]["Partitions"][0]["ErrorCode"] == error


def test_the_cluster_afterwards(cluster, options):
    """No request has changed it. Our brokers log the nodes that the requests pretend to be."""
    cluster.wait_in_sync("the requests")
    cluster.write("after")
    cluster.check_records()
    log = "".join(node.log() for node in cluster.nodes())
    assert options.peer or ("claims to have" in log and "Refused a broker's request: " in log)
