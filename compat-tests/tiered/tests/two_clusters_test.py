"""A restore meets the old cluster, which still runs or returns."""
import shutil

import pytest

from harness.waiting import eventually, throughout
from tiered.health import has_store_finding
from tiered.log import LAST_COPIED, START, Log
from tiered.losses import replace_cluster, restore, topics
from tiered.stores import Folder


@pytest.mark.quick
def test_a_restore_beside_a_running_cluster_is_refused(start):
    log = start().create().write(22).offloaded()
    second = start()
    assert "still runs with it" in restore(second, succeeds=False)
    assert not topics(second)
    log.write(10).offloaded().check()


def test_a_running_cluster_with_other_topics_is_no_obstacle(start):
    neighbor = start().create().write(12).offloaded()
    replace_cluster(start, "one", log := start().create().write(22))
    restore(log, "--topic", log.name)
    log.check()
    neighbor.write(10).offloaded().check()


def test_objects_without_a_heartbeat_need_force(start, bucket):
    replace_cluster(start, "one", log := start().create().write(22))
    for key in bucket.objects("barnabas-brokers/"):
        bucket.remove(key)
    assert "--force" in restore(log, succeeds=False)
    restore(log, "--force")
    log.check()


def restore_while_stopped(start, configs=None):
    """Returns the log of the old cluster, which runs again, and that of the new one."""
    old = start().create(configs).write(22)
    old.wait_offset(LAST_COPIED, 19)
    (node := old.leader()).stop()
    new = Log(start().service, old.store, old.name)
    new.written = dict(list(old.written.items())[:20])
    restore(new)
    node.start()
    old.check()
    eventually("the doctor reports the restore", lambda: has_store_finding(old.service))
    return old, new


def test_a_cluster_that_returns_changes_no_object_of_its_successor(start, bucket):
    old, new = restore_while_stopped(start)
    new.write(12).offloaded()
    before = bucket.objects(new.name)
    old.write(20).check()
    old.delete_before(20)
    throughout("the objects stay", lambda: bucket.objects(new.name) == before, 1)
    old.delete()
    throughout("the objects stay", lambda: bucket.objects(new.name) == before, 1)
    new.check()


def test_a_cluster_that_returns_takes_its_objects_back(start):
    old, new = restore_while_stopped(start)
    restore(old, succeeds=False)
    new.leader().stop()
    restore(old)
    old.write(20).offloaded().check()


def test_objects_are_not_taken_back_while_the_successor_has_records_among_them(start, bucket):
    old, new = restore_while_stopped(start)
    new.write(12).offloaded().leader().stop()
    assert "records of its own" in restore(old, succeeds=False)
    for key in bucket.objects(old.name)[6:]:
        bucket.remove(key)
    restore(old)
    old.write(20).offloaded().check()


@pytest.mark.parametrize("deletes_topic", [False, True])
def test_a_cluster_that_returns_keeps_the_segments_whose_copies_were_deleted(start, deletes_topic):
    old, new = restore_while_stopped(start, {"local.retention.bytes": -2})
    new.delete() if deletes_topic else new.delete_before(10)
    new.wait_gone() if deletes_topic else new.wait_remote(10)
    new.service.brokers[0].stop()
    old.alter({"local.retention.bytes": 1})
    throughout("the first segment stays on the disk", lambda: 0 in old.local(old.service.brokers[0]), 1)
    old.check()
    restore(old, "--topic", old.name)
    old.write(10).offloaded().check()


def test_a_restore_from_a_copy_refuses_a_cluster_that_uses_the_original(start, tmp_path):
    store = Folder(tmp_path / "store")
    old = start(store=store).create().write(22).offloaded()
    old.leader().stop()
    copy = shutil.copytree(store.root, tmp_path / "copy")
    old.service.brokers[0].start()
    new = Log(start(store=store).service, store, old.name)
    setting = f"barnabas.remote.url={copy.as_uri()}"
    assert "no heartbeat" in restore(new, "--override", setting, succeeds=False)
    new.delete()
    throughout("the store keeps the segments", lambda: old.remote() == [0, 10], 1)
    old.check()


def test_taking_objects_back_deletes_no_records_whose_manifest_is_missing(start, bucket):
    old, new = restore_while_stopped(start)
    new.leader().stop()
    bucket.remove(bucket.objects(old.name)[2])
    assert "lacks the offsets 0 to 9" in restore(old, succeeds=False)
    throughout("the log keeps its start", lambda: old.offset(START) == 0, 1)
    old.check()


def test_a_damaged_log_does_not_rely_on_the_copies_of_another_owner(start):
    old, new = restore_while_stopped(start, {"local.retention.bytes": -2})
    new.delete()
    new.wait_gone()
    (node := old.leader()).stop()
    (old.directory(node) / f"{10:020}.log").unlink()
    node.start()
    eventually("the broker gives the records up", (old.directory(node) / "barnabas.lost").exists)
    assert [offset for offset, _ in old.consume()] == [*range(10), 20, 21]
