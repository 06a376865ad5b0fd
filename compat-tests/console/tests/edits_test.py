"""Sending a record again changes only what was edited."""
import pytest
from playwright.sync_api import expect

from console.stage import SMALL, contents, create, problem, standalone, values, write
from registry.stage import Registry, framed, read, record_type, register

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")
only_nodes = pytest.mark.parametrize("layout", ["one", "three"], scope="module")


def send_again(page, name):
    page.visit(f"topics/{name}?start=oldest")
    page.rows("records").first.click()
    page.button("Send again").click()


def send(page):
    page.confirm("Send")
    expect(page.get_by_role("dialog")).to_have_count(0)


@pytest.mark.quick
def test_bytes_headers_and_line_ends_survive_an_edit(service, page, name):
    create(service, name)
    headers = [("tries", b"\0\0\0\5"), ("a: b", b" c = d "), ("none", None), ("lines", b"a\r\nb")]
    write(service, name, [{"key": b"\xfe", "value": "one\r\ntwo\nthree\r\n", "headers": headers}])
    send_again(page, name)
    tries = page.dialog.get_by_label("Header value").first
    expect(tries).to_have_value("00 00 00 05")
    tries.fill("00 00 00 06")
    page.dialog.get_by_label("Value", exact=True).fill("one\nnew\ntwo\nthree\n")
    send(page)
    assert contents(service, name)[1][3:] == (
        b"\xfe", b"one\r\nnew\r\ntwo\nthree\r\n", [("tries", b"\0\0\0\6"), *headers[1:]])


def test_json_is_checked_and_another_key_type_gives_up_the_partition(service, page, name):
    create(service, name, 3)
    write(service, name, [{"key": "7", "value": '{"a": 1}', "partition": 2}])
    send_again(page, name)
    page.dialog.get_by_label("Value", exact=True).fill('{"a": 1')
    page.confirm("Send")
    expect(problem(page)).to_have_text("The value is not valid JSON.")
    expect(page.dialog.get_by_label("Partition", exact=True)).to_have_value("2")
    page.dialog.get_by_label("Key type").select_option("Long")
    expect(page.dialog.get_by_label("Partition", exact=True)).to_have_value("")


@pytest.fixture
def registry(service, tmp_path):
    with Registry(tmp_path / "registry", service) as running:
        yield running


@pytest.fixture
def schema_page(service, registry, open_tab):
    """A console whose registry is a process of its own."""
    with standalone(service, "--schema-registry", registry.url) as url:
        yield open_tab(url.removesuffix("/console/"))


@only_nodes
def test_plain_json_is_encoded_and_a_filter_sees_fields_in_every_format(service, registry, schema_page, name):
    page, target = schema_page, f"{name}-avro"
    schema_id = register(registry.url, f"{target}-value", record_type("Order", total="int"))
    for topic in (name, target):
        create(service, topic)
    write(service, name, [{"key": "k", "value": '{"total": 8}'}])
    send_again(page, name)
    page.dialog.get_by_label("Topic", exact=True).fill(target)
    page.confirm("Send")
    expect(problem(page)).to_contain_text("Check the record, and send it again.")
    expect(page.get_by_text("The topic has a schema for its values.")).to_be_visible()
    page.dialog.get_by_label("Value type").select_option("Schema")
    send(page)
    assert read(service, target) == [(b"k", framed(schema_id, b"\x10"))]

    for shown in ("hex", "json"):
        page.visit(f"topics/{target}?where=total=8&format={shown}")
        expect(values(page)).to_have_count(1)


@only_nodes
def test_a_message_of_a_protobuf_file_can_be_chosen(service, registry, schema_page, name):
    page = schema_page
    schema_id = register(registry.url, f"{name}-value", """syntax = "proto3"; package shop;
        message Item { string sku = 1; } message Order { int32 id = 1; }""", schemaType="PROTOBUF")
    create(service, name)
    page.visit(f"topics/{name}")
    page.button("Write record").click()
    page.dialog.get_by_label("Value message").select_option("Order")
    page.dialog.get_by_label("Value", exact=True).fill('{"id": 1}')
    send(page)
    assert read(service, name) == [(None, framed(schema_id, b"\x02\x02\x08\x01"))]


@only_nodes
def test_nothing_is_written_while_the_registry_hangs(service, registry, schema_page, name):
    page = schema_page
    register(registry.url, f"{name}-value", record_type("Order", total="int"))
    create(service, name)
    page.visit(f"topics/{name}")
    registry.pause()
    try:
        page.button("Write record").click()
        page.dialog.get_by_label("Value", exact=True).fill('{"total": 8}')
        page.confirm("Send")
        expect(problem(page)).to_contain_text("Nothing was written.", timeout=60_000)
        expect(problem(page)).to_contain_text("registry")
    finally:
        registry.resume()
    assert read(service, name) == []
