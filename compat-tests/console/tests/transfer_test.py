"""Export, import and the sending of many records: in the browser, over HTTP and as commands."""
import http.client
import json
import subprocess
import urllib.request

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from playwright.sync_api import expect

from console.stage import SMALL, command, create, exported, write
from harness.broker import PROGRAM
from harness.layouts import TOKEN
from harness.rest import ask, call, cluster_url
from harness.waiting import wait

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")
START_MS = 1_767_312_000_000
ODD = [{"key": b"\xfe\x01", "value": "\ufeffa\r\nb\u2028",
        "headers": [("h", b"\0\xff"), ("h", None), ("e", b"")]},
       {"key": b"", "value": None}, {"value": b""}, {"key": (7).to_bytes(8), "value": '{"price": 1.10}'}]


def contents(service, topic, partitions):
    """All that a consumer sees of the records, by partition and offset."""
    consumer = Consumer(service.of_librdkafka(group_id="unused", enable_partition_eof=True,
                                              enable_auto_commit=False, fetch_wait_max_ms=10))
    consumer.assign([TopicPartition(topic, number, 0) for number in range(partitions)])
    found = []
    while partitions:
        if (one := consumer.poll(30)).error():
            partitions -= 1
        else:
            found.append((one.partition(), one.offset(), one.timestamp(), one.key(), one.value(),
                          one.headers()))
    consumer.close()
    return sorted(found, key=lambda one: one[:2])


def fill(service, name):
    """Needs several pages, and several parts of an import."""
    for topic in (name, f"{name}-copy"):
        create(service, topic, 2, retention_ms="-1")
    records = [*ODD, *({"value": f'{{"n":{n}}}'} for n in range(5000)), *[{"value": b"\xff" * 600_000}] * 3]
    write(service, name, [{**one, "partition": n % 2, "timestamp": START_MS + n}
                          for n, one in enumerate(records)])
    return len(records)


def stream(url):
    return urllib.request.urlopen(urllib.request.Request(url, headers={"Authorization": f"Bearer {TOKEN}"}),
                                  timeout=40)


@pytest.mark.quick
def test_the_console_exports_and_imports_a_whole_topic_without_loss(service, page, name, tmp_path):
    count = fill(service, name)
    page.visit(f"topics/{name}")
    lines = exported(page, "jsonl").encode()
    page.visit(f"topics/{name}-copy")
    page.button("Import").click()
    (tmp_path / "broken").write_bytes(lines + b'{"valu": 1}')
    page.dialog.get_by_label("File").set_input_files(tmp_path / "broken")
    page.confirm("Preview")
    expect(page.dialog.get_by_role("alert")).to_contain_text("Unrecognized field: valu")
    (tmp_path / "lines").write_bytes(lines)
    page.dialog.get_by_label("File").set_input_files(tmp_path / "lines")
    page.confirm("Preview")
    page.confirm(f"Import {count:,} records")
    expect(page.get_by_text(f"Imported {count:,} records.")).to_be_visible()
    assert contents(service, f"{name}-copy", 2) == contents(service, name, 2)


@pytest.mark.quick
def test_the_commands_copy_a_topic_or_a_slice(service, name):
    count = fill(service, name)
    whole = command(service, "export", "--topic", name)
    assert (whole.returncode, whole.stderr) == (0, b"Exported %d records.\n" % count)
    done = command(service, "import", "--topic", f"{name}-copy", stdin=whole.stdout.rstrip())
    assert (done.returncode, done.stderr) == (0, b"Imported %d records.\n" % count)
    assert contents(service, f"{name}-copy", 2) == contents(service, name, 2)

    part = command(service, "export", "--topic", name, "--where", "n >= 0", "--partition", "1",
                   "--from-time", str(START_MS + 14), "--max-records", "2").stdout
    assert [json.loads(line)["value"] for line in part.splitlines()] == ['{"n":11}', '{"n":13}']
    create(service, f"{name}-one")
    refused = command(service, "import", "--topic", f"{name}-one", stdin=b'{"value":"a"}\n' + part)
    assert refused.returncode == 1 and b"from partition 1, which the topic" in refused.stderr
    assert command(service, "import", "--topic", f"{name}-one", "--partition-by-key", "--new-timestamps",
                   stdin=part + b'\n{"value":"x","is_aborted":true}\n').returncode == 0
    assert [(one[4], one[2][1] > START_MS + count) for one in contents(service, f"{name}-one", 1)] == [
        (b'{"n":11}', True), (b'{"n":13}', True)]
    for words in (("export", "--topic", "missing"), ("import", "--topic", "missing"),
                  ("export", "--topic", name, "--where", "n"), ("import", "--topic", name, "file")):
        assert command(service, *words, stdin=part).returncode == 1, words


def test_an_export_streams_what_was_there_and_fails_visibly(service, endpoint, name):
    create(service, name, 2)
    write(service, name, [{"value": "x" * 500_000, "partition": n % 2} for n in range(80)])
    url = f"{endpoint}/barnabas/v1/topics/{name}/records/export"
    with stream(url) as response:
        write(service, name, [{"value": "late", "partition": 1}])
        assert [len(json.loads(line)["value"]) for line in response] == [500_000] * 80
    with stream(f"{url}?limit=5") as response:
        assert len(response.readlines()) == 5
    with stream(url) as response:
        call("DELETE", f"{cluster_url(endpoint)}/topics/{name}")
        with pytest.raises(http.client.IncompleteRead):
            response.read()


@pytest.mark.quick
def test_dead_letters_are_sent_again_as_the_preview_has_counted_them(service, endpoint, page, name):
    def letter(number, reason):
        return {"key": number.to_bytes(8), "value": "x" * 4000, "headers": [("error.reason", reason)]}
    create(service, name, 2)
    create(service, f"{name}-retry")
    write(service, name, [letter(n, "timeout" if n % 3 else "invalid") for n in range(900)])
    page.visit(f"topics/{name}?where=$headers.error.reason='timeout'")
    page.button("Send all again").click()
    for target, error in ((name, "another topic"), ("missing", "does not exist")):
        page.dialog.get_by_label("To topic").fill(target)
        page.confirm("Preview")
        expect(page.dialog.get_by_role("alert")).to_contain_text(error)
    page.dialog.get_by_label("To topic").fill(f"{name}-retry")
    page.confirm("Preview")
    expect(page.get_by_text("The preview found 600 records")).to_be_visible()
    assert contents(service, f"{name}-retry", 1) == []
    write(service, name, [letter(1000, "timeout")])
    page.confirm("Send 600 records")
    expect(page.get_by_text("Sent 600 records.")).to_be_visible()
    assert sorted(one[3:] for one in contents(service, f"{name}-retry", 1)) == [
        (n.to_bytes(8), b"x" * 4000, [("error.reason", b"timeout")]) for n in range(900) if n % 3]

    create(service, f"{name}-small", max_message_bytes="1000")
    status, error = ask("POST", f"{endpoint}/barnabas/v1/topics/{name}/records:copy?where=$key<2",
                        {"to_topic": f"{name}-small"})
    assert (status, error["message"][:34]) == (413, "0 of these 2 records were written.")


@pytest.mark.quick
def test_decoded_content_without_its_bytes_does_not_become_a_tombstone(service, name):
    create(service, name)
    refused = command(service, "import", "--topic", name, stdin=b'{"key":"k","value_decoded":{"a":1}}')
    assert refused.returncode == 1 and b"'value_decoded' is not imported" in refused.stderr
    assert contents(service, name, 1) == []


@pytest.mark.quick
def test_an_export_reports_what_an_open_transaction_hides(service, page, name):
    create(service, name)
    write(service, name, [{"value": "before"}])
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(name, "open")
    assert producer.flush(30) == 0
    write(service, name, [{"value": "behind"}] * 2)
    note = "Open transactions hid the last 3 offsets."
    assert note in command(service, "export", "--topic", name).stderr.decode()
    page.visit(f"topics/{name}")
    exported(page, "jsonl")
    expect(page.get_by_text(note)).to_be_visible()
    create(service, f"{name}-retry")
    page.visit("topics")
    page.visit(f"topics/{name}")
    page.button("Send all again").click()
    page.dialog.get_by_label("To topic").fill(f"{name}-retry")
    page.confirm("Preview")
    expect(page.get_by_text("Open transactions hide the last 3 offsets.")).to_be_visible()
    producer.abort_transaction(30)


def test_only_hidden_offsets_within_the_range_count(service, endpoint, name):
    def hidden(**seconds):
        query = "&".join(f"{key}={START_MS + 1000 * value}" for key, value in seconds.items())
        return call("POST", f"{endpoint}/barnabas/v1/topics/{name}/records:copy?{query}",
                    {"to_topic": f"{name}-retry", "dry_run": True})["hidden_offsets"]
    create(service, name, retention_ms="-1")
    create(service, f"{name}-retry")
    write(service, name, [{"value": "before", "timestamp": START_MS + 1000 * second} for second in (0, 1)])
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    for second in (2, 3, 4):
        producer.produce(name, "open", timestamp=START_MS + 1000 * second)
    assert producer.flush(30) == 0
    assert [hidden(end_time=second) for second in (1, 2, 4, 9)] == [0, 0, 2, 3]
    assert [hidden(time=second) for second in (0, 3, 9)] == [3, 2, 0]
    assert hidden(time=3, end_time=4) == 1
    producer.abort_transaction(30)


@pytest.mark.quick
def test_a_filter_reports_json_that_it_cannot_read(service, endpoint, name):
    create(service, name)
    search = f"{endpoint}/barnabas/v1/topics/{name}/records/search?where=id=7"
    write(service, name, [{"value": '{"id": 7}'}, {"value": "text"}])
    assert not call("GET", search)["decoding_error"]
    write(service, name, [{"value": '{"id": 7, "size": 1e400}'}])
    assert "begins like JSON" in call("GET", search)["decoding_error"]


@pytest.mark.quick
def test_a_text_that_is_too_long_for_the_protocol_is_a_bad_request(service, endpoint, name):
    create(service, name)
    long, topics = "x" * 32_768, f"{cluster_url(endpoint)}/topics"
    answers = [ask("POST", topics, {"topic_name": long}),
               ask("PUT", f"{topics}/{name}/configs/cleanup.policy", {"value": long}),
               ask("POST", f"{endpoint}/barnabas/v1/topics/{name}/records:copy", {"to_topic": long})]
    assert [status for status, _ in answers] == [400] * 3


@pytest.mark.quick
def test_the_lines_of_kcat_are_imported(service, name):
    create(service, name, 2, retention_ms="-1")
    line = (b'{"topic":"t","partition":1,"offset":9,"tstype":"create","ts":%d,"broker":1,'
            b'"headers":["h","1","n",null],"key":"k","payload":%b}\n')
    done = command(service, "import", "--topic", name,
                   stdin=line % (START_MS, b'"\\u0000\xff"') + line % (START_MS, b"null"))
    assert done.stderr == b"Imported 2 records.\n"
    assert contents(service, name, 2) == [(1, offset, (1, START_MS), b"k", value, [("h", b"1"), ("n", None)])
                                          for offset, value in enumerate([b"\0\xff", None])]
    undecoded = line % (START_MS, b'null,"payload_error":"x"')
    assert b"without -s" in command(service, "import", "--topic", name, stdin=undecoded).stderr


@pytest.mark.quick
@pytest.mark.parametrize("indent", [None, 2])
def test_an_array_is_imported_in_parts(service, page, name, tmp_path, indent):
    create(service, name)
    values = [f'{n}"],{{\\' for n in range(9000)]
    text = json.dumps([{"value": value, "headers": []} for value in values], indent=indent).encode()
    assert command(service, "import", "--topic", name, stdin=text).stderr == b"Imported 9000 records.\n"
    for broken in (text[:-1], b'[{"value":1},', b'[{"valu":1}]'):
        assert command(service, "import", "--topic", name, "--dry-run", stdin=broken).returncode == 1
    (tmp_path / "array").write_bytes(text)
    page.visit(f"topics/{name}")
    page.button("Import").click()
    page.dialog.get_by_label("File").set_input_files(tmp_path / "array")
    page.confirm("Preview")
    page.confirm("Import 9,000 records")
    expect(page.get_by_text("Imported 9,000 records.")).to_be_visible()
    assert [one[4].decode() for one in contents(service, name, 1)] == values * 2


@pytest.mark.quick
@pytest.mark.parametrize(("partitioner", "key_hash"),
                         [("consistent_random", "crc32"), ("murmur2", "murmur2"), ("fnv1a", "fnv1a")])
def test_keys_stay_in_the_partitions_that_their_producer_chose(service, endpoint, page, name, partitioner,
                                                               key_hash):
    def places(topic):
        return sorted((one[3], one[0]) for one in contents(service, topic, 6))
    create(service, name, 6)
    create(service, f"{name}-new", 6)
    keys = [f"user-{n * 37}" for n in range(50)]
    producer = Producer(service.of_librdkafka(partitioner=partitioner, enable_idempotence=True))
    for key in keys:
        producer.produce(name, "v", key)
    assert producer.flush(30) == 0
    before, tombstones = places(name), "\n".join(json.dumps({"key": key}) for key in keys).encode()
    command(service, "import", "--topic", name, stdin=tombstones)
    assert places(name) == sorted(before * 2)
    command(service, "import", "--topic", f"{name}-new", "--key-hash", key_hash, stdin=tombstones)
    assert places(f"{name}-new") == before
    copy = f"{endpoint}/barnabas/v1/topics/{name}-new/records:copy"
    assert ask("POST", copy, {"to_topic": name, "key_hash": "crc"})[0] == 400
    assert call("POST", copy, {"to_topic": name})["key_hash"] == key_hash
    page.visit(f"topics/{name}")
    page.button("Write record").first.click()
    expect(page.dialog).to_contain_text(f"The latest records have {key_hash}: it fits 50 of 50 keys.")
    page.dialog.get_by_label("Key", exact=True).fill("user-37")
    page.confirm("Send")
    expect(page.get_by_text("Written to partition")).to_be_visible()
    assert set(places(name)) == set(before)


@pytest.mark.quick
def test_a_write_warns_if_no_hash_fits(service, endpoint, name):
    create(service, name, 6)
    write(service, name, [{"key": str(n), "partition": 0} for n in range(30)])
    assert b"do not show the hash" in command(service, "import", "--topic", name, stdin=b'{"key":"1"}').stderr
    url = f"{cluster_url(endpoint)}/topics/{name}/records?key_hash=auto"
    assert "do not show the hash" in call("POST", url, {"key": {"data": 1}})["warning"]
    assert "warning" not in call("POST", url, {"value": {"data": 1}})


@pytest.mark.parametrize("layout", ["three"])
def test_the_hash_is_found_while_a_partition_is_offline(new_service):
    own = new_service({})
    create(own, "users", 6, 1)
    write(own, "users", [{"key": f"user-{n}"} for n in range(60)])
    keys = {one[0]: one[3].decode() for one in contents(own, "users", 6)}
    own.brokers[-1].stop()
    own.addresses.pop()
    url = f"{cluster_url(own.endpoints[0])}/topics/users/records?key_hash=auto"

    def online(address):
        topic = Producer({"bootstrap.servers": address}).list_topics("users", 30).topics["users"]
        return [number for number, one in topic.partitions.items() if one.leader >= 0]
    wait("partitions are offline", lambda: all(len(online(one)) < 6 for one in own.addresses))
    for number in online(own.address):
        assert call("POST", url, {"key": {"type": "STRING", "data": keys[number]}})["partition_id"] == number
    done = subprocess.run([PROGRAM, "topic", "produce", "users", "-b", own.address, "-K:"],
                          input=f"{keys[number]}:v\n", capture_output=True, text=True, timeout=30, check=True)
    assert "is crc32" in done.stderr


@pytest.mark.quick
def test_an_import_warns_of_records_that_retention_will_delete(service, page, name, tmp_path):
    def warnings(topic, *options):
        done = command(service, "import", "--topic", topic, "--input", old, "--dry-run", *options)
        assert done.returncode == 0
        return done.stderr.count(b"older than retention.ms=60000")
    old = tmp_path / "old"
    old.write_text('{"key":"k","timestamp":1000}\n' * 5000)
    create(service, name, retention_ms="60000")
    create(service, f"{name}-table", retention_ms="60000", cleanup_policy="compact")
    assert [warnings(name), warnings(name, "--new-timestamps"), warnings(f"{name}-table")] == [1, 0, 0]
    page.visit(f"topics/{name}")
    page.button("Import").click()
    page.dialog.get_by_label("File").set_input_files(old)
    page.confirm("Preview")
    expect(page.dialog).to_contain_text("older than retention.ms=60000")
