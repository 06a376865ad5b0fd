"""Nodes that run, but cannot do their work."""
import contextlib
import http.client
import socket
import time

import pytest

from harness import calls
from harness.nodes import REPLICATED
from harness.preload import preloading
from harness.waiting import eventually, throughout


@pytest.fixture
def ward(new_cluster, tmp_path):
    """Starts a cluster whose disks can fall ill. Broker N leads partition N - 1 of `orders`."""
    def start(settings=None, layout="fixed", ids=(1, 2, 3)):
        cluster = new_cluster(layout, ids, {**REPLICATED, **(settings or {})})
        preload = preloading("faults/sick_disk.c", tmp_path)
        for node in cluster.nodes:
            node.enter = [*node.enter, *preload, f"SICK_DISK={node.folder}"]
        brokers = [node.id for node in cluster.brokers]
        cluster.start().create("orders", *(brokers[i:] + brokers[:i] for i in range(len(brokers))))
        for partition in range(len(brokers)):
            cluster.write("orders", 1, partition)
        return cluster
    return start


def sick_and_healthy(cluster, role):
    active = cluster.active()
    other = next(node for node in cluster.nodes if node is not active)
    return (active, other) if role == "active" else (other, active)


def writes(cluster, witness, partition, seconds=0.5):
    """Whether the leader that `witness` names acknowledges a record in time."""
    leader = cluster[calls.partitions(witness.address)["orders", partition]["LeaderId"]]
    records = {"Index": partition, "Records": calls.batch_of(100, int(time.time() * 1000), -1, -1)}
    request = {"Acks": -1, "TimeoutMs": 30_000, "TopicData": [{"Name": "orders", "PartitionData": [records]}]}
    with contextlib.suppress(OSError):
        answer = calls.ask(leader.address, "Produce", request, 9, seconds)
        return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
    return False


def all_write(cluster, witness):
    return all(writes(cluster, witness, partition, 0.9) for partition in range(3))


def readiness(node):
    with contextlib.closing(http.client.HTTPConnection(node.host.address, node.admin_port, 3)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().read().decode()


@pytest.mark.parametrize("role", ["voter", "active"])
@pytest.mark.quick
def test_others_lead_for_a_node_whose_syncs_hang(ward, role):
    cluster = ward({"barnabas.flush": "group", "barnabas.sick.nodes.backoff.max.ms": 0})
    sick, healthy = sick_and_healthy(cluster, role)
    (sick.folder / "hung_syncs").touch()
    eventually("its partition takes a record", lambda: writes(cluster, healthy, sick.id - 1), 15)
    eventually("all partitions take records", lambda: all_write(cluster, healthy), 15)
    eventually("it names the cause", lambda: "its disk hangs" in readiness(sick), 10)
    (sick.folder / "hung_syncs").unlink()
    cluster.wait_whole()


@pytest.mark.quick
@pytest.mark.parametrize("settings", [{"barnabas.flush": "group"}, {}, {"log.flush.interval.messages": 1}],
                         ids=str)
def test_a_roll_that_waits_for_a_sync_holds_up_no_other_client(ward, settings):
    cluster = ward({**settings, "log.roll.ms": 1, "num.network.threads": 1})
    for node in cluster.nodes:
        (node.folder / "hung_syncs").touch()
    assert not any(writes(cluster, cluster[1], partition) for partition in (0, 0, 1))
    for node in cluster.nodes:
        assert calls.ask(node.address, "ApiVersions", {}, 0, 2)["ErrorCode"] == 0
        (node.folder / "hung_syncs").unlink()
    eventually("all partitions take records", lambda: all_write(cluster, cluster[1]), 30)


@pytest.mark.parametrize("role", ["voter", "active"])
def test_no_client_waits_for_a_slow_disk(ward, role):
    cluster = ward()
    sick, healthy = sick_and_healthy(cluster, role)
    (sick.folder / "slow_writes").touch()
    eventually("writes are fast", lambda: all_write(cluster, healthy) and "set aside" in readiness(sick), 60)
    eventually("a healthy node is the controller",
               lambda: calls.quorum(healthy.address)["LeaderId"] not in (-1, sick.id))
    eventually("writes are fast", lambda: all_write(cluster, healthy), 10)
    throughout("writes stay fast", lambda: all_write(cluster, healthy), 20)
    assert b"barnabas_node_set_aside 1" in sick.get("/metrics")
    (sick.folder / "slow_writes").unlink()
    cluster.wait_whole()


def test_a_hung_node_names_the_cause_and_closes_connections(ward):
    cluster = ward()
    sick, healthy = sick_and_healthy(cluster, "voter")
    with socket.create_connection((sick.host.address, sick.port), 15) as client:
        (sick.folder / "hung_disk").touch()
        assert not writes(cluster, healthy, sick.id - 1)
        assert client.recv(1) == b""
    eventually("its log names the cause", lambda: "its disk hangs" in sick.log(), 5)
    assert not sick.is_ready()
    assert "its disk hangs" in readiness(sick)
    eventually("the others take records", lambda: all_write(cluster, healthy), 10)
    (sick.folder / "hung_disk").unlink()
    cluster.wait_whole()


def test_a_hung_node_closes_connections_while_it_stops(ward):
    cluster = ward({"barnabas.flush": "group"})
    sick, healthy = sick_and_healthy(cluster, "voter")
    with socket.create_connection((sick.host.address, sick.port), 15) as client:
        (sick.folder / "hung_syncs").touch()
        assert not writes(cluster, healthy, sick.id - 1, 3)
        sick.process.terminate()
        assert client.recv(1) == b""
    (sick.folder / "hung_syncs").unlink()
    assert sick.process.wait(20) == 0


@pytest.mark.parametrize("lag_ms", [2000, 30_000])
def test_a_leader_that_its_followers_cannot_reach_is_replaced(ward, lag_ms):
    cluster = ward({"replica.lag.time.max.ms": lag_ms}, layout="sole", ids=(1, 2, 3, 9))
    cluster.network.cut([(cluster[node].host, cluster[1].host) for node in (2, 3)])
    eventually("all partitions take records", lambda: all_write(cluster, cluster[2]), 20)
    eventually("it names the cause", lambda: "its followers" in readiness(cluster[1]), 5)
    throughout("it stays aside", lambda: not cluster[1].is_ready(), 15)
    cluster.network.heal()
    cluster.wait_whole()


def test_a_slow_disk_that_all_share_sets_no_node_aside(ward):
    cluster = ward()
    for node in cluster.nodes:
        (node.folder / "sluggish_writes").touch()
    cluster.write("orders", 3)
    throughout("none is set aside", lambda: all("set aside" not in node.log() for node in cluster.nodes), 20)


def test_no_node_is_set_aside_if_that_is_turned_off(ward):
    cluster = ward({"barnabas.flush": "group", "barnabas.sick.nodes.enable": "false"})
    sick, healthy = sick_and_healthy(cluster, "voter")
    (sick.folder / "hung_syncs").touch()
    throughout("its partition takes no record", lambda: not writes(cluster, healthy, sick.id - 1), 15)
    assert "its disk hangs" not in sick.log()
    (sick.folder / "hung_syncs").unlink()
    cluster.wait_whole()


def test_a_single_node_with_a_hung_disk_is_not_ready_but_keeps_connections(ward):
    cluster = ward(ids=(1,))
    node = cluster[1]
    with socket.create_connection((node.host.address, node.port), 1) as client:
        (node.folder / "hung_disk").touch()
        assert not writes(cluster, node, 0)
        eventually("it names the cause", lambda: "its disk hangs" in readiness(node))
        with pytest.raises(TimeoutError):
            client.recv(1)
    (node.folder / "hung_disk").unlink()
    cluster.wait_whole()
