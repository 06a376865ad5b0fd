"""The table, the count, the live view, an export and a copy have one selection."""
import json

import pytest
from playwright.sync_api import expect

from console.stage import SMALL, contents, create, exported, values, write
from harness.rest import call, cluster_url, own_url

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")
START_MS = 1_767_312_000_000  # 2026-01-02T00:00:00Z


def assert_selected(service, page, name, wanted):
    """An export and a copy have these values, and so has the table."""
    lines = exported(page, "jsonl").splitlines()
    assert sorted(json.loads(line)["value"] for line in lines) == sorted(wanted)
    create(service, f"{name}-copy")
    page.button("Send all again").click()
    page.dialog.get_by_label("To topic").fill(f"{name}-copy")
    page.confirm("Preview")
    page.confirm(f"Send {len(wanted)} records")
    expect(page.get_by_text(f"Sent {len(wanted)} records.")).to_be_visible()
    assert sorted(one[4].decode() for one in contents(service, f"{name}-copy")) == sorted(wanted)
    assert sorted(values(page).all_text_contents()) == sorted(wanted)


@pytest.mark.quick
def test_an_offset_and_a_typed_filter_apply_to_all_partitions(service, page, name):
    create(service, name, 3)
    texts = [f"{'hit' if n % 2 else 'miss'} {n}" for n in range(60)]
    write(service, name, [{"value": text, "partition": n % 3} for n, text in enumerate(texts)])
    page.visit(f"topics/{name}")
    page.get_by_label("Start").select_option("From offset")
    page.get_by_label("Offset", exact=True).fill("8")
    page.get_by_label("Search records").fill("hit")
    assert_selected(service, page, name, [text for text in texts[24:] if "hit" in text])


def test_a_span_has_only_the_records_within_it_in_the_shown_zone(service, open_tab, endpoint, name):
    create(service, name, 2, retention_ms="-1")
    minutes = [n * 7 % 60 for n in range(60)]
    write(service, name, [{"value": str(minute), "partition": n % 2, "timestamp": START_MS + minute * 60_000}
                          for n, minute in enumerate(minutes)])
    page = open_tab(endpoint, timezone_id="Asia/Tokyo")
    page.visit(f"topics/{name}")
    page.get_by_label("Start").select_option("From time")
    expect(page.locator("form").get_by_text("Asia/Tokyo")).to_be_visible()
    page.get_by_label("Time", exact=True).fill("2026-01-02T09:20")
    page.get_by_label("Before").fill("2026-01-02T09:40")
    assert_selected(service, page, name, [str(minute) for minute in range(20, 40)])

    for condition, count in (('>= "2026-01-02 09:57:00.000"', 3), ('>= "2026-01-02"', 60)):
        page.visit(f"topics/{name}?where=$timestamp {condition}")
        expect(values(page)).to_have_count(count)


def test_a_count_runs_to_its_end(service, page, name):
    create(service, name, 3)
    write(service, name, [{"value": f'{{"n":{n}}}'} for n in range(30_000)])
    page.visit(f"topics/{name}?where=n >= 17655")
    expect(page.get_by_text("12,345 matches in all.")).to_be_visible()


def test_following_applies_a_typed_filter_and_ends_at_the_newest_records(service, endpoint, page, name):
    create(service, name)
    page.visit(f"topics/{name}")
    page.get_by_label("Search records").fill("hit")
    page.button("Follow live").click()
    expect(page.get_by_text("Waiting for records")).to_be_visible()
    write(service, name, [{"value": "miss"}, {"value": "hit"}])
    expect(values(page)).to_have_text(["hit"])
    write(service, name, [{"value": f"hit {n}"} for n in range(80_000)])
    expect(values(page)).to_have_text([f"hit {n}" for n in range(79_999, 79_949, -1)])

    call("DELETE", f"{cluster_url(endpoint)}/topics/{name}")
    create(service, name)
    expect(page.get_by_text("Waiting for records")).to_be_visible()
    write(service, name, [{"value": "hit again"}])
    expect(values(page)).to_have_text(["hit again"])


def test_the_link_to_a_deleted_record_opens_no_other(service, endpoint, page, name):
    create(service, name)
    write(service, name, [{"value": "deleted"}])
    call("DELETE", f"{own_url(endpoint)}/topics/{name}/records")
    write(service, name, [{"value": "another"}])
    page.visit(f"topics/{name}?start=offset&at=0&partition=0&open=1")
    expect(page.get_by_text("The record at offset 0 no longer exists.")).to_be_visible()
    expect(page.get_by_role("complementary", name="Record")).to_be_hidden()
