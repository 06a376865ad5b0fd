"""Version 2 of the API: within the brokers of three layouts, and as a process beside the others."""
import base64
import contextlib
import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, Producer

from harness.secured import USERS
from harness.waiting import wait
from registry.stage import Registry, framed, read, record_type
from rest_proxy.client import IN_BROKER, Rest, RestProxy, media_type, own_addresses

SETTINGS = {**IN_BROKER, "barnabas.registry.listeners": "http://127.0.0.1:0"}
JSON = media_type("json")
# A schema, a value, its payload, and a value that does not fit.
SCHEMAS = {
    "avro": (json.dumps(record_type("Order", total=["null", "int"])), {"total": {"int": 3}}, b"\2\6",
             {"total": "x"}),
    "protobuf": ('syntax = "proto3"; message Order { int32 total = 1; }', {"total": 3}, b"\0\x08\3",
                 {"total": "x"}),
    "jsonschema": ('{"type":"object","properties":{"total":{"type":"integer"}}}', {"total": 3},
                   b'{"total":3}', {"total": "x"})}


@pytest.fixture(scope="module")
def proxies(service):
    if service.layout in ("one", "three", "secured"):
        user = f"alice:{USERS['alice']}" if service.security else ""
        yield [Rest(own_addresses(broker)[-1], user) for broker in service.brokers]
        return
    with contextlib.ExitStack() as stack:
        registry = stack.enter_context(Registry(service.folder / "registry", service))
        arguments = ["--schema-registry", registry.url]
        proxy = stack.enter_context(RestProxy(service.folder / "rest", service, arguments))
        yield [Rest(proxy.url)]
    assert proxy.process.returncode == 0


@pytest.fixture
def rest(service, proxies):
    return proxies[next(service.turns) % len(proxies)]


def part(topic, number=0, **more):
    return {"topic": topic, "partition": number, **more}


def committed(instance, topic):
    answer = instance.call("GET", "/offsets", {"partitions": [part(topic)]})
    return [one["offset"] for one in answer["offsets"]]


def owned(instance):
    return [one["partition"] for one in instance.call("GET", "/assignments")["partitions"]]


@pytest.mark.quick
def test_brokers_topics_and_partitions(service, rest, name):
    rest.create(name, 2)
    rest.produce(name, [1, 2], partition=1)
    assert len(rest.call("GET", "/brokers")["brokers"]) == len(service.brokers)
    assert name in rest.call("GET", "/topics/")
    topic = rest.call("GET", f"/topics/{name}")
    assert topic["name"] == name and topic["configs"]["cleanup.policy"] == "delete"
    assert topic["partitions"] == rest.call("GET", f"/topics/{name}/partitions")
    second = rest.call("GET", f"/topics/{name}/partitions/1")
    assert {"broker": second["leader"], "leader": True, "in_sync": True} in second["replicas"]
    offsets = rest.call("GET", f"/topics/{name}/partitions/1/offsets")
    assert offsets == {"beginning_offset": 0, "end_offset": 2}
    assert rest.code("GET", "/topics/none") == 40401
    assert rest.code("GET", f"/topics/{name}/partitions/2") == 40402


@pytest.mark.quick
def test_binary_and_json_records(service, rest, name):
    records = [{"key": "AP8=", "value": base64.b64encode(b"not JSON").decode()}, {"key": "AP8="}]
    assert rest.call("POST", f"/topics/{name}", {"records": records}, media_type("binary")) == {
        "offsets": [{"partition": 0, "offset": at, "error_code": None, "error": None} for at in (0, 1)],
        "key_schema_id": None, "value_schema_id": None}
    body = '{"records": [{"key": "é", "value": {"z": 1.50, "a": 12345678901234567890123}}]}'
    rest.call("POST", f"/topics/{name}/partitions/0", body.encode(), JSON)
    assert read(service, name) == [(b"\0\xff", b"not JSON"), (b"\0\xff", None),
                                   ('"é"'.encode(), b'{"z":1.50,"a":12345678901234567890123}')]
    binary = rest.consumer(name, name, format="binary")
    assert binary.call("GET", "/records?timeout=20000")[:2] == [  # the first poll
        {"topic": name, "value": None, **record, "partition": 0, "offset": at}
        for at, record in enumerate(records)]
    assert binary.ask("GET", "/records", accept=JSON)[1]["error_code"] == 40601
    text = rest.consumer(f"{name}-json", name)
    for _ in range(2):
        status, refusal = text.ask("GET", "/records?timeout=20000")
        assert (status, refusal["error_code"]) == (422, 42203)
        assert f"offset 0 of {name}-0" in refusal["message"]
    text.call("POST", "/positions", {"offsets": [part(name, offset=2)]})
    assert text.values(1) == [{"z": 1.5, "a": 12345678901234567890123}]


def test_keys_choose_the_partitions_of_java(service, rest, name):
    rest.create(name, 5)
    keys = [f"key-{number}" for number in range(20)]
    records = [{"key": base64.b64encode(key.encode()).decode()} for key in keys]
    offsets = rest.call("POST", f"/topics/{name}", {"records": records})["offsets"]
    producer, chosen = Producer(service.of_librdkafka(partitioner="murmur2")), {}
    for key in keys:
        producer.produce(name, key=key,
                         on_delivery=lambda _, sent: chosen.update({sent.key(): sent.partition()}))
    producer.flush(30)
    assert [one["partition"] for one in offsets] == [chosen[key.encode()] for key in keys]


@pytest.mark.quick
@pytest.mark.parametrize("kind", SCHEMAS)
def test_records_with_schemas(service, rest, name, kind):
    schema, value, payload, misfit = SCHEMAS[kind]
    path, media = f"/topics/{name}", media_type(kind)
    rest.create(name)
    first = rest.call("POST", path, {"key_schema": schema, "value_schema": schema,
                                     "records": [{"key": value, "value": value}]}, media)
    known = {"value_schema_id": first["value_schema_id"]}
    for body, code in (({**known, "records": [{"value": value}, {"value": misfit}]}, 42203),
                       ({**known, "records": [{"key": value}]}, 42201),
                       ({"records": [{"value": value}]}, 42202),
                       ({"value_schema": "{", "records": [{}]}, 42205),
                       ({"value_schema_id": 99999, "records": [{}]}, 42205)):
        assert rest.code("POST", path, body, media) == code
    other = media_type("avro" if kind != "avro" else "protobuf")
    assert rest.code("POST", path, {**known, "records": [{"value": value}]}, other) == 42205
    rest.call("POST", path, {**known, "records": [{"value": value}, {"value": None}]}, media)
    written = framed(first["value_schema_id"], payload)
    assert read(service, name) == [(framed(first["key_schema_id"], payload), written), (None, written),
                                   (None, None)]
    records = rest.consumer(name, name, format=kind).records(3)
    assert [(one["key"], one["value"]) for one in records] == [(value, value), (None, value), (None, None)]


@pytest.mark.quick
def test_commits_and_positions(rest, name):
    rest.produce(name, list(range(6)))
    manual = rest.consumer(name, name, auto_commit_enable="false")
    assert manual.call("GET", "/subscription") == {"topics": [name]}
    assert [one["value"] for one in manual.call("GET", "/records?max_bytes=2&timeout=20000")] == [0, 1]
    assert manual.values(4) == [2, 3, 4, 5] and committed(manual, name) == []
    manual.call("POST", "/offsets")
    assert committed(manual, name) == [6]
    manual.call("POST", "/offsets", {"offsets": [part(name, offset=3)]})
    manual.call("POST", "/positions/beginning", {"partitions": [part(name)]})
    assert manual.values(6)[0] == 0
    assert manual.ask("DELETE")[0] == 204 and manual.code("GET", "/records") == 40403

    automatic = rest.consumer(name, name)
    assert automatic.values(2) == [4, 5] and committed(automatic, name) == [4]
    assert automatic.call("GET", "/records?timeout=0") == [] and committed(automatic, name) == [6]
    rest.produce(name, ["skipped"])
    automatic.call("POST", "/positions/end", {"partitions": [part(name)]})
    rest.produce(name, ["last"])
    assert automatic.values(1) == ["last"]
    automatic.call("DELETE")

    assigned = rest.consumer(name)
    assigned.call("POST", "/assignments", {"partitions": [part(name)]})
    assert owned(assigned) == [0] and committed(assigned, name) == [8]
    assigned.call("POST", "/positions", {"offsets": [part(name, offset=7)]})
    assert assigned.values(1) == ["last"]
    assert assigned.code("POST", "/subscription", {"topics": [name]}) == 40903
    assert assigned.code("POST", "/positions", {"offsets": [part(name, 1, offset=0)]}) == 40903


@pytest.mark.quick
def test_without_a_reset_a_poll_needs_a_position(rest, name):
    rest.produce(name, [0, 1, 2], partition="0")
    consumer = rest.consumer(name, auto_offset_reset="none")
    consumer.call("POST", "/assignments", {"partitions": [part(name)]})
    assert consumer.code("GET", "/records") == 40903 and committed(consumer, name) == []
    consumer.call("POST", "/positions", {"offsets": [part(name, offset="1")]})
    assert consumer.values(2) == [1, 2]


def test_a_repeated_pattern_keeps_the_positions(rest, name):
    rest.produce(name, [0])
    consumer = rest.consumer(name, auto_commit_enable="false")
    for value in (0, 1):
        consumer.call("POST", "/subscription", {"topics": [], "topic_pattern": name})
        assert consumer.values(1) == [value]
        rest.produce(name, [value + 1])


def test_an_outermost_union_is_read_without_its_branch(rest, name):
    body = {"value_schema": '["null", "string"]', "records": [{"value": {"string": "a"}}]}
    rest.call("POST", f"/topics/{name}", body, media_type("avro"))
    assert rest.consumer(name, name, format="avro").values(1) == ["a"]


def test_latest_begins_at_the_subscription_and_a_poll_waits(rest, name):
    rest.produce(name, ["old"])
    latest = rest.consumer(name, name, auto_offset_reset="latest")
    rest.produce(name, ["new"])
    assert latest.values(1) == ["new"]
    began = time.monotonic()
    assert latest.call("GET", "/records?timeout=400") == [] and time.monotonic() - began >= 0.4
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(latest.call, "GET", "/records?timeout=30000")
        rest.produce(name, ["awaited"])
        assert [one["value"] for one in waiting.result(20)] == ["awaited"]
    strict = rest.consumer(f"{name}-none", auto_offset_reset="none")
    strict.call("POST", "/subscription", {"topics": [name]})
    assert strict.code("GET", "/records") == 40903


def test_members_share_the_partitions_and_lose_nothing(service, proxies, name):
    rest = proxies[0]
    rest.create(name, 6)
    rest.produce(name, list(range(60)))
    first = rest.consumer(name, name)
    seen = first.values(60)
    second = proxies[-1].consumer(name, name)  # while the first one does not poll
    native = Consumer(service.of_librdkafka(group_id=name, auto_offset_reset="earliest"))
    native.subscribe([name])

    def poll():
        seen.extend(json.loads(one.value()) for one in native.consume(100, 0.05))
        for member in (first, second):
            seen.extend(one["value"] for one in member.call("GET", "/records?timeout=50"))
    wait("each has two partitions",
         lambda: poll() or [len(native.assignment()), len(owned(first)), len(owned(second))] == [2, 2, 2])
    rest.produce(name, list(range(60, 120)))
    wait("all is read", lambda: poll() or len(seen) >= 120)
    native.close()
    second.call("DELETE")
    wait("the first has all", lambda: len(owned(first)) == 6)
    rest.produce(name, list(range(120, 180)))
    assert sorted(seen + first.values(60)) == list(range(180))


def test_topics_that_appear_later(rest, name):
    by_name, by_pattern = rest.consumer(name, f"{name}-a"), rest.consumer(f"{name}-pattern")
    by_pattern.call("POST", "/subscription", {"topic_pattern": f"{name}-[ab]"})
    for suffix in "abc":
        rest.produce(f"{name}-{suffix}", [suffix])
    assert by_name.values(1) == ["a"] and sorted(by_pattern.values(2)) == ["a", "b"]
    assert by_pattern.call("GET", "/subscription") == {"topics": [f"{name}-a", f"{name}-b"]}
    by_pattern.call("DELETE", "/subscription")
    assert owned(by_pattern) == [] and by_pattern.code("GET", "/records") == 40903


@pytest.mark.quick
def test_bad_input(rest, name):
    rest.create(name)
    path = f"/topics/{name}"
    for body, kind, code in (
            (b"{", JSON, 400), (b"[" * 100_000, JSON, 400), ([], JSON, 422), ({"records": []}, JSON, 422),
            ({"records": [1]}, JSON, 422), ({"records": [{}] * 100_001}, JSON, 422),
            ({"records": [{"value": "YQ=="}, {"value": "*"}]}, media_type("binary"), 422),
            ({"records": [{}, {"partition": 1}]}, JSON, 40402), ({"records": [{}]}, "application/json", 415),
            ({"records": [{}]}, "text/plain", 415), ({"records": [{"key": 1, "Value": 1}]}, JSON, 422)):
        assert rest.code("POST", path, body, kind) == code
    assert rest.call("GET", f"{path}/partitions/0/offsets")["end_offset"] == 0
    large = rest.call("POST", path, {"records": [{"value": "x" * 2_000_000}, {"value": 1}]}, JSON)["offsets"]
    assert [one["error_code"] for one in large] == [50002, None]
    for body in ({"format": "xml"}, {"auto.offset.reset": "never"}, {"name": "n" * 256}, {"name": []},
                 {"auto.commit.enable": "maybe"}):
        assert rest.code("POST", f"/consumers/{name}", body) == 42204
    assert rest.code("POST", f"/consumers/{name}", {"enable.auto.commit": "false"}) == 422
    instance = rest.consumer(name, name="a/b c")
    assert rest.code("POST", f"/consumers/{name}", {"name": "a/b c"}) == 40902
    for route, body, code in (("subscription", {}, 422), ("subscription", {"topics": [1]}, 422),
                              ("subscription", {"topic_pattern": "("}, 422),
                              ("subscription", {"topics": ["a"], "topic_pattern": "a"}, 40903),
                              ("assignments", {"partitions": [{"topic": "a"}]}, 422),
                              ("offsets", {"partitions": [part(name, offset=1)]}, 422),
                              ("positions", {"offsets": [], "timestamps": [part(name)]}, 422),
                              ("offsets", {"offsets": [part(name)]}, 422)):
        assert instance.code("POST", f"/{route}", body) == code
    assert instance.code("GET", "/records?timeout=soon") == 400
    assert rest.code("GET", "/barnabas/v1/topics/a/records") == 404
