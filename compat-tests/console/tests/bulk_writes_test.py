"""An import or a copy can be finished after any failure, and has each record once."""
import json
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, TopicPartition
from playwright.sync_api import expect

from console.stage import SMALL, command, contents, create, lose_answers, problem, write
from harness.broker import PROGRAM
from harness.waiting import wait

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")
COUNT = 25_000


def numbered(count=COUNT):
    return [{"key": f"k{n}", "value": f"{n:0100}"} for n in range(count)]


def as_lines(records):
    return "".join(f"{json.dumps(one)}\n" for one in records).encode()


def preview(page, name, lines):
    page.visit(f"topics/{name}")
    page.button("Import").click()
    page.dialog.get_by_label("File").set_input_files({"name": "a.jsonl", "mimeType": "", "buffer": lines})
    page.confirm("Preview")


def assert_once(service, name, records):
    """Each partition also has the order of the file."""
    stored = contents(service, name, 3)
    assert sorted(one[4].decode() for one in stored) == [one["value"] for one in records]
    assert stored == sorted(stored, key=lambda one: (one[0], one[4]))


def test_the_preview_names_the_lines_that_the_topic_refuses(service, page, name):
    create(service, name, 3, cleanup_policy="compact", max_message_bytes="20000")
    records = numbered()
    records[7]["key"] = None
    records[11_999]["value"] *= 300
    records[24_000]["timestamp"] = int(time.time() + 86_400) * 1000
    preview(page, name, as_lines(records))
    expect(page.dialog.locator("pre")).to_have_text(
        re.compile(r"Line 8: .*no key.*Line 12000: .*max.message.bytes.*Line 24001: .*future", re.DOTALL))
    assert contents(service, name, 3) == []
    page.confirm("Skip 3 and import 24,997 records")
    expect(page.get_by_text("Imported 24,997 records.")).to_be_visible()
    assert_once(service, name, [one for n, one in enumerate(records) if n not in (7, 11_999, 24_000)])


def test_lost_answers_duplicate_nothing(service, page, name):
    create(service, name, 3, max_message_bytes="5000")  # more batches than a broker remembers
    preview(page, name, as_lines(numbered()))
    lose_answers(page, "records:import", 3)
    page.confirm("Import 25,000 records")
    expect(problem(page)).to_contain_text("Continuing writes the rest once.")
    page.confirm("Continue")
    expect(page.get_by_text("Imported 25,000 records.")).to_be_visible()
    assert_once(service, name, numbered())


def test_a_new_rule_of_the_topic_gives_a_copy_a_new_preview_of_its_rest(service, page, name):
    records = numbered(6000)
    for topic in (name, f"{name}-copy"):
        create(service, topic, 3)
    write(service, name, [*records[:5000], {"value": "no key"}, *records[5000:]], partitioner="murmur2")
    page.visit(f"topics/{name}")
    page.button("Send all again").click()
    page.dialog.get_by_label("To topic").fill(f"{name}-copy")
    page.confirm("Preview")
    expect(page.get_by_text("The preview found 6,001 records")).to_be_visible()
    service.tool("configs", "--alter", "--topic", f"{name}-copy", "--add-config", "cleanup.policy=compact")
    for _ in service.addresses:
        wait("it compacts",
             lambda: "compact" in service.tool("configs", "--describe", "--topic", f"{name}-copy"))
    page.confirm("Send 6,001 records")
    expect(problem(page)).to_contain_text("This is a new preview.")
    expect(page.dialog.locator("pre")).to_contain_text("has no key")
    rest = 6000 - len(contents(service, f"{name}-copy", 3))
    lose_answers(page, "records:copy")
    page.confirm(f"Skip 1 and send {rest:,} records")
    expect(page.get_by_text("Sent 6,000 records.")).to_be_visible()
    assert_once(service, f"{name}-copy", records)


def test_keys_of_another_number_of_partitions_go_to_their_own(service, name):
    for topic, partitions in ((name, 1), (f"{name}-copy", 3), (f"{name}-direct", 3)):
        create(service, topic, partitions)
    write(service, name, numbered(300))
    write(service, f"{name}-direct", numbered(300), partitioner="murmur2")
    lines = command(service, "export", "--topic", name).stdout
    assert command(service, "import", "--topic", f"{name}-copy", stdin=lines).returncode == 0
    copied, direct = ({one[3]: one[0] for one in contents(service, f"{name}-{end}", 3)}
                      for end in ("copy", "direct"))
    assert copied == direct


@pytest.mark.quick
def test_the_command_says_how_to_write_the_rest(service, name):
    create(service, name, 3, cleanup_policy="compact")
    records = numbered()
    records[20_000]["key"] = None
    lines = as_lines(records)
    stopped = command(service, "import", "--topic", name, stdin=lines)
    said = stopped.stderr.decode()
    assert stopped.returncode == 1 and "Line 20001: " in said, said
    assert f" {len(contents(service, name, 3))} records" in said
    place = re.search(r"--continue (\S+\w)", said)[1]
    done = command(service, "import", "--topic", name, "--skip-refused", "--continue", place, stdin=lines)
    assert done.returncode == 0, done.stderr
    assert_once(service, name, records[:20_000] + records[20_001:])


def test_an_interrupted_command_names_what_it_has_skipped_and_where_to_go_on(service, name):
    create(service, name, 3)
    records = numbered()
    lines = b'{"valu":1}\n{"partition":7}\n' + as_lines(records)
    login = ["--command-config", service.client_file()] if service.security else []
    words = ["--topic", name, "--skip-refused"]
    with subprocess.Popen([PROGRAM, "import", "--bootstrap-server", service.address, *login, *words],
                          stdin=subprocess.PIPE, stderr=subprocess.PIPE) as child:
        child.stdin.write(lines[:-1000])
        child.stdin.flush()
        wait("it has begun", lambda: contents(service, name, 3))
        child.send_signal(signal.SIGINT)
        said = child.stderr.read().decode()
    assert child.returncode == 1 and "Line 1: Unrecognized" in said and "Line 2: " in said, said
    done = command(service, "import", *words, "--continue", said.split()[-1], stdin=lines)
    assert done.returncode == 0, done.stderr
    assert_once(service, name, records)


def test_a_lost_answer_for_old_records_is_not_repeated_unasked(service, page, name):
    create(service, name, 3, retention_ms="-1")
    records = [{**one, "timestamp": 1_000_000} for one in numbered(10)]
    preview(page, name, as_lines(records))
    lose_answers(page, "records:import")
    page.confirm("Import 10 records")
    expect(problem(page)).to_contain_text("Continuing can duplicate records.")
    assert_once(service, name, records)


@pytest.mark.parametrize("layout", ["three"], scope="module")
def test_an_import_outlasts_the_death_of_a_leader(new_service, open_tab, name):
    service = new_service(SMALL)
    create(service, name, 3, 3)
    page = open_tab(service.endpoints[2])
    records = numbered(100_000)
    preview(page, name, as_lines(records))
    consumer = Consumer(service.of_librdkafka(group_id=name))

    def kill_midway():
        wait("it has begun", lambda: consumer.get_watermark_offsets(TopicPartition(name, 0), 30)[1], pause=0)
        service.brokers.pop(0).kill()
    with ThreadPoolExecutor() as pool:
        killed = pool.submit(kill_midway)
        page.confirm("Import 100,000 records")
        killed.result()
    consumer.close()
    service.addresses.pop(0)
    done = page.get_by_text("Imported 100,000 records.")
    for _ in range(5):
        expect(done.or_(problem(page).filter(has_text="Continuing"))).to_be_visible(timeout=60_000)
        if done.is_visible():
            break
        page.confirm("Continue")
    assert_once(service, name, records)
