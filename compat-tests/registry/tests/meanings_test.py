"""Records mean what they say: the plain form, the bytes of keys, and schemas that were replaced."""
import base64
import json
import random
import urllib.request

import pytest

from harness import jvm
from harness.broker import PROGRAM, Broker, free_ports, run
from harness.layouts import TOKEN, running
from harness.rest import ask, call, cluster_url
from registry.stage import HOME, PEERS, framed, install, read, record_type, register, subject_url, write
from rest_proxy.client import Rest, media_type, own_addresses

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("meanings")]
MONEY = {"type": "bytes", "logicalType": "decimal", "precision": 14, "scale": 2}
PAYMENT = record_type("Payment", amount=MONEY, due=["null", {"type": "int", "logicalType": "date"}])
TYPES = [
    MONEY, {**MONEY, "precision": 60, "scale": 0}, {"type": "bytes", "logicalType": "big-decimal"},
    {"type": "fixed", "name": "F", "size": 16, "logicalType": "decimal", "precision": 38, "scale": 38},
    {"type": "string", "logicalType": "uuid"},
    *({"type": "fixed", "name": kind, "size": size, "logicalType": kind}
      for kind, size in (("uuid", 16), ("duration", 12))),
    *({"type": "int", "logicalType": kind} for kind in ("date", "time-millis")),
    *({"type": "long", "logicalType": kind} for kind in ["time-micros", *(
        f"{start}timestamp-{unit}" for start in ("", "local-") for unit in ("millis", "micros", "nanos"))])]


@pytest.fixture(scope="module")
def stage(tmp_path_factory):
    registry, rest = (f"http://127.0.0.1:{port}" for port in free_ports(2))
    with running("one", tmp_path_factory.mktemp("meanings"), {
            "barnabas.registry.listeners": registry, "barnabas.rest.listeners": rest,
            "offsets.topic.num.partitions": 1}) as service:
        yield service, registry, Rest(rest)


def java(program, *arguments, stdin=""):
    install("avro")
    return run(*jvm.JAVA, "-cp", f"{HOME}/jars/*", PEERS / program, *arguments, stdin=stdin).splitlines()


def records_url(service, topic, *configs):
    call("POST", f"{cluster_url(service.endpoints[0])}/topics", {"topic_name": topic, "configs": configs})
    return f"{cluster_url(service.endpoints[0])}/topics/{topic}/records"


def test_every_logical_type_agrees_with_java(stage, name, options):
    service, url, _ = stage
    schema = record_type("R", **{f"f{at}": ["null", kind] if at % 2 else kind
                                 for at, kind in enumerate(TYPES)})
    schema_id = register(url, f"{name}-value", schema)
    lines = [line.split(" ") for line in java("PlainOracle.java", json.dumps(schema), options.seed or 1, 500)]
    texts = [text for _, text in lines]
    records_url(service, name)
    words = ["--topic", name, "--property", f"schema.registry.url={url}", "--property", "plain.json=true"]
    run(PROGRAM, "avro-console-producer", "--bootstrap-server", service.addresses[0], *words,
        stdin="\n".join(texts) + "\n")
    assert [value for _, value in read(service, name)] == [
        framed(schema_id, base64.b64decode(binary)) for binary, _ in lines]
    assert service.tool("avro-console-consumer", *words, "--from-beginning", "--max-messages",
                        len(lines)).splitlines() == texts


def test_the_routes_have_both_forms(stage, name):
    service, url, _ = stage
    schema_id, produce = register(url, f"{name}-value", PAYMENT), records_url(service, name)
    written = call("POST", produce,
                   {"value": {"plain": True, "data": {"amount": "12.50", "due": "2026-01-31"}}})
    assert written["value"]["schema_id"] == schema_id
    call("POST", produce, {"value": {"type": "AVRO", "data": {"amount": "\u0007 ", "due": None}}})
    records = f"{service.endpoints[0]}/barnabas/v1/topics/{name}/records"
    assert [one["value"] for one in call("GET", f"{records}?value=plain_text")["data"]] == [
        '{"amount":12.50,"due":"2026-01-31"}', '{"amount":18.24,"due":null}']
    assert call("GET", f"{records}?value=schema")["data"][0]["value"] == {
        "amount": "\u0004\u00e2", "due": {"int": 20484}}
    [found] = call("GET", f"{records}/search?value=plain&text=18.24")["data"]
    assert found["value"] == {"amount": 18.24, "due": None}


def test_a_seed_has_the_plain_form(tmp_path):
    (tmp_path / "seed.yaml").write_text(
        f"schemas: {{t-value: {{schema: {json.dumps(PAYMENT)}}}}}\n"
        "topics: {t: {plain: true, records: [{value: {amount: 12.50, due: 2026-01-31}}]}}")
    broker = Broker(tmp_path, {"barnabas.registry.listeners": "http://127.0.0.1:0"})
    broker.enter = ["env", f"BARNABAS_SEED={tmp_path}/seed.yaml"]
    with broker:
        endpoint = own_addresses(broker)[0]
        [record] = call("GET", f"{endpoint}/barnabas/v1/topics/t/records?value=schema")["data"]
    assert record["value"] == {"amount": "\u0004\u00e2", "due": {"int": 20484}}


def random_key(generator, depth=0):
    def text():
        return json.dumps("".join(generator.choices("abcXYZ_19 é€😀\"/\t\x1f", k=generator.randint(0, 6))),
                          ensure_ascii=generator.random() < 0.5)

    def value():
        if depth < 2 and generator.random() < 0.2:
            return generator.choice(["{}", "[{}, 1.0]"]).replace("{}", random_key(generator, depth + 1))
        return generator.choice([text(), "1.10", "1e7", "-0.00012", "100.0", "7", str(2**70), "true", "null"])
    names = {json.loads(name): name for name in (text() for _ in range(generator.choice([1, 3, 13, 30])))}
    return "{" + ", ".join(f"{name}: {value()}" for name in names.values()) + "}"


def test_keys_get_the_bytes_of_confluents_libraries(stage, name, options):
    service, _, rest = stage
    generator = random.Random(options.seed or 1)
    keys = [random_key(generator) for _ in range(100)]
    printed = [line.encode() for line in java("KeyOracle.java", stdin="\n".join(keys) + "\n")]
    produce = records_url(service, name)
    records = ",".join(f'{{"key": {key}}}' for key in keys)
    newer = '{"$schema": "https://json-schema.org/draft/2020-12/schema"}'
    for kind, schema in (("json", ""), ("jsonschema", "{}"), ("jsonschema", newer)):
        named = f'"key_schema": {json.dumps(schema)},' if schema else ""
        rest.call("POST", f"/topics/{name}", f'{{{named} "records": [{records}]}}'.encode(), media_type(kind))
    record = b'{"key": {"data": [1.10]}, "value": {"data": [1.10]}}'
    urllib.request.urlopen(urllib.request.Request(
        produce, record, {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})).close()
    *stored, last = read(service, name)
    assert [key for key, _ in stored[:100]] == printed[::2]
    assert [key[5:] for key, _ in stored[100:]] == printed[1::2] + printed[::2]
    assert last == (b"[1.1]", b"[1.10]")


def test_a_reference_that_was_replaced_is_read_again(stage, name):
    service, url, _ = stage
    produce, pair = records_url(service, name), f"{name}-pair"
    for order, stored in ((("debit", "credit"), b"\x02\x04"), (("credit", "debit"), b"\x04\x02")):
        register(url, pair, record_type("Pair", **dict.fromkeys(order, "int")))
        schema_id = register(url, f"{name}-value", record_type("Entry", pair="Pair"),
                             references=[{"name": "Pair", "subject": pair, "version": 1}])
        call("POST", produce,
             {"value": {"schema_id": schema_id, "data": {"pair": {"debit": 1, "credit": 2}}}})
        assert read(service, name)[-1][1] == framed(schema_id, stored)
        for subject in (f"{name}-value", pair):
            for query in ("", "?permanent=true"):
                call("DELETE", subject_url(url, subject) + query)


def test_a_serialized_schema_finds_its_text(stage, name):
    _, url, _ = stage
    text = 'syntax = "proto3"; package p; message A { B b = 1; map<string, B> m = 2; } message B {}'
    schema_id = register(url, name, text, schemaType="PROTOBUF")
    serialized = call("GET", f"{url}/schemas/ids/{schema_id}?format=serialized")["schema"]
    found = call("POST", subject_url(url, name), {"schema": serialized, "schemaType": "PROTOBUF"})
    assert found["id"] == schema_id
    assert register(url, name, serialized, schemaType="PROTOBUF") == schema_id


def test_a_plain_float_does_not_become_infinite(stage, name):
    service, url, _ = stage
    register(url, f"{name}-value", '"float"')
    status, answer = ask("POST", records_url(service, name), {"value": {"plain": True, "data": 1e39}})
    assert status == 400 and "too large for a float" in answer["message"]


def test_a_rest_consumer_reads_what_javas_deserializer_reads(stage, name):
    service, url, rest = stage
    schema_id = register(url, f"{name}-value", '"string"')
    records = [{"value": base64.b64encode(framed(schema_id, payload)).decode()}
               for payload in (b"\x02a\x00\x00", b"\x06M\xfcl")]
    records_url(service, name)
    rest.call("POST", f"/topics/{name}", {"records": records}, media_type("binary"))
    instance = rest.consumer(name, format="avro")
    instance.call("POST", "/assignments", {"partitions": [{"topic": name, "partition": 0}]})
    assert instance.values(2) == ["a", "M\ufffdl"]


def test_a_rest_consumer_seeks_by_time(stage, name):
    service, _, rest = stage
    produce = records_url(service, name, {"name": "retention.ms", "value": "-1"})
    for day in (1, 2, 3):
        call("POST", produce, {"value": {"data": day}, "timestamp": f"2025-01-0{day}T00:00:00Z"})
    instance = rest.consumer(name)
    partition = {"topic": name, "partition": 0}
    instance.call("POST", "/assignments", {"partitions": [partition]})
    for time, values in (("2025-01-01T00:00:01Z", [2, 3]), (0, [1, 2, 3]), ("2025-02-01T00:00:00Z", [])):
        instance.call("POST", "/positions", {"timestamps": [{**partition, "timestamp": time}]})
        assert instance.values(len(values)) == values


def test_protobuf_is_found_by_its_field_names_with_and_without_a_prefix(stage, name):
    service, url, _ = stage
    schema_id = register(url, f"{name}-value", 'syntax = "proto3"; message Order { int32 order_id = 1; }',
                         schemaType="PROTOBUF")
    records_url(service, name)
    values = [framed(schema_id, bytes([0, 8, 7])), bytes([8, 7]), bytes([8, 7, 16, 1]), b'{"orderId":7}']
    write(service, name, [(None, value) for value in values])
    search = f"{service.endpoints[0]}/barnabas/v1/topics/{name}/records/search?where=order_id%3D7"
    assert "Offset 2 of partition 0: The value is binary" in ask("GET", search)[1]["message"]
    found = call("GET", f"{search}&allow_incomplete=true")["data"]
    assert [(one["value"], one["value_schema"]) for one in found] == [
        ({"orderId": 7}, {"type": "PROTOBUF", "schema_id": schema_id}),
        ({"orderId": 7}, {"type": "PROTOBUF", "is_guessed": True})]
