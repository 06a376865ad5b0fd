"""Each command that reads a file or standard input, with text as editors and spreadsheets save it."""
import json
import subprocess

import pytest

from harness.broker import PROGRAM, Broker, free_ports, run

FORMS = {
    "mark": lambda text: text.encode("utf-8-sig"),
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "notepad": lambda text: text.replace("\n", "\r\n").rstrip().encode("utf-8-sig"),
    "powershell": lambda text: b"\xff\xfe" + text.replace("\n", "\r\n").encode("utf-16-le"),
    "big_endian": lambda text: b"\xfe\xff" + text.encode("utf-16-be"),
}
LARGE = 30_000  # lines; more than one read, and more than one part of an import
SCHEMA = {"type": "record", "name": "Order", "fields": [{"name": "city", "type": "string"}]}


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    registry = f"http://127.0.0.1:{free_ports(1)[0]}"
    with Broker(tmp_path_factory.mktemp("saved"), {"barnabas.registry.listeners": registry}) as started:
        started.registry = registry
        yield started


@pytest.fixture(params=FORMS)
def form(request):
    return request.param


@pytest.fixture
def topic(broker, name):
    run(PROGRAM, "topic", "create", name, "-p2", "-b", broker.address)
    return name


@pytest.fixture
def save(form, tmp_path):
    def write(text):
        (tmp_path / "saved").write_bytes(FORMS[form](text))
        return tmp_path / "saved"
    return write


def tool(broker, line, stdin=None):
    command, *options = line.split()
    return subprocess.run([PROGRAM, command, "--bootstrap-server", broker.address, *options], input=stdin,
                          capture_output=True, timeout=60, check=False)


def succeeds(done):
    assert done.returncode == 0, done.stderr
    return done.stdout.decode()


def records(broker, topic):
    lines = run(PROGRAM, "topic", "consume", topic, "--json", "-b", broker.address, "--schema-registry",
                broker.registry).splitlines()
    return sorted(((one["key"], one["value"]) for one in map(json.loads, lines)), key=lambda one: int(one[0]))


def write_by_console_producer(broker, topic, lines, encode):
    return tool(broker, f"console-producer --topic {topic} --reader-property parse.key=true",
                encode("".join(f"{key}\t{value}\n" for key, value in lines)))


def write_by_topic_produce(broker, topic, lines, encode):
    return subprocess.run([PROGRAM, "topic", "produce", topic, "-K:", "-b", broker.address],
                          input=encode("".join(f"{key}:{value}\n" for key, value in lines)),
                          capture_output=True, timeout=60, check=False)


def write_by_import(broker, topic, lines, encode):
    text = "".join(f'{{"key":"{key}","value":"{value}"}}\n' for key, value in lines)
    return tool(broker, f"import --topic {topic}", encode(text))


@pytest.mark.parametrize("count", [pytest.param(3, marks=pytest.mark.quick), LARGE])
@pytest.mark.parametrize("write", [write_by_console_producer, write_by_topic_produce, write_by_import])
def test_lines_become_the_same_records_or_none(broker, topic, form, write, count):
    lines = [(f"0{number}", f"Köln 上海 {number} " + "ऊ" * 40) for number in range(count)]
    done = write(broker, topic, lines, FORMS[form])
    if done.returncode == 0:
        assert records(broker, topic) == lines
    else:
        assert write is not write_by_import and form in ("powershell", "big_endian"), done.stderr
        assert b"save it as UTF-8" in done.stderr, done.stderr
        assert records(broker, topic) == []


@pytest.mark.quick
def test_a_schema_file(broker, topic, save):
    file = save(json.dumps(SCHEMA, indent=2) + "\n")
    succeeds(tool(broker, f"avro-console-producer --topic {topic} --property value.schema.file={file} "
                          f"--property schema.registry.url={broker.registry}", '{"city":"Köln"}\n'.encode()))
    assert json.loads(succeeds(tool(
        broker, f"avro-console-consumer --topic {topic} --from-beginning --max-messages 1 "
                f"--property schema.registry.url={broker.registry}"))) == {"city": "Köln"}


@pytest.mark.parametrize("count", [pytest.param(1, marks=pytest.mark.quick), LARGE])
def test_offsets_of_groups(broker, topic, save, count):
    run(PROGRAM, "topic", "produce", topic, "-p0", "-b", broker.address, stdin="a\n" * 9)
    others = "".join(f"other-{number},{topic},0,1\n" for number in range(count))
    file = save(f"{topic},{topic},0,5\n{others}{topic},{topic},1,0\n")
    succeeds(tool(broker, f"consumer-groups --reset-offsets --execute --group {topic} --from-file {file}"))
    [group] = json.loads(run(PROGRAM, "group", "describe", topic, "--json", "-b", broker.address))
    assert [one["current_offset"] for one in group["partitions"]] == [5, 0]


@pytest.mark.quick
def test_lists_of_partitions(broker, topic, save):
    def listed(**more):
        partitions = [{"topic": topic, "partition": 0, **more}]
        return save(json.dumps({"version": 1, "partitions": partitions}, indent=2))

    run(PROGRAM, "topic", "produce", topic, "-p0", "-b", broker.address, stdin="a\n" * 9)
    assert "low_watermark: 4" in succeeds(
        tool(broker, f"delete-records --offset-json-file {listed(offset=4)}"))
    assert f"{topic}-0" in succeeds(
        tool(broker, f"leader-election --election-type preferred --path-to-json-file {listed()}"))
    assert f"{topic}-0 is completed" in succeeds(
        tool(broker, f"reassign-partitions --verify --reassignment-json-file {listed(replicas=[1])}"))
    topics = save(json.dumps({"version": 1, "topics": [{"topic": topic}]}, indent=2))
    assert topic in succeeds(
        tool(broker, f"reassign-partitions --generate --broker-list 1 --topics-to-move-json-file {topics}"))


@pytest.mark.quick
def test_properties_of_tools(broker, topic, save):
    settings = save("retention.ms=12345\nsegment.ms=67890\n")
    succeeds(tool(broker, f"configs --alter --topic {topic} --add-config-file {settings}"))
    described = succeeds(tool(broker, f"configs --describe --topic {topic}"))
    assert "retention.ms=12345 " in described and "segment.ms=67890 " in described
    reader = save("parse.key=true\nkey.separator=;\n")
    succeeds(tool(broker, f"console-producer --topic {topic} --reader-config {reader}", b"01;a\n"))
    assert records(broker, topic) == [("01", "a")]
    client = save("security.protocol=NONSENSE\n")
    assert b"NONSENSE" in tool(broker, f"topics --list --command-config {client}").stderr


@pytest.mark.quick
def test_payloads_of_the_performance_test(broker, topic, save):
    file = save("same\nsame\n")
    succeeds(tool(broker, f"producer-perf-test --topic {topic} --num-records 40 --throughput -1 "
                          f"--payload-file {file}"))
    values = run(PROGRAM, "topic", "consume", topic, "--json", "-b", broker.address).splitlines()
    assert {json.loads(line)["value"].rstrip("\r") for line in values} == {"same"}


@pytest.mark.quick
def test_settings_of_a_node_and_a_proxy(broker, save, tmp_path):
    settings = save(f"log.dirs={tmp_path}/data\nnode.id=7\n")
    run(PROGRAM, "storage", "format", "--config", settings, "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qk",
        "--standalone")
    assert "node.id=7" in (tmp_path / "data/meta.properties").read_text()
    [port] = free_ports(1)
    cluster = f"name: red\n    bootstrap_servers: [{broker.address}]\n    listen: localhost:{port}"
    run(PROGRAM, "proxy", "--check", save(f"clusters:\n  - {cluster}\n"))
