"""The history of the backup and restores, in the console and over HTTP."""
import json
import re
import time
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from playwright.sync_api import expect

from console.stage import SMALL, create, standalone, write
from guards.doors import OWNER, Caller, Vault, login
from harness.layouts import running
from harness.rest import ask, call, cluster_url
from harness.waiting import wait
from tiered.stores import Folder, tiering

BACKUP, RESTORES = "/barnabas/v1/backup", "/barnabas/v1/backup/restores"


def with_backup(folder):
    return {**tiering(), **Folder(folder / "store").settings, "barnabas.backup.interval.ms": 200}


@pytest.fixture
def service(tmp_path):
    with running("one", tmp_path / "one", {**SMALL, **with_backup(tmp_path)}) as made:
        yield made


def backed_up(endpoint, topic, offsets):
    """Waits for a point in which the topic has so many offsets, and returns its time."""
    times = []

    def has_it():
        backup = call("GET", endpoint + BACKUP)
        times.append(backup["time"])
        return (topic, offsets) in [(one["topic_name"], one["offsets_count"]) for one in backup["topics"]]
    wait("the backup has the records", has_it)
    return times[-1]


def delete(endpoint, topic):
    call("DELETE", f"{cluster_url(endpoint)}/topics/{topic}")
    wait("the backup knows of the deletion", lambda: topic in [
        one["topic_name"] for one in call("GET", endpoint + BACKUP)["deleted_topics"]])


def ended(caller, body):
    url = f"{RESTORES}/{caller.call('POST', RESTORES, body)['restore_id']}"
    wait("the restore ends", lambda: caller.call("GET", url)["state"] != "RUNNING", 60)
    return caller.call("GET", url)


@pytest.mark.quick
def test_a_deleted_topic_is_restored(service, open_tab):
    endpoint = service.endpoints[0]
    create(service, "orders")
    write(service, "orders", [{"value": "first"}, {"value": "second"}])
    backed_up(endpoint, "orders", 2)
    delete(endpoint, "orders")
    page = open_tab(endpoint)
    page.visit("backup")
    page.rows("deleted").get_by_role("button", name="Restore orders").click()
    expect(page.dialog.get_by_label("Restore as")).to_have_value("orders")
    page.confirm("Preview")
    expect(page.dialog.get_by_role("button", name="Restore", exact=True)).to_be_visible()
    expect(page.dialog.locator("pre")).to_contain_text("orders")
    assert ask("GET", f"{cluster_url(endpoint)}/topics/orders")[0] == 404
    page.confirm("Restore")
    card = page.get_by_role("article", name="Restore of orders")
    expect(card.locator(".badge")).to_have_text("Done")
    expect(card.locator("pre")).to_contain_text(re.compile("retention", re.IGNORECASE))
    card.get_by_role("link", name="orders").click()
    expect(page.rows("records")).to_have_count(2)


def test_the_previewed_point_is_restored_beside_the_living_topic(service, open_tab):
    endpoint = service.endpoints[0]
    create(service, "orders")
    write(service, "orders", [{"value": "right"}])
    good = datetime.fromisoformat(backed_up(endpoint, "orders", 1))
    time.sleep(1)  # the page chooses whole seconds
    write(service, "orders", [{"value": "wrong"}])
    backed_up(endpoint, "orders", 2)
    page = open_tab(endpoint, timezone_id="Asia/Tokyo")
    page.visit("backup?filter=orders")
    offsets = page.rows("topics").locator("[data-label=Offsets]")
    expect(offsets).to_have_text("2")
    expect(page.locator("form.toolbar")).to_contain_text("Asia/Tokyo")
    local = good.astimezone(ZoneInfo("Asia/Tokyo")).strftime("%Y-%m-%dT%H:%M:%S")
    page.get_by_label("Time", exact=True).fill(local.removesuffix(":00"))
    page.button("Show").click()
    expect(offsets).to_have_text("1")

    page.button("Newest").click()
    expect(offsets).to_have_text("2")
    page.button("Restore orders").click()
    expect(page.dialog.get_by_label("Restore as")).to_have_value("orders-restored")
    for name in ("other", "copy"):  # another name needs another preview
        page.dialog.get_by_label("Restore as").fill(name)
        page.confirm("Preview")
        expect(page.dialog.get_by_role("button", name="Restore", exact=True)).to_be_visible()
    write(service, "orders", [{"value": "after the preview"}])
    backed_up(endpoint, "orders", 3)
    page.confirm("Restore")
    expect(page.get_by_role("article", name="Restore of copy").locator(".badge")).to_have_text("Done")
    page.visit("topics/copy")
    expect(page.rows("records")).to_have_count(2)


def test_problems_are_shown_as_a_failure_and_as_text(service, open_tab):
    endpoint = service.endpoints[0]
    create(service, "orders")
    write(service, "orders", [{"value": "x"}])
    backed_up(endpoint, "orders", 1)
    page = open_tab(endpoint)
    page.visit("backup")
    page.button("Restore orders").click()
    page.dialog.get_by_label("Restore as").fill("orders")
    page.confirm("Preview")
    expect(page.dialog).to_contain_text("The cluster has another topic with the name orders.")
    page.confirm("Cancel")
    assert ended(Caller(endpoint, OWNER), {"topic": "<b>x</b>"})["state"] == "FAILED"
    card = page.get_by_role("article", name="Restore of <b>x</b>")
    expect(card.locator(".badge")).to_have_text("Failed")
    expect(card.locator(".notice.bad")).to_contain_text("<b>x</b>")


def test_the_points_are_thinned_out_and_each_time_selects_its_point(service):
    endpoint = service.endpoints[0]
    create(service, "orders")
    times = []
    for count in range(1, 8):
        write(service, "orders", [{"value": "x"}])
        times.append(backed_up(endpoint, "orders", count))
    every = [one["time"] for one in call("GET", f"{endpoint}{BACKUP}?limit=10000")["points"]]
    few = call("GET", f"{endpoint}{BACKUP}?limit=2&at={times[3]}")
    place = every.index(times[3])
    assert few["time"] == times[3] and few["points_count"] >= len(every)
    assert [one["time"] for one in few["points"]][:-1] == [every[0], *every[place - 1:place + 2]]
    assert [one["offsets_count"] for one in few["topics"] if one["topic_name"] == "orders"] == [4]
    early = call("GET", f"{endpoint}{BACKUP}?at=1000")
    assert (early["time"], early["topics"]) == (None, [])
    for query in ("at=yesterday", "at=2026-01-31T12:00:00", "limit=1"):
        assert ask("GET", f"{endpoint}{BACKUP}?{query}")[0] == 400, query
    for body in ({}, {"topic": ""}, {"topic": "orders", "as": ""}, {"topic": "orders", "at": "noon"}):
        assert ask("POST", endpoint + RESTORES, body)[0] in {400, 422}, body
    assert ask("GET", f"{endpoint}{RESTORES}/1")[0] == 404


def test_a_user_restores_and_sees_only_what_the_acls_allow(tmp_path, stack):
    vault = stack.enter_context(Vault(tmp_path / "vault", with_backup(tmp_path)))
    vault.fill()
    backed_up(vault.endpoint, "hush", 1)
    delete(vault.endpoint, "hush")
    alice = Caller(vault.endpoint, login("alice"))

    def allow(operation, kind, name):
        call("POST", f"{cluster_url(vault.endpoint)}/acls", {
            "resource_type": kind, "resource_name": name, "operation": operation, "host": "*",
            "pattern_type": "LITERAL", "principal": "User:alice", "permission": "ALLOW"})

    def status(topic, name, **more):
        return alice.ask("POST", RESTORES, {"topic": topic, "as": name, **more})[0]

    assert alice.ask("GET", BACKUP)[0] == 403
    allow("DESCRIBE", "CLUSTER", "kafka-cluster")
    allow("CREATE", "TOPIC", "copy")
    backup = alice.call("GET", BACKUP)
    assert [one["topic_name"] for one in backup["topics"]] == ["own"] and not backup["deleted_topics"]
    assert status("own", "copy") == 403
    allow("ALTER", "CLUSTER", "kafka-cluster")
    allow("DESCRIBE", "TOPIC", "payroll")
    assert status("payroll", "copy") == status("hush", "copy", dry_run=True) == status("own", "other") == 403
    assert ended(alice, {"topic": "own", "as": "copy"})["problems"] == []

    hidden = ended(Caller(vault.endpoint, OWNER), {"topic": "hush"})
    assert hidden["state"] == "DONE"
    assert alice.ask("GET", f"{RESTORES}/{hidden['restore_id']}")[0] == 404
    listed = alice.call("GET", RESTORES)["data"]
    assert [one["as"] for one in listed] == ["copy"] and "hush" not in json.dumps(listed)


def test_the_page_names_the_settings_where_there_is_no_backup(tmp_path, stack, open_tab):
    service = stack.enter_context(running("one", tmp_path, SMALL))
    beside = stack.enter_context(standalone(service)).removesuffix("/console/")
    for endpoint in (service.endpoints[0], beside):
        page = open_tab(endpoint)
        page.visit("backup")
        expect(page.locator(".empty")).to_contain_text("barnabas.backup.interval.ms")
        assert ask("POST", endpoint + RESTORES, {"topic": "orders"})[0] == 501
