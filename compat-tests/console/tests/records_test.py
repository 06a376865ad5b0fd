"""The records of a topic in the browser."""
import csv
import json
import re

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from playwright.sync_api import expect

from console.stage import SMALL, create, exported, values, write

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")
START_MS = 1_893_456_000_000 - 4 * 365 * 86_400_000  # 2026-01-02T00:00:00Z
MARKUP = '<img src=x onerror="alert(1)"><b>bold</b>'


@pytest.mark.quick
def test_pages_have_each_record_once_and_jump_to_a_time_or_an_offset(service, page, name):
    create(service, name, 3, retention_ms="-1")
    write(service, name, [{"value": f"v{n}", "partition": n * n % 7 % 3, "timestamp": START_MS + n * 1000}
                          for n in range(120)])
    page.visit(f"topics/{name}")
    for shown in (50, 100):
        expect(values(page)).to_have_count(shown)
        page.button("Load older records").click()
    expect(values(page)).to_have_text([f"v{n}" for n in reversed(range(120))])
    expect(page.button("Load older records")).to_be_hidden()

    page.get_by_label("Start").select_option("From time")
    page.get_by_label("Time", exact=True).fill("2026-01-02T00:01")
    page.button("Apply").click()
    expect(values(page)).to_have_text([f"v{n}" for n in range(60, 110)])
    page.reload()
    page.button("Load newer records").click()
    expect(values(page)).to_have_text([f"v{n}" for n in range(60, 120)])

    page.get_by_label("Start").select_option("From offset")
    page.get_by_label("Partition", exact=True).select_option("2")
    page.get_by_label("Offset", exact=True).fill("3")
    page.keyboard.press("Enter")
    expect(values(page)).to_have_text([f"v{n}" for n in range(120) if n * n % 7 % 3 == 2][3:])


def test_a_page_of_large_records_is_complete(service, page, name):
    create(service, name, 2)
    write(service, name, [{"key": str(n), "value": "x" * 400_000, "partition": n % 2} for n in range(8)])
    page.visit(f"topics/{name}")
    expect(values(page)).to_have_count(8)
    page.rows("records").first.click()
    expect(page.get_by_text("An export has all")).to_be_visible()
    lines = exported(page, "jsonl").splitlines()
    assert [len(json.loads(line)["value"]) for line in lines] == [400_000] * 8


@pytest.mark.quick
def test_numbers_keep_their_digits_and_markup_stays_text(service, page, name):
    document = '{"id":9223372036854775807,"price":1.10,"e":[],"s":"a\\"b,1234567890123456789"}'
    create(service, name)
    write(service, name, [{"key": "=1+1", "value": document}, {"value": b"\x00\xff\x10"},
                          {"key": MARKUP, "value": MARKUP, "headers": [(MARKUP, MARKUP)]}])
    page.visit(f"topics/{name}")
    expect(values(page)).to_have_text([MARKUP, "00 ff 10", document])
    page.rows("records").first.click()
    detail = page.get_by_role("complementary", name="Record")
    expect(detail.locator("pre, dt, dd")).to_have_text([MARKUP] * 4)
    expect(page.locator("main img, main b")).to_have_count(0)
    page.rows("records").last.click()
    assert detail.locator("pre").last.text_content() == (
        '{\n  "id": 9223372036854775807,\n  "price": 1.10,\n  "e": [],\n'
        '  "s": "a\\"b,1234567890123456789"\n}')
    page.get_by_label("Key format").select_option("hex")
    expect(detail.locator("pre").first).to_have_text(re.compile(r"00000  3d 31 2b 31 +=1\+1"))

    lines = [json.loads(line) for line in exported(page, "jsonl").splitlines()]
    assert [(one["offset"], one["value"], one["value_format"]) for one in lines[::2]] == [
        (0, document, "text"), (2, MARKUP, "text")]
    assert (lines[1]["key"], lines[1]["value"], lines[1]["value_format"]) == (None, "AP8Q", "base64")
    rows = list(csv.DictReader(exported(page, "csv").splitlines()))
    assert [(row["key"], row["value"]) for row in rows] == [
        ("'=1+1", document), ("", "AP8Q"), (MARKUP, MARKUP)]


@pytest.mark.quick
def test_no_separator_makes_a_formula_of_an_export(service, page, name):
    create(service, name)
    texts = ["a;=1+1;b", "a\t@x", "a| +1", "a\n-1+1", 'a;"=1', "a,=1", "a;b=1"]
    write(service, name, [{"value": text, "headers": [("h", text)]} for text in texts])
    page.visit(f"topics/{name}")
    lines = exported(page, "csv").splitlines(keepends=True)
    for separator in ",;\t|":
        cells = [cell for row in csv.reader(lines, delimiter=separator) for cell in row]
        assert not [cell for cell in cells if re.match(r"\s*[=+@-]", cell)], separator
    assert [row["value"] for row in csv.DictReader(lines)][-2:] == texts[-2:]


def test_a_search_shows_its_progress_and_can_be_stopped(service, page, name):
    create(service, name, 2)
    write(service, name, [{"key": "needle", "value": "first", "partition": 0},
                          *({"value": "x" * 500_000, "partition": 0} for _ in range(80)),
                          {"value": "a NEEDLE", "partition": 1},
                          {"value": "last", "headers": [("h", "needle")], "partition": 1}])
    page.visit(f"topics/{name}?partition=1")
    page.get_by_label("Partition", exact=True).select_option("All partitions")
    held = []
    page.route("**/search?*cursor=*", lambda route: held.extend([route]), times=1)
    page.get_by_label("Search records").fill("needle")
    page.keyboard.press("Enter")
    expect(page.get_by_text(re.compile(r"2 matches in \d+ of 83 offsets"))).to_be_visible()
    page.button("Stop").click()
    held[0].continue_()
    expect(page.get_by_text("The rest is not searched yet")).to_be_visible()
    page.button("Continue the search").click()
    expect(page.get_by_text("3 matches in 83 of 83 offsets")).to_be_visible()
    page.get_by_label("Search in").select_option("In headers")
    expect(values(page)).to_have_text(["last"])
    page.get_by_label("Search records").fill("absent")
    page.keyboard.press("Enter")
    expect(page.get_by_text("No record matches")).to_be_visible()


def test_following_shows_new_records_and_says_what_it_leaves_out(service, page, name):
    create(service, name)
    page.visit(f"topics/{name}")
    page.button("Follow live").click()
    expect(page.get_by_text("Waiting for records")).to_be_visible()
    write(service, name, [{"value": "one"}])
    expect(values(page)).to_have_text(["one"])
    write(service, name, [{"value": str(n)} for n in range(3000)])
    expect(page.get_by_text(re.compile(r"3,001 records received.*were left out"))).to_be_visible()
    expect(values(page)).to_have_text([str(n) for n in range(2999, 2949, -1)])
    page.button("Follow live").click()
    expect(page.get_by_text("Paused with 50 records")).to_be_visible()


def test_a_record_is_written_and_sent_again_with_the_same_bytes(service, page, name):
    headers = [("bin", b"\x00\xff"), ("none", None), ("a=b", b"line\nbreak")]
    create(service, name)
    write(service, name, [{"key": b"\xfe\x01", "value": "\ufeffa\r\nb", "headers": headers}])
    page.visit(f"topics/{name}?start=offset&at=0&partition=0&open=1")
    assert page.locator(".headers dd").last.inner_text().strip() == "line\nbreak"
    page.button("Send again").click()
    page.confirm("Send")
    expect(page.get_by_text("at offset 1.")).to_be_visible()
    page.button("Write record").click()
    page.dialog.get_by_label("Value", exact=True).fill('{"n": 12345678901234567890')
    page.dialog.get_by_label("Value type").select_option("JSON")
    page.confirm("Send")
    expect(page.dialog.get_by_role("alert")).to_have_text("The value is not valid JSON.")
    page.dialog.get_by_label("Value", exact=True).fill('{"n": 12345678901234567890}')
    for header, text in (("trace", "a=1"), ("stack", "a\nb")):
        page.button("Add header").click()
        page.dialog.get_by_label("Header name").last.fill(header)
        page.dialog.get_by_label("Header value").last.fill(text)
    page.confirm("Send")
    expect(page.get_by_text("at offset 2.")).to_be_visible()

    consumer = Consumer(service.of_librdkafka(group_id=name))
    consumer.assign([TopicPartition(name, 0, 0)])
    first, again, new = ((one.key(), one.value(), one.headers()) for one in consumer.consume(3, 30))
    consumer.close()
    assert again == first
    assert new == (None, b'{"n": 12345678901234567890}', [("trace", b"a=1"), ("stack", b"a\nb")])


def test_aborted_records_are_marked(service, page, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(60)
    for value, end in (("kept", producer.commit_transaction), ("dropped", producer.abort_transaction),
                       ("last", producer.commit_transaction), ("open", lambda _: None)):
        producer.begin_transaction()
        producer.produce(name, value)
        assert producer.flush(30) == 0
        end(30)
    page.visit(f"topics/{name}")
    expect(values(page)).to_have_text(["last", "Aborteddropped", "kept"])
    page.get_by_label("Hide aborted").check()
    expect(values(page)).to_have_text(["last", "kept"])

    page.get_by_role("link", name="Show open transactions").click()
    page.button(f"Abort {name}").click()
    page.confirm("Abort transaction")
    expect(page.get_by_text("No open transactions")).to_be_visible()
