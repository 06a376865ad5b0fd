"""Changes of the nodes and of a replication factor."""
import pytest
from playwright.sync_api import expect

from console.stage import SMALL, create, stat, write

SETTINGS = {**SMALL, "replica.fetch.max.bytes": 20_000}
pytestmark = pytest.mark.parametrize("layout", ["three"], scope="module")


@pytest.mark.quick
def test_a_change_is_previewed_started_throttled_and_canceled(service, page, name):
    create(service, name, 1, 1, min_insync_replicas="1")
    write(service, name, [{"value": "v" * 100_000}] * 80)
    page.visit(f"topics/{name}/partitions")
    page.button("Set replicas").click()
    page.dialog.get_by_label("Throttle in MiB/s").fill("0.01")
    for factor in ("3", "2"):  # other input needs another preview
        page.dialog.get_by_label("Replicas of each partition").fill(factor)
        page.confirm("Preview")
        expect(page.rows("moves")).to_contain_text(f"{name}-0")
    page.confirm("Start")
    expect(page.rows("changes")).to_contain_text(f"{name} to 2")

    page.visit("")
    page.button("Set throttle").click()
    page.dialog.get_by_label("Throttle in MiB/s").fill("0.03125")
    page.confirm("Save")
    expect(page.rows("changes")).to_contain_text("32.0 KiB/s")
    page.button("Cancel changes").click()
    page.confirm("Cancel changes")
    expect(page.rows("changes")).to_have_count(0)
    page.visit(f"topics/{name}/partitions")
    expect(stat(page, "Replicas")).to_have_text("1")


def test_the_overview_previews_a_rebalance_and_explains_a_refused_removal(service, page, name):
    create(service, name, 1, 3)
    expect(page.rows("nodes")).to_have_count(3)
    page.button("Rebalance").click()
    page.confirm("Preview")
    expect(page.dialog).to_contain_text("The plan has")
    page.confirm("Cancel")
    page.button("Remove node 3").click()
    page.confirm("Preview")
    expect(page.dialog.get_by_role("alert")).to_contain_text("only 2 brokers")
