"""`barnabas storage restore` brings topics back after the loss of the whole cluster."""
import re

import pytest
from confluent_kafka import Producer

from faults.batches import encode
from harness.nodes import start_all
from harness.waiting import throughout, wait
from tiered.health import has_store_finding
from tiered.log import END, Log, value_at
from tiered.losses import lose_files, replace_cluster, restore, topics
from tiered.stores import Folder


@pytest.mark.parametrize("kind", ["bucket", "folder"])
@pytest.mark.parametrize("layout", [pytest.param("one", marks=pytest.mark.quick), "three"])
def test_a_restored_topic_is_read_written_and_deleted(start, bucket, tmp_path, layout, kind):
    log = start(layout, store=bucket if kind == "bucket" else Folder(tmp_path / "store")).create(count=3)
    second = Log(log.service, log.store, log.name, 1).write(12)
    log.write(14).offloaded().elect(log.follower() if layout == "three" else log.leader())
    log.write(20).offloaded().delete_before(4)
    replace_cluster(start, layout, log, second)
    assert re.search(rf"{log.name}.*\b4\b.*\b30\b.* never uploaded", restore(log))
    log.check(4)
    second.check()
    assert Log(log.service, log.store, log.name, 2).offset(END) == 0
    assert (log.offset(END), log.offset(log.time_at(16))) == (30, 16)
    log.write(22).offloaded()
    for node in log.service.brokers:
        node.kill()
    start_all(log.service.brokers)
    for node in log.service.brokers:
        log.elect(node)
        log.check(4)
    log.delete()
    log.wait_gone()


def test_segments_are_restored_without_a_backup(start, bucket):
    """Version 0.2.0 writes none."""
    replace_cluster(start, "one", log := start().create().write(22))
    for key in bucket.objects("barnabas-backups/"):
        bucket.remove(key)
    restore(log)
    log.check()


def test_a_restored_topic_is_restored_again(start):
    log = start().create()
    for _ in range(2):
        replace_cluster(start, "one", log.write(22))
        restore(log)
        log.check()
    assert log.offset(END) == 40


def test_a_restore_changes_only_what_it_is_asked_for(start, bucket):
    log = start().create().write(22)
    other = Log(log.service, bucket).create().write(12)
    replace_cluster(start, "one", log, other)
    before = bucket.objects()
    assert other.name in restore(log, "--dry-run")
    assert "absent" in restore(log, "--topic", "absent", succeeds=False)
    assert (topics(log), bucket.objects()) == (set(), before)
    restore(log, "--topic", log.name)
    assert topics(log) == {log.name}
    log.write(2)
    successor = Log(log.service, bucket, other.name).create().write(2)
    assert other.name in restore(log, succeeds=None)
    log.check()
    successor.check()


def test_a_restore_lists_more_than_one_page_and_survives_a_failed_attempt(start, bucket, relay):
    log = start().create().write(22)
    replace_cluster(start, "one", log)
    for number in range(1001):
        bucket.put(f"foreign/{number}", b"")
    with relay.fault("403", "manifest"):
        assert "AccessDenied" in restore(log, succeeds=False)
    restore(log)
    assert relay.count("continuation-token")
    log.check()


def test_a_restore_leaves_out_an_unfinished_copy(start, bucket):
    log = start().create().write(32)
    replace_cluster(start, "one", log)
    bucket.remove(max(key for key in bucket.objects(log.name) if key.endswith("manifest")))
    # The state would show that this copy was once complete.
    bucket.remove(next(key for key in bucket.objects() if key.endswith("log-state.json")))
    restore(log)
    assert log.consume() == list(log.written.items())[:20]


def test_aborted_records_stay_hidden_although_their_marker_was_not_uploaded(start):
    log = start().create().write(4)
    producer = Producer(log.service.of_librdkafka(transactional_id=log.name))
    producer.init_transactions(30)
    for end in (26, 48):
        producer.begin_transaction()
        producer.produce(log.name, "aborted")
        assert producer.flush(30) == 0
        log.write(20)
        producer.abort_transaction(30)
        log.wait_offset(END, end)
    replace_cluster(start, "one", log)
    restore(log)
    log.write(2).check()


def test_a_restore_reports_a_gap(start, bucket):
    log = start().create().write(32)
    replace_cluster(start, "one", log)
    for key in bucket.objects(log.name)[3:6]:
        bucket.remove(key)
    assert re.search(r"\b10\b.*\b19\b", restore(log, succeeds=None))
    assert log.consume(20) == list(log.written.items())[20:]


def test_a_producer_of_the_new_cluster_may_have_the_id_of_an_old_one(start):
    def write_as_producer(at):
        log.written |= (values := {at: value_at(at), at + 1: value_at(at + 1)})
        assert log.append(encode(list(values.values()), producer=0, epoch=0, sequence=0))["BaseOffset"] == at
    log = start().create()
    write_as_producer(0)
    replace_cluster(start, "three", log.write(20))
    restore(log)
    write_as_producer(20)
    log.check()


def test_a_restore_rebuilds_the_deleted_metadata_topic(start):
    log = start().create().write(32).offloaded()
    Log(log.service, log.store, "__remote_log_metadata").delete()
    log.write(10).offloaded()
    wait("the doctor reports it before a consumer fails", lambda: has_store_finding(log.service))
    restore(log)
    log.check()
    log.delete()
    log.wait_gone()


@pytest.mark.parametrize("count", [1, 3])
def test_a_repeated_restore_keeps_objects_that_were_missing_at_first(start, bucket, count):
    log = start().create().write(34)
    replace_cluster(start, "one", log)
    keys = [key for key in bucket.objects() if key.endswith("manifest")][:count]
    late = {key: bucket.open(key).read() for key in keys}
    for key in late:
        bucket.remove(key)
    restore(log, succeeds=False)
    for key, content in late.items():
        bucket.put(key, content)
    restore(log, succeeds=None)
    throughout("the store keeps all segments", lambda: log.remote() == [0, 10, 20], 1)


@pytest.mark.parametrize("index", [0, 2])
def test_a_repeated_restore_names_segments_outside_the_served_log(start, bucket, index):
    log = start().create().write(34)
    replace_cluster(start, "one", log)
    key = [key for key in bucket.objects() if key.endswith("manifest")][index]
    content = bucket.open(key).read()
    bucket.remove(key)
    bucket.remove(next(key for key in bucket.objects() if key.endswith("log-state.json")))
    restore(log)
    bucket.put(key, content)
    assert re.search("outside the log|lie before offset 10", restore(log, succeeds=False if index else None))
    throughout("the store keeps all segments", lambda: log.remote() == [0, 10, 20], 1)


def test_a_segment_whose_deletion_was_interrupted_is_no_failure(start, relay):
    log = start().create().write(34).offloaded()
    with relay.fault("403", "DELETE") as fault:
        log.delete_before(12)
        fault.wait()
        replace_cluster(start, "one", log)
    for _ in range(2):
        assert "lie before offset 12" in restore(log)
    log.check(12)


def test_a_restored_topic_without_records_is_deleted_from_the_store(start):
    log = start().create().write(14).offloaded()
    log.delete_before(10)
    log.wait_remote()
    replace_cluster(start, "one", log)
    restore(log)
    assert log.offset(END) == 10
    log.delete()
    log.wait_gone()


def test_the_copy_of_a_salvaged_segment_hides_no_gap(start, bucket):
    log = start().create().write(34).offloaded()
    lose_files(log, "*")
    replace_cluster(start, "one", log.write(12))
    for key in bucket.objects(log.name):
        if "00010-" in key:
            bucket.remove(key)
    assert "lacks the offsets 10 to 19" in restore(log, succeeds=False)
    assert log.list_offsets(log.time_at(14))["ErrorCode"] == 56
    assert log.consume(20) == list(log.written.items())[20:]
