"""Followers that truncate, lag or are throttled, and records that are deleted."""
import pytest

from faults import requests
from faults.batches import encode, stored
from harness import calls
from harness.broker import Broker
from harness.nodes import REPLICATED
from harness.waiting import eventually

# No checkpoint is written during a test, so a kill finds the files as the test has left them.
NO_CHECKPOINTS = {"replica.high.watermark.checkpoint.interval.ms": 3_600_000,
                  "log.flush.offset.checkpoint.interval.ms": 3_600_000}


def append(node, batch):
    """Returns when this node leads `orders` and has acknowledged the batch."""
    requests.retried(f"node {node.id} takes a batch",
                     lambda: requests.accepted(requests.produce(node.address, "orders", {0: batch})[0]))


def ten_records():
    return encode([b"record"] * 10)


def hand_over(cluster, old, new, ending="stop"):
    """Ends the only running replica and starts the other one, which wins an unclean election."""
    getattr(cluster[old], ending)()
    cluster.launch(new)
    eventually(f"node {new} leads", lambda: cluster.leader("orders").id == new)


def wait_equal(cluster, start=0):
    def batches(node):
        return [batch for batch in stored(node.data / "orders-0") if batch.next_offset > start]

    cluster.start()
    eventually("the replicas are equal", lambda: batches(cluster[1]) == batches(cluster[2]))


@pytest.fixture
def pair(new_cluster):
    """Two brokers and a controller. Both have ten records in one batch; node 1 leads, and 2 is down."""
    cluster = new_cluster("sole", settings={**NO_CHECKPOINTS, "auto.leader.rebalance.enable": "false",
                                            "replica.selector.class":
                                            "org.apache.kafka.common.replica.RackAwareReplicaSelector"})
    for node in cluster.brokers:
        node.change({"broker.rack": f"rack-{node.id}"})
    cluster.start()
    requests.create(cluster.address(), "orders", [[1, 2]],
                    {"unclean.leader.election.enable": "true", "max.message.bytes": 3 << 20})
    append(cluster[1], ten_records())
    cluster[2].stop()
    return cluster


@pytest.mark.quick
def test_a_killed_follower_forgets_the_epochs_that_it_has_cut(pair):
    append(pair[1], ten_records())
    hand_over(pair, 1, 2)
    append(pair[2], ten_records())
    cut_epoch = stored(pair[2].data / "orders-0")[-1].leader_epoch
    hand_over(pair, 2, 1)
    wait_equal(pair)
    expected = requests.end_of_epoch(pair[1].address, "orders", cut_epoch)
    assert expected == (0, 20)

    pair[2].kill()
    hand_over(pair, 1, 2)
    assert requests.retried("node 2 leads",
                            lambda: requests.end_of_epoch(pair[2].address, "orders", cut_epoch)) == expected


@pytest.mark.parametrize("ids", [(1,), (1, 2, 3)], ids=["one", "three"])
def test_names_that_a_folder_would_confuse_are_refused(new_cluster, ids):
    cluster = new_cluster("fixed", ids).start()
    for topic in ("payments", "Payments"):
        cluster.create(topic, ids)
    node = cluster.nodes[-1]
    node.stop()
    # This is how the broker recognizes a folder that ignores letter case.
    (node.data / "META.PROPERTIES").symlink_to("meta.properties")
    cluster.start()
    topics = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in ("PAYMENTS", "a", "A")]
    answer = calls.ask(cluster.address(), "CreateTopics", {"Topics": topics})["Topics"]
    refusals = {one["Name"] for one in answer if "ignores letter case" in (one["ErrorMessage"] or "")}
    assert refusals == {"PAYMENTS", "A"}


def test_a_follower_learns_the_high_watermark_after_a_truncation(pair):
    append(pair[1], ten_records())
    hand_over(pair, 1, 2, "kill")
    wait_equal(pair)
    eventually("a consumer gets the records from the follower",
               lambda: requests.fetch(pair[1].address, "orders", {0: 0})[0]["Batches"], 20)
    assert requests.fetch(pair[1].address, "orders", {0: 0})[0]["HighWatermark"] == 10
    assert pair.leader("orders").id == 2


@pytest.mark.parametrize("batch", ["of_both", "of_the_former_leader", "of_the_new_leader"])
def test_a_former_leader_catches_up_if_the_log_starts_inside_a_batch(pair, batch):
    append(pair[1], ten_records())
    if batch != "of_the_new_leader":
        requests.delete_records(pair[1].address, "orders", 5 if batch == "of_both" else 15)
    hand_over(pair, 1, 2)
    append(pair[2], ten_records())
    if batch == "of_the_new_leader":
        requests.delete_records(pair[2].address, "orders", 15)
    wait_equal(pair, 15)
    append(pair[2], ten_records())
    wait_equal(pair, 15)
    assert pair.count("orders") == 30


def test_a_follower_copies_a_batch_that_is_larger_than_a_segment(pair):
    append(pair[1], encode([bytes(1_200_000)]))
    requests.configure(pair[1].address, requests.TOPIC, "orders", {"segment.bytes": 1 << 20})
    wait_equal(pair)
    assert pair.count("orders") == 11


def test_writes_go_on_beside_a_throttled_follower(new_cluster):
    cluster = new_cluster("fixed", settings={**REPLICATED, "replica.lag.time.max.ms": 120_000}).start()
    requests.create(cluster.address(), "orders", [[1, 2, 3]],
                    {"follower.replication.throttled.replicas": "*"})
    requests.throttle(cluster[3].address, 3, 10_000)
    cluster.write("orders", 10)
    cluster[3].stop()
    large = encode([bytes(300_000)])
    for _ in range(60):
        append(cluster[1], large)
    cluster.launch(3)
    cluster.wait_ready(3)
    eventually("the follower has begun to copy", lambda: len(stored(cluster[3].data / "orders-0")) > 10)

    for _ in range(50):
        assert calls.produce(cluster[1].address, "orders", seconds=15) == 0
    assert sorted(calls.partitions(cluster[1].address)["orders", 0]["IsrNodes"]) == [1, 2]
    requests.throttle(cluster[3].address, 3, None)
    cluster.wait_whole()


@pytest.mark.quick
def test_deleted_records_stay_deleted_after_a_kill(tmp_path, stack):
    node = stack.enter_context(Broker(tmp_path, NO_CHECKPOINTS))
    requests.create(node.address, "orders", [[1]], {})
    for _ in range(10):
        eventually("a record is written", lambda: calls.produce(node.address, "orders") == 0)
    requests.delete_records(node.address, "orders", 7)
    node.kill()
    node.start()
    eventually("the node leads", lambda: calls.end_offset(node.address, "orders") >= 10)
    assert requests.start_offset(node.address, "orders") == 7


def test_deleted_records_stay_deleted_after_a_kill_of_all_nodes(new_cluster):
    cluster = new_cluster("fixed", settings={**REPLICATED, **NO_CHECKPOINTS}).start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    requests.delete_records(cluster.leader("orders").address, "orders", 70)
    # A controller that saw the others die would make the leader eligible, and then wait for it.
    for node in cluster.nodes:
        node.pause()
    for node in cluster.nodes:
        node.kill()
    # The former leader stays down, so the followers must have stored the new start.
    cluster.launch(2, 3)
    assert cluster.count("orders") >= 100
    assert requests.start_offset(cluster.leader("orders").address, "orders") == 70
    cluster.start()
    assert [requests.start_offset(node.address, "orders") for node in cluster.nodes] == [70] * 3


def test_a_follower_that_begins_inside_a_batch_keeps_its_start_after_a_kill(new_cluster):
    cluster = new_cluster("fixed", settings={**REPLICATED, **NO_CHECKPOINTS}).start()
    cluster.create("orders", [1, 2, 3])
    cluster[3].stop()
    for _ in range(3):
        append(cluster[1], ten_records())
    requests.delete_records(cluster[1].address, "orders", 15)
    cluster.start()
    cluster.wait_whole()
    cluster[3].kill()
    inventory = (cluster[3].data / "orders-0" / "barnabas.inventory.deleted").read_text()
    assert inventory.splitlines()[1].split()[2] == "15", "the stored log start"


def test_a_deletion_is_not_acknowledged_while_an_eligible_replica_lacks_it(new_cluster):
    cluster = new_cluster("sole", ids=(1, 2, 3, 9)).start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 20)
    cluster[3].stop()
    cluster[2].stop()
    eventually("only the leader is in sync",
               lambda: calls.partitions(cluster[1].address)["orders", 0]["IsrNodes"] == [1])
    with pytest.raises(OSError, match="'ErrorCode': 7"):
        requests.delete_records(cluster[1].address, "orders", 11, seconds=1)
    cluster.launch(3)
    requests.delete_records(cluster[1].address, "orders", 11)
    hand_over(cluster, 1, 3)
    assert requests.start_offset(cluster[3].address, "orders") == 11
