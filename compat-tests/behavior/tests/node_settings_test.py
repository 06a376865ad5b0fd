"""Dynamic settings in a cluster whose nodes have different files."""
import contextlib
import threading

import pytest

from harness import calls
from harness.broker import Broker, Kafka
from harness.layouts import Service, start_brokers
from harness.nodes import CLUSTER_ID, join
from harness.waiting import eventually, wait
from harness.wire import Connection

INVALID_REPLICATION_FACTOR, INVALID_CONFIG, INVALID_REQUEST = 38, 40, 42
BROKER, LOGGER = 4, 8
CORDONED = "cordoned.log.dirs"
CONTROLLER = 101


@pytest.fixture(scope="module", params=[pytest.param(Broker, marks=pytest.mark.quick), Kafka])
def cluster(request, tmp_path_factory):
    """One controller and two brokers. The file of broker 2 cordons its disk."""
    kind, folder = request.param, tmp_path_factory.mktemp("nodes")
    controller = kind(folder / "controller")
    controller.become_controller(CONTROLLER)
    voters = f"{CONTROLLER}@{controller.address}"
    controller.change({"controller.quorum.voters": voters, "barnabas.cluster.id": CLUSTER_ID,
                       "num.io.threads": 3})
    brokers = [kind(folder / f"broker-{node}", {"num.replica.fetchers": 6}) for node in (1, 2)]
    for node, broker in enumerate(brokers, 1):
        join(broker, node, voters)
    brokers[1].change({CORDONED: "*"})
    service = Service(kind.name, folder, [], controllers=[controller])
    try:
        start_brokers(service, brokers)
        yield service
    finally:
        service.stop()


def alter(asked, node, key, value):
    """Deletes the setting if `value` is None."""
    change = {"Name": key, "Value": value, "ConfigOperation": int(value is None)}
    resource = {"ResourceType": BROKER, "ResourceName": str(node), "Configs": [change]}
    with Connection(asked.address) as connection:
        response = connection.call("IncrementalAlterConfigs", {"Resources": [resource]})
    return response["Responses"][0]["ErrorCode"]


def placement(asked, name, replicas):
    """The error code with which such a topic would be created."""
    topic = {"Name": name, "NumPartitions": 1, "ReplicationFactor": replicas}
    request = {"Topics": [topic], "ValidateOnly": True, "TimeoutMs": 10_000}
    return calls.ask(asked.address, "CreateTopics", request)["Topics"][0]["ErrorCode"]


@contextlib.contextmanager
def under(controller, broker):
    """Runs one broker with a controller in another process."""
    controller.become_controller(CONTROLLER)
    voters = f"{CONTROLLER}@{controller.address}"
    controller.change({"controller.quorum.voters": voters, "barnabas.cluster.id": CLUSTER_ID})
    join(broker, 1, voters)
    with controller, broker:
        eventually("it serves", lambda: calls.metadata(broker.address)["Brokers"], 90)
        yield


def describe(asked, node, kind=BROKER):
    resource = {"ResourceType": kind, "ResourceName": str(node), "ConfigurationKeys": None}
    [result] = calls.ask(asked.address, "DescribeConfigs", {"Resources": [resource]})["Results"]
    assert result["ErrorCode"] == 0, result["ErrorMessage"]
    return {config["Name"]: config["Value"] for config in result["Configs"]}


def test_a_change_is_checked_against_the_file_of_its_broker(cluster):
    first, second = cluster.brokers
    assert alter(first, 1, "num.replica.fetchers", "2") == INVALID_REQUEST  # less than half
    assert alter(first, 1, "num.replica.fetchers", "8") == 0
    assert alter(second, "", "num.replica.fetchers", "7") == 0
    assert alter(first, 1, CORDONED, str(cluster.controllers[0].data)) == INVALID_REQUEST


@pytest.mark.quick
def test_a_controller_checks_what_no_broker_has_checked(tmp_path):
    controller, broker = Broker(tmp_path / "controller"), Broker(tmp_path / "1", {"num.replica.fetchers": 6})
    with under(controller, broker):
        for node in ("", 1):
            for key, value in (("max.connections.per.ip", "0"), ("num.network.threads", "1000000"),
                               ("max.connections.per.ip.overrides", "nonsense"), ("log.dirs", "${env:HOME}")):
                assert alter(controller, node, key, value) == INVALID_REQUEST, (node, key)
        assert alter(broker, 1, "num.replica.fetchers", "8") == 0
        assert alter(broker, 1, CORDONED, str(broker.data)) == 0
        assert alter(controller, 1, "log.retention.ms", "1000000") == 0
        assert alter(controller, 1, "num.replica.fetchers", None) == 0
        assert alter(controller, 1, CORDONED, None) == 0


@pytest.mark.parametrize("kind", [pytest.param(Broker, marks=pytest.mark.quick), Kafka])
def test_cordons_follow_the_file_across_restarts(kind, tmp_path, name):
    def expect(error):
        eventually("the controller knows the cordons", lambda: placement(broker, name, 1) == error, 15)

    controller, broker = kind(tmp_path / "controller"), Broker(tmp_path / "1", {CORDONED: "*"})
    with under(controller, broker):
        expect(INVALID_REPLICATION_FACTOR)
        controller.stop()
        controller.start()
        expect(INVALID_REPLICATION_FACTOR)
        broker.stop()
        broker.change({CORDONED: ""})
        broker.start()
        expect(0)
        assert alter(broker, 1, CORDONED, "*") == 0
        expect(INVALID_REPLICATION_FACTOR)


def test_a_controller_describes_and_changes_its_own_settings(cluster):
    [controller] = cluster.controllers
    assert describe(controller, CONTROLLER)["num.io.threads"] == "3"
    assert describe(controller, CONTROLLER, LOGGER)["root"]
    assert alter(controller, CONTROLLER, "num.io.threads", "4") == 0
    wait("the change applies", lambda: describe(controller, CONTROLLER)["num.io.threads"] == "4")


def test_cordoned_brokers_get_no_new_partitions(cluster, name):
    first, second = cluster.brokers

    def expect(replicas, error):
        """Apache Kafka answers a change before its controller has the cordon."""
        if isinstance(first, Kafka):
            wait("the cordon applies", lambda: placement(first, name, replicas) == error)
        assert placement(first, name, replicas) == error

    expect(2, INVALID_REPLICATION_FACTOR)
    assert alter(second, 2, CORDONED, "") == 0
    expect(2, 0)
    assert alter(cluster.controllers[0], 1, CORDONED, str(first.data)) == INVALID_CONFIG
    for _ in range(5):
        assert alter(first, 1, CORDONED, str(first.data)) == 0
        expect(2, INVALID_REPLICATION_FACTOR)
        expect(1, 0)
        assert alter(first, 1, CORDONED, "") == 0
        expect(2, 0)


@pytest.mark.parametrize("kind", [pytest.param(Broker, marks=pytest.mark.quick), Kafka])
def test_a_later_topic_goes_to_the_directory_that_was_chosen(kind, tmp_path, monkeypatch, name):
    """Requests and responses have the absolute path of a relative entry."""
    monkeypatch.chdir(tmp_path)
    with kind(tmp_path, {"log.dirs": "data,second"}) as broker:
        eventually("it serves", lambda: calls.metadata(broker.address)["Brokers"], 90)
        described = calls.ask(broker.address, "DescribeLogDirs", {"Topics": None})["Results"]
        assert {one["LogDir"] for one in described} == {str(tmp_path / "data"), str(tmp_path / "second")}
        chosen = {"Path": str(tmp_path / "second"), "Topics": [{"Name": name, "Partitions": [0, 1]}]}
        calls.ask(broker.address, "AlterReplicaLogDirs", {"Dirs": [chosen]})
        assert calls.create(broker.address, name, [1], [1]) == 0
        wait("both partitions are there", lambda: len(list(tmp_path.glob(f"second/{name}-*"))) == 2)


@pytest.mark.parametrize("kind", [pytest.param(Broker, marks=pytest.mark.quick), Kafka])
def test_the_broker_of_the_only_controller_is_fenced_after_its_stop(kind, tmp_path):
    def fenced():
        described = calls.ask(other.address, "DescribeCluster", {"IncludeFencedBrokers": True})
        return {one["BrokerId"]: one["IsFenced"] for one in described["Brokers"]}

    combined, other = kind(tmp_path / "1"), kind(tmp_path / "2")
    combined.change({"barnabas.cluster.id": CLUSTER_ID})
    join(other, 2, f"1@127.0.0.1:{combined.controller_port}")
    with combined, other:
        eventually("both serve", lambda: fenced() == {1: False, 2: False}, 90)
        if kind is Broker:  # The stop waits for a broker that is slow to fetch the metadata.
            other.pause()
            threading.Timer(0.2, other.resume).start()
        combined.stop()
        wait("the other broker knows it", lambda: fenced() == {1: True, 2: False})
