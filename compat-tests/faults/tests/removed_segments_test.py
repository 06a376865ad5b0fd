"""An operator removes the oldest segments of a topic by hand, because the disk is full."""
import os
import shutil
import time

import pytest

from faults import requests
from faults.batches import encode, stored
from faults.damage import FAST_CHECK, INVENTORY
from faults.keys import flip_batch, wait_equal, write_keys
from faults.ledger import read
from harness import calls
from harness.nodes import REPLICATED
from harness.waiting import eventually

SETTINGS = {**REPLICATED, "log.retention.check.interval.ms": 200, "auto.leader.rebalance.enable": "false"}
RECORDS, SIZE = 60, 20_000  # Five of them fill a segment.


def filled(new_cluster, ids=(1, 2, 3), settings=SETTINGS):
    """Returns a cluster whose records are an hour old and synced."""
    cluster = new_cluster("fixed", ids, settings).start()
    requests.create(cluster.address(), "orders", [ids],
                    {"internal.segment.bytes": 5 * SIZE + 1000, "min.insync.replicas": min(len(ids), 2)})
    write_keys(cluster, "orders", RECORDS, size=SIZE, time_ms=int(time.time() - 3600) * 1000)
    wait_equal(cluster, "orders")
    for node in cluster.nodes:
        inventory = node.data / "orders-0" / INVENTORY
        eventually("the segments are listed", lambda file=inventory: "segment 50 " in file.read_text())
    return cluster


def remove_oldest(node, count, pattern="*"):
    folder = node.data / "orders-0"
    for segment in sorted(folder.glob("*.log"))[:count]:
        for file in folder.glob(f"{segment.stem}.{pattern}"):
            file.unlink()


def leave_little_room(node):
    """The disk has room for the removed segments, but would then be nearly full."""
    with (node.disk.root / "filler").open("wb") as filler:
        filler.write(bytes(40 << 20))
    node.disk.resize(str(shutil.disk_usage(node.disk.root).used + (6 << 20)))


def offline_replicas(node):
    return sorted(calls.partitions(node.address)["orders", 0]["OfflineReplicas"])


def offsets_from(node, start):
    return sorted(read(node.address, "orders", {0: start})[0])


@pytest.mark.quick
@pytest.mark.parametrize("ending", ["stop", "kill", "running"])
def test_a_single_node_begins_later_and_keeps_its_retention(new_cluster, ending):
    cluster = filled(new_cluster, (1,))
    node = cluster[1]
    if ending != "running":
        getattr(node, ending)()
    remove_oldest(node, 4, "log" if ending == "kill" else "*")
    cluster.start()
    eventually("the log begins later", lambda: requests.start_offset(node.address, "orders") == 20)
    eventually("the rest is served", lambda: offsets_from(node, 20) == list(range(20, RECORDS)))
    eventually("the log warns", lambda: "orders-0 now begins at offset 20" in node.log())
    assert not (node.data / "orders-0" / "barnabas.lost").exists()
    requests.configure(node.address, requests.TOPIC, "orders", {"retention.ms": 600_000})
    eventually("retention goes on", lambda: requests.start_offset(node.address, "orders") == RECORDS)


@pytest.mark.quick
@pytest.mark.parametrize("victim", [1, 2], ids=["leader", "follower"])
def test_a_replica_leaves_the_lead_and_copies_back_only_with_room_to_spare(new_cluster, victim):
    cluster = filled(new_cluster)
    batches, node = stored(cluster[3].data / "orders-0"), cluster[victim]
    for one in reversed(cluster.nodes):
        one.stop()
    remove_oldest(node, 8)
    leave_little_room(node)
    cluster.launch()
    eventually("the log warns", lambda: "orders-0 begins at offset 40" in node.log())
    eventually("a complete replica serves all records",
               lambda: offsets_from(cluster.leader("orders"), 0) == list(range(RECORDS)))
    eventually("it yields", lambda: offline_replicas(cluster[3]) == [victim])
    cluster.wait_whole()

    # It counts as in sync: writes go on without the third replica.
    cluster[3].stop()
    write_keys(cluster, "orders", 5, RECORDS)
    assert cluster.leader("orders") is not node
    assert [batch.offset for batch in stored(node.data / "orders-0")] == list(range(40, RECORDS + 5))
    cluster.start()
    others = [one for one in cluster.nodes if one is not node]
    assert [requests.start_offset(one.address, "orders") for one in others] == [0, 0]

    node.disk.free()
    eventually("the replica is repaired", lambda: "orders-0 is repaired" in node.log())
    assert wait_equal(cluster, "orders")[:RECORDS] == batches
    requests.elect_preferred_leaders(cluster.address())


@pytest.mark.parametrize("ending", ["room", "deletion"])
def test_a_reassignment_keeps_the_only_complete_replica(new_cluster, ending):
    cluster = filled(new_cluster, settings={**SETTINGS, "log.retention.check.interval.ms": 300_000})
    for node in (cluster[2], cluster[3]):
        leave_little_room(node)
        # The removed segments must not make enough room.
        node.disk.resize(str(shutil.disk_usage(node.disk.root).used + (2 << 20)))
        remove_oldest(node, 8)
    eventually("both followers yield", lambda: offline_replicas(cluster[1]) == [2, 3])
    cluster.wait_whole()
    assert "which broker 1 has" in requests.reassign(cluster.address(), "orders", [2, 3])["ErrorMessage"]

    start = 0 if ending == "room" else 40
    if ending == "room":
        cluster[2].disk.free()
    else:
        requests.delete_records(cluster[1].address, "orders", start)
    eventually("a follower is complete", lambda: 2 not in offline_replicas(cluster[1]))
    requests.accepted(requests.reassign(cluster.address(), "orders", [2, 3]))
    eventually("the move ends", lambda: not (cluster[1].data / "orders-0").exists())
    eventually("all records are served",
               lambda: offsets_from(cluster.leader("orders"), start) == list(range(start, RECORDS)))


@pytest.mark.parametrize("room", [False, True], ids=["tight", "roomy"])
def test_a_running_reassignment_waits_for_a_replica_that_returns_shorter(new_cluster, room):
    cluster = new_cluster("sole", settings=SETTINGS).start()
    requests.create(cluster.address(), "orders", [[1, 2]],
                    {"internal.segment.bytes": 5 * SIZE + 1000, "min.insync.replicas": 1})
    write_keys(cluster, "orders", RECORDS, size=SIZE)
    wait_equal(cluster, "orders")
    cluster[2].stop()
    remove_oldest(cluster[2], 8)
    requests.accepted(requests.reassign(cluster.address(), "orders", [2]))
    if not room:
        leave_little_room(cluster[2])
    cluster.launch(2)
    if not room:
        eventually("it yields", lambda: offline_replicas(cluster[1])
                   and "orders-0 begins at offset 40" in cluster[2].log())
        cluster[1].stop()
        cluster.launch(1)
        write_keys(cluster, "orders", 1, RECORDS)
        cluster[2].disk.free()
    eventually("the move ends", lambda: not (cluster[1].data / "orders-0").exists())
    eventually("all records are served", lambda: offsets_from(cluster[2], 0)[:RECORDS] == [*range(RECORDS)])


def test_a_replica_that_leads_alone_does_not_raise_the_start_of_the_others(new_cluster):
    cluster = new_cluster("sole", settings=SETTINGS).start()
    requests.create(cluster.address(), "orders", [[1, 2]],
                    {"internal.segment.bytes": 5 * SIZE + 1000, "min.insync.replicas": 1})
    write_keys(cluster, "orders", RECORDS, size=SIZE)
    cluster[2].stop()
    cluster[1].stop()
    remove_oldest(cluster[1], 8)
    leave_little_room(cluster[1])
    cluster.launch(1)
    write_keys(cluster, "orders", 5, RECORDS)
    assert offsets_from(cluster[1], 40) == list(range(40, RECORDS + 5))

    cluster.launch(2)
    eventually("the complete replica leads", lambda: cluster.leader("orders").id == 2)
    eventually("it serves all records", lambda: offsets_from(cluster[2], 0) == list(range(RECORDS + 5)))
    # Without it, the other one leads again.
    cluster.wait_whole()
    cluster[2].stop()
    write_keys(cluster, "orders", 1, RECORDS + 5)


def test_a_follower_that_ends_in_the_removed_segments_catches_up_and_leads(new_cluster):
    cluster = new_cluster("sole", settings=SETTINGS).start()
    requests.create(cluster.address(), "orders", [[1, 2]],
                    {"internal.segment.bytes": 5 * SIZE + 1000, "min.insync.replicas": 1})
    write_keys(cluster, "orders", 20, size=SIZE)
    cluster[2].stop()
    write_keys(cluster, "orders", RECORDS - 20, 20, size=SIZE)
    cluster[1].stop()
    remove_oldest(cluster[1], 8)
    leave_little_room(cluster[1])
    cluster.launch()
    eventually("the follower leads", lambda: cluster.leader("orders").id == 2)
    eventually("it serves what either replica had",
               lambda: offsets_from(cluster[2], 0) == [*range(20), *range(40, RECORDS)])


@pytest.mark.parametrize("removed", [(8, 8), (8, 6), (6, 8)], ids=["same", "leader", "follower"])
def test_a_follower_catches_up_through_segments_that_both_others_lack(new_cluster, removed):
    cluster = new_cluster("sole", (1, 2, 3, 9), SETTINGS).start()
    requests.create(cluster.address(), "orders", [[1, 2, 3]],
                    {"internal.segment.bytes": 5 * SIZE + 1000, "min.insync.replicas": 1})
    write_keys(cluster, "orders", 20, size=SIZE)
    cluster[3].stop()
    write_keys(cluster, "orders", RECORDS - 20, 20, size=SIZE)
    for node in (cluster[2], cluster[1]):
        node.stop()
        remove_oldest(node, removed[node.id - 1])
        leave_little_room(node)
    cluster.launch()
    eventually("the follower leads", lambda: cluster.leader("orders").id == 3)
    eventually("it serves what any replica had",
               lambda: offsets_from(cluster[3], 0) == [*range(20), *range(5 * min(removed), RECORDS)])


def test_the_partition_begins_with_the_oldest_record_that_any_replica_has(new_cluster):
    cluster = filled(new_cluster)
    for node, count in ((cluster[3], 4), (cluster[2], 6), (cluster[1], 8)):
        node.stop()
        remove_oldest(node, count)
        leave_little_room(node)
    cluster.launch()
    eventually("the longest replica leads", lambda: cluster.leader("orders").id == 3)
    eventually("it begins with its first record",
               lambda: requests.start_offset(cluster[3].address, "orders") == 20)
    eventually("it serves the rest", lambda: offsets_from(cluster[3], 20) == list(range(20, RECORDS)))
    write_keys(cluster, "orders", 1, RECORDS)
    cluster.wait_whole()

    requests.configure(cluster.address(), requests.TOPIC, "orders", {"retention.ms": 600_000})
    for node in (cluster[1], cluster[2]):
        eventually("retention ends the report", lambda node=node: "orders-0 is repaired" in node.log())
    assert not any("has lost records" in node.log() for node in cluster.nodes)


@pytest.mark.parametrize("how", ["removed", "flipped"])
def test_a_fetch_at_a_gap_brings_the_next_records(new_cluster, how):
    cluster = filled(new_cluster, (1,), {**SETTINGS, **FAST_CHECK})
    node, folder = cluster[1], cluster[1].data / "orders-0"
    node.stop()
    if how == "removed":
        for segment in sorted(folder.glob("*.log"))[2:4]:
            segment.unlink()
    else:
        flip_batch(folder, stored(folder)[19])
    cluster.start()
    eventually("the loss is logged", lambda: "orders-0 has lost records" in node.log())
    for offset in range(10 if how == "removed" else 19, 20):
        assert requests.fetch(node.address, "orders", {0: offset})[0]["Batches"][0].offset == 20
    assert calls.end_offset(node.address, "orders") == RECORDS
    requests.configure(node.address, requests.TOPIC, "orders", {"retention.ms": 600_000})
    eventually("retention passes the gap", lambda: requests.start_offset(node.address, "orders") == RECORDS)


def test_a_fetch_brings_the_records_after_many_empty_batches(new_cluster):
    cluster = new_cluster("fixed", (1,), {**SETTINGS, "log.cleaner.backoff.ms": 100}).start()
    address = cluster.address()
    requests.create(address, "orders", [[1]], {"cleanup.policy": "compact", "internal.segment.bytes": SIZE})
    write_keys(cluster, "orders", 1)
    for producer in range(80):
        batch = encode([b"key-1".ljust(30)], producer, 0, 0)
        requests.accepted(requests.produce(address, "orders", {0: batch})[0])
    write_keys(cluster, "orders", 3, 1, size=SIZE - 1000)
    eventually("the empty batches are skipped",
               lambda: requests.fetch(address, "orders", {0: 1})[0]["Batches"][0].offset == 81)


def test_other_damage_is_repaired_without_room_for_the_removed_segments(new_cluster):
    cluster = filled(new_cluster, settings={**SETTINGS, **FAST_CHECK})
    node, folder = cluster[2], cluster[2].data / "orders-0"
    batches = stored(folder)
    node.stop()
    remove_oldest(node, 8)
    leave_little_room(node)
    cluster.start()
    flip_batch(folder, batches[47])
    eventually("only the flipped batch is copied", lambda: stored(folder) == batches[40:])
    write_keys(cluster, "orders", 1, RECORDS)
    cluster.wait_whole()
    assert stored(folder)[0].offset == 40
    node.disk.free()
    assert wait_equal(cluster, "orders")[:RECORDS] == batches


@pytest.mark.parametrize("ids", [(1,), (1, 2, 3)], ids=["one", "three"])
@pytest.mark.parametrize("pattern", ["log", "*"])
def test_open_segments_that_are_removed_are_written_again(new_cluster, ids, pattern):
    cluster = filled(new_cluster, ids)
    write_keys(cluster, "orders", 1, RECORDS, size=SIZE)
    node, folder = cluster[1], cluster[1].data / "orders-0"
    for file in [*folder.glob(f"*015.{pattern}"), *folder.glob(f"*060.{pattern}")]:
        file.unlink()
    write_keys(cluster, "orders", 2, RECORDS + 1)
    eventually("the files have all records", lambda: len(stored(folder)) >= RECORDS + 3)
    eventually("the replica is repaired", lambda: "orders-0 is repaired" in node.log())
    node.stop()
    cluster.start()
    eventually("it serves all records", lambda: offsets_from(node, 0)[:RECORDS + 3] == [*range(RECORDS + 3)])


@pytest.mark.parametrize("removed", ["segments", "folder"])
@pytest.mark.parametrize("ending", ["stop", "roll", "kill"])
def test_records_after_the_removal_of_all_segments_are_kept(new_cluster, ending, removed):
    cluster = filled(new_cluster, (1,), REPLICATED)
    node, count = cluster[1], 12 if ending == "roll" else 2
    write_keys(cluster, "orders", 1, RECORDS, size=SIZE)
    if removed == "folder":
        shutil.rmtree(node.data / "orders-0", ignore_errors=True)  # The broker may put files back meanwhile.
    else:
        remove_oldest(node, RECORDS)
    write_keys(cluster, "orders", count, RECORDS + 1, size=SIZE)
    if ending == "kill":
        eventually("the segment is put back", lambda: "is written again" in node.log())
        node.kill()
    node.stop()
    cluster.start()
    eventually("they are served",
               lambda: offsets_from(node, RECORDS) == list(range(RECORDS, RECORDS + 1 + count)))


def test_a_folder_that_is_removed_after_a_stop_gives_no_offset_out_again(new_cluster):
    cluster = filled(new_cluster, (1,))
    node, folder = cluster[1], cluster[1].data / "orders-0"
    node.stop()
    shutil.rmtree(folder)
    cluster.start()
    eventually("the loss is noted", (folder / "barnabas.lost").exists)
    assert (folder / "barnabas.lost").read_text().startswith(f"0 {RECORDS} ")
    write_keys(cluster, "orders", 2, RECORDS)
    eventually("the new records follow", lambda: offsets_from(node, 0) == [RECORDS, RECORDS + 1])


def test_emptied_segments_count_as_removed(new_cluster):
    node = filled(new_cluster, (1,))[1]
    for segment in sorted((node.data / "orders-0").glob("*.log"))[:4]:
        os.truncate(segment, 0)
    eventually("the log begins later", lambda: requests.start_offset(node.address, "orders") == 20)


@pytest.mark.parametrize("when", ["stopped", "running"])
def test_segments_that_are_put_back_can_be_served_again(new_cluster, when):
    cluster = filled(new_cluster, (1,), REPLICATED)
    node, folder = cluster[1], cluster[1].data / "orders-0"
    node.stop()
    moved = {file: file.read_bytes() for file in sorted(folder.glob("*.log"))[:4]}
    remove_oldest(node, 4)
    cluster.start()
    eventually("the log begins later", lambda: "orders-0 now begins at offset 20" in node.log())
    if when == "stopped":
        node.stop()
    for file, content in moved.items():
        file.write_bytes(content)
    node.stop()
    cluster.start()
    assert "was put back" in node.log()

    node.stop()
    for file in moved:
        file.with_suffix(".log.damaged").rename(file)
    for name in (INVENTORY, "barnabas.removed"):
        (folder / name).unlink()
    cluster.start()
    eventually("all records are served", lambda: offsets_from(node, 0) == list(range(RECORDS)))
