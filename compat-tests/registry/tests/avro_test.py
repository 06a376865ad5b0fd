"""Printing, verdicts and encoding, compared with Apache Avro's Java library on generated schemas."""
import base64
import collections
import json

import pytest

from harness import jvm
from harness.broker import free_ports, run
from harness.layouts import running
from harness.rest import ask, call, cluster_url
from registry.avro_cases import Generator
from registry.stage import HOME, PEERS, framed, install, read


def ask_java(seed, count):
    install("avro")
    pairs = []
    for number in range(count):
        generator = Generator(seed * 1_000_000 + number)
        schema = generator.type()
        pairs.append([json.dumps(schema), json.dumps(generator.changed(schema))])
    answers = run(*jvm.JAVA, "-cp", f"{HOME}/jars/*", PEERS / "AvroOracle.java", seconds=600,
                  stdin="".join(json.dumps(pair) + "\n" for pair in pairs))
    return zip(pairs, map(json.loads, answers.rstrip("\n").split("\n")), strict=True)


def rounded(text):
    """Java prints a float with the digits of a double."""
    return json.loads(text, parse_float=lambda digits: pytest.approx(float(digits), rel=1e-6))


@pytest.mark.parametrize("count", [pytest.param(200, marks=pytest.mark.quick), 5000])
def test_registry_agrees_with_java(tmp_path, stack, options, note, count):
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    service = stack.enter_context(running("one", tmp_path, {"barnabas.registry.listeners": url}))
    service.tool("topics", "--create", "--topic", "values")
    records = f"{cluster_url(service.endpoints[0])}/topics/values/records"
    seen, values = collections.Counter(), []
    for number, ((writer, reader), java) in enumerate(ask_java(options.seed or count, count)):
        status, ours = ask("POST", f"{url}/subjects/s{number}/versions", {"schema": writer})
        assert ours.get("schema") == java.get("printed"), f"{writer}: {ours}"
        if status != 200:
            seen["invalid"] += 1
            continue
        _, verdict = ask("POST", f"{url}/compatibility/subjects/s{number}/versions?verbose=true",
                         {"schema": reader})
        is_invalid = "Invalid schema" in str(verdict["messages"])
        reads = None if is_invalid else verdict["is_compatible"]
        assert reads == java.get("reads"), f"{writer} read by {reader}: {verdict}"
        seen[{True: "compatible", False: "incompatible", None: "invalid change"}[java.get("reads")]] += 1
        # Java prints nothing for a record without fields, and null would be a tombstone.
        if java.get("json", "") not in ("", "null"):
            call("POST", records, {"value": {"schema_id": ours["id"], "data": json.loads(java["json"])}})
            binary = base64.b64decode(java["binary"])
            if ours["schema"].startswith(('"bytes"', '{"type":"bytes"')):  # serializers leave out the length
                binary = json.loads(java["json"]).encode("latin-1")
            values.append((writer, framed(ours["id"], binary), java["json"]))
    printed = service.tool("avro-console-consumer", "--topic", "values", "--from-beginning", "--max-messages",
                           len(values), "--property", f"schema.registry.url={url}").split("\n")[:-1]
    for (writer, binary, text), (_, stored), line in zip(values, read(service, "values"), printed,
                                                         strict=True):
        assert stored == binary, writer
        assert json.loads(line) == rounded(text), writer
    assert min(seen["compatible"], seen["incompatible"]) > count / 10
    note(f"{dict(seen)}, {len(values)} values")
