"""The backup keeps what a mistake has destroyed, and a restore brings it into the running cluster."""
import re
import shutil
import tarfile
import time
from datetime import UTC, datetime
from pathlib import Path

import pytest
from confluent_kafka import ShareConsumer

from faults.batches import encode
from harness.calls import ask
from harness.layouts import add_proxy
from harness.nodes import start_all
from harness.waiting import eventually, throughout, wait
from tiered.log import END, START, Log, value_at
from tiered.losses import (
    BACKUP,
    UNTIERED,
    committed,
    is_stored,
    move,
    restore,
    storage,
    topics,
    wait_backed_up,
)
from tiered.stores import Folder

SHORT = {**BACKUP, "barnabas.backup.retention.ms": 1000}
KINDS = pytest.mark.parametrize("configs", [UNTIERED, {}], ids=["untiered", "tiered"])


def backed_up_now(log):
    wait_backed_up(log.service)
    return datetime.now(UTC).isoformat(timespec="milliseconds")


def keep_only(log, node):
    replicas = [node.settings["node.id"]]
    order = {"Name": log.name, "Partitions": [{"PartitionIndex": log.partition, "Replicas": replicas}]}
    eventually("the topic exists", log.state)
    ask(log.address, "AlterPartitionReassignments", {"Topics": [order]}, 0)
    eventually("it has one replica", lambda: log.state()["ReplicaNodes"] == replicas)


def beside(log, name):
    other = Log(log.service, log.store, name)
    other.written = dict(log.written)
    return other


@KINDS
@pytest.mark.parametrize("layout", [pytest.param("one", marks=pytest.mark.quick), "three"])
def test_a_deleted_topic_returns_with_its_commits(start, layout, configs):
    log = start(layout, BACKUP).create(configs).write(24)
    other = Log(log.service, log.store).create(UNTIERED).write(2)
    if not configs:
        log.offloaded()
    log.delete_before(3)
    committed(log, 8)
    wait_backed_up(log.service)
    assert "--as" in restore(log, "--topic", other.name, succeeds=False)
    log.delete()
    wait("the list has it", lambda: re.search(f"(?s)Deleted topics.*{log.name}", storage(log, "points")))
    other.write(2)
    for _ in range(2):
        restore(log, "--topic", log.name)
    assert committed(log) == 8
    log.write(2).check(3)
    other.check()


def test_deleted_topics_return_each_from_its_last_point(start):
    first = start("one", BACKUP).create().write(22).offloaded()
    second = Log(first.service, first.store).create(UNTIERED)
    for log in first, second:
        wait_backed_up(log.write(2).service)
        log.delete()
        wait_backed_up(log.service)
    restore(first, "--topic", first.name, "--topic", second.name)
    first.check()
    second.check()


@KINDS
def test_an_earlier_state_returns_beside_the_living_topic(start, configs):
    log = start("one", BACKUP).create(configs).write(24)
    committed(log, 4)
    before, past = backed_up_now(log), beside(log, "past")
    log.write(20).delete_before(32)
    committed(log, 40)
    wait_backed_up(log.service)
    restore(log, "--topic", log.name, "--at", before, "--as", past.name)
    past.check()
    log.check(32)
    assert (committed(log), committed(past) < 0) == (40, True)
    assert "another topic" in restore(log, "--topic", log.name, "--as", past.name, "--at", backed_up_now(log),
                                      succeeds=False)
    assert "no point" in restore(log, "--topic", log.name, "--at", "2020-01-01T00:00:00Z", succeeds=False)
    assert "zone" in restore(log, "--at", "yesterday", succeeds=False)


def test_a_whole_cluster_returns_as_of_a_time(start):
    log = start("three", BACKUP).create(UNTIERED).write(4)
    tiered = Log(log.service, log.store).create().write(24).offloaded()
    committed(log, 2)
    before, wanted = backed_up_now(log), [beside(one, one.name) for one in (log, tiered)]
    log.delete()
    tiered.write(20).offloaded().delete_before(30)
    Log(log.service, log.store).create(UNTIERED)
    wait_backed_up(log.service)
    move(start("three", BACKUP), *wanted)
    restore(wanted[0], "--at", before)
    assert (topics(wanted[0]), committed(wanted[0])) == ({log.name, tiered.name}, 2)
    wanted[0].check()
    wanted[1].write(10).check()


@KINDS
def test_a_start_on_older_disks_keeps_the_later_points(start, tmp_path, configs):
    """Both lines have other records at the same offsets, in the same epoch."""
    log = start("one", BACKUP).create(configs).write(14)
    node, earlier = log.service.brokers[0], beside(log, log.name)
    wait_backed_up(log.service)
    node.stop()
    shutil.copytree(node.data, tmp_path / "older")
    node.start()
    newer = Log(log.service, log.store).create(UNTIERED).write(6)
    lost = beside(log.write(30), "lost")
    if not configs:
        log.offloaded()
    before = backed_up_now(log)
    assert "older disks" not in storage(log, "points")
    node.stop()
    shutil.rmtree(node.data)
    shutil.copytree(tmp_path / "older", node.data)
    node.start()
    for at in range(14, 50, 2):
        values = {one: value_at(one)[::-1] for one in (at, at + 1)}
        assert log.append(encode(list(values.values())))["BaseOffset"] == at
        earlier.written |= values
    if not configs:
        log.offloaded()
    wait_backed_up(log.service)
    assert "started on older disks" in storage(log, "points")
    restore(log, "--topic", newer.name)
    restore(log, "--topic", log.name, "--at", before, "--as", lost.name)
    restore(log, "--topic", log.name, "--as", "now")
    for one in newer, lost, beside(earlier, "now"):
        one.check()
    wait_backed_up(log.service)
    move(start(), earlier)
    restore(earlier, "--topic", log.name)
    earlier.check()


@KINDS
@pytest.mark.parametrize("layout", ["one", "three"])
def test_deleted_records_leave_the_store_after_the_history(start, tmp_path, layout, configs):
    log = start(layout, SHORT, Folder(tmp_path / "store")).create(configs).write(44)
    neighbor = Log(log.service, log.store).create(UNTIERED).write(2)
    wait_backed_up(log.service)
    log.delete_before(20)
    eventually("the records leave", lambda: not is_stored(log.store, value_at(12)))
    assert is_stored(log.store, value_at(42))
    log.delete()
    eventually("the topic leaves", lambda: not is_stored(log.store, value_at(42)))
    log.wait_gone()
    eventually("one point is left", lambda: sum("/points/" in key for key in log.store.objects()) == 1)
    move(start(layout, store=log.store), neighbor)
    restore(neighbor)
    neighbor.check()


def test_the_segments_of_an_abandoned_line_leave_the_store(start, tmp_path):
    log = start("one", SHORT, Folder(tmp_path / "store")).create().write(14).offloaded()
    node = log.service.brokers[0]
    node.stop()
    shutil.copytree(node.data, tmp_path / "older")
    node.start()
    newer = Log(log.service, log.store).create().write(24).offloaded()
    beside(log, log.name).write(20).offloaded()
    wait_backed_up(log.service)
    node.stop()
    shutil.rmtree(node.data)
    shutil.copytree(tmp_path / "older", node.data)
    node.start()
    eventually("it writes points", lambda: "older disks" in storage(log, "points"))
    for key in log.store.objects("barnabas-takeover"):  # Deletions would wait for a day.
        (log.store.root / key).unlink()
    newer.wait_gone()
    log.wait_remote(0)
    log.check()


def test_a_clean_stop_uploads_the_only_replica(start):
    log = start("three", {"barnabas.backup.interval.ms": 4000}).create(UNTIERED)
    keeper = Log(log.service, log.store, "__remote_log_metadata")
    eventually("the cluster has its id", keeper.leader)
    node = keeper.follower()
    keep_only(log, node)
    wait_backed_up(log.write(2).service)
    log.write(2)
    assert node.stop() == 0
    eventually("a point has all", lambda: "offsets 0 to 3" in restore(log, "--dry-run", succeeds=None))


def test_a_shorter_history_says_what_it_will_delete(start):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    log.delete()
    wait_backed_up(log.service)
    named = f"deleted topics: {log.name}"
    assert named in storage(log, "points", "--override", "barnabas.backup.retention.ms=0")
    node = log.service.brokers[0]
    for history, interval in (0, 60_000), (3_600_000, 400):
        node.stop()
        node.change({"barnabas.backup.retention.ms": history, "barnabas.backup.interval.ms": interval})
        node.start()
        wait("the log says so", lambda: named in node.log())
    restore(log, "--topic", log.name)
    log.check()


@KINDS
@pytest.mark.parametrize("way", ["empty node", "command"])
def test_the_only_replica_of_a_partition_is_lost(start, way, configs):
    log = start("three", BACKUP).create(configs, 3)
    logs = [Log(log.service, log.store, log.name, number) for number in range(3)]
    for one, node in zip(logs, reversed(log.service.brokers), strict=True):
        keep_only(one, node)
    for one in logs:
        one.write(14)
    wait_backed_up(log.service)
    node = log.service.brokers[2]
    committed(log, 20)
    node.kill()
    shutil.rmtree(node.data)
    logs[1].write(2)
    if way == "command":
        eventually("it has no leader", lambda: log.state()["LeaderId"] < 0)
        assert "--force" in restore(log, "--topic", log.name, succeeds=False)
        log.service.brokers.pop()
        log.service.addresses.pop()
        assert "has lost the offsets 14 to" in restore(log, "--topic", log.name, "--force", succeeds=False)
    else:
        start_all([node])
    for one in logs:
        one.write(2).check()
    assert (logs[0].offset(END), committed(log)) == (22, 20)


def test_a_lost_partition_that_a_share_group_reads_skips_many_offsets(start):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    log.service.tool("share-groups", "--group", "jobs", "--topic", log.name, "--reset-offsets",
                     "--to-offset", 2, "--execute")
    node = log.leader()
    node.stop()
    shutil.rmtree(log.directory(node))
    node.start()
    assert log.offset(END) == 1_000_000_004
    assert log.append(encode([b"new", b"newer"]))["ErrorCode"] == 0
    assert [offset for offset, _ in log.consume()] == [0, 1, 2, 3, 1_000_000_004, 1_000_000_005]
    consumer, offsets = ShareConsumer(log.service.of_librdkafka(group_id="jobs")), []
    consumer.subscribe([log.name])
    wait("all come", lambda: offsets.extend(one.offset() for one in consumer.poll(1)) or len(offsets) >= 4)
    consumer.close()
    assert sorted(offsets) == [2, 3, 1_000_000_004, 1_000_000_005]
    wait_backed_up(log.service)
    assert "Read 6 records" in storage(log, "verify")


@KINDS
def test_a_moved_partition_without_records_has_lost_nothing(start, configs):
    log = start("three", BACKUP).create(configs).write(4)
    first, second = log.service.brokers[:2]
    keep_only(log, first)
    log.service.tool("share-groups", "--group", "jobs", "--topic", log.name, "--reset-offsets",
                     "--to-offset", 2, "--execute")
    log.delete_before(4)
    wait_backed_up(log.service)
    keep_only(log, second)
    assert log.offset(END) == 4
    assert "are lost" not in second.log()


def test_a_rest_beyond_the_history_erases_no_tiered_segment_at_once(start):
    log = start("one", {"barnabas.backup.interval.ms": 100, "barnabas.backup.retention.ms": 8000}).create()
    wait_backed_up(log.write(24).offloaded().service)
    stored = log.remote()
    log.delete()
    wait_backed_up(log.service)
    node = log.service.brokers[0]
    node.stop()
    time.sleep(9)  # For the broker, this is like a clock that has jumped ahead.
    node.start()
    throughout("the segments stay", lambda: log.remote() == stored, 4)
    log.wait_gone()


def test_a_broker_that_has_missed_the_keeper_replaces_no_pack(start, tmp_path):
    log = start("three", BACKUP, Folder(tmp_path / "store")).create(UNTIERED)
    keeper = Log(log.service, log.store, "__remote_log_metadata")
    eventually("the cluster has its id", keeper.leader)
    keep_only(log, keeper.follower())
    wait_backed_up(log.write(4).service)
    packs = {one: one.read_bytes() for one in log.store.root.glob("barnabas-backups/*/records/*/[0-9]")}
    [note] = log.store.root.glob("barnabas-backups/*/keeper")
    for _ in range(200):
        note.unlink(missing_ok=True)
        time.sleep(0.005)
    wait_backed_up(log.write(2).service)
    assert packs
    assert {one: one.read_bytes() for one in packs} == packs
    assert "Read 6 records" in storage(log, "verify")


def test_the_history_goes_on_after_a_clock_has_run_ahead(start, tmp_path):
    log = start("one", BACKUP, Folder(tmp_path / "store")).create(UNTIERED).write(2)
    wait_backed_up(log.service)
    node = log.leader()
    node.stop()
    point = max(log.store.root.glob("barnabas-backups/*/points/*"), key=lambda one: one.name.split("-")[3])
    parts = point.name.split("-")
    parts[3] = str(int(parts[3]) + 365 * 86_400_000)
    point = point.rename(point.with_name("-".join(parts)))
    node.start()
    then = backed_up_now(log.write(2))
    wait_backed_up(log.write(2).service)
    restore(log, "--topic", log.name, "--as", "then", "--at", then)
    assert Log(log.service, log.store, "then").offset(END) == 4
    node.stop()
    node.change(SHORT)
    node.start()
    wait("the point of the future has left", lambda: not point.exists())


def test_a_share_group_continues_with_its_waiting_records(start):
    log = start("one", BACKUP).create(UNTIERED).write(20)
    log.service.tool("share-groups", "--group", "jobs", "--topic", log.name, "--reset-offsets",
                     "--to-offset", 6, "--execute")
    wait_backed_up(log.service)
    move(start(), log)
    assert "share group jobs" in restore(log)
    consumer, offsets = ShareConsumer(log.service.of_librdkafka(group_id="jobs")), []
    consumer.subscribe([log.name])
    wait("all come", lambda: offsets.extend(one.offset() for one in consumer.poll(1)) or len(offsets) >= 14)
    consumer.close()
    assert sorted(offsets) == list(range(6, 20))


@pytest.mark.parametrize("case", [pytest.param("untiered", marks=pytest.mark.quick), "tiered", "proxy"])
def test_a_flipped_bit_costs_one_batch_and_is_named(start, tmp_path, case):
    log = start("one", BACKUP, Folder(tmp_path / "store"))
    log.create({} if case == "tiered" else UNTIERED).write(24)
    if case == "tiered":
        log.offloaded()
    wait_backed_up(log.service)
    assert "Read 24 records" in storage(log, "verify")
    log.delete()
    wait_backed_up(log.service)
    for key in log.store.objects(log.name) + log.store.objects("barnabas-backups/"):
        if value_at(4) in (content := bytearray(log.store.open(key).read())):
            content[content.index(value_at(4))] ^= 1
            (log.store.root / key).write_bytes(content)
    assert "-0 lacks the offsets 4 to 5" in storage(log, "verify", "--topic", log.name, succeeds=False)
    if case == "proxy":
        add_proxy(log.service)
    printed = restore(log, "--topic", log.name, address=log.service.address, succeeds=False)
    assert re.search("lacks .*the offsets 4 (and|to) 5", printed)
    del log.written[4], log.written[5]
    log.check()


def test_commits_wait_for_records_that_only_the_leader_has(start):
    log = start("three", BACKUP).create({**UNTIERED, "min.insync.replicas": 3}).write(2)
    committed(log, 1)
    keeper = Log(log.service, log.store, "__remote_log_metadata")
    wait_backed_up(log.service)
    log.elect(keeper.leader())
    log.service.addresses = [log.leader().address]
    assert log.follower().stop() == 0
    data = [{"Name": log.name, "PartitionData": [{"Index": 0, "Records": encode([b"only here"])}]}]
    assert log.ask_leader("Produce", {"Acks": 1, "TimeoutMs": 9000, "TopicData": data}, 9)["ErrorCode"] == 0
    committed(log, 2)
    eventually("the partition is late", lambda: "incomplete" in storage(log, "points"))
    move(start(), log)
    restore(log, "--fewer-replicas", succeeds=False)
    assert committed(log) == 1


def test_a_broker_that_could_not_reach_the_store_is_named(start, tmp_path):
    log = start("three", BACKUP, Folder(tmp_path / "store")).create(UNTIERED).write(4)
    other = Log(log.service, log.store).create(UNTIERED)
    cut_off = Log(log.service, log.store, "__remote_log_metadata")
    eventually("the cluster has its id", cut_off.leader)
    node = cut_off.follower()
    wait_backed_up(log.service)
    node.stop()
    node.change({"barnabas.remote.url": Folder(tmp_path / "other").root.as_uri()})
    node.start()
    log.wait_in_sync()
    log.elect(node)
    log.write(2)
    other.elect(next(one for one in log.service.brokers if one is not node))
    other.write(2)
    log.service.brokers.sort(key=lambda one: one is node)  # for the settings of the command
    eventually("the partition is named",
               lambda: f"{log.name}-0: records from offset 4" in restore(log, "--dry-run", succeeds=None))
    restore(log, "--dry-run", succeeds=False)
    restore(log, "--dry-run", "--topic", other.name)


def test_without_a_backup_only_tiered_topics_reach_the_store(start):
    log = start().create(UNTIERED).write(4)
    committed(log, 2)
    throughout("the store stays empty", lambda: not log.store.objects(), 1)
    tiered = Log(log.service, log.store).create().write(12).offloaded()
    committed(tiered, 4)
    wait_backed_up(log.service)
    move(start(), log, tiered)
    assert log.name not in restore(log)
    assert (topics(log), committed(tiered)) == ({tiered.name}, 4)


def released(folder):
    """The store and the disk of a node of version 0.3.0."""
    with tarfile.open(Path(__file__).parents[1] / "released/backup-0.3.0.tar.gz") as archive:
        archive.extractall(folder, filter="data")
    return Folder(folder / "store")


def check_released(service, store):
    for name, first, end in ("plain", 2, 12), ("tiered", 0, 24):
        log = Log(service, store, name)
        assert (log.offset(START), log.consume()) == (first, [(at, value_at(at)) for at in range(first, end)])
    assert committed(Log(service, store, "plain")) == 8


@pytest.mark.quick
def test_a_backup_of_the_last_release_restores(start, tmp_path):
    log = start(store=released(tmp_path))
    assert "Read 34 records" in storage(log, "verify")
    restore(log)
    check_released(log.service, log.store)


def test_an_upgraded_cluster_can_be_restored_at_every_moment(start, tmp_path, bucket, relay):
    folder = released(tmp_path)
    for key in folder.objects():
        bucket.put(key, folder.open(key).read())
    log = start("one", SHORT)
    node = log.service.brokers[0]
    node.stop()
    shutil.rmtree(node.data)
    shutil.copytree(tmp_path / "data", node.data)
    with relay.fault("403", "PUT.*/records/") as fault:
        node.start()
        fault.wait()
        eventually("it has a point", lambda: "/points/" in str(bucket.objects()))
        for key in bucket.objects("barnabas-takeover"):  # The disk is at another path.
            bucket.remove(key)
        # The collector runs meanwhile. A later point would let that of the drill expire after a second.
        wait("the backup is late", lambda: "last complete backup" in node.log())
        time.sleep(4)
        drill = start().service
        assert "may be missing" in restore(Log(drill, bucket), "--drill", succeeds=False)
        check_released(drill, bucket)
        drill.stop()
    eventually("the first format leaves", lambda: ".batches" not in str(bucket.objects()))
    own = folder.objects("barnabas-backups/")[0].split("/")[1]
    assert "Read 34 records" in storage(log, "verify", "--cluster", own)
