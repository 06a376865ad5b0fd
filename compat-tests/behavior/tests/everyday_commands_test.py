"""`barnabas topic` and `barnabas group`, beside librdkafka."""
import json
import subprocess

import pytest
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness import calls
from harness.broker import PROGRAM, Broker, free_ports, run, write_properties
from harness.rest import call
from harness.waiting import eventually, wait

pytestmark = pytest.mark.quick
REGISTRY = "barnabas.registry.listeners"


@pytest.fixture(autouse=True)
def broker(tmp_path, monkeypatch):
    registry = f"http://127.0.0.1:{free_ports(1)[0]}"
    with Broker(tmp_path, {REGISTRY: registry, "group.initial.rebalance.delay.ms": 0,
                           "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
                           "log.retention.ms": -1}) as started:
        monkeypatch.setenv("BARNABAS_BROKERS", started.address)
        monkeypatch.setenv("BARNABAS_SCHEMA_REGISTRY", registry)
        monkeypatch.delenv("BARNABAS_COMMAND_CONFIG", raising=False)
        output("topic create orders -p3")
        yield started


def output(line, stdin=""):
    return run(PROGRAM, *line.split(), stdin=stdin)


def errors(line, stdin="", code=1):
    done = subprocess.run([PROGRAM, *line.split()], input=stdin, capture_output=True, text=True, timeout=60,
                          check=False)
    assert done.returncode == code, done.stderr
    return done.stderr


def records(options=""):
    return [json.loads(line) for line in output(f"topic consume orders --json {options}").splitlines()]


def test_topics_are_changed_and_deleted():
    output("topic add-partitions orders -n 1")
    output("topic alter-config orders -s retention.ms=12345")
    assert json.loads(output("topic ls orders --json")) == [
        {"name": "orders", "partitions": 4, "replicas": 1}]
    assert "HIGH-WATERMARK" in output("topic describe orders")
    assert "12345" in output("topic describe orders -c")
    output("topic delete orders")
    assert "orders" not in output("topic list")


def test_settings_replace_the_partitions_of_several_topics():
    output("topic create refunds -c retention.ms=12345")
    text = output("topic describe orders refunds -c")
    assert "orders" in text and text.index("refunds") < text.index("12345")
    assert "HIGH-WATERMARK" not in text


def test_keys_headers_and_tombstones_return():
    assert records() == []
    receipts = output("topic produce orders -K: -Z -p1 -H a=b --json", 'k:{"id":7}\nk:\nk:\0\n')
    assert [json.loads(line)["offset"] for line in receipts.splitlines()] == [0, 1, 2]
    found = records()
    assert [(one["value"], one.get("value_format")) for one in found] == [
        ({"id": 7}, "json"), (None, None), ("AA==", "base64")]
    assert found[0]["headers"] == [{"key": "a", "value": "b", "value_format": "text"}]
    assert output("topic consume orders -o 1:2 --format %p,%k,%v") == "1,k,null"


def test_a_byte_order_mark_is_no_part_of_a_key():
    output("topic produce orders -K: -p0", "\ufeffa:1\r\nb:\ufeff\r\n")
    done = subprocess.run([PROGRAM, "topic", "produce", "orders"], input="c\n".encode("utf-16"),
                          capture_output=True, check=False)
    assert done.returncode == 1 and b"save it as UTF-8" in done.stderr
    assert [(one["key"], one["value"]) for one in records()] == [("a", "1"), ("b", "\ufeff")]


def test_the_console_producer_stores_no_byte_order_mark(broker):
    output(f"console-producer --bootstrap-server {broker.address} --topic orders", "\ufeffa\r\n")
    assert [one["value"] for one in records()] == ["a"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_offsets_from_a_spreadsheet_keep_their_first_row(broker, tmp_path, encoding):
    for partition in (0, 1):
        output(f"topic produce orders -p{partition}", "a\n" * 9)
    file = tmp_path / "offsets.csv"
    file.write_bytes("billing,orders,0,5\r\nbilling,orders,1,5\r\naudit,orders,0,5\r\n".encode(encoding))
    broker.tool(f"consumer-groups --reset-offsets --execute --group billing --group audit --from-file {file}")
    groups = json.loads(output("group describe billing audit --json"))
    assert [[one["current_offset"] for one in group["partitions"]] for group in groups] == [
        [5, 5, -1], [5, -1, -1]]


def test_a_repeated_member_of_a_json_file_is_refused(broker, tmp_path):
    file = tmp_path / "offsets.json"
    partitions = '"partitions": [{"topic": "orders", "partition": %d, "offset": 0}]'
    file.write_text(f"{{{partitions % 0}, {partitions % 1}}}")
    assert "partitions" in errors(
        f"delete-records --bootstrap-server {broker.address} --offset-json-file {file}")


def test_the_last_records_are_found_behind_markers_and_aborted_ones(broker, tmp_path):
    producer = Producer({"bootstrap.servers": broker.address, "transactional.id": "t"})
    producer.init_transactions(30)
    for number, partition in enumerate([0, 1, 2, 1, 1, 1, 1, 1]):
        producer.begin_transaction()
        producer.produce("orders", str(number), partition=partition, timestamp=1000 + number)
        assert producer.flush(30) == 0
        if number < 7:  # the last one stays open
            (producer.commit_transaction if number < 4 else producer.abort_transaction)(30)
    file = write_properties(tmp_path / "client.properties", {"default.api.timeout.ms": 1000})
    assert "open transactions hide" in errors(f"topic consume orders --command-config {file}")
    assert len(output("topic consume orders -n 4").split()) == 4
    assert output("topic consume orders -l 3 --read-uncommitted").split() == ["5", "6", "7"]
    assert output("topic consume orders -l 100 --read-uncommitted").split() == list("01234567")
    producer.abort_transaction(30)
    assert output("topic consume orders -l 3").split() == ["1", "2", "3"]
    assert sorted(output("topic consume orders").split()) == list("0123")


def test_following_continues_after_the_last_records(tmp_path, stack):
    output("topic produce orders -p0", "a\nb\n")
    path = tmp_path / "followed"
    child = stack.enter_context(subprocess.Popen([PROGRAM, "topic", "consume", "orders", "-l1", "-f"],
                                                 stdout=stack.enter_context(path.open("w"))))
    stack.callback(child.terminate)
    wait("the last record is printed", lambda: path.read_text() == "b\n")
    output("topic produce orders -p2", "c\n")
    wait("the new record is printed", lambda: path.read_text() == "b\nc\n")


def test_keys_go_where_librdkafka_has_put_them(broker):
    producer = Producer({"bootstrap.servers": broker.address})
    for number in range(30):
        producer.produce("orders", "old", f"user-{number}")
    assert producer.flush(30) == 0
    lines = "".join(f"user-{number}:new\n" for number in range(30))
    assert "is crc32, and fits 30 of 30" in errors("topic produce orders -K:", lines, code=0)
    assert len({(one["key"], one["partition"]) for one in records()}) == 30
    output("topic produce orders -K: --key-hash murmur2", lines)
    assert len({(one["key"], one["partition"]) for one in records()}) > 30
    assert "fit no hash" in errors("topic produce orders -K:", lines)


def test_records_that_are_deleted_while_they_are_printed_are_an_error(broker):
    output("topic produce orders -p0", ("x" * 999 + "\n") * 24_000)
    with subprocess.Popen([PROGRAM, "topic", "consume", "orders"], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as child:
        child.stdout.readline()
        admin = AdminClient({"bootstrap.servers": broker.address})
        admin.delete_records([place := TopicPartition("orders", 0, 23_000)])[place].result()
        assert "deleted before they were read" in child.communicate(timeout=30)[1]
    assert child.returncode == 1


def test_a_single_key_proves_no_hash(broker):
    producer = Producer({"bootstrap.servers": broker.address})
    producer.produce("orders", "old", "a")  # murmur2 gives this key another partition
    assert producer.flush(30) == 0
    assert "--key-hash" in errors("topic produce orders -k a", "new\n")
    assert len(records()) == 1


def test_an_unknown_partitioner_is_refused(tmp_path):
    file = write_properties(tmp_path / "client.properties", {"partitioner.class": "com.shop.ByRegion"})
    assert "partitioner.class" in errors(f"topic produce orders --command-config {file}", "a\n")


def test_an_interrupted_input_is_no_success():
    with subprocess.Popen([PROGRAM, "topic", "produce", "orders", "--json"], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, bufsize=0) as child:
        child.stdin.write(b"a\nb")
        child.stdout.readline()
        child.terminate()
        assert child.wait(30) == 143


def test_values_are_encoded_and_decoded_by_schema(broker):
    schema = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": ["null", "int"]}]}
    url = f"{broker.settings[REGISTRY]}/subjects/orders-value/versions"
    eventually("the schema is registered", lambda: call("POST", url, {"schema": json.dumps(schema)}))
    assert "Wrote 1 record to orders." in errors("topic produce orders -s -p0", '{"id": 7}\n{"id": []}\n')
    assert output("topic consume orders") == '{"id":7}\n'
    assert output("topic consume orders --raw") == "\0\0\0\0\x01\x02\x0e\n"
    output("topic produce orders -p0 --raw", "\0\0\0\0\x63x\n" * 2)
    done = subprocess.run([PROGRAM, "topic", "consume", "orders", "--json"], capture_output=True, check=False)
    found = map(json.loads, done.stdout.splitlines())
    assert [(one["value_format"], "value_error" in one) for one in found] == [
        ("schema", False), ("base64", True), ("base64", True)]
    assert (done.returncode, done.stderr.count(b"without its schema")) == (1, 1)


def test_protobuf_without_a_prefix_is_decoded(broker):
    schema = {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; message Order { int32 id = 1; }'}
    url = f"{broker.settings[REGISTRY]}/subjects/orders-value/versions"
    eventually("the schema is registered", lambda: call("POST", url, schema))
    output("topic produce orders -p0 --raw", "\x08\x07\n\x10\x07\ntext\n")
    assert output("topic consume orders") == '{"id":7}\n\x10\x07\ntext\n'


def test_a_group_continues_and_seeks():
    output("topic produce orders -p0", "a\nb\n")
    assert [output("topic consume orders -g billing -n1") for _ in range(2)] == ["a\n", "b\n"]
    output("group seek billing --to start")
    assert output("topic consume orders -g billing -n1") == "a\n"
    assert "no offsets in refunds" in errors("group seek audit --to-group billing --topics orders,refunds")
    output("group delete billing")
    assert "billing" not in output("group list")


def test_the_lag_includes_partitions_without_a_commit(broker):
    output("topic produce orders -p1", "a\nb\n")
    eventually("partition 0 has a commit",
               lambda: calls.commit(calls.coordinator(broker.address, "g"), "g", "orders", 0) == 0)
    assert json.loads(output("group describe g --json"))[0]["total_lag"] == 2


def test_empty_options_and_missing_changes_are_refused():
    assert "--set or --delete is missing" in errors("topic alter-config orders", code=2)
    for words in ["consume -g=", "consume -p=", "consume -p,", "produce -p=", "alter-config -d="]:
        assert "has an empty value" in errors(f"topic {words} orders", code=2)
    output("topic produce orders -p0 -k=", "a\n")


@pytest.mark.parametrize("layout", ["three"])
def test_what_an_offline_partition_hides_is_an_error(new_service):
    service = new_service({"offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 3})
    at = f"-b {service.address}"
    output(f"topic create users -p3 -r1 {at}")
    output(f"group seek g --to start --topics users --allow-new-topics {at}")
    service.brokers[-1].stop()
    eventually("the list fails", lambda: "not all groups are known" in errors(f"group list {at}"))
    for more in ("", "--json"):
        assert "offsets are not known" in errors(f"topic describe users {more} {at}")
    assert "has no leader" in errors(f"topic produce users -k a {at}", "a\n")


def test_errors_name_the_mistake(broker, tmp_path):
    for line, message in {"topic consume ordres": "Did you mean 'orders'?",
                          "topic produce ordres": "'ordres' does not exist",
                          "topic produce orders -p3": "from 0 to 2",
                          "topic produce orders --key-hash md5": "auto, murmur2, crc32",
                          "topic consume orders -p 0,9": "no such partitions: 9",
                          "topic consume orders -l 10001": "from 1 to 10000",
                          "group seek nobody --to end": "nobody has no offsets"}.items():
        assert message in errors(line)
    broker.stop()
    file = write_properties(tmp_path / "client.properties", {"request.timeout.ms": 200})
    assert f"{broker.address} does not answer" in errors(f"topic create a b --command-config {file}")
