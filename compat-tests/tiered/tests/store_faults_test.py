"""The store fails, and the broker loses nothing and goes on serving."""
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from faults.batches import split
from harness.waiting import wait
from tiered.health import has_store_finding, metric
from tiered.log import LAST_COPIED, START, Log
from tiered.minio import SECRET
from tiered.stores import Folder

REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR = 7, 56


@pytest.mark.parametrize(("kind", "pattern"), [
    ("away", ""), ("503", ""), ("403", ""), ("cut", "GET"), ("changed upload", r"PUT.*\.log"),
    pytest.param("other bytes", r"GET.*\.log", marks=pytest.mark.quick), ("other bytes", "GET.*indexes"),
    ("forgotten", r"PUT.*\.log"), ("forgotten", "PUT.*indexes"), ("lost reply", "PUT.*manifest"),
    ("forgotten", "PUT.*manifest"), ("403", "PUT.*manifest|DELETE")])
def test_a_failed_copy_keeps_the_segment_and_leaves_no_objects(start, relay, kind, pattern):
    """KAFKA-17062 and KAFKA-17428."""
    log = start().create().write(12).offloaded()
    with relay.fault(kind, pattern):
        log.write(20)
        wait("two copies fail", lambda: metric(log.service, "barnabas_remote_copy_errors_total") >= 2)
        assert metric(log.service, "barnabas_remote_copy_lag_bytes") > 0
        assert (log.local(log.leader()), log.offset(LAST_COPIED)) == ([10, 20, 30], 9)
        assert log.write(2).consume(10) == list(log.written.items())[10:]
    log.offloaded().wait_remote(0, 10, 20)
    log.check()
    wait("nothing is left to copy", lambda: metric(log.service, "barnabas_remote_copy_lag_bytes") == 0)
    assert SECRET not in log.leader().log()


def test_the_doctor_reports_a_failing_store(start, relay):
    log = start().create()
    with relay.fault("403"):
        log.write(22)
        wait("the doctor names the store", lambda: has_store_finding(log.service))
    log.offloaded()
    wait("the finding is gone", lambda: not has_store_finding(log.service))


@pytest.mark.parametrize(("kind", "pattern"), [
    ("away", "GET"), pytest.param("503", "GET", marks=pytest.mark.quick), ("403", "GET"), ("cut", "GET"),
    ("other bytes", r"GET.*\.log"), ("other bytes", "GET"), ("hold before", "GET")])
def test_a_consumer_waits_for_the_store_and_gets_no_wrong_bytes(start, relay, kind, pattern):
    log = start().create().write(32).offloaded()
    with ThreadPoolExecutor() as pool, relay.fault(kind, pattern) as fault:
        reading = pool.submit(log.check)
        fault.wait()
        answer = log.fetch(10)
        assert answer["ErrorCode"] == 0
        assert all(batch.is_sound() for batch in split(answer["Records"] or b""))
        assert log.batches(30)[0].offset == 30
    reading.result()


def test_a_read_that_is_slower_than_the_wait_of_a_fetch_arrives(start, relay):
    """Issues 479, 584 and 696 of Aiven's plugin."""
    log = start().create().write(22).offloaded()
    before = len(log.leader().log())
    with relay.fault("slow", r"GET.*\.(log|indexes|rsm-manifest)$") as fault:
        log.check()
    assert 2 <= len(fault.hits) <= 8
    assert "ERROR" not in log.leader().log()[before:]


def test_waiting_reads_hold_neither_other_requests_nor_a_stop(start, relay):
    """KAFKA-15859."""
    log = start().create().write(202).offloaded()
    with ThreadPoolExecutor(40) as pool, relay.fault("hold before") as fault:
        offsets = range(4, 200, 10)
        searches = [pool.submit(log.list_offsets, log.time_at(at), timeout_ms=4000) for at in offsets]
        fetches = [pool.submit(log.fetch, at, wait_ms=4000) for at in offsets]
        fault.wait()
        assert log.write(20).batches(220)
        assert not any(search.done() for search in searches)
        assert {search.result()["ErrorCode"] for search in searches} == {REQUEST_TIMED_OUT}
        assert not any(fetch.result()["Records"] for fetch in fetches)
        began = time.monotonic()
        assert log.leader().stop() == 0
        assert time.monotonic() - began < 5


def test_an_upload_that_hangs_is_given_up(start, relay):
    """Issues 820 and 596 of Aiven's plugin."""
    log = start().create()
    with relay.fault("hold before", r"PUT.*\.log", nth=1) as fault:
        log.write(22)
        fault.wait()
        Log(log.service, log.store).create().write(12).offloaded()
        log.offloaded().wait_remote(0, 10)
    log.check()


@pytest.mark.parametrize("what", ["records", "topic"])
def test_a_failed_deletion_is_repeated(start, relay, what):
    """KAFKA-16511."""
    log = start().create().write(32).offloaded()
    with relay.fault("403", r"DELETE.*\.log") as fault:
        log.delete() if what == "topic" else log.delete_before(30)
        fault.wait(2)
    log.wait_remote()


def test_a_topic_is_deleted_during_a_copy(start, relay):
    log = start().create().write(12).offloaded()
    with relay.fault("late", r"PUT.*\.log") as fault:
        log.write(10)
        fault.wait()
        log.delete()
        time.sleep(1)  # the upload is so late that a deletion could overtake it
    wait("the store has got the late upload", fault.delivered.is_set)
    log.wait_gone()


@pytest.mark.parametrize("byte", [0, 1, 255])
def test_damaged_indexes_give_no_wrong_records(start, bucket, byte):
    """KAFKA-15511. The broker may refuse the read, but must not remember the damage."""
    log = start().create().write(22).offloaded()
    sound = {key: bucket.open(key).read() for key in bucket.objects(log.name) if key.endswith(".indexes")}
    assert len(sound) == 2
    for key, content in sound.items():
        bucket.put(key, bytes([byte]) * len(content))
    for offset in (6, 18):
        assert [batch.offset for batch in split(log.fetch(offset)["Records"] or b"")][:1] in ([], [offset])
    for key, content in sound.items():
        bucket.put(key, content)
    log.check()
    assert log.offset(log.time_at(16)) == 16


def test_reads_race_with_deletions(start):
    """KAFKA-15481."""
    def read_until_deleted(offset):
        deadline = time.monotonic() + 60
        while not (answer := log.fetch(offset))["ErrorCode"] and time.monotonic() < deadline:
            found = [one for batch in split(answer["Records"] or b"") for one in batch.records()]
            assert all(value == log.written[at] for at, (_, _, value) in enumerate(found, offset))
        return answer["ErrorCode"]
    log = start().create().write(82).offloaded()
    with ThreadPoolExecutor(8) as pool:
        codes = pool.map(read_until_deleted, range(4, 80, 10))
        for offset in range(10, 90, 10):
            log.delete_before(offset)
            log.wait_remote(*range(offset, 80, 10))
    assert set(codes) == {1}  # OFFSET_OUT_OF_RANGE


@pytest.mark.quick
def test_a_folder_goes_away_and_comes_back(start, tmp_path):
    folder = Folder(tmp_path / "store")
    log = start(store=folder).create().write(12).offloaded()
    folder.root.rename(tmp_path / "away")
    log.write(10)
    wait("a copy fails", lambda: metric(log.service, "barnabas_remote_copy_errors_total"))
    assert log.local(log.leader()) == [10, 20]
    assert not folder.root.exists()
    (tmp_path / "away").rename(folder.root)
    log.offloaded().check()
    log.delete()
    wait("the folder has nothing of the topic",
         lambda: all(file.name.startswith("barnabas-") for file in folder.root.iterdir()))


@pytest.mark.parametrize("what", ["missing", "short", "another segment"])
def test_a_consumer_never_skips_a_lost_segment(start, bucket, what):
    log = start().create().write(32).offloaded()
    _, key, last = (key for key in bucket.objects(log.name) if key.endswith(".log"))
    sound = bucket.open(key).read()
    bucket.remove(key)
    if what != "missing":
        bucket.put(key, sound[:100] if what == "short" else bucket.open(last).read())
    wait("the fetch fails", lambda: log.fetch(10)["ErrorCode"] == KAFKA_STORAGE_ERROR)
    assert log.list_offsets(log.time_at(14), timeout_ms=1000)["ErrorCode"]
    assert log.consume(20) == list(log.written.items())[20:]
    bucket.put(key, sound)
    log.check()


def test_retention_frees_the_disk_while_the_store_fails(start, relay):
    """KAFKA-19952."""
    log = start().create().write(14).offloaded()
    with relay.fault("403"):
        log.write(40).alter({"retention.bytes": 1})
        log.wait_offset(START, 50)
        log.offloaded().check(50)
    log.wait_remote()
