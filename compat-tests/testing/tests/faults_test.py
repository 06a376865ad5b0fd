"""Faults of a broker, and nodes that stop, pause and start."""
import time
import urllib.parse

import pytest
from confluent_kafka import Producer

from harness.rest import ask, call
from harness.waiting import wait
from harness.wire import Connection
from testing.controlled import controlled

NOT_LEADER = 6
ORDERS = {"Topics": [{"Name": "orders"}]}


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    settings = {"broker.session.timeout.ms": 2000, "broker.heartbeat.interval.ms": 300}
    with controlled(tmp_path_factory.mktemp("cluster"), 3, settings) as made:
        yield made


@pytest.fixture
def kafka(running):
    running.control("POST", "/reset")
    running.create("orders")
    return running


def set_faults(kafka, *rules):
    return kafka.ask("PUT", "/faults?" + urllib.parse.urlencode({"rule": rules}, doseq=True))


def connect(kafka, node=1):
    return Connection(kafka.report["nodes"][node - 1]["listeners"]["PLAINTEXT"])


def partition(kafka, node=1):
    with connect(kafka, node) as connection:
        return connection.call("Metadata", ORDERS)["Topics"][0]["Partitions"][0]


@pytest.mark.quick
def test_each_kind_of_fault(kafka):
    set_faults(kafka, "Metadata error=NOT_LEADER_OR_FOLLOWER count=1", "Metadata throttle=300 count=1",
               "Metadata delay=300 count=1", "Metadata disconnect count=1", "Metadata drop count=1")
    with connect(kafka, 2) as connection:
        assert connection.call("Metadata", ORDERS)["Topics"][0]["ErrorCode"] == NOT_LEADER
        began = time.monotonic()
        assert connection.call("Metadata", ORDERS)["ThrottleTimeMs"] == 300
        assert connection.call("Metadata", ORDERS)["Topics"][0]["ErrorCode"] == 0
        assert time.monotonic() - began >= 0.6
        with pytest.raises(ConnectionError):
            connection.call("Metadata", ORDERS)
    with connect(kafka) as connection:
        connection.socket.settimeout(0.3)
        for api, request in (("Metadata", ORDERS), ("ListGroups", {})):
            connection.stream = connection.socket.makefile("rb")  # a stream ends at its first timeout
            with pytest.raises(TimeoutError):
                connection.call(api, request)
    assert partition(kafka)["ErrorCode"] == 0
    status, refusal = set_faults(kafka, "Metadata dleay=1")
    assert status == 400 and "delay" in refusal["message"]
    assert len(kafka.control("GET", "")["faults"]) == 5
    assert kafka.control("POST", "/reset")["faults"] == []


def test_faults_spare_the_nodes_and_other_clients(kafka):
    set_faults(kafka, "Fetch disconnect", "Produce client=other disconnect",
               "Produce error=NOT_ENOUGH_REPLICAS_AFTER_APPEND count=3")
    before = kafka.control("GET", "")["injected_faults"]
    producer = Producer({"bootstrap.servers": kafka.address, "enable.idempotence": True})
    producer.produce("orders", "once")
    assert producer.flush(30) == 0 and kafka.values("orders") == ["once"]
    assert kafka.control("GET", "")["injected_faults"] == before + 3


@pytest.mark.quick
def test_leaders_and_coordinators_move(kafka):
    call("POST", f"{kafka.cluster()}/topics", {"topic_name": "single", "replication_factor": 1})
    for node in (2, 3, 1):
        kafka.control("PUT", f"/topics/orders/partitions/0/leader?node={node}")
        assert [partition(kafka, asked)["LeaderId"] for asked in (1, 2, 3)] == [node] * 3
        kafka.control("PUT", f"/topics/single/partitions/0/leader?node={node}")
        replicas = call("GET", f"{kafka.cluster()}/topics/single/partitions/0/replicas")["data"]
        assert [replica["broker_id"] for replica in replicas] == [node]
        for kind, path in enumerate(("groups", "transactions")):
            kafka.control("PUT", f"/{path}/billing/coordinator?node={node}")
            with connect(kafka) as connection:
                found = connection.call("FindCoordinator", {"KeyType": kind, "CoordinatorKeys": ["billing"]})
            assert found["Coordinators"][0]["NodeId"] == node
    for path, status in (("orders/partitions/0/leader?node=4", 404),
                         ("orders/partitions/1/leader?node=1", 404),
                         ("none/partitions/0/leader?node=1", 404), ("orders/partitions/0/leader", 400)):
        assert kafka.ask("PUT", f"/topics/{path}")[0] == status


@pytest.mark.quick
def test_a_node_stops_and_starts_on_its_ports(kafka):
    kafka.control("PUT", "/topics/orders/partitions/0/leader?node=2")
    assert kafka.control("POST", "/nodes/2/stop", node=2)["nodes"][1] == {"node_id": 2, "state": "stopped"}
    assert partition(kafka)["LeaderId"] in (1, 3)
    with pytest.raises(ConnectionRefusedError):
        connect(kafka, 2)
    assert ask("GET", f"{kafka.http(2)}/readyz")[0] == 503
    assert kafka.ask("PUT", "/topics/orders/partitions/0/leader?node=2")[0] == 409
    kafka.control("POST", "/nodes/2/start", node=2)
    assert sorted(partition(kafka, 2)["IsrNodes"]) == [1, 2, 3]


def test_a_paused_node_is_silent_and_loses_its_partitions(kafka):
    kafka.control("PUT", "/topics/orders/partitions/0/leader?node=3")
    with connect(kafka, 3) as connection:
        kafka.control("POST", "/nodes/3/pause")
        connection.socket.settimeout(0.3)
        with pytest.raises(TimeoutError):
            connection.call("Metadata", ORDERS)
    wait("another node leads", lambda: partition(kafka)["LeaderId"] in (1, 2))
    kafka.control("POST", "/nodes/3/start")
    assert sorted(partition(kafka, 3)["IsrNodes"]) == [1, 2, 3]
    kafka.control("POST", "/nodes/3/pause")  # the next reset, or the end of the process, meets it


def test_the_controller_stops_and_starts(kafka):
    kafka.control("POST", "/nodes/3/stop")
    kafka.control("POST", "/nodes/1/stop")
    status, refusal = kafka.ask("POST", "/nodes/3/start")
    assert status == 409 and "the controller" in refusal["message"]
    for node in (1, 3):
        kafka.control("POST", f"/nodes/{node}/start")
    assert sorted(partition(kafka)["IsrNodes"]) == [1, 2, 3]
    kafka.control("POST", "/nodes/1/pause")
