"""Lost local files, mistakes of the operator, and tiered topics beside other features."""
import shutil
import time

import pytest

from faults.batches import encode
from harness.rest import ask, call
from harness.waiting import wait
from tiered.health import has_store_finding, metric
from tiered.log import END, LAST_COPIED, LOCAL_START, Log
from tiered.losses import committed
from tiered.stores import METADATA, Folder


def test_the_store_supplies_a_lost_local_segment(start):
    log = start().create({"local.retention.bytes": -2}).write(34)
    log.wait_offset(LAST_COPIED, 29)
    node = log.leader()
    node.stop()
    (log.directory(node) / f"{10:020}.log").unlink()
    node.start()
    log.check()


def test_the_loss_of_epochs_and_inventory_keeps_the_start(start):
    log = start().create().write(34).offloaded()
    node = log.leader()
    node.stop()
    (log.directory(node) / "leader-epoch-checkpoint").write_text("junk")
    node.start()
    log.write(2).check()
    node.stop()
    (log.directory(node) / "barnabas.inventory.deleted").unlink()
    node.start()
    log.write(10).offloaded().check()


@pytest.mark.parametrize("lost", ["partition", "partition and metadata"])
def test_a_sole_replica_that_is_lost_continues_after_the_store(start, lost):
    log = start().create().write(34).offloaded()
    end = committed(log, 34) if lost == "partition" else 30
    node = log.leader()
    node.stop()
    for folder in (log.directory(node), *(node.data.glob("__remote_log_*") if "metadata" in lost else ())):
        shutil.rmtree(folder)
    node.start()
    assert log.offset(END) == end
    log.written = {at: value for at, value in log.written.items() if at < 30}
    log.write(14).offloaded().check()
    assert "never uploaded" in node.log()


def test_followers_keep_their_segments_if_the_folder_is_not_shared(start, tmp_path):
    log = start("three", store=Folder(tmp_path / "store"))
    for node in log.service.brokers:
        node.stop()
        node.change(Folder(node.folder / "store").settings)
        node.start()
    log.service.wait_registered()
    log.create().write(34).wait_offset(LOCAL_START, 30)
    wait("the doctor reports it", lambda: has_store_finding(log.service))
    assert log.local(log.follower()) == [0, 10, 20, 30]


def test_writes_go_on_while_the_metadata_topic_cannot_be_created(start):
    log = start("three", {f"{METADATA}replication.factor": 4}).create()
    assert log.offset(END) == 0
    log.elect(log.follower())
    log.write(22).check()
    wait("the doctor reports it", lambda: has_store_finding(log.service))


def test_a_snapshot_for_tests_is_refused(start):
    """It would lack the objects."""
    log = start(settings={"barnabas.test.controls": "true"}).create().write(12).offloaded()
    status, answer = ask("PUT", f"{log.service.endpoints[0]}/barnabas/v1/test/snapshots/a")
    assert 400 <= status < 500
    assert "tiered" in answer["message"].lower()
    log.check()


def test_a_look_at_many_partitions_loads_little_of_each(start, tmp_path):
    first = start(store=Folder(tmp_path / "store")).create({"internal.segment.bytes": 8_000_000}, count=40)
    logs = [Log(first.service, first.store, first.name, partition) for partition in range(40)]
    batch = encode([b"x" * 10_000] * 20)
    for log in logs * 20:
        assert log.append(batch)["ErrorCode"] == 0
    first.alter({"local.retention.ms": 1})
    for log in logs:
        log.wait_offset(LOCAL_START, 400)
    url, began = f"{first.service.endpoints[0]}/barnabas/v1/topics/{first.name}/records", time.monotonic()
    assert len(call("GET", f"{url}?tail=5")["data"]) == 5
    assert time.monotonic() - began < 5
    assert metric(first.service, "barnabas_remote_read_bytes_total") < 20 * len(batch) * len(logs) / 2
