"""Small requests that could take much memory or time, on a broker with 128 MB."""
import base64
import json
import re
import time
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from pathlib import Path

import pytest
from confluent_kafka import Producer

from harness.broker import ROOT, Broker, free_ports
from harness.layouts import TOKEN
from harness.rest import ask, call, cluster_url
from harness.waiting import eventually
from registry.stage import framed, record_type, register
from rest_proxy.client import Rest, media_type

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("costs")]
LIMIT = 128_000_000
BODY = 8 * 2**20 - 1000
DEFAULTS = {"type": "record", "name": "R",
            "fields": [{"name": "a", "type": "string", "default": "x" * 50_000}]}
NULLS = {"type": "record", "name": "R",
         "fields": [{"name": f"f{at}", "type": "null", "default": None} for at in range(15_000)]}
ROWS = ('syntax = "proto3"; message Table { repeated Row rows = 1; } message Row {'
        + "".join(f"string field{at} = {at};" for at in range(1, 201)) + "}")


class Small(Broker):
    """Finds the limit in its control group. The kernel does not enforce it, so the tests read the peak."""

    def __init__(self, folder):
        self.registry, self.rest = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        super().__init__(folder, {"barnabas.registry.listeners": self.registry, "admin.token": TOKEN,
                                  "barnabas.rest.listeners": self.rest, "offsets.topic.num.partitions": 1})
        self.endpoint = f"http://127.0.0.1:{self.admin_port}"
        self.enter = [ROOT / "dev.d/with-memory-limit", str(LIMIT)]

    def check_peak(self):
        """Returns it in KiB."""
        peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1])
        assert peak * 1024 < LIMIT * 0.85
        return peak

    def produce(self, kind, body):
        return Rest(self.rest).ask("POST", "/topics/t", body, media_type(kind))

    def store(self, payloads):
        records = [{"value": base64.b64encode(payload).decode()} for payload in payloads]
        assert self.produce("binary", {"records": records})[0] == 200

    def read(self, route):
        return call("GET", f"{self.endpoint}/barnabas/v1/topics/t/{route}")


@pytest.fixture
def node(tmp_path, note):
    with Small(tmp_path) as broker:
        broker.tool("topics --create --topic t")
        began = time.monotonic()
        yield broker
        note(f"{broker.check_peak() // 1024} MiB, {time.monotonic() - began:.1f} s")


def filled(item, start="[", end="]", separator=","):
    """As many items as fit into a body."""
    return (start + separator.join([item] * (BODY // (len(item) + len(separator)))) + end).encode()


@pytest.mark.parametrize("schema", [DEFAULTS, NULLS], ids=["large", "many"])
def test_defaults_do_not_multiply(node, schema):
    schema_id = register(node.registry, "t-value", schema)
    for count in (15_000, 60_000):
        records = [{"value": {}}] * count
        status, answer = node.produce("avro", {"value_schema_id": schema_id, "records": records})
        assert status == 422 or (status, schema) == (200, NULLS), answer
    stream = json.dumps({"value": {"schema_id": schema_id, "data": {}}}).encode()
    status, _ = Rest(f"{cluster_url(node.rest)}/topics/t/records").ask("POST", "", stream * 60_000)
    assert status in {400, 413}
    assert node.produce("avro", {"value_schema_id": schema_id, "records": [{"value": {}}] * 100})[0] == 200


@pytest.mark.parametrize("item", ["0", "{}", '""', "[[]]", '{"a":1.50}', '"' + "x" * 900_000 + '"'],
                         ids=["0", "object", "string", "lists", "member", "long"])
def test_no_body_ends_the_broker(node, item):
    records = f"{cluster_url(node.rest)}/topics/t/records"
    for url, body in ((f"{node.registry}/subjects/s/versions", filled(item, '{"schema": [', "]}")),
                      (records, filled(item, '{"value": {"data": [', "]}}")),
                      (f"{node.rest}/topics/t", filled(item, '{"records": [{"value": [', "]}]}"))):
        status, answer = Rest(url).ask("POST", "", body, media_type("json"))
        assert status >= 400 or answer["offsets"][0]["error"]
    node.produce("json", filled(f'{{"value":{item}}}', '{"records": [', "]}"))
    assert ask("GET", f"{node.endpoint}/readyz")[0] == 200


def test_tiny_records_with_huge_texts_end_a_page_and_a_search(node):
    schema_id = register(node.registry, "t-value", {"type": "array", "items": "null"})
    node.store([framed(schema_id, b"\xfe\xff\xff\x7f\0")] * 10_000)
    page = node.read("records?value=plain&limit=10000")["data"]
    assert "its text has more than" in page[0]["value_schema"]["error"]
    assert "Use fewer records" in page[-1]["value_schema"]["error"]
    assert node.read("records/search?value=plain&text=x&allow_incomplete=true")["cursor"]


def test_empty_rows_of_protobuf_are_refused(node):
    schema_id = register(node.registry, "t-value", ROWS, schemaType="PROTOBUF")
    node.store([framed(schema_id, b"\0" + b"\n\0" * rows) for rows in (30_000, 100)])
    large, usual = node.read("records?value=schema")["data"]
    assert large["value_schema"]["error"]
    assert len(usual["value"]["rows"]) == 100


def test_many_patterns_are_refused_or_fit(node):
    schema = {"properties": {f"p{at}": {"pattern": f"^[a-z]{{1,{at % 900 + 1}}}x{at}$"}
                             for at in range(15_000)}}
    status, answer = node.produce("jsonschema",
                                  {"value_schema": json.dumps(schema), "records": [{"value": {}}]})
    assert status in {200, 422}, answer


def with_lists(number, count):
    """An Avro schema whose text is 25 times smaller than its values in memory."""
    return f'{{"type":"fixed","name":"F{number}","size":0,"x":[{",".join(["[]"] * count)}]}}'


@pytest.mark.parametrize(("kind", "payload", "schema"), [
    ("AVRO", b"", lambda number: with_lists(number, 100_000)),
    ("PROTOBUF", b"\0",
     lambda number: "".join(f"message M{number}x{at} {{optional int32 a = 1;}}" for at in range(4000))),
    ("JSON", b"{}",
     lambda number: {"anyOf": [{"pattern": f"({number}|{at}){{1,900}}"} for at in range(250)]}),
], ids=["avro", "protobuf", "json"])
def test_parsed_schemas_do_not_add_up(node, kind, payload, schema):
    ids = [register(node.registry, f"s{number}", schema(number), schemaType=kind) for number in range(25)]
    node.store([framed(schema_id, payload) for schema_id in ids])
    page = node.read("records?value=schema")["data"]
    assert "Read fewer records" in page[-1]["value_schema"]["error"]
    for offset in range(len(ids)):
        [record] = node.read(f"records?value=schema&partition=0&offset={offset}&limit=1")["data"]
        assert not record["value_schema"].get("error")


def test_an_avro_schema_has_a_limit_of_memory(node):
    for number in range(10):
        register(node.registry, f"F{number}", with_lists(number, 200_000))
    references = [{"name": f"F{number}", "subject": f"F{number}", "version": 1} for number in range(10)]
    named = record_type("n" * 900 + ".R", **{f"f{at}": {"type": "fixed", "name": f"F{at}", "size": 1}
                                             for at in range(13_000)})
    for body in ({"schema": '"F1"', "references": references}, {"schema": json.dumps(named)}):
        status, answer = ask("POST", f"{node.registry}/subjects/s/versions", body)
        assert status == 422 and "MiB of memory" in answer["message"]


def large_schema(number):
    return {**record_type(f"R{number}"), "doc": "x" * 900_000}


def test_a_full_registry_refuses_new_schemas_but_loads_all(node):
    def add(number):
        body = {"schema": json.dumps(large_schema(number))}
        return ask("POST", f"{node.registry}/subjects/s{number}/versions", body)
    answers = [add(number) for number in range(20)]
    assert [status for status, _ in answers] == [200] * 17 + [422] * 3
    assert "is full" in answers[-1][1]["message"]
    with ThreadPoolExecutor(100) as pool:
        assert {status for status, _ in pool.map(add, range(100))} <= {200, 422, 503}
    key = {"keytype": "SCHEMA", "subject": "more", "version": 1, "magic": 1}
    value = {"id": 99, "schema": json.dumps(large_schema(99))}
    producer = Producer({"bootstrap.servers": node.address, "log_level": 0})
    producer.produce("_schemas", json.dumps(value), json.dumps(key))
    assert producer.flush(30) == 0
    del producer
    node.check_peak()
    node.stop()
    node.start()
    eventually("the registry has loaded", lambda: call("GET", f"{node.registry}/subjects"))
    assert len(call("GET", f"{node.registry}/subjects")) == 18


def test_a_list_of_large_schemas_comes_in_parts(node):
    for number in range(40):
        register(node.registry, f"s{number}", large_schema(0))
    assert "'limit'" in ask("GET", f"{node.registry}/schemas")[1]["message"]
    assert len(call("GET", f"{node.registry}/schemas?offset=30&limit=5")) == 5


def test_large_requests_take_turns(node):
    schema_id = register(node.registry, "t-value", DEFAULTS)
    records = f"{cluster_url(node.rest)}/topics/t/records"
    values = ",".join(["{}"] * 200_000)
    requests = [(f"{node.registry}/subjects/s/versions", f'{{"schema": [{values}]}}'),
                (records, f'{{"value": {{"data": [{values}]}}}}'),
                (f"{node.rest}/topics/t",
                 json.dumps({"value_schema_id": schema_id, "records": [{"value": {}}] * 1000}))]
    with ThreadPoolExecutor(24) as pool:
        answers = [pool.submit(Rest(url).ask, "POST", "", body.encode(), media_type("avro"))
                   for url, body in requests * 8]
    assert [answer.result()[0] for answer in answers] == [422, 200, 422] * 8


@pytest.mark.parametrize("port", ["registry", "rest"])
def test_cheap_routes_do_not_wait_for_costly_ones(node, port):
    if port == "rest":
        schema_id = register(node.registry, "t-value", {"pattern": "[a-z]*[0-9]"}, schemaType="JSON")
        cheap, costly = f"{node.rest}/topics", f"{node.rest}/topics/t"
        body = {"value_schema_id": schema_id, "records": [{"value": "a" * 25_000}]}
    else:
        cheap, costly = f"{node.registry}/subjects", f"{node.registry}/compatibility/subjects/s/versions"
        body = {"schemaType": "PROTOBUF",
                "schema": "".join(f"message M{at} {{optional int32 a = 1;}}" for at in range(4000))}
    with ThreadPoolExecutor(24) as pool:
        answers = [pool.submit(Rest(costly).ask, "POST", "", body, media_type("jsonschema"))
                   for _ in range(24)]
        wait(answers, return_when=FIRST_COMPLETED)
        call("GET", cheap)
        assert sum(answer.done() for answer in answers) < 12


def test_a_change_does_not_wait_for_costly_queries_with_small_bodies(node):
    large = "".join(f"message M{at} {{optional int32 a = 1;}}" for at in range(4000))
    register(node.registry, "large", large, schemaType="PROTOBUF")
    body = {"schemaType": "PROTOBUF", "schema": 'import "l"; message N {optional M1 m = 1;}',
            "references": [{"name": "l", "subject": "large", "version": 1}]}
    with ThreadPoolExecutor(30) as pool:
        answers = [pool.submit(call, "POST", f"{node.registry}/compatibility/subjects/s/versions", body)
                   for _ in range(30)]
        wait(answers, return_when=FIRST_COMPLETED)
        register(node.registry, "cheap", '"int"')
        assert sum(answer.done() for answer in answers) < 20
    assert [answer.result() for answer in answers] == [{"is_compatible": True}] * 30


def test_hundreds_of_requests_just_below_a_turn_fit(node):
    schema_id = register(node.registry, "t-value", DEFAULTS)
    body = {"value_schema_id": schema_id, "records": [{"value": {}}] * 9 + [{"value": [{}] * 10_000}]}
    with ThreadPoolExecutor(250) as pool:
        assert {status for status, _ in pool.map(lambda _: node.produce("avro", body), range(500))} == {422}


def test_a_registration_does_not_parse_the_earlier_versions(node):
    def seconds_of_broker():
        fields = Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / 100

    def add(numbers):
        before = seconds_of_broker()
        for number in numbers:
            fields = {f"field{at}": ["null", "string"] for at in range(200)}
            register(node.registry, "s", {**record_type("R", **fields), "doc": str(number)})
        return seconds_of_broker() - before
    first = add(range(40))
    add(range(40, 360))
    assert add(range(360, 400)) < 2 * first + 0.1
