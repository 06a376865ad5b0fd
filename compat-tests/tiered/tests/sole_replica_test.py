"""The only replica of a partition loses files, and the store has the rest."""
import shutil
import time

import pytest
from confluent_kafka import Producer

from tiered.log import END
from tiered.losses import lose_files


@pytest.mark.parametrize("pattern", ["*", "0*", "*.log"])
def test_aborted_records_stay_hidden_although_their_marker_is_lost(start, pattern):
    log = start().create().write(4)
    producer = Producer(log.service.of_librdkafka(transactional_id=log.name))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(log.name, "aborted")
    assert producer.flush(30) == 0
    log.write(20)
    producer.abort_transaction(30)
    log.wait_offset(END, 26)
    lose_files(log.offloaded(), pattern)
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
        time.sleep(1)
    assert log.offset(END) == 30
    assert log.consume() == list(log.written.items())[:30]


def test_a_log_that_was_always_empty_does_not_wait_for_the_store(start, relay):
    log = start().create()
    assert log.offset(END) == 0
    with relay.fault("503", ""):
        (node := log.leader()).kill()
        node.start()
        log.write(2).check()
