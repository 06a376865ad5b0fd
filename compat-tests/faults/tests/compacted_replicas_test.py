"""Compaction meets a replica that is away, or one that is repaired."""
import pytest

from faults import requests
from faults.batches import encode, stored
from faults.keys import remove_batches, wait_equal, write_keys
from harness.nodes import REPLICATED
from harness.waiting import eventually

SETTINGS = {**REPLICATED, "log.cleaner.backoff.ms": 100, "barnabas.log.check.bytes.per.second": 0}
COMPACTED = {"cleanup.policy": "compact", "internal.segment.bytes": 1100, "min.cleanable.dirty.ratio": 0.001,
             "min.insync.replicas": 1}


def two_replicas(new_cluster, settings):
    cluster = new_cluster("sole", settings=SETTINGS).start()
    requests.create(cluster.address(), "keys", [[1, 2]], COMPACTED | settings)
    return cluster


def offsets(node):
    return [batch.offset for batch in stored(node.data / "keys-0")]


def clean(cluster, node):
    """Returns when the node has compacted all that was written before."""
    end = cluster.count("keys")
    write_keys(cluster, "keys", 10, 1000 + end)
    checkpoint = node.data / "cleaner-offset-checkpoint"
    eventually("the log is cleaned", lambda: int(checkpoint.read_text().split()[-1]) > end)


@pytest.mark.quick
def test_a_tombstone_stays_until_all_replicas_have_it(new_cluster):
    cluster = two_replicas(new_cluster, {"delete.retention.ms": 0})
    write_keys(cluster, "keys", 3)
    cluster[2].stop()
    tombstone = encode([b""], keys=[b"key-1".ljust(30)])
    requests.accepted(requests.produce(cluster[1].address, "keys", {0: tombstone})[0])
    for _ in range(3):
        clean(cluster, cluster[1])
    eventually("only the tombstone is left", lambda: offsets(cluster[1])[:3] == [0, 2, 3])

    cluster.start()
    for node in cluster.brokers * 2:
        clean(cluster, node)
    for node in cluster.brokers:
        eventually("the key and its tombstone are gone", lambda node=node: offsets(node)[:3] == [0, 2, 4])


def test_a_replica_that_was_moved_away_and_back_while_it_was_down_keeps_no_deleted_key(new_cluster):
    cluster = two_replicas(new_cluster, {"delete.retention.ms": 0})
    write_keys(cluster, "keys", 3)
    wait_equal(cluster, "keys")
    cluster[2].stop()
    requests.accepted(requests.reassign(cluster[1].address, "keys", [1]))
    write_keys(cluster, "keys", 1, 3)  # The first batch of an epoch stays.
    tombstone = encode([b""], keys=[b"key-1".ljust(30)])
    requests.accepted(requests.produce(cluster[1].address, "keys", {0: tombstone})[0])
    for _ in range(3):
        clean(cluster, cluster[1])
    eventually("the key and its tombstone are gone", lambda: offsets(cluster[1])[:4] == [0, 2, 3, 5])

    requests.accepted(requests.reassign(cluster[1].address, "keys", [1, 2]))
    cluster.start()
    eventually("it has copied the log", lambda: offsets(cluster[2])[-1:] == offsets(cluster[1])[-1:])
    assert offsets(cluster[2])[:4] == [0, 2, 3, 5]


def test_a_repair_sets_aside_the_records_that_the_leader_has_lost(new_cluster):
    cluster = two_replicas(new_cluster, {"min.compaction.lag.ms": 10**12})
    write_keys(cluster, "keys", 60)
    batches, folder = wait_equal(cluster, "keys"), cluster[2].data / "keys-0"
    cluster[2].stop()
    cluster[1].stop()
    remove_batches(cluster[1].data / "keys-0", lambda batch: batch.offset in (1, 3))
    sorted(folder.glob("*.log"))[5].unlink()
    cluster.start()
    eventually("the replica is repaired", lambda: "keys-0 is repaired" in cluster[2].log())
    assert (folder / f"{1:020}.damaged").read_bytes() == batches.pop(1).data + batches.pop(2).data
    assert "because the leader lacks them" in cluster[2].log()
    assert stored(folder) == batches


def test_the_gaps_of_an_earlier_policy_are_no_loss(new_cluster):
    cluster = two_replicas(new_cluster, {})
    for number in range(30):
        write_keys(cluster, "keys", 1, 0 if number % 3 else number)
    for node in cluster.brokers:
        clean(cluster, node)
    requests.configure(cluster.address(), requests.TOPIC, "keys", {"cleanup.policy": "delete"})
    cluster[2].stop()
    min((cluster[2].data / "keys-0").glob("*.log")).unlink()
    cluster.start()
    eventually("the replica is repaired", lambda: "keys-0 is repaired" in cluster[2].log())
    assert "has lost records" not in cluster[2].log()
