"""Finding, correcting and resending records at the terminal, with one set of options and variables."""
import contextlib
import itertools
import json
import os
import random
import re
import shlex
import signal
import socket
import subprocess
import sys
import time

import pytest
from confluent_kafka import Consumer, TopicPartition

from console.stage import SMALL, contents, create, write
from harness.broker import PROGRAM, ROOT, Broker, free_ports, write_properties
from harness.layouts import TOKEN, Service
from harness.rest import call
from harness.waiting import eventually, wait
from registry.stage import framed, record_type, register

pytestmark = pytest.mark.not_on(separate="the commands see no difference to `three`")
SETTINGS = {**SMALL, "log.retention.ms": -1}
NOON_MS = 1_767_268_800_000  # 2026-01-01T12:00Z
HOUR_MS = 3_600_000
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
ORDER = record_type("Order", id="int", note=["null", "string"])
quick = pytest.mark.quick
one_node = pytest.mark.parametrize("layout", ["one"], scope="module")


class Shell:
    """Runs commands that learn of the cluster only from their variables."""

    def __init__(self, service, registry):
        self.service, self.registry = service, registry
        self.variables = {**os.environ, "BARNABAS_BROKERS": ",".join(service.addresses),
                          "BARNABAS_COMMAND_CONFIG": str(service.client_file()),
                          "BARNABAS_SCHEMA_REGISTRY": registry}

    def run(self, line, stdin="", code=0, **variables):
        done = subprocess.run([PROGRAM, *shlex.split(line)], input=stdin, capture_output=True, text=True,
                              errors="replace", env={**self.variables, **variables}, timeout=90, check=False)
        assert done.returncode == code, f"{line}: {done.stderr}"
        return done

    def __call__(self, line, stdin="", **variables):
        return self.run(line, stdin, **variables).stdout

    def error(self, line, stdin="", code=1, **variables):
        return self.run(line, stdin, code, **variables).stderr

    def offsets(self, group):
        partitions = json.loads(self(f"group describe {group} -j"))[0]["partitions"]
        return [one["current_offset"] for one in partitions]


@pytest.fixture(scope="module")
def shell(service):
    made = Shell(service, f"http://127.0.0.1:{free_ports(1)[0]}")
    command = [PROGRAM, "registry", "--listen", made.registry, "--property", "authentication.method=NONE"]
    with (service.folder / "registry.log").open("w") as log, subprocess.Popen(
            command, env=made.variables, stdout=log, stderr=log) as registry:
        try:
            eventually("the registry answers", lambda: made("schema"))
            yield made
        finally:
            registry.terminate()


@pytest.fixture
def impatient(tmp_path):
    """Variables for a registry that is down."""
    file = write_properties(tmp_path / "impatient.properties", {"default.api.timeout.ms": 1000})
    return {"BARNABAS_SCHEMA_REGISTRY": f"127.0.0.1:{free_ports(1)[0]}", "BARNABAS_COMMAND_CONFIG": str(file)}


def spring_letter(topic, partition, value, prefix="kafka_dlt-", **more):
    return {"value": value, "partition": 0, **more,
            "headers": [("trace", b"\xff"), (f"{prefix}exception-stacktrace", b"java.lang.Error\n\tat A"),
                        (f"{prefix}original-topic", topic),
                        (f"{prefix}original-partition", partition.to_bytes(4)),
                        (f"{prefix}original-offset", (7).to_bytes(8)),
                        ("retry_topic-attempts", (4).to_bytes(4))]}


def connect_letter(topic, partition, value):
    return {"value": value, "partition": 0,
            "headers": [("__connect.errors.topic", topic), ("__connect.errors.partition", str(partition)),
                        ("__connect.errors.exception.message", None)]}


@quick
def test_records_with_a_schema_are_written_and_found(shell, name):
    create(shell.service, name)
    schema_id = register(shell.registry, f"{name}-value", ORDER)
    shell(f"produce {name}", '{"id": 7, "note": null}\n{"id": 8, "note": "Late"}\n')
    assert contents(shell.service, name)[0][4] == framed(schema_id, b"\x0e\0")
    assert shell(f"consume {name} -w id=7") == '{"id":7,"note":null}\n'
    assert shell(f"consume {name} --text late") == '{"id":8,"note":"Late"}\n'
    assert json.loads(shell(f"export {name} -w id=8"))["value_decoded"] == {"id": 8, "note": "Late"}
    assert "line 1 is not JSON that fits" in shell.error(f"produce {name}", "text\n")
    shell(f"produce {name} --raw", "text\n")
    assert [one[4] for one in contents(shell.service, name)[2:]] == [b"text"]


@quick
@one_node
def test_a_filter_that_cannot_decode_fails(shell, name, impatient):
    for topic, value in {name: framed(1, b"\x0e\0"), f"{name}-bare": b"\x08\x07"}.items():
        create(shell.service, topic)
        write(shell.service, topic, [{"value": value}, {"value": '{"id":7}'}])
        assert "cannot decode" in shell.error(f"export {topic} -w id=7", BARNABAS_SCHEMA_REGISTRY="")
        done = shell.run(f"consume {topic} -w id=7", code=1, **impatient)
        assert "cannot decode" in done.stderr and done.stdout == '{"id":7}\n'
    assert "no known schema or format" in shell.error(f"consume {name}-bare -w id=7")
    register(shell.registry, f"{name}-bare-value", 'syntax = "proto3"; message A { int32 order_id = 1; }',
             schemaType="PROTOBUF")
    assert shell(f"consume {name}-bare -w order_id=7") == '{"orderId":7}\n'


@quick
@one_node
def test_produce_does_not_guess_the_format(shell, name, impatient):
    for topic in (name, f"{name}-ids"):
        create(shell.service, topic)
    assert "not known whether the topic has a schema" in shell.error(f"produce {name}", "1\n", **impatient)
    shell(f"produce {name} --raw", "1\n", **impatient)
    register(shell.registry, f"{name}-value", '"int"')
    assert "Choose --schema or --raw" in shell.error(f"produce {name}", "2\n")
    key_id = register(shell.registry, f"{name}-key", '"string"')
    shell(f"produce {name} --schema -K:", '"a":2\n')
    assert [one[3] for one in contents(shell.service, name)] == [None, framed(key_id, b"\x02a")]
    write(shell.service, f"{name}-ids", [{"value": framed(key_id, b"\x02a")}])
    assert "have schema ids" in shell.error(f"produce {name}-ids", '"b"\n')


@one_node
def test_produce_writes_the_protobuf_message_that_the_topic_has(shell, name):
    create(shell.service, name)
    proto = 'syntax = "proto3"; message A { int32 id = 1; } message B { int32 id = 1; }'
    schema_id = register(shell.registry, f"{name}-value", proto, schemaType="PROTOBUF")
    write(shell.service, name, [{"value": framed(schema_id, b"\x02\x02\x08\x01")}])
    shell(f"produce {name}", '{"id":2}\n')
    shell(f"produce {name} --message A", '{"id":3}\n')
    assert [one[4][5:] for one in contents(shell.service, name)[1:]] == [b"\x02\x02\x08\x02", b"\0\x08\x03"]
    assert "Choose one with --message" in shell.error(f"produce {name}", '{"id":4}\n')


@quick
def test_produce_finds_the_registry_on_the_host_of_the_brokers(tmp_path, stack):
    host, port = f"127.77.{random.randrange(256)}.{random.randrange(1, 255)}", free_ports(1)[0]
    protocols = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OWN:PLAINTEXT"
    broker = Broker(tmp_path, {"listener.security.protocol.map": protocols})
    broker.change({key: f"{broker.settings[key]},OWN://{host}:{port}"
                   for key in ("listeners", "advertised.listeners")})
    stack.enter_context(broker)
    shell, address = Shell(Service("one", tmp_path, [f"{host}:{port}"]), ""), f"{host}:8081"
    shell("topic create plain sums")
    with socket.socket() as closed:
        closed.bind((host, 8081))
        shell("produce plain", "a\n")
    with subprocess.Popen([sys.executable, "-m", "http.server", "-b", host, "-d", tmp_path, "8081"]) as other:
        try:
            eventually("another program has the port",
                       lambda: socket.create_connection((host, 8081)).close() is None)
            shell("produce plain", "b\n")
        finally:
            other.terminate()
    write_properties(tmp_path / "client.properties", {"bootstrap.servers": "the variable counts first"})
    registry = stack.enter_context(subprocess.Popen([PROGRAM, "registry", "--listen", address],
                                                    env=shell.variables))
    stack.callback(registry.terminate)
    shell("schema register sums-value - --type avro", '"int"')
    shell("produce sums", "7\n")
    assert shell("consume sums -w '$value = 7'") == "7\n"
    assert shell("consume plain --raw") == "a\nb\n"
    assert shell("consume sums --raw") == "\0\0\0\0\x01\x0e\n"


@quick
def test_a_span_holds_only_its_records(shell, name):
    create(shell.service, name, 2)
    write(shell.service, name, [{"value": f'{{"hour":{hour}}}', "partition": 0,
                                 "timestamp": NOON_MS + hour * HOUR_MS} for hour in (0, 2, 0, 3, 1, 24)])
    write(shell.service, name, [{"key": "k", "value": "now", "partition": 1,
                                 "headers": [("a", "1\n2"), ("b", b"\xff"), ("c", None)]}])
    span = "--since 2026-01-01T14:00+01:00 --until 2026-01-01T15:00"
    assert shell(f"consume {name} {span}") == '{"hour":2}\n{"hour":1}\n'
    assert [json.loads(line)["offset"] for line in shell(f"export {name} {span}").splitlines()] == [1, 4]
    assert shell(f"consume {name} -l 2 -w 'hour < 3'") == '{"hour":0}\n{"hour":1}\n'
    assert shell(f"consume {name} -s 10m -H -K =") == "a=1\\n2,b=\\xff,c=null\tk=now\n"
    assert shell(f"consume {name} -s 2999-01-01") == ""


@one_node
def test_a_tail_filters_new_records(shell, name, tmp_path, stack):
    create(shell.service, name)
    shell(f"produce {name}", '{"id":7}\n{"id":8}\n')
    path = tmp_path / "followed"
    child = stack.enter_context(subprocess.Popen([PROGRAM, "tail", name, "-w", "id=7"], env=shell.variables,
                                                 stdout=stack.enter_context(path.open("w"))))
    stack.callback(child.terminate)
    wait("the stored match is printed", lambda: path.read_text() == '{"id":7}\n')
    shell(f"produce {name}", '{"id":8}\n{"id":7,"new":true}\n')
    wait("the new match is printed", lambda: path.read_text() == '{"id":7}\n{"id":7,"new":true}\n')


@quick
def test_a_group_seeks_dates_offsets_and_shifts(shell, name):
    create(shell.service, name, 2)
    write(shell.service, name, [{"partition": partition, "timestamp": NOON_MS + day * 24 * HOUR_MS}
                                for partition in (0, 1) for day in range(5)])
    shell(f"group seek {name} --to 2026-01-03 -t {name} --allow-new-topics")
    assert shell.offsets(name) == [2, 2]
    preview = json.loads(shell(f"group seek {name} --shift -1 -p 1 --dry-run -j"))
    assert preview == [{"topic": name, "partition": 1, "prior_offset": 2, "current_offset": 1}]
    assert shell.offsets(name) == [2, 2]
    assert json.loads(shell(f"group seek {name} --shift -1 -p 1 -j")) == preview
    assert "nearest one is 5" in shell.run(f"group seek {name} -o 9 -p 0").stderr
    assert "-9 not found" in shell.error(f"group seek {name} -o 0 -p 0,9")
    assert shell.offsets(name) == [5, 1]
    shell(f"group seek {name}-copy --to-group {name} -p 1")
    shell(f"group seek {name}-copy --to-group {name} --dry-run")
    assert shell.offsets(f"{name}-copy") == [-1, 1]


@quick
@one_node
def test_schemas_are_checked_registered_and_shown(shell, name, tmp_path):
    first, second, wrong = (tmp_path / f"{file}.avsc" for file in ("first", "second", "wrong"))
    first.write_text(json.dumps(ORDER), encoding="utf-16")
    second.write_text(json.dumps(record_type("Order", id="long")))
    wrong.write_text(json.dumps(record_type("Order", id="string")))
    subject = f"{name}-value"
    assert "does not exist" in shell.run(f"schema check {subject} {first}").stderr
    assert "refuses" in shell.run(f"schema check {subject} - --type avro", '"nothing"', code=1).stdout
    assert subject not in shell("schema")
    shell(f"schema register {subject} {first}")
    assert "accepts" in shell(f"schema check {subject} {second}")
    verdict = json.loads(shell.run(f"schema check {subject} {wrong} -j", code=1).stdout)
    assert not verdict["is_accepted"] and "id" in verdict["problems"][0]
    assert "incompatible" in shell.error(f"schema register {subject} {wrong}")
    added = shell(f"schema register {subject} - --type avro -j", second.read_text())
    assert json.loads(added)["version"] == 2
    assert {"subject": subject} in json.loads(shell("schema list -j"))
    assert json.loads(shell(f"schema show {subject} -v 1")) == ORDER
    assert json.loads(shell(f"schema show {subject} -j"))["versions"] == [1, 2]
    assert f"Did you mean '{subject}'?" in shell.error(f"schema show {name}")


@quick
def test_dead_letters_return_to_their_partitions(shell, name):
    dead, other = f"{name}.DLT", f"{name}-other"
    for topic in (name, other, dead):
        create(shell.service, topic, 3)
    write(shell.service, dead, [spring_letter(name, 2, b"\xfe", key=b"\0k", timestamp=NOON_MS),
                                connect_letter(other, 1, '{"id": 1.50}'),
                                spring_letter(name, 2, None, "kafka_")])
    preview = json.loads(shell(f"topic resend {dead} --dry-run -j"))
    assert [one["topic"] for one in preview] == [name, name, other]
    assert json.loads(shell(f"topic resend {dead} -j")) == [{"topic": name, "records": 2},
                                                            {"topic": other, "records": 1}]
    back = contents(shell.service, name, 3)
    assert [(one[0], *one[3:]) for one in back] == [(2, b"\0k", b"\xfe", [("trace", b"\xff")]),
                                                    (2, None, None, [("trace", b"\xff")])]
    assert back[0][2][1] > NOON_MS
    assert [(one[0], *one[4:]) for one in contents(shell.service, other, 3)] == [(1, b'{"id": 1.50}', None)]


@quick
@one_node
def test_a_correction_changes_only_its_field(shell, name):
    dead = f"{name}.DLT"
    for topic in (name, dead):
        create(shell.service, topic)
    old = register(shell.registry, f"{name}-value", ORDER)
    latest = register(shell.registry, f"{name}-value", record_type("Order", id="int"))
    proto = register(shell.registry, name,
                     'syntax = "proto3"; message A {} message B { int32 order_id = 1; }',
                     schemaType="PROTOBUF")
    in_header = spring_letter(name, 0, b"\x08\x01")
    in_header["headers"].append(("__value_schema_id", framed(proto, b"\x02\x02")))
    values = [framed(old, b"\x0e\x02\x02a"), '{"price":1.50,"id":7,"big":18446744073709551616}',
              '{"id":', '{"id":3}', framed(proto, b"\x02\x02\x08\x01\x10\x05")]
    write(shell.service, dead, [*(spring_letter(name, 0, value) for value in values), in_header,
                                spring_letter(name, 0, framed(12345, b"junk"))])
    resend = f"topic resend {dead} -w"
    assert "offset 2 of partition 0" in shell.error(f"{resend} '$offset < 3' --set id=9 --raw")
    assert "offset 0 of partition 0" in shell.error(f"{resend} '$offset = 0' --set idd=9")
    assert "also change other bytes" in shell.error(f"{resend} '$offset = 4' --set order_id=9")
    assert "cannot decode" in shell.error(f"{resend} id=7")
    assert '{"id":9,"note":"a"}' in shell(f"{resend} id=7 --allow-incomplete --set id=9 --raw --dry-run")
    assert contents(shell.service, name) == []
    assert "offset 1 of partition 0" in shell.error(f"{resend} id=7 --allow-incomplete --set id=9")
    shell(f"""{resend} '$offset = 2' --set '$value={{"id": 2}}'""")
    shell(f"{resend} id=7 --allow-incomplete --set id=9 --raw")
    shell(f"{resend} '$offset = 3' --schema")
    shell(f"""{resend} '$offset = 6' --schema --set '$value={{"id": 4}}'""")
    shell(f"{resend} '$offset = 5' --set order_id=9")
    assert [one[4] for one in contents(shell.service, name)] == [
        framed(latest, b"\x04"), framed(old, b"\x12\x02\x02a"),
        b'{"price":1.50,"id":9,"big":18446744073709551616}', framed(latest, b"\x06"), framed(latest, b"\x08"),
        b"\x08\x09"]


@quick
@one_node
def test_one_wrong_letter_stops_all(shell, name):
    dead, compacted = f"{name}.DLT", f"{name}-z"
    for topic in (name, dead):
        create(shell.service, topic)
    create(shell.service, compacted, cleanup_policy="compact")
    wrong = {"No header of Spring": {"value": "b"}, "from partition 5": connect_letter(name, 5, "b"),
             "has no partition": connect_letter(name, "x", "b"), "key": connect_letter(compacted, 0, "b"),
             "topic that it is in": connect_letter(dead, 0, "b")}
    write(shell.service, dead, [connect_letter(name, 0, "a"), *wrong.values(),
                                connect_letter("gone", 0, "b")])
    for offset, reason in enumerate(wrong, 1):
        said = shell.error(f"topic resend {dead} -w '$offset = 0 or $offset = {offset}'")
        assert f"offset {offset} of partition 0" in said and reason in said
    assert "gone does not exist" in shell.error(f"topic resend {dead} -w '$offset = 0 or $offset = 6'")
    assert contents(shell.service, name) == []
    shell(f"topic resend {dead} --to {name}")
    assert len(contents(shell.service, name)) == 7


@one_node
def test_a_letter_of_a_tenant_is_not_sent_to_a_topic_without_its_prefix(shell, name):
    for topic in (name, f"red.{name}", "red.dead"):
        create(shell.service, topic)
    write(shell.service, "red.dead", [connect_letter(name, 0, "secret")])
    assert f"may be red.{name}" in shell.error("topic resend red.dead")
    assert contents(shell.service, name) == []


@pytest.mark.parametrize("layout", ["one"])
def test_continuing_keeps_the_span_of_the_first_run(new_service):
    service = new_service({**SETTINGS, "barnabas.test.controls": True})
    shell, faults = Shell(service, ""), f"{service.endpoints[0]}/barnabas/v1/test/faults"
    shell("topic create dead a b")
    old_ms = int(time.time() * 1000) - HOUR_MS + 8000
    write(service, "dead", [connect_letter("a", 0, "new"),
                            {**connect_letter("b", 0, "old"), "timestamp": old_ms}])
    call("PUT", f"{faults}?rule=Produce+refuse=TOPIC_AUTHORIZATION_FAILED")
    said = shell.error("topic resend dead --since 1h")
    assert "0 of 2 records" in said
    call("PUT", faults)
    wait("the old letter has left the span", lambda: shell("consume dead --since 1h") == "new\n")
    shell(f"topic resend dead --since 1h --continue {said.split()[-1]}")
    assert (shell("consume a"), shell("consume b")) == ("new\n", "old\n")


@pytest.mark.parametrize("layout", ["one"])
@pytest.mark.parametrize("cause", [pytest.param("error", marks=quick), "signal"])
def test_resending_continues_after_a_failure(new_service, cause):
    service = new_service({**SETTINGS, "barnabas.test.controls": True})
    shell = Shell(service, "")
    for topic in ("dead", "a", "b"):
        create(service, topic, 2)
    write(service, "dead", [connect_letter("ab"[number % 2], number % 4 // 2, str(number))
                            for number in range(5000)])
    faults = f"{service.endpoints[0]}/barnabas/v1/test/faults"
    if cause == "error":
        call("PUT", f"{faults}?rule=Produce+topic=b+error=TOPIC_AUTHORIZATION_FAILED")  # stores the batch
        said = shell.error("topic resend dead")
        assert "at least 2500 of 5000" in said and contents(service, "b", 2), said
    else:
        call("PUT", f"{faults}?rule=Produce+delay=1000")
        with subprocess.Popen([PROGRAM, "topic", "resend", "dead"], env=shell.variables, text=True,
                              stderr=subprocess.PIPE) as child:
            shell("wait records a --timeout 40")
            child.send_signal(signal.SIGINT)
            said = child.stderr.read()
        assert child.returncode == 1 and "interrupted" in said, said
    call("PUT", faults)
    write(service, "dead", [connect_letter("b", 0, "failed again")])
    shell(f"topic resend dead --continue {said.split()[-1]}")
    assert [int(one[4]) for topic in "ab" for one in contents(service, topic, 2)] == [
        number for first in (0, 2, 1, 3) for number in range(first, 5000, 4)]


@quick
def test_a_seed_is_applied_once_and_awaited(shell, name, tmp_path):
    seed = tmp_path / "seed.json"
    seed.write_text(json.dumps({"schemas": {f"{name}-value": {"schema": record_type("Order", id="int")}},
                                "topics": {name: {"records": [{"value": {"id": 7}}, {"value": {"id": 8}}]}},
                                "groups": {name: {name: "earliest"}}}), encoding="utf-8-sig")
    assert f"Topic {name} does not exist" in shell.error(f"wait ready {name} --timeout 100ms")
    with subprocess.Popen([PROGRAM, "wait", "records", name, "-n", "2", "--timeout", "2m"],
                          env=shell.variables) as waiting:
        shell(f"seed {seed}")
    assert waiting.returncode == 0
    assert "has had records before" in shell.run(f"seed {seed}").stderr
    assert shell(f"consume {name}") == '{"id":7}\n{"id":8}\n'
    for change, cause in (({"partitions": 6}, "partitions"),
                          ({"configs": {"retention.ms": 1}}, "retention.ms")):
        (other := tmp_path / "other.json").write_text(json.dumps({"topics": {name: change}}))
        assert f"{cause} of the topic {name}, which has records" in shell.error(f"seed {other}")
    assert "has 2 of 3 records" in shell.error(f"wait records {name} -n 3 --timeout 0")
    assert "the group has offset 0" in shell.error(f"wait caught-up {name} --timeout 0")
    assert "0 of 1 members" in shell.error(f"wait assigned {name} --timeout 0")
    consumer = Consumer(shell.service.of_librdkafka(group_id=name, enable_auto_commit=False))
    consumer.subscribe([name])
    assert len(consumer.consume(2, 30)) == 2
    shell(f"wait assigned {name} -t {name}")
    assert "has members" in shell.error(f"group seek {name} --to end")
    consumer.commit(offsets=[TopicPartition(name, 0, 2)], asynchronous=False)
    assert json.loads(shell(f"wait caught-up {name} -j"))["waited_ms"] < 10_000
    consumer.close()


@quick
@pytest.mark.parametrize("layout", ["one"])
def test_a_script_waits_for_all_groups_and_for_matches(new_service):
    shell = Shell(new_service(SETTINGS), f"127.0.0.1:{free_ports(1)[0]}")
    shell("topic create orders")
    shell("produce orders --raw", '{"id":7}\n{"id":8}\n')
    shell("wait records orders -w id=8")
    assert "1 of 2" in shell.error("wait records orders -w id=8 -n 2 --timeout 0")
    shell("group seek billing --to start -t orders --allow-new-topics")
    shell("group seek audit --to end -t orders --allow-new-topics")
    assert "billing" in shell.error("wait caught-up --timeout 0")
    shell("wait caught-up --except billing")
    assert "Group late does not exist" in shell.error("wait caught-up --except billing -g late --timeout 0")
    shell("produce orders --raw", '{"id":8, broken\n{"id":8}\n')
    shell("wait records orders -w id=8 -n 2")
    assert "cannot decode" in shell.error("wait records orders -w id=8 -n 3 --timeout 0")


@pytest.mark.parametrize("layout", ["secured"], scope="module")
def test_a_wait_names_a_wrong_password(shell, tmp_path):
    settings = shell.service.of_java()
    settings["sasl.jaas.config"] = settings["sasl.jaas.config"].replace('password="', 'password="wrong')
    file = write_properties(tmp_path / "wrong.properties", settings)
    for verb in ("ready", "caught-up"):
        assert "Authentication failed" in shell.error(f"wait {verb} --timeout 10m --command-config {file}")


def test_a_group_that_rebalances_has_not_caught_up(shell, name, stack):
    other = f"{name}-other"
    shell(f"topic create {name} {other}")
    shell(f"produce {other} --raw", "unread\n")
    settings = shell.service.of_librdkafka(group_id=name, group_protocol="classic")
    first, second = (stack.enter_context(contextlib.closing(Consumer(settings))) for _ in range(2))
    first.subscribe([name], on_revoke=lambda *_: None)  # The rebalance then waits for its next poll.
    wait("it has its partition", lambda: first.poll(0.1) or first.assignment())
    shell(f"wait caught-up {name}")
    second.subscribe([name, other])
    wait("the rebalance begins", lambda: "PreparingRebalance" in shell(f"group describe {name}"))
    shell.error(f"wait caught-up {name} --timeout 0")


@pytest.mark.parametrize("layout", ["one"])
def test_a_wait_does_not_take_the_groups_that_it_sees_for_all(new_service):
    shell = Shell(new_service({**SETTINGS, "allow.everyone.if.no.acl.found": True,
                               "authorizer.class.name": AUTHORIZER}), "")
    shell("topic create orders")
    shell("group seek audit --to end -t orders --allow-new-topics")
    shell("group seek spy --to end -t orders --allow-new-topics")
    shell("wait caught-up")
    assert "both awaited and left out" in shell.error("wait caught-up --groups spy --except spy")
    shell.service.tool("acls", "--add", "--allow-principal", "User:root", "--operation", "All",
                       "--group", "spy")
    assert "Group spy is new, or you may not" in shell.error("wait caught-up --timeout 1")
    shell("wait caught-up --except spy")
    shell.service.tool("acls", "--add", "--allow-principal", "User:root", "--operation", "All", "--cluster")
    eventually("it refuses", lambda: "Describe on the cluster" in shell.error("wait caught-up"))
    shell("wait caught-up audit")


def shell_with_a_secret(new_service):
    shell = Shell(new_service({**SETTINGS, "allow.everyone.if.no.acl.found": True,
                               "authorizer.class.name": AUTHORIZER}), "")
    for topic in ("orders", "secret"):
        shell(f"topic create {topic}")
    return shell


def hide_the_secret(shell):
    shell.service.tool("acls", "--add", "--allow-principal", "User:root", "--operation", "All",
                       "--topic", "secret")
    eventually("the topic is hidden", lambda: "secret" not in shell("topic list"))


@pytest.mark.parametrize("layout", ["one"])
def test_a_wait_does_not_leave_out_a_topic_that_it_may_not_describe(new_service):
    shell = shell_with_a_secret(new_service)
    shell("produce secret", "unread\n")
    with contextlib.closing(Consumer(shell.service.of_librdkafka(group_id="audit"))) as consumer:
        consumer.subscribe(["orders", "secret"])
        wait("it has partitions", lambda: consumer.poll(0.1) or consumer.assignment())
        consumer.pause(consumer.assignment())
        hide_the_secret(shell)
        for group in ("", "audit"):
            assert "authoriz" in shell.error(f"wait caught-up {group} --timeout 2").lower()


@pytest.mark.parametrize("layout", ["one"])
def test_a_wait_names_the_topics_in_which_it_has_seen_offsets(new_service):
    shell = shell_with_a_secret(new_service)
    shell("group seek audit --to end -t orders,secret --allow-new-topics")
    assert json.loads(shell("wait caught-up audit -j"))["topic_names"] == ["orders", "secret"]
    shell("produce secret", "unread\n")
    shell("group seek spy --to end -t secret --allow-new-topics")
    hide_the_secret(shell)
    assert "that you may see" in shell.error("wait caught-up --groups spy --timeout 1")
    for group in ("", "audit"):
        assert shell(f"wait caught-up {group}").startswith("Caught up in orders. Offsets in topics that you")
    assert "authoriz" in shell.error("wait caught-up audit -t orders,secret").lower()


@quick
@pytest.mark.parametrize("layout", ["one"])
def test_a_script_empties_and_resets_its_cluster(new_service, tmp_path):
    service = new_service({**SETTINGS, "barnabas.test.controls": True})
    shell = Shell(service, "")
    (seed := tmp_path / "seed.yml").write_text("topics: {orders: {records: [a]}, prices: {records: [b]}}")
    shell(f"seed {seed}")
    assert "--url or BARNABAS_URL" in shell.error("reset", BARNABAS_TOKEN=TOKEN)
    assert "BARNABAS_TOKEN" in shell.error(f"reset --url {service.endpoints[0]}", BARNABAS_TOKEN="wrong")
    shell.variables |= {"BARNABAS_URL": service.endpoints[0], "BARNABAS_TOKEN": TOKEN}
    shell("reset --empty --keep prices")
    assert shell("consume orders prices") == "b\n"
    assert "orders has had records before, so it lacks" in shell.error(f"seed {seed}")
    shell("reset")
    assert shell("topic -j") == "[]\n"
    service.brokers[0].stop()
    assert "does not answer" in shell.error("wait --timeout 0")
    with subprocess.Popen([PROGRAM, "wait", "--timeout", "40"], env=shell.variables) as waiting:
        service.brokers[0].start()
    assert waiting.returncode == 0


@quick
@one_node
def test_an_option_counts_before_its_variable(shell, name, stack):
    create(shell.service, name)
    nowhere, at = f"127.0.0.1:{free_ports(1)[0]}", f"-b {shell.service.address}"
    for line in ("topic", f"export {name}", f"import {name}", "clients", "wait"):
        shell(line)
        shell(f"{line} {at}", BARNABAS_BROKERS=nowhere)
        assert "empty value" in shell.error(f"{line} -b ''", code=2 if line in ("topic", "wait") else 1)
    assert nowhere in shell.error("doctor", BARNABAS_URL=nowhere)
    assert "barnabas.test.controls" in shell.error("reset", BARNABAS_URL=shell.service.endpoints[0],
                                                   BARNABAS_TOKEN=TOKEN)
    for program, path in (("console", "/v3/clusters"), ("rest-proxy", "/topics")):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        child = stack.enter_context(subprocess.Popen([PROGRAM, program, "--listen", address],
                                                     env={**shell.variables, "BARNABAS_TOKEN": TOKEN}))
        stack.callback(child.terminate)
        eventually(f"the {program} answers", lambda url=f"http://{address}{path}": call("GET", url))


@quick
@one_node
def test_wrong_options_are_named(shell, name):
    create(shell.service, name)
    for line, message in {"consume T -w id": "'where' needs =", "consume T -s 5": "--since must be a time",
                          "consume T -s 1h -u 2h": "ends before it begins",
                          "consume T -g g -w id=7": "takes no filter", "export T -w ''": "empty value",
                          "group seek g --to 5": "-o takes an offset",
                          "group seek g -o 1 --shift 1": "one of",
                          "topic resend T --set id=open": "double quotes",
                          "topic resend T --set '$key=1'": "a field of the value",
                          "topic resend T --continue x": "a failed run",
                          "schema check s a.txt": "--type must",
                          "schema check s missing.avsc": "missing.avsc",
                          "wait --timeout soon": "--timeout must",
                          "seed missing.yml": "missing.yml"}.items():
        assert message in shell.error(line.replace(" T ", f" {name} ")), line
    assert "FILE is missing" in shell.error("schema register s", code=2)
    assert "twice" in shell.error(f"consume {name} -w a=1 -w b=2", code=2)
    assert "twice" in shell.error(f"topic list -b {shell.service.address} -b {shell.service.address}", code=2)


def compared_jobs():
    """For each row of the manual's comparison: our command, and those of the other tools."""
    table = (ROOT / "docs/commands.md").read_text().split("## Compared with other tools")[1]
    return [cells for line in table.splitlines()
            if line.startswith("|") and (cells := re.findall("`(.*?)`", line))]


def length(command):
    """An option with its value counts once. No command of the table has an operand after a flag."""
    words = shlex.split(command)
    return len(words) - sum(bool(re.match("--?[A-Za-z]", before)) and not re.match("--?[A-Za-z]", word)
                            for before, word in itertools.pairwise(words))


@quick
@pytest.mark.parametrize("layout", ["one"])
def test_the_compared_jobs_work_and_are_no_longer(new_service, tmp_path, monkeypatch):
    registry = f"http://127.0.0.1:{free_ports(1)[0]}"
    shell = Shell(new_service({**SETTINGS, "barnabas.registry.listeners": registry}), registry)
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.avsc").write_text('"int"')
    shell("topic create sums")
    jobs = compared_jobs()
    assert len(jobs) > 15
    for ours, *others in jobs:
        assert all(length(ours) <= length(other) for other in others), ours
        if ours.startswith("tail"):  # ends only with a signal
            continue
        shell(ours + (" -n 1" if " -g " in ours else ""), "a:1\n" if "-K" in ours else "1\n")
