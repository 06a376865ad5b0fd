"""A replica loses files, and the store has the rest."""
import shutil

import pytest
from confluent_kafka import Producer

from harness.nodes import start_all
from tiered.log import END, LOCAL_START
from tiered.losses import lose_files, remove_files


def begin_transaction(log, name):
    producer = Producer(log.service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(log.name, "inside")
    assert producer.flush(30) == 0
    return producer


def with_transaction(log, commits=False):
    """Its record is in the store, and its marker on the disk."""
    log.create().write(4)
    producer = begin_transaction(log, log.name)
    if commits:
        log.written[4] = b"inside"
    log.write(20)
    producer.commit_transaction(30) if commits else producer.abort_transaction(30)
    log.wait_offset(END, 26)
    return log.offloaded()


@pytest.mark.parametrize("lost", ["*", "0*", "*.snapshot *index", "*.snapshot *index *inventory*"])
def test_a_repaired_follower_hides_aborted_records(start, lost):
    log = with_transaction(start("three"))
    (node := log.follower()).stop()
    remove_files(log, node, lost)
    node.start()
    log.wait_in_sync()
    log.write(2).elect(node)
    log.check()
    log.write(20).offloaded().check()


@pytest.mark.parametrize("layout", ["one", "three"])
@pytest.mark.parametrize("commits", [False, True])
def test_all_replicas_lose_their_snapshots_and_indexes(start, layout, commits):
    log = with_transaction(start(layout), commits)
    for node in log.service.brokers:
        node.stop()
        remove_files(log, node, "*.snapshot *index")
    start_all(log.service.brokers)
    for node in log.service.brokers:
        log.elect(node)
        log.check()


@pytest.mark.parametrize(("lost", "commits"), [("*", False), ("0*", False), ("*.log", False), ("0*", True)])
def test_a_transaction_keeps_its_outcome_although_its_marker_is_lost(start, lost, commits):
    lose_files(log := with_transaction(start(), commits), lost)
    log.write(2).check()
    (node := log.leader()).kill()
    node.start()
    log.write(20).offloaded().check()


def test_a_replaced_log_waits_for_the_store_also_after_a_second_restart(start, relay):
    log = start().create().write(34).offloaded()
    (node := log.leader()).stop()
    for folder in [log.directory(node), *node.data.glob("__remote_log_metadata-*")]:
        shutil.rmtree(folder)
    with relay.fault("503", "GET") as fault:
        node.start()
        fault.wait()
        node.stop()
        node.start()
        fault.wait(len(fault.hits) + 3)  # the new process keeps asking
    assert log.offset(END) == 30
    assert log.consume() == list(log.written.items())[:30]


def test_a_log_that_was_always_empty_does_not_wait_for_the_store(start, relay):
    log = start().create()
    assert log.offset(END) == 0
    with relay.fault("503", ""):
        (node := log.leader()).kill()
        node.start()
        log.write(2).check()


def test_an_empty_log_from_before_tiered_storage_does_not_wait_for_the_store(start, relay):
    log = start(settings={"remote.log.storage.system.enable": "false"})
    assert log.create({"remote.storage.enable": "false"}).offset(END) == 0
    (node := log.leader()).stop()
    node.change({"remote.log.storage.system.enable": "true"})
    node.start()
    log.alter({"remote.storage.enable": "true"})
    with relay.fault("503", ""):
        node.stop()
        node.start()
        log.write(2).check()


def test_the_store_supplies_records_that_were_lost_with_their_metadata(start):
    lose_files(log := start().create().write(34).offloaded(), "*", with_metadata=True)
    log.write(12).offloaded().check()


@pytest.mark.parametrize("between", ["another abort", "a segment"])
def test_lost_snapshots_are_repaired_for_all_records_up_to_the_marker(start, between):
    log = start().create({"remote.copy.lag.ms": -1, "remote.copy.lag.bytes": 6000,
                          "local.retention.bytes": 6000}).write(4)
    first = begin_transaction(log, "first")
    log.write(22)
    if between == "another abort":
        begin_transaction(log, "second").abort_transaction(30)
        log.wait_offset(END, 29)
    log.write(8)
    first.produce(log.name, "inside")
    assert first.flush(30) == 0
    end = log.offset(END)
    first.abort_transaction(30)
    log.wait_offset(END, end + 1)
    log.wait_offset(LOCAL_START, 21)
    (node := log.leader()).kill()
    remove_files(log, node, "*.snapshot")
    node.start()
    log.check()
    log.write(2)
    node.kill()
    node.start()
    log.check()
