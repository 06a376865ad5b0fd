"""Export, import and the sending of many records: in the browser, over HTTP and as commands."""
import http.client
import json
import subprocess
import threading
import urllib.error
import urllib.request

import pytest
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from playwright.sync_api import expect

from console.stage import SMALL, command, contents, create, exported, write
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
    expect(page.dialog.locator("pre")).to_contain_text(f"Line {count + 1}: Unrecognized field: valu")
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
    refused = command(service, "import", "--topic", f"{name}-one", "--keep-partitions",
                      stdin=b'{"value":"a"}\n' + part)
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
    assert status == 400 and "has max.message.bytes=1000" in error["message"]


@pytest.mark.quick
def test_decoded_content_without_its_bytes_does_not_become_a_tombstone(service, name):
    create(service, name)
    refused = command(service, "import", "--topic", name, stdin=b'{"key":"k","value_decoded":{"a":1}}')
    assert refused.returncode == 1 and b"'value_decoded' is not imported" in refused.stderr
    assert contents(service, name, 1) == []


@pytest.mark.quick
def test_an_export_fails_if_an_open_transaction_hides_records(service, page, name):
    create(service, name)
    write(service, name, [{"value": "before"}])
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(name, "open")
    assert producer.flush(30) == 0
    write(service, name, [{"value": "behind"}] * 2)
    refused = command(service, "export", "--topic", name)
    assert (refused.returncode, refused.stdout) == (1, b"") and b"--allow-incomplete" in refused.stderr
    note = "Open transactions hid the last 3 offsets."
    done = command(service, "export", "--topic", name, "--allow-incomplete")
    assert done.returncode == 0 and note in done.stderr.decode()
    page.visit(f"topics/{name}")
    page.button("Export").click()
    page.dialog.get_by_label("Allow incomplete results").check()
    page.confirm("Export")
    expect(page.get_by_text(note)).to_be_visible()
    create(service, f"{name}-retry")
    page.visit("topics")
    page.visit(f"topics/{name}")
    page.button("Send all again").click()
    page.dialog.get_by_label("To topic").fill(f"{name}-retry")
    page.dialog.get_by_label("Allow incomplete results").check()
    page.confirm("Preview")
    expect(page.get_by_text("Open transactions hide the last 3 offsets.")).to_be_visible()
    commit = threading.Timer(1, producer.commit_transaction, [30])  # while the export waits
    commit.start()
    assert command(service, "export", "--topic", name).stderr == b"Exported 4 records.\n"
    commit.join()


@pytest.mark.quick
def test_a_span_of_time_has_exactly_its_records(service, endpoint, name):
    def seconds(records):
        return sorted(int(one["value"]) for one in records)
    create(service, name, retention_ms="-1")
    create(service, f"{name}-copy")
    write(service, name, [{"value": str(n), "timestamp": START_MS + 1000 * n}
                          for n in (1, 3, 9, 2, 0, 4, 5, 3)])
    begin, end = START_MS + 2000, START_MS + 5000
    lines = command(service, "export", "--topic", name, f"--from-time={begin}", f"--to-time={end}").stdout
    assert seconds(map(json.loads, lines.splitlines())) == [2, 3, 3, 4]
    url, span = f"{endpoint}/barnabas/v1/topics/{name}/records", f"time={begin}&end_time={end}"
    for order in ("partition", "newest", "oldest"):
        found, link = [], f"{url}/search?{span}&order={order}&limit=1"
        while link:
            answer = call("GET", link)
            found, link = found + answer["data"], answer["metadata"]["next"]
        assert seconds(found) == [2, 3, 3, 4], order
    assert call("POST", f"{url}:copy?{span}", {"to_topic": f"{name}-copy"})["records_count"] == 4


@pytest.mark.parametrize("layout", ["one"])
def test_an_export_does_not_continue_in_a_shorter_topic(new_service, name):
    service = new_service({})
    endpoint = service.endpoints[0]
    create(service, name)
    write(service, name, [{"value": "a"}] * 3)
    url = f"{endpoint}/barnabas/v1/topics/{name}/records/export?paged=true"
    with stream(f"{url}&limit=1") as response:
        cursor = response.headers["Barnabas-Cursor"]
    call("DELETE", f"{cluster_url(endpoint)}/topics/{name}")
    create(service, name)
    with pytest.raises(urllib.error.HTTPError, match="503"):
        stream(f"{url}&cursor={cursor}")


@pytest.mark.quick
def test_an_export_leaves_no_hole_where_records_were_deleted(service, endpoint, name):
    create(service, name)
    write(service, name, [{"value": "a"}] * 3)
    url = f"{endpoint}/barnabas/v1/topics/{name}/records/export?paged=true"
    with stream(f"{url}&limit=1") as response:
        url += f"&cursor={response.headers['Barnabas-Cursor']}"
    admin = AdminClient(service.of_librdkafka())
    admin.delete_records([place := TopicPartition(name, 0, 2)])[place].result()
    assert "offsets 1 to 1 of" in str(ask("GET", url))
    with stream(f"{url}&allow_incomplete=true") as response:
        assert len(response.readlines()) == 1


def test_only_hidden_offsets_within_the_range_count(service, endpoint, name):
    def hidden(**seconds):
        query = "&".join(f"{key}={START_MS + 1000 * value}" for key, value in seconds.items())
        url = f"{endpoint}/barnabas/v1/topics/{name}/records:copy?allow_incomplete=true"
        return call("POST", f"{url}&{query}",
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
    assert [hidden(time=second) for second in (0, 3, 9)] == [3, 2, 0]
    assert hidden(time=3, end_time=4) == 2  # a later offset can have an earlier timestamp
    producer.abort_transaction(30)


@pytest.mark.quick
def test_a_filter_fails_at_a_record_that_it_cannot_read(service, endpoint, name):
    create(service, name)
    search = f"{endpoint}/barnabas/v1/topics/{name}/records/search?where=id=7"
    write(service, name, [{"value": '{"id": 7}'}, {"value": "text"}])
    assert not call("GET", search)["decoding_error"]
    write(service, name, [{"value": '{"id": 7, "size": 1e400}'}])
    assert ask("GET", search)[0] == 400
    assert "begins like JSON" in call("GET", f"{search}&allow_incomplete=true")["decoding_error"]
    live = f"{endpoint}/barnabas/v1/topics/{name}/records/live?where=id=7&tail=9"
    for more, event in (("", b"event: failure"), ("&allow_incomplete=true", b"event: records")):
        with stream(live + more) as response:
            first = b"".join(response.readline() for _ in range(4))
        assert event in first and b"begins like JSON" in first
    write(service, name, [{"value": b"\0\0\0\0\2ab", "headers": [("reason", "poison")]}])
    for words, code in ((("--where", "id=7"), 1), (("--text", "word"), 1),
                        (("--where", "id=7", "--allow-incomplete"), 0),
                        (("--where", "$headers.reason='poison'"), 0)):
        assert command(service, "export", "--topic", name, *words).returncode == code, words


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
def test_a_key_is_not_placed_if_no_hash_fits(service, endpoint, name):
    create(service, name, 6)
    write(service, name, [{"key": str(n), "partition": 0} for n in range(30)])
    refused = command(service, "import", "--topic", name, stdin=b'{"key":"1"}')
    assert refused.returncode == 1 and b"--key-hash" in refused.stderr
    url = f"{cluster_url(endpoint)}/topics/{name}/records?key_hash=auto"
    assert ask("POST", url, {"key": {"data": 1}})[0] == 400
    call("POST", url, {"value": {"data": 1}})
    assert len(contents(service, name, 6)) == 31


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
def test_records_that_retention_would_delete_are_refused(service, endpoint, page, name, tmp_path):
    def run(topic, *options):
        return command(service, "import", "--topic", topic, "--input", old, *options)
    old = tmp_path / "old"
    old.write_text('{"key":"k"}\n' * 5000 + '{"key":"k","timestamp":1000}')
    create(service, name, retention_ms="60000")
    create(service, f"{name}-table", retention_ms="60000", cleanup_policy="compact")
    refused = run(name)
    assert refused.returncode == 1 and b"older than retention.ms=60000" in refused.stderr
    assert run(f"{name}-table").returncode == 0
    copy = f"{endpoint}/barnabas/v1/topics/{name}-table/records:copy?end_time=2000"
    assert ask("POST", copy, {"to_topic": name, "keep_timestamps": True})[0] == 400
    assert contents(service, name, 1) == []
    for option in ("--new-timestamps", "--allow-expired"):
        assert run(name, option, "--dry-run").returncode == 0
    page.visit(f"topics/{name}")
    page.button("Import").click()
    page.dialog.get_by_label("File").set_input_files(old)
    page.confirm("Preview")
    expect(page.dialog.get_by_role("alert")).to_contain_text("older than retention.ms=60000")
    page.dialog.get_by_label("Allow expired records").check()
    page.confirm("Preview")
    expect(page.get_by_text("The preview found 5,001 records")).to_be_visible()
