"""A broker gets another store than the one with its segments: an empty one, or a copy."""
import shutil
from dataclasses import replace

import pytest

from faults.requests import elect_preferred_leaders
from harness.nodes import start_all
from harness.waiting import eventually, wait
from tiered.health import has_store_finding, metric
from tiered.log import LAST_COPIED
from tiered.stores import Bucket, Folder

KEEPS_ALL, KEEPS_NONE = {"local.retention.bytes": -2}, {"local.retention.bytes": 1}
REFUSAL = "The store is not the one with this cluster's segments"


def copied(log):
    """The store and the disks have the segments 0, 10 and 20."""
    log.create(KEEPS_ALL).write(32).wait_offset(LAST_COPIED, 29)
    return log


def stop(log):
    for node in log.service.brokers:
        node.kill()


def restart(log, store):
    stop(log)
    log.store = store
    for node in log.service.brokers:
        node.change(store.settings)
    start_all(log.service.brokers)


def remove_identity(folder):
    """Like a store of an earlier version, or of Apache Kafka."""
    for file in folder.root.glob("barnabas-store-*"):
        file.unlink()


def wait_refused(log):
    """Returns after enough attempts for retention to have run, with the name that the message asks for."""
    def has_failed_often():
        assert all(log.local(node)[0] == first for node in log.service.brokers), "the only copy is deleted"
        return sum(metric(log.service, f"barnabas_remote_{one}_errors") for one in ("copy", "read")) > 8
    first = log.local(log.service.brokers[0])[0]
    log.alter(KEEPS_NONE)
    wait("the attempts fail", has_failed_often)
    eventually("the doctor reports it", lambda: has_store_finding(log.service))
    assert REFUSAL in log.leader().log()
    assert not log.store.objects(log.name)
    return log.leader().log().split("create an empty object ")[1].split()[0]


@pytest.mark.parametrize("has_identity", [True, False])
@pytest.mark.parametrize("layout", ["one", "three"])
def test_an_empty_store_gets_nothing_until_the_right_one_is_back(start, tmp_path, layout, has_identity):
    right = Folder(tmp_path / "right")
    log = copied(start(layout, store=right))
    stop(log)
    if not has_identity:
        remove_identity(right)
    restart(log, Folder(tmp_path / "empty"))
    log.write(10)
    wait_refused(log)
    log.check()
    log.delete_before(10)
    restart(log, right)
    log.delete_before(10)
    log.offloaded().wait_remote(10, 20, 30)
    log.check(10)
    assert right.objects("barnabas-store-")


@pytest.mark.parametrize("layout", ["one", "three"])
def test_a_replaced_store_gets_the_local_segments_again(start, minio, layout):
    log = start(layout).create().write(12).offloaded()
    log.alter(KEEPS_ALL)
    log.write(30).wait_offset(LAST_COPIED, 39)
    restart(log, Bucket(minio))
    log.store.put(wait_refused(log), b"")
    log.offloaded().wait_remote(10, 20, 30)
    wait("the lost records give an error", lambda: log.fetch(0)["ErrorCode"] == 56)
    log.delete_before(10)
    log.check(10)


@pytest.mark.parametrize("has_identity", [True, False])
def test_a_copy_of_the_store_takes_its_place(start, tmp_path, has_identity):
    log = copied(start(store=Folder(tmp_path / "old")))
    stop(log)
    copy = Folder(shutil.copytree(log.store.root, tmp_path / "new"))
    if not has_identity:
        remove_identity(copy)
    before = log.segment_objects(copy)
    restart(log, copy)
    log.alter(KEEPS_NONE)
    log.offloaded().check()
    assert log.segment_objects(copy) == before
    assert REFUSAL not in log.leader().log()


@pytest.mark.parametrize("flaw", [pytest.param("no objects", marks=pytest.mark.quick), "short records",
                                  "no indexes"])
def test_an_incomplete_copy_of_the_store_is_completed_from_the_disk(start, tmp_path, flaw):
    log = copied(start(store=Folder(tmp_path / "old")))
    stop(log)
    copy = Folder(shutil.copytree(log.store.root, tmp_path / "new"))
    for file in copy.root.glob(f"*/0/{10:020}-*"):
        if flaw == "no objects" or (flaw, file.suffix) == ("no indexes", ".indexes"):
            file.unlink()
        elif (flaw, file.suffix) == ("short records", ".log"):
            file.write_bytes(file.read_bytes()[:-1])
    restart(log, copy)
    log.alter(KEEPS_NONE)
    log.offloaded().wait_remote(0, 10, 20)
    log.check()


def test_a_broker_with_a_store_of_its_own_replaces_no_copy_of_the_others(start, tmp_path):
    right, own = Folder(tmp_path / "right"), Folder(tmp_path / "own")
    log = copied(start("three", store=right))
    before, leader = log.segment_objects(right), log.leader()
    stop(log)
    own.root.mkdir(exist_ok=True)
    for file in right.root.glob("barnabas-store-*"):
        shutil.copy(file, own.root)
    leader.change(own.settings)
    start_all(log.service.brokers)
    elect_preferred_leaders(log.address)
    assert log.leader() is leader
    asked = replace(log.service, endpoints=[log.service.endpoints[log.service.brokers.index(leader)]])
    wait("the leader misses the copies", lambda: metric(asked, "barnabas_remote_read_errors") > 8)
    assert not [name for name in own.objects(log.name) if name.endswith(".log")]
    assert log.segment_objects(right) == before


def test_a_volume_goes_away_under_a_running_broker(start, tmp_path):
    store = Folder(tmp_path / "store")
    log = copied(start(store=store))
    store.root.rename(tmp_path / "away")
    store.root.mkdir()
    log.wait_offset(LAST_COPIED, -1)
    wait_refused(log.write(10))
    store.root.rename(tmp_path / "mount point")
    (tmp_path / "away").rename(store.root)
    log.offloaded().check()
