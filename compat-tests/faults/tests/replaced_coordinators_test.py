"""Consumers that still ask the former coordinator of their group."""
import contextlib
import time

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness import calls
from harness.nodes import REPLICATED
from harness.waiting import eventually

NOT_COORDINATOR, UNSTABLE_OFFSET_COMMIT = 16, 88


def commit(node, offset):
    eventually("a commit", lambda: calls.commit(node.address, "red", "orders", offset) == 0)


@pytest.fixture
def cluster(new_cluster):
    """Node 1 is the coordinator, and has the offset 1."""
    made = new_cluster("sole", (1, 2, 3, 9), {**REPLICATED, "offsets.topic.num.partitions": 1}).start()
    made.create("__consumer_offsets", [1, 2, 3])
    made.create("orders", [2, 3])
    made.write("orders", 3)
    commit(made[1], 1)
    return made


def move_offsets(cluster, replicas):
    moves = [{"Name": "__consumer_offsets", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]
    calls.ask(cluster[2].address, "AlterPartitionReassignments", {"TimeoutMs": 5000, "Topics": moves}, 0)


def replace_coordinator(cluster):
    move_offsets(cluster, [2, 3])
    commit(cluster[2], 2)


def stable_offset(node):
    """Returns the error of the group, that of the partition, and the offset."""
    topics = [{"Name": "orders", "PartitionIndexes": [0]}]
    request = {"GroupId": "red", "Topics": topics, "RequireStable": True}
    answer = calls.ask(node.address, "OffsetFetch", request, 7)
    partition = answer["Topics"][0]["Partitions"][0]
    return answer["ErrorCode"], partition["ErrorCode"], partition["CommittedOffset"]


@pytest.mark.quick
def test_no_old_offset_is_stable_after_a_fast_takeover(cluster):
    assert stable_offset(cluster[1]) == (0, 0, 1)
    cluster.network.cut(way for way in cluster.network.all_directions() if cluster[1].host in way)
    replace_coordinator(cluster)
    assert stable_offset(cluster[1]) == (NOT_COORDINATOR, UNSTABLE_OFFSET_COMMIT, -1)


def test_no_old_offset_is_stable_after_a_move_to_the_only_follower(new_cluster):
    cluster = new_cluster("sole", (1, 2, 3, 9), {**REPLICATED, "offsets.topic.num.partitions": 1}).start()
    cluster.create("__consumer_offsets", [1, 2])
    cluster.create("orders", [2, 3])
    commit(cluster[1], 1)
    cluster.network.cut(way for way in cluster.network.all_directions() if cluster[1].host in way)
    move_offsets(cluster, [2])
    commit(cluster[2], 2)
    assert stable_offset(cluster[1]) == (NOT_COORDINATOR, UNSTABLE_OFFSET_COMMIT, -1)


def test_the_controller_confirms_a_coordinator_without_followers(cluster):
    cluster[2].kill()
    cluster[3].kill()
    assert stable_offset(cluster[1]) == (0, 0, 1)


@pytest.mark.quick
def test_an_assigned_consumer_finds_the_successor(cluster):
    settings = {"bootstrap.servers": cluster[2].address, "group.id": "red"}
    with contextlib.closing(Consumer(settings)) as consumer:
        assert consumer.committed([TopicPartition("orders", 0)], 10)[0].offset == 1
        time.sleep(2)  # A new consumer may still repeat its search for the coordinator.
        replace_coordinator(cluster)
        eventually("node 1 refuses", lambda: calls.committed(cluster[1].address, "red", "orders") is None)
        consumer.assign([TopicPartition("orders", 0)])
        record = consumer.poll(15)
        assert record is not None
        assert record.error() is None
        assert record.offset() == 2
