"""Batches grow when the proxy encrypts them, so it makes sure of their topic's limit."""
import gzip
import itertools
import json
import struct
import urllib.request

import pytest
from confluent_kafka import Producer

from guards.encrypted import fetch, key_line, read
from guards.stage import Guard, create, errors, setting, succeed, writing
from harness.broker import broker_kind
from harness.codec import frame, parse, varint
from harness.layouts import AUTHORIZER, TOKEN
from harness.records import batch_of, crc32c
from harness.rest import cluster_url
from harness.secured import USERS, Security
from harness.waiting import wait
from harness.wire import Connection, User

pytestmark = pytest.mark.xdist_group("encryption-size")
TOO_LARGE, RECORD_LIST_TOO_LARGE, NOT_ENOUGH_REPLICAS = 10, 18, 19
POLICY_VIOLATION, OUT_OF_ORDER, INVALID_RECORD = 44, 45, 87
WRITE, DESCRIBE_CONFIGS, TOPIC, TRANSACTIONAL = 4, 10, 2, 16
LIMIT, ROOM = "max.message.bytes", 8 << 20
SMALL = {LIMIT: "2000"}  # 100 short records fit only without encryption


@pytest.fixture(scope="module")
def broker(options, tmp_path_factory):
    settings = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
                "log.retention.ms": -1}
    with broker_kind(options.peer)(tmp_path_factory.mktemp("broker"), settings) as started:
        yield started


@pytest.fixture
def start(broker, tmp_path, stack):
    (tmp_path / "keys").write_text(key_line("shop.1"))
    settings = f"encrypt: key=shop\nencryption_keys: {tmp_path}/keys\n"
    return lambda folder, more="", upstream=broker: stack.enter_context(
        Guard(tmp_path / folder, upstream.address, settings + more))


@pytest.fixture
def proxy(start):
    return start("first")


@pytest.fixture
def client(proxy, stack):
    return stack.enter_context(Connection(proxy.address))


@pytest.fixture
def direct(broker, stack):
    return stack.enter_context(Connection(broker.address))


def numbers(first, count):
    return [b"%04d" % number for number in range(first, first + count)]


def numbered(first, count, producer=-1, without_key=None, attributes=0, shift=0):
    """A batch whose values are its sequences plus `shift`."""
    rest = struct.pack(">hiqqqhii", attributes, count - 1, 1, 2, producer,
                       -1 if producer < 0 else 0, -1 if producer < 0 else first, count)
    for index, value in enumerate(numbers(first + shift, count)):
        sized = b"\1" if index == without_key else b"\2k"
        record = b"\0\2" + varint(index << 1) + sized + varint(len(value) << 1) + value + b"\0"
        rest += varint(len(record) << 1) + record
    return struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest


def send(client, topic, *batches):
    for batch in batches:
        client.send(frame("Produce", 9, writing(topic, batch), "test"))


def answer(client):
    return parse("Produce", 9, client.receive())["Responses"][0]["PartitionResponses"][0]


def produce(client, topic, *batches):
    """Sends all before it reads. Returns the errors and offsets."""
    send(client, topic, *batches)
    return [(one["ErrorCode"], one["BaseOffset"]) for one in (answer(client) for _ in batches)]


def value_of(client, topic, key=LIMIT):
    wanted = {"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": [key]}
    (result,) = succeed(client, "DescribeConfigs", {"Resources": [wanted]})["Results"]
    return int(result["Configs"][0]["Value"])


def set_limit(client, topic, limit, key=LIMIT):
    succeed(client, "IncrementalAlterConfigs", setting(TOPIC, topic, key, str(limit)))
    wait("the limit is set", lambda: value_of(client, topic, key) == limit)


def new_producer(client):
    return succeed(client, "InitProducerId", {"TransactionalId": None}, 1)["ProducerId"]


def stored(proxy, topic):
    return [one.value() for one in read(proxy.address, topic)]


PRODUCERS = [{"acks": 0}, {"acks": 1}, {"compression.type": "lz4"},
             {"enable.idempotence": True, "compression.type": "zstd"}, {"transactional.id": "full"}]


@pytest.mark.parametrize(("size", "settings"), [
    pytest.param(1000, {}, marks=pytest.mark.quick), (20, {}), *itertools.product((20, 1000), PRODUCERS)],
    ids=str)
def test_full_batches_are_stored_once_and_in_order(proxy, direct, name, settings, size):
    create(direct, name)
    values, reports = [b"%0*d" % (size, number) for number in range(20_000)], []
    producer = Producer({"bootstrap.servers": proxy.address, "linger.ms": 500, **settings})
    producer.list_topics(name, 30)
    if "transactional.id" in settings:
        producer.init_transactions(30)
        producer.begin_transaction()
    for value in values:
        producer.produce(name, value, on_delivery=lambda error, one: reports.append(error or one.offset()))
    assert producer.flush(60) == 0
    if "transactional.id" in settings:
        producer.commit_transaction(30)
    if settings.get("acks") != 0:
        assert reports == list(range(len(values)))
    wait("all are stored", lambda: stored(proxy, name) == values)


def test_full_batches_after_an_outage_get_true_offsets(options, start, name, tmp_path, stack):
    upstream = stack.enter_context(broker_kind(options.peer)(tmp_path / "broker", {}))
    proxy = start("first", upstream=upstream)
    values, reports = [b"%090d" % number for number in range(40_000)], []
    producer = Producer({"bootstrap.servers": proxy.address, "enable.idempotence": True})
    for number, value in enumerate(values):
        producer.produce(name, value, on_delivery=lambda error, one: reports.append(error or one.offset()))
        if number == 0:
            assert producer.flush(30) == 0
            upstream.kill()
    upstream.start()
    assert producer.flush(90) == 0
    assert reports == list(range(len(values)))
    assert stored(proxy, name) == values


@pytest.mark.quick
@pytest.mark.parametrize(("configs", "limit"),
                         [({}, ROOM), (SMALL, ROOM), ({LIMIT: str(2 * ROOM)}, 2 * ROOM)])
def test_a_new_topic_gets_room(client, direct, name, configs, limit):
    assert not create(client, name, configs=configs)["ErrorCode"]
    assert value_of(direct, name) == limit
    assert value_of(direct, name, "segment.bytes") == 1 << 30


def test_a_larger_default_stays(options, start, name, tmp_path, stack):
    upstream = broker_kind(options.peer)(tmp_path / "broker", {"message.max.bytes": 3 * ROOM})
    with Connection(start("first", upstream=stack.enter_context(upstream)).address) as client:
        create(client, name)
        assert produce(client, name, batch_of(2 * ROOM)) == [(0, 0)]
        assert value_of(client, name) == 3 * ROOM


@pytest.mark.quick
@pytest.mark.parametrize("prefix", ["", "red."])
def test_the_first_write_raises_the_limits(start, direct, name, prefix):
    create(direct, prefix + name, configs={**SMALL, "segment.bytes": str(1 << 20)})
    proxy = start("first", prefix and f"name_prefix: {prefix}")
    with Connection(proxy.address) as client:
        assert produce(client, name, numbered(0, 1)) == [(0, 0)]
        assert [value_of(direct, prefix + name, key) for key in (LIMIT, "segment.bytes")] == [ROOM, ROOM]
        assert produce(client, name, numbered(1, 9000)) == [(0, 1)]
    assert f"for {prefix}{name}, because encryption" in proxy.log()


def test_plain_and_internal_topics_keep_their_limits(broker, direct, name, tmp_path):
    (tmp_path / "keys").write_text(key_line("shop.1"))
    rules = f"encrypt: [topic={name} plain, key=shop]\nencryption_keys: {tmp_path}/keys\n"
    succeed(direct, "FindCoordinator", {"Key": name}, 1)
    before = value_of(direct, "__consumer_offsets")
    with Guard(tmp_path / "proxy", broker.address, rules) as proxy, Connection(proxy.address) as client:
        create(client, name, configs=SMALL)
        assert produce(client, name, numbered(0, 200), numbered(0, 1)) == [(TOO_LARGE, -1), (0, 0)]
        assert produce(client, "__consumer_offsets", numbered(0, 1))[0][0]
    assert (value_of(direct, name), value_of(direct, "__consumer_offsets")) == (2000, before)


def test_the_broker_answers_for_a_missing_topic(client, direct, name):
    assert produce(client, name, numbered(0, 1)) == produce(direct, name, numbered(0, 1)) != [(0, 0)]
    create(direct, name, configs=SMALL)
    assert produce(client, name, numbered(0, 100)) == [(0, 0)]


@pytest.mark.quick
def test_a_lowered_limit_costs_a_retry(proxy, client, direct, name):
    create(client, name)
    assert produce(client, name, numbered(0, 1)) == [(0, 0)]
    set_limit(direct, name, 2000)
    assert produce(client, name, numbered(1, 100)) == [(NOT_ENOUGH_REPLICAS, -1)]
    assert produce(client, name, numbered(1, 100)) == [(0, 1)]
    assert stored(proxy, name) == numbers(0, 101)


def test_a_full_batch_without_acks_reaches_a_topic_that_was_created_again(proxy, client, direct, name):
    create(client, name)
    assert produce(client, name, numbered(0, 1)) == [(0, 0)]
    succeed(direct, "DeleteTopics", {"TopicNames": [name], "TimeoutMs": 30_000}, 4)
    wait("it is created again", lambda: not create(direct, name)["ErrorCode"])
    client.send(frame("Produce", 9, writing(name, numbered(0, 9000), acks=0), "test"))
    wait("all are stored", lambda: stored(proxy, name) == numbers(0, 9000))


def test_small_writes_notice_a_lowered_limit(client, direct, name):
    create(client, name)
    assert produce(client, name, numbered(0, 1)) == [(0, 0)]
    set_limit(direct, name, 2000)
    wait("it is raised", lambda: produce(client, name, numbered(0, 1)) and value_of(direct, name) == ROOM)


@pytest.mark.quick
def test_a_batch_above_the_limit_gets_the_command(proxy, client, direct, name):
    create(client, name, configs={"segment.bytes": str(ROOM)})
    for key, code in ((LIMIT, TOO_LARGE), ("segment.bytes", RECORD_LIST_TOO_LARGE)):
        send(client, name, batch_of(ROOM - 100))
        refused = answer(client)
        assert refused["ErrorCode"] == code
        assert refused["ErrorMessage"].endswith(f"--topic {name} --add-config {key}={2 * ROOM}")
        set_limit(direct, name, 2 * ROOM, key)
    assert f"--topic {name} --add-config {LIMIT}=" in proxy.log()
    assert produce(client, name, batch_of(ROOM - 100)) == [(0, 0)]


@pytest.mark.parametrize("clock", ["CreateTime", "LogAppendTime"])
def test_another_proxy_recognizes_repeated_batches(start, name, clock):
    first, second = start("first"), start("second")
    with Connection(first.address) as before, Connection(second.address) as after:
        create(before, name, configs={**SMALL, "message.timestamp.type": clock})
        producer = new_producer(before)
        batches = [numbered(*one, producer) for one in ((0, 1), (1, 9000), (9001, 100), (9101, 1))]
        for client in (before, after):
            assert produce(client, name, *batches) == [(0, 0), (0, 1), (0, 9001), (0, 9101)]
    assert stored(second, name) == numbers(0, 9102)


def test_a_missing_batch_is_not_acknowledged(proxy, client, name):
    create(client, name, configs=SMALL)
    producer = new_producer(client)
    assert produce(client, name, numbered(0, 1), numbered(100, 100, producer)) == [(0, 0), (0, 1)]
    missing = [numbered(*one, producer) for one in ((0, 100), (99, 1), (201, 100))]
    assert produce(client, name, *missing) == [(OUT_OF_ORDER, -1)] * 3
    assert len(stored(proxy, name)) == 101


def test_a_refused_batch_leaves_no_record(proxy, client, name):
    create(client, name, configs={**SMALL, "cleanup.policy": "compact"})
    send(client, name, numbered(0, 9000, without_key=8000))
    refused = answer(client)
    assert (refused["ErrorCode"], refused["RecordErrors"][0]["BatchIndex"]) == (INVALID_RECORD, 8000)
    assert not stored(proxy, name)


class Transactions:
    """A producer that keeps its epoch after an abort."""

    def __init__(self, client, topic):
        self.client, self.topic = client, topic
        client.call("FindCoordinator", {"Key": topic, "KeyType": 1}, 1)
        self.id = self.insist("InitProducerId", {"TransactionalId": topic, "TransactionTimeoutMs": 60_000})[
            "ProducerId"]

    def insist(self, api, values):
        found = []
        wait(api, lambda: found.append(self.client.call(api, values, 1)) or not errors(found[-1]))
        return found[-1]

    def begin(self):
        self.insist("AddPartitionsToTxn", {
            "V3AndBelowTransactionalId": self.topic, "V3AndBelowProducerId": self.id,
            "V3AndBelowTopics": [{"Name": self.topic, "Partitions": [0]}]})

    def write(self, first, count, **more):
        batch = numbered(first, count, self.id, attributes=TRANSACTIONAL, **more)
        request = {**writing(self.topic, batch), "TransactionalId": self.topic}
        self.client.send(frame("Produce", 9, request, "test"))
        return answer(self.client)

    def end(self, commits):
        self.insist("EndTxn", {"TransactionalId": self.topic, "ProducerId": self.id, "Committed": commits})


def test_an_aborted_batch_does_not_stand_for_new_records(proxy, client, name):
    create(client, name, configs=SMALL)
    producer = Transactions(client, name)
    for first, commits in ((0, False), (9000, True)):
        producer.begin()
        assert producer.write(first, 9000, shift=-first)["ErrorCode"] == 0
        producer.end(commits)
    wait("the second one is committed", lambda: stored(proxy, name) == numbers(0, 9000))


def test_a_new_epoch_follows_a_failed_batch(proxy, client, name):
    create(client, name, configs={**SMALL, "cleanup.policy": "compact"})
    producer = Producer({"bootstrap.servers": proxy.address, "enable.idempotence": True, "linger.ms": 500})
    errors = []
    for first in (0, 100):
        for value in numbers(first, 100):
            producer.produce(name, value, None if value == b"0030" else value,
                             on_delivery=lambda error, _: errors.append(bool(error)))
        producer.flush(30)
    assert errors == [True] * 100 + [False] * 100
    assert stored(proxy, name) == numbers(100, 100)


@pytest.mark.parametrize("codec", ["producer", "uncompressed"])
def test_a_compressed_batch_stays_whole(proxy, client, direct, name, codec):
    create(direct, name, configs={LIMIT: "8000", "compression.type": codec})
    plain = numbered(0, 100)
    rest = b"\0\1" + plain[23:61] + gzip.compress(plain[61:])
    packed = struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest
    assert produce(client, name, packed) == [(0, 0)]
    assert struct.unpack_from(">i", fetch(direct, name)[0][1], 57) == (100,)
    assert stored(proxy, name) == numbers(0, 100)


@pytest.mark.quick
def test_a_missing_right_refuses_the_first_write(start, name, tmp_path, stack):
    settings = {**AUTHORIZER, "super.users": "User:admin", "allow.everyone.if.no.acl.found": "true",
                "log.retention.ms": -1}
    upstream = stack.enter_context(broker_kind(False)(tmp_path / "broker", settings))
    direct = stack.enter_context(Connection(upstream.address))
    create(direct, name)
    rule = {"ResourceType": TOPIC, "ResourceName": name, "ResourcePatternType": 3,
            "Principal": "User:ANONYMOUS", "Host": "*", "PermissionType": 3}
    succeed(direct, "CreateAcls", {"Creations": [{**rule, "Operation": WRITE}]})
    wait("reading is forbidden", lambda: fetch(direct, name)[0][0])
    proxy = start("first", upstream=upstream)
    client = stack.enter_context(Connection(proxy.address))

    def is_refused_with(text):
        send(client, name, numbered(0, 1))
        refused = answer(client)
        assert refused["ErrorCode"] == POLICY_VIOLATION
        return text in refused["ErrorMessage"] and text in proxy.log()

    wait("the right is named", lambda: is_refused_with("DescribeConfigs on the topic"))
    succeed(direct, "CreateAcls", {"Creations": [{**rule, "Operation": DESCRIBE_CONFIGS}]})
    wait("the command is named", lambda: is_refused_with(f"--topic {name} --add-config {LIMIT}={ROOM}"))
    succeed(direct, "DeleteAcls", {"Filters": [{
        "ResourceTypeFilter": TOPIC, "ResourceNameFilter": name, "PatternTypeFilter": 3,
        "PrincipalFilter": None, "HostFilter": None, "Operation": 1, "PermissionType": 1}]})
    wait("the write passes", lambda: produce(client, name, numbered(0, 9000)) == [(0, 0)])


def test_a_proxy_needs_a_login_of_its_own(start, name, tmp_path, stack):
    upstream = broker_kind(False)(tmp_path / "broker", {})
    Security(tmp_path, "SASL_PLAINTEXT").secure(upstream)
    proxy = start("first", upstream=stack.enter_context(upstream))
    with User(proxy.address, "alice", USERS["alice"]) as client:
        create(client, name)
        send(client, name, numbered(0, 1))
        refused = answer(client)
    assert refused["ErrorCode"] == NOT_ENOUGH_REPLICAS
    assert "upstream_security needs a login" in refused["ErrorMessage"]
    wait("it is logged", lambda: refused["ErrorMessage"] in proxy.log())


def test_the_second_cluster_gets_all_records(start, name, tmp_path):
    with (broker_kind(False)(tmp_path / "other", {"log.retention.ms": -1}) as other,
          Connection(start("first", f"compare_with: {other.address}").address) as client):
        create(client, name, configs=SMALL)
        assert produce(client, name, numbered(0, 100)) == [(0, 0)]
        wait("all are copied", lambda: len(read(other.address, name)) == 100)


def test_http(proxy, direct, name):
    create(direct, name, configs=SMALL)
    body = "\n".join(json.dumps({"value": {"type": "STRING", "data": one.decode()}})
                     for one in numbers(0, 100))
    request = urllib.request.Request(f"{cluster_url(proxy.http)}/topics/{name}/records", body.encode(),
                                     {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        response.read()
    assert stored(proxy, name) == numbers(0, 100)
