"""Disks without free space."""
import os
import time

import pytest

from faults import requests
from harness import calls
from harness.broker import Kafka
from harness.nodes import REPLICATED
from harness.waiting import eventually, throughout

NOT_LEADER_OR_FOLLOWER = 6
KAFKA_STORAGE_ERROR = 56
LARGE = 10_000  # more than the rest of a file's last block


@pytest.fixture(params=["fixed", "changing", "zookeeper"])
def spent_cluster(request, new_cluster):
    """As `cluster`, for what happens when a reserve is used up."""
    made = new_cluster(request.param, settings={**REPLICATED, "barnabas.log.reserve.bytes": 0}).start()
    made.create("orders", [1, 2, 3])
    made.write("orders", 100)
    return made


@pytest.mark.parametrize("victim", [1, 2], ids=["leader", "follower"])
@pytest.mark.quick
def test_writes_go_on_beside_a_full_replica(cluster, victim):
    cluster[victim].disk.fill()
    began = time.monotonic()
    cluster.write("orders", 3, size=LARGE)
    assert time.monotonic() - began < 5
    assert cluster.leader("orders").id != victim
    cluster[victim].disk.free()
    cluster.wait_whole()
    assert cluster.count("orders") >= 103


def test_a_full_leader_is_replaced_under_kafkas_controller(new_cluster):
    cluster = new_cluster("sole", ids=(1, 2, 3, 9))
    cluster[9].command = Kafka(cluster[9].folder).command
    cluster[9].change({})
    cluster.launch()
    cluster.wait_ready(1, 2, 3)
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 1)
    cluster[1].disk.fill()
    began = time.monotonic()
    cluster.write("orders", 3, size=LARGE)
    assert time.monotonic() - began < 5
    cluster[1].disk.free()
    eventually("all replicas are in sync", lambda: cluster.sees_all_in_sync(cluster[1]))


@pytest.mark.quick
def test_a_full_active_controller_resigns(spent_cluster):
    cluster = spent_cluster
    cluster.create("wide", *[[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 50)
    cluster.write("wide", 1, 149)
    full = cluster.active()
    full.disk.fill()
    began = time.monotonic()
    for partition in range(0, 150, 7):
        cluster.write("wide", 1, partition, LARGE)
    assert time.monotonic() - began < 10
    assert cluster.active() is not full
    cluster.create("meanwhile", [full.id, *(node.id for node in cluster.nodes if node is not full)])
    cluster.write("meanwhile", 1)
    full.disk.free()
    cluster.wait_whole()


def test_a_voter_that_is_full_during_an_election_recovers(spent_cluster):
    cluster = spent_cluster
    active = cluster.active()
    full = next(node for node in cluster.nodes if node is not active)
    full.disk.fill()
    active.kill()
    eventually("it is not ready", lambda: not full.is_ready(), 10)
    throughout("it is not ready", lambda: not full.is_ready(), 1)
    full.disk.free()
    cluster.create("later", [full.id])  # needs its vote
    cluster.wait_ready(full.id)
    assert cluster.start().count("orders") == 100


@pytest.mark.quick
def test_a_node_starts_with_a_full_disk(cluster):
    cluster[1].kill()
    cluster[1].disk.fill()
    cluster.launch()
    cluster.write("orders", 3, size=LARGE)
    throughout("the node runs", cluster[1].runs, 1)
    cluster[1].disk.free()
    cluster.wait_whole()


def test_records_stay_readable_while_all_disks_are_full(cluster):
    for node in cluster.nodes:
        node.disk.fill()
    for _ in range(10):
        assert all(calls.produce(node.address, "orders", size=LARGE) != 0 for node in cluster.nodes)
        time.sleep(0.3)
    assert cluster.count("orders") == 100
    for node in cluster.nodes:
        node.disk.free()
    cluster.write("orders", 1, size=LARGE)
    cluster.wait_whole()


def test_a_new_leader_beside_full_replicas_serves_all_records_and_comes_to_rest(cluster):
    cluster.create("idle", [1, 2, 3])
    cluster.write("idle", 1)
    for node in cluster.nodes[1:]:
        node.disk.fill()
    assert calls.produce(cluster[1].address, "orders", size=LARGE) != 0

    def is_at_rest():
        before = cluster[1].log().count("In-sync replicas of")
        time.sleep(2)  # so long without a change counts as rest
        return cluster[1].log().count("In-sync replicas of") == before

    eventually("the in-sync replicas stay as they are", is_at_rest)
    for node in cluster.nodes:
        node.kill()
    (cluster[1].data / "replication-offset-checkpoint").unlink(missing_ok=True)
    cluster.launch()
    eventually("all records are readable",
               lambda: requests.fetch(cluster[1].address, "orders", {0: 0})[0]["HighWatermark"] >= 100)
    for node in cluster.nodes[1:]:
        node.disk.free()
    cluster.wait_whole()


@pytest.mark.quick
def test_a_small_batch_after_a_refused_one_is_sent_again(new_cluster):
    """OUT_OF_ORDER_SEQUENCE_NUMBER would let librdkafka write other batches twice."""
    cluster = new_cluster("fixed", ids=(1,), settings={}).start()
    cluster.create("orders", [1])

    def send(sequence, size=100):
        return calls.produce(cluster.address(), "orders", size=size, producer=7, sequence=sequence)

    eventually("a record", lambda: send(0) == 0)
    cluster[1].disk.fill()
    assert [send(1, LARGE), send(2)] == [KAFKA_STORAGE_ERROR, NOT_LEADER_OR_FOLLOWER]
    cluster[1].disk.free()
    assert [send(1, LARGE), send(2)] == [0, 0]


@pytest.mark.quick
def test_a_single_node_waits_for_space(new_cluster):
    cluster = new_cluster("fixed", ids=(1,), settings={}).start()
    cluster.create("orders", [1])
    cluster.write("orders", 1)
    cluster[1].disk.fill()
    assert calls.produce(cluster.address(), "orders", size=LARGE) == KAFKA_STORAGE_ERROR
    throughout("it serves just the first record", lambda: cluster.count("orders") == 1, 1)
    cluster[1].disk.free()
    assert calls.produce(cluster.address(), "orders", size=LARGE) == 0


def test_a_damaged_partition_opens_when_there_is_space_for_its_repair(new_cluster):
    cluster = new_cluster("fixed", ids=(1,), settings={}).start()
    cluster.create("orders", [1])
    cluster.write("orders", 10)
    node = cluster[1]
    node.stop()
    node.disk.fill()
    # What is free suffices for the metadata log.
    for file, cut in ((node.disk.root / "filler", 3 << 19), (next(node.data.glob("orders-0/*.log")), 10)):
        os.truncate(file, file.stat().st_size - cut)
    cluster.start()
    assert "bytes of free space" in node.log()
    assert calls.produce(cluster.address(), "orders") != 0
    node.disk.free()
    eventually("the partition takes records", lambda: calls.produce(cluster.address(), "orders") == 0)
    eventually("the loss is logged", lambda: "has lost records between the offsets 9 and 9" in node.log())


@pytest.mark.parametrize("flush", ["never", "group"])
def test_deleting_records_frees_the_disks_of_all_replicas(new_cluster, flush):
    cluster = new_cluster("fixed", settings={**REPLICATED, "barnabas.flush": flush}).start()
    requests.create(cluster.address(), "orders", [[1, 2, 3]], {"segment.bytes": 1 << 20})
    cluster.write("orders", 60, size=100_000)
    for node in cluster.nodes[1:]:
        node.disk.fill()
    calls.produce(cluster[1].address, "orders", size=LARGE, seconds=1)
    eventually("only the leader is in sync",
               lambda: calls.partitions(cluster[1].address)["orders", 0]["IsrNodes"] == [1])
    cluster[1].disk.fill()
    requests.delete_records(cluster[1].address, "orders", 50, seconds=30)
    cluster.write("orders", 3, size=LARGE)
    cluster.wait_whole()
    assert [requests.start_offset(node.address, "orders") for node in cluster.nodes] == [50] * 3
