"""Clients see both tiers as one log. Apache Kafka with its LocalTieredStorage must give the same answers."""
import time

import pytest
from confluent_kafka import Consumer, Producer, ShareConsumer

from faults.batches import encode
from harness.layouts import running
from harness.rest import call
from harness.waiting import throughout, wait
from tiered.log import (
    END,
    LARGEST_TIME,
    LAST_COPIED,
    LOCAL_START,
    NEXT_TO_COPY,
    SEGMENT_BYTES,
    START,
    Log,
    settings_for,
    value_at,
)
from tiered.stores import Bucket, KafkaFolder

DIRECT = "the tests ask each broker directly, without a login"
pytestmark = pytest.mark.not_on(proxy=DIRECT, tenant=DIRECT, secured=DIRECT, against="needs its own store")
KINDS = (END, START, LARGEST_TIME, LOCAL_START, LAST_COPIED, NEXT_TO_COPY)
OFFSET_OUT_OF_RANGE, UNSUPPORTED_VERSION, INVALID_CONFIG = 1, 35, 40


@pytest.fixture(scope="module")
def store(layout, minio, tmp_path_factory):
    return KafkaFolder(tmp_path_factory.mktemp("store")) if layout == "kafka" else Bucket(minio)


@pytest.fixture(scope="module")
def service(layout, store, tmp_path_factory):
    with running(layout, tmp_path_factory.mktemp(layout), settings_for(layout, store)) as made:
        yield made


@pytest.fixture
def new(service, store):
    return Log(service, store)


@pytest.fixture
def log(new):
    """The offsets 0 to 29 are only in the store, and 30 to 33 only on the disks."""
    return new.create().write(34).offloaded()


@pytest.mark.quick
def test_a_fetch_begins_at_any_offset(log):
    log.wait_remote(0, 10, 20)
    log.check()
    for offset in range(34):
        assert log.batches(offset)[0].offset == offset // 2 * 2
    assert [batch.offset for batch in log.batches(13, most_bytes=1)] == [12]
    assert [batch.offset for batch in log.batches(13, most_bytes=2000)] == [12, 14]
    answer = log.fetch(5)
    assert (answer["LogStartOffset"], answer["HighWatermark"], answer["LastStableOffset"]) == (0, 34, 34)
    assert log.fetch(35)["ErrorCode"] == OFFSET_OUT_OF_RANGE


@pytest.mark.quick
def test_every_kind_of_list_offsets(log):
    answers = [log.list_offsets(kind) for kind in KINDS]
    assert [answer["Offset"] for answer in answers] == [34, 0, 32, 30, 29, 30]
    assert [answer["LeaderEpoch"] for answer in answers] == [0] * 6
    for kind, version in ((LOCAL_START, 8), (LAST_COPIED, 9), (NEXT_TO_COPY, 11)):
        codes = [log.list_offsets(kind, one)["ErrorCode"] for one in (version - 1, version)]
        assert codes == [UNSUPPORTED_VERSION, 0]
    for offset in range(0, 34, 2):
        for earlier_ms in (0, 1):
            answer = log.list_offsets(log.time_at(offset) - earlier_ms)
            assert (answer["Offset"], answer["Timestamp"]) == (offset, log.time_at(offset))
    assert log.offset(log.time_at(34)) == -1


def test_list_offsets_before_the_first_copy(new):
    new.create().write(4).wait_offset(NEXT_TO_COPY, 0)
    assert [new.offset(kind) for kind in KINDS] == [4, 0, 2, 0, -1, 0]


def test_a_search_finds_the_first_offset_although_times_go_back(new):
    log = new.create().write(12)
    log.append(encode([value_at(0)] * 2, time_ms=log.time_at(100)))
    log.write(20).offloaded()
    assert [log.offset(log.time_at(offset)) for offset in (10, 22, 32, 100, 102)] == [10, 12, 12, 12, -1]


@pytest.mark.parametrize("codec", ["none", "zstd"])
def test_a_group_reads_large_segments_of_several_partitions(service, store, new, codec):
    new.create({"internal.segment.bytes": 6_000_000 if codec == "none" else 20_000}, count=3)
    logs = [Log(service, store, new.name, partition) for partition in range(3)]
    producer = Producer(service.of_librdkafka(compression_type=codec, enable_idempotence=True,
                                              batch_num_messages=700))
    for log in logs:
        assert log.offset(END) == 0
        for offset in range(32_000):
            producer.produce(log.name, value_at(offset), partition=log.partition)
        assert producer.flush(60) == 0
    assert all(log.offloaded().offset(LOCAL_START) > 0 for log in logs)
    consumer = Consumer(service.of_librdkafka(group_id=new.name, group_protocol="consumer", check_crcs=True,
                                              auto_offset_reset="earliest"))
    consumer.subscribe([new.name])
    positions = [0] * 3
    for _ in range(96_000):
        record = consumer.poll(40)
        assert record.value() == value_at(positions[record.partition()])
        positions[record.partition()] += 1
    consumer.close()


def test_a_share_group_reads_old_records(service, log):
    assert log.try_alter({"share.auto.offset.reset": "earliest"}, kind=32) == 0
    consumer = ShareConsumer(service.of_librdkafka(group_id=log.name))
    consumer.subscribe([log.name])
    records = []
    wait("it has all records", lambda: records.extend(consumer.poll(0.1)) or len(records) >= 34)
    consumer.close()
    assert sorted((record.offset(), record.value()) for record in records) == list(log.written.items())


@pytest.mark.quick
def test_transactions_wait_for_their_end_and_aborted_ones_stay_hidden(service, new):
    """The marker of the first is in a later remote segment, and that of the last on the disk."""
    log = new.create().write(12)
    producer = Producer(service.of_librdkafka(transactional_id=log.name))
    producer.init_transactions(30)
    for value in (b"aborted", b"committed", b"aborted"):
        first = log.offset(END)
        producer.begin_transaction()
        producer.produce(log.name, value)
        assert producer.flush(30) == 0
        if value == b"committed":
            log.written[first] = value
        log.write(30)
        time.sleep(0.3)
        assert log.offset(LAST_COPIED) < first
        (producer.commit_transaction if value == b"committed" else producer.abort_transaction)(30)
        log.wait_offset(END, first + 32)
    log.offloaded().check()
    assert log.consume(12) == list(log.written.items())[12:]
    assert len(log.consume(isolation="read_uncommitted")) == len(log.written) + 2


@pytest.mark.quick
def test_delete_records(log):
    log.delete_before(15)
    log.wait_remote(10, 20)
    log.check(15)
    assert log.fetch(14)["ErrorCode"] == OFFSET_OUT_OF_RANGE
    assert (log.offset(1), log.offset(LOCAL_START)) == (15, 30)
    log.delete_before(32)
    log.wait_remote()
    log.write(10).offloaded().check(32)


def test_retention_by_size_covers_both_tiers(log):
    log.alter({"retention.bytes": 2 * SEGMENT_BYTES})
    log.wait_remote(10, 20)
    log.check(10)


@pytest.mark.not_on(kafka="sometimes deletes one segment too many while the log grows")
def test_retention_by_size_follows_a_growing_log(log):
    log.alter({"retention.bytes": 2 * SEGMENT_BYTES})
    log.wait_remote(10, 20)
    log.write(10).wait_remote(20, 30)
    log.check(20)


def test_retention_by_time_covers_both_tiers(log):
    log.alter({"retention.ms": int(time.time() * 1000) - log.time_at(24)})
    log.wait_remote(20)
    log.check(20)
    log.alter({"retention.ms": 1000})
    log.wait_offset(START, 34)
    log.wait_remote()


def test_local_retention_keeps_copied_segments_until_their_time(new):
    log = new.create({"local.retention.bytes": -2}).write(34)
    log.wait_offset(LAST_COPIED, 29)
    assert log.offset(LOCAL_START) == 0
    log.alter({"local.retention.ms": int(time.time() * 1000) - log.time_at(24)})
    log.wait_offset(LOCAL_START, 20)
    log.alter({"local.retention.ms": 1000})  # also rolls the active segment
    log.wait_offset(LOCAL_START, 34)
    log.check()


def test_a_deleted_topic_leaves_nothing_to_its_successor(service, store, log):
    log.delete()
    log.wait_gone()
    Log(service, store, log.name).create().write(12).offloaded().check()


def test_copying_stops_and_goes_on(log):
    log.alter({"remote.log.copy.disable": "true", "local.retention.bytes": -2})
    wait("the leader has the setting", lambda: "remote.log.copy.disable=true" in log.leader().tool(
        f"configs --describe --topic {log.name}"))
    log.write(20)
    throughout("nothing more is copied", lambda: log.remote() == [0, 10, 20], 1)
    log.check()
    log.alter({"remote.log.copy.disable": "false", "local.retention.bytes": 1})
    log.offloaded().wait_remote(0, 10, 20, 30, 40)
    log.check()


def test_tiering_is_switched_off_and_on_again(log):
    log.alter({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
    log.wait_offset(START, 30)
    log.wait_gone()
    assert [log.offset(kind) for kind in (*KINDS, 1)] == [34, 30, 32, 30, -1, -1, 30]
    log.write(20).check(30)
    log.alter({"remote.storage.enable": "true"})
    log.offloaded().wait_remote(30, 40)
    log.check(30)


@pytest.mark.quick
def test_refusals(new):
    wrong = [{"cleanup.policy": "compact"}, {"cleanup.policy": "compact,delete"},
             {"local.retention.ms": 2000, "retention.ms": 1000}, {"local.retention.ms": -1},
             {"local.retention.bytes": 2000, "retention.bytes": 1000}, {"local.retention.bytes": -3},
             {"remote.log.copy.disable": "true"}]
    for configs in wrong:
        assert new.try_create(configs) == INVALID_CONFIG, configs
    new.create().write(2)
    for configs in (*wrong, {"remote.storage.enable": "false"}):
        assert new.try_alter(configs) == INVALID_CONFIG, configs


def test_a_topic_that_was_once_compacted(new):
    """KAFKA-15388: the last offsets of each segment are gone."""
    log = new.create({"remote.storage.enable": "false", "cleanup.policy": "compact",
                      "min.cleanable.dirty.ratio": 0})
    for _ in range(3):
        log.write(8).append(encode([b"x" * 400] * 2, time_ms=log.first_ms))
    log.written[29] = b"x" * 400
    log.write(2)
    wait("it is compacted", lambda: log.consume() == list(log.written.items()))
    log.alter({"cleanup.policy": "delete"})
    log.alter({"remote.storage.enable": "true"})
    log.offloaded().check()
    assert [log.consume(offset)[0][0] for offset in (8, 19, 28)] == [10, 20, 29]


@pytest.mark.not_on(kafka="has no HTTP endpoint")
def test_http_reads_old_records(service, log):
    url = f"{service.endpoints[-1]}/barnabas/v1/topics/{log.name}/records?partition=0&value=text&limit=100"
    for query, first in (("offset=0", 0), (f"time={log.time_at(14)}", 14), ("tail=9", 25)):
        found = [(one["offset"], one["value"].encode()) for one in call("GET", f"{url}&{query}")["data"]]
        assert found == list(log.written.items())[first:]


def test_a_copy_waits_for_its_lag(new):
    log = new.create({"local.retention.bytes": -2, "remote.copy.lag.ms": -1,
                      "remote.copy.lag.bytes": 2 * SEGMENT_BYTES}).write(42)
    log.wait_offset(LAST_COPIED, 19)
    time.sleep(0.5)
    assert log.remote() == [0, 10]
