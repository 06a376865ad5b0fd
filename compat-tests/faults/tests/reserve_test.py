"""A single node whose disk is full can start, delete records and copy them to the object store."""
import contextlib
import shutil

import pytest

from cluster.network import Network
from faults import requests
from faults.batches import TRANSACTIONAL, encode
from faults.disks import Disk
from faults.requests import accepted, retried
from harness import calls
from harness.broker import Broker, Kafka
from harness.waiting import eventually

KAFKA_STORAGE_ERROR = 56
RESERVE = "barnabas.reserve"
LAYOUTS = ["shared", "separate", "journal"]


@pytest.fixture
def disk(tmp_path, stack):
    Network(0)  # for a mount namespace
    made = stack.enter_context(contextlib.closing(Disk(tmp_path / "disk")))
    made.resize("8m")
    return made


@pytest.fixture
def start(tmp_path, stack, disk):
    """Starts a node with the topic `orders`. Retention keeps its default interval of five minutes."""
    def started(layout="shared", settings=None, topic=None):
        extra = {"separate": {"metadata.log.dir": disk.root / "metadata"},
                 "journal": {"barnabas.flush": "group"}}.get(layout, {})
        node = stack.enter_context(Broker(tmp_path, {
            "log.dirs": disk.data, "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1, **extra, **(settings or {})}))
        requests.create(node.address, "orders", [[1]], topic or {})
        return node

    return started


def produce_until_full(node):
    """Ever smaller batches take the last blocks. Returns the number of acknowledged records."""
    for size in (100_000, 5000, 500, 10):
        batch = encode([bytes(size)])
        while not (error := requests.produce(node.address, "orders", {0: batch})[0]["ErrorCode"]):
            pass
        assert error == KAFKA_STORAGE_ERROR
    return calls.end_offset(node.address, "orders")


def take_last_blocks(disk):
    with (disk.root / "filler").open("ab", buffering=0) as filler, contextlib.suppress(OSError):
        while True:
            filler.write(bytes(4096))
    assert shutil.disk_usage(disk.root).free == 0


def wait_for_records(node, count):
    eventually("all records are there", lambda: calls.end_offset(node.address, "orders") == count)


def free(node, remedy):
    """Returns when the node takes large batches again."""
    if remedy == "retention":
        requests.configure(node.address, requests.TOPIC, "orders", {"retention.ms": 1})
    elif remedy == "records":
        retried("the records are deleted", lambda: requests.delete_records(node.address, "orders", -1))
    else:
        accepted(calls.ask(node.address, "DeleteTopics", {"TopicNames": ["orders"]}, 4)["Responses"][0])
        requests.create(node.address, "orders", [[1]], {})
    for _ in range(10):
        eventually("a record is written", lambda: calls.produce(node.address, "orders", size=50_000) == 0, 20)


@pytest.mark.parametrize("remedy", ["retention", "records", "topic"])
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.quick
def test_a_node_that_a_producer_has_filled_restarts_and_deletes(start, disk, layout, remedy):
    node = start(layout)
    count = produce_until_full(node)
    for ending in (node.stop, node.kill):
        take_last_blocks(disk)
        ending()
        take_last_blocks(disk)
        node.start()
        wait_for_records(node, count)
        assert produce_until_full(node) == count
    take_last_blocks(disk)
    free(node, remedy)
    eventually("the reserve is whole", lambda: (disk.data / RESERVE).stat().st_size == 512 << 10)
    assert "offline" not in node.log()


@pytest.mark.parametrize("layout", LAYOUTS)
def test_new_topics_on_a_full_disk_leave_enough_to_restart(start, layout):
    node = start(layout)
    count = produce_until_full(node)
    topic = {"Name": "wide", "NumPartitions": 200, "ReplicationFactor": 1}
    accepted(calls.ask(node.address, "CreateTopics", {"Topics": [topic]})["Topics"][0])
    for ending in (node.stop, node.kill, node.stop):
        ending()
        node.start()
        wait_for_records(node, count)
    free(node, "retention")
    eventually("the new topic takes records", lambda: calls.produce(node.address, "wide", 199) == 0)


@pytest.mark.quick
def test_records_that_are_deleted_without_a_reserve_stay_deleted_after_a_kill(start, disk):
    node = start(settings={"barnabas.log.reserve.bytes": 0})
    count = produce_until_full(node)
    take_last_blocks(disk)
    with contextlib.suppress(OSError):  # It may fail, but a confirmation must hold.
        requests.delete_records(node.address, "orders", 3)
        node.kill()
    disk.resize("16m")
    if node.process.poll() is None:
        retried("the records are deleted", lambda: requests.delete_records(node.address, "orders", 3))
        node.kill()
    node.start()
    wait_for_records(node, count)
    assert requests.start_offset(node.address, "orders") == 3


def test_a_full_metadata_disk_takes_changes(start, tmp_path, stack):
    other = stack.enter_context(contextlib.closing(Disk(tmp_path / "metadata" / "disk")))
    node = start(settings={"metadata.log.dir": other.data})
    eventually("there is a reserve", (other.data / RESERVE).exists)
    other.fill()
    node.kill()
    take_last_blocks(other)
    node.start()
    requests.create(node.address, "wide", [[1]] * 100, {})
    eventually("a record is written", lambda: calls.produce(node.address, "wide", 99) == 0)


@pytest.mark.parametrize("remedy", ["retention", "records", "topic"])
@pytest.mark.parametrize("ending", ["stop", "kill"])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_full_directory_without_a_reserve_starts_and_deletes(start, disk, layout, ending, remedy):
    """As earlier versions leave it."""
    node = start(layout, {"barnabas.log.reserve.bytes": 0})
    batch = encode([bytes(5000)])
    while not requests.produce(node.address, "orders", {0: batch})[0]["ErrorCode"]:
        pass
    count = produce_until_full(node)
    getattr(node, ending)()
    take_last_blocks(disk)
    node.change({"barnabas.log.reserve.bytes": -1})
    node.start()
    wait_for_records(node, count)
    produce_until_full(node)  # the start has freed the journal
    free(node, remedy)


def test_transactions_end_and_commits_leave_enough_to_delete(start, disk):
    node = start()
    identity = {"TransactionalId": "t", "TransactionTimeoutMs": 900_000}
    identity |= retried("a producer id is given", lambda: (
        calls.ask(node.address, "FindCoordinator", {"Key": "t", "KeyType": 1}, 3),
        accepted(calls.ask(node.address, "InitProducerId", identity, 3)))[1])
    batch = encode([b"open"], identity["ProducerId"], identity["ProducerEpoch"], 0, TRANSACTIONAL)
    data = [{"Name": "orders", "PartitionData": [{"Index": 0, "Records": batch}]}]
    retried("a transaction begins", lambda: accepted(calls.ask(node.address, "Produce", {
        "TransactionalId": "t", "Acks": -1, "TimeoutMs": 5000, "TopicData": data,
    }, 12)["Responses"][0]["PartitionResponses"][0]))
    eventually("a group commits",
               lambda: calls.commit(calls.coordinator(node.address, "g"), "g", "orders", 0) == 0)
    count = produce_until_full(node)
    take_last_blocks(disk)
    ending = {key: identity[key] for key in ("TransactionalId", "ProducerId", "ProducerEpoch")}
    accepted(calls.ask(node.address, "EndTxn", {**ending, "Committed": False}, 5))
    eventually("the transaction has ended",
               lambda: requests.fetch(node.address, "orders", {0: count})[0]["LastStableOffset"] == count + 1)
    commits = 0
    while calls.commit(node.address, "g" * 5000, "orders", commits) == 0:
        commits += 1
    assert commits > 20
    assert (disk.data / RESERVE).stat().st_size > 200 << 10
    free(node, "records")


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_full_node_copies_its_segments_to_the_store(start, disk, tmp_path, layout):
    store = tmp_path / "store"
    store.mkdir()
    node = start(layout, {"remote.log.storage.system.enable": "true", "barnabas.remote.url": f"file://{store}",
                          "remote.log.manager.task.interval.ms": 200,
                          "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
                          "rlmm.config.remote.log.metadata.topic.replication.factor": 1},
                 {"segment.bytes": 1 << 20})
    count = produce_until_full(node)
    take_last_blocks(disk)
    requests.configure(node.address, requests.TOPIC, "orders",
                       {"remote.storage.enable": "true", "local.retention.ms": 1})
    eventually("a record is written", lambda: calls.produce(node.address, "orders", size=50_000) == 0)
    eventually("the first segment has left the disk",
               lambda: not (disk.data / "orders-0" / f"{0:020}.log").exists())
    eventually("the store serves it", lambda: requests.fetch(node.address, "orders", {0: 0})[0]["Batches"])
    assert calls.end_offset(node.address, "orders") == count + 1


def test_apache_kafka_opens_a_directory_with_a_reserve(tmp_path):
    with Broker(tmp_path) as node:
        requests.create(node.address, "orders", [[1]], {})
        eventually("a record is written", lambda: calls.produce(node.address, "orders") == 0)
    assert (node.data / RESERVE).stat().st_size == 1 << 20
    with Kafka(tmp_path, like=node) as kafka:
        wait_for_records(kafka, 1)
