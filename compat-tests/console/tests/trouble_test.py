"""What is unknown or old is never shown as healthy, zero or empty."""
import re
import time

import pytest
from confluent_kafka import Consumer, Producer
from playwright.sync_api import expect

from console.stage import SMALL, commit, create, member, stat, write
from harness.rest import call, own_url
from harness.waiting import wait

SETTINGS = SMALL
on_three = pytest.mark.parametrize("layout", ["three"], scope="module")
on_nodes = pytest.mark.parametrize("layout", ["one", "three"], scope="module")


@pytest.mark.parametrize("layout", ["three", "proxy"], scope="module")
def test_the_overview_begins_with_a_lost_majority(new_service, open_tab):
    service = new_service(SMALL)
    page = open_tab(service.endpoints[0])
    expect(stat(page, "Active brokers")).to_have_text("3 of 3")
    for _ in range(2):
        service.brokers.pop().kill()
    expect(page.locator("main .notice").first).to_contain_text(re.compile("Broken.*majority"), timeout=60_000)
    active = "Unknown" if service.proxy else "1 of 3"
    expect(stat(page, "Active brokers")).to_have_text(active, timeout=60_000)
    expect(stat(page, "Size of logs")).to_have_text("Unknown")
    expect(page.get_by_role("heading", name="Quorum")).to_be_visible()
    expect(page.get_by_text("Healthy.")).to_be_hidden()


@on_three
def test_an_offline_partition_is_named(new_service, open_tab):
    service = new_service(SMALL)
    service.tool("topics", "--create", "--topic", "orders", "--replica-assignment", "1,3",
                 "--config", "min.insync.replicas=1")
    write(service, "orders", [{"value": "x", "partition": n} for n in range(2)])
    page = open_tab(service.endpoints[0])
    service.brokers.pop().kill()
    expect(page.locator("main .notice").first).to_contain_text(re.compile("Broken.*orders"), timeout=60_000)
    page.get_by_role("link", name="Broker 3").click()
    expect(page.locator("main")).to_contain_text("Broker 3 is down")
    page.visit("topics/orders")
    expect(page.locator("main")).to_contain_text(re.compile("[Pp]artition 1 .*no leader"))


@on_nodes
def test_a_figure_that_cannot_be_renewed_has_a_mark(new_service, open_tab):
    service = new_service(SMALL)
    page = open_tab(service.endpoints[0])
    page.get_by_text("Healthy.").select_text()
    service.brokers.pop().kill()
    expect(page.locator(".old").get_by_text("Healthy.")).to_be_visible(timeout=60_000)
    expect(page.get_by_text("no longer up to date").first).to_be_visible()


@on_nodes
def test_a_group_names_the_transaction_that_it_waits_for_and_a_surplus_member(service, page, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(transactional_id=f"{name}-writer"))
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(name, "open")
    assert producer.flush(30) == 0
    first = member(service, name, name, group_protocol="consumer")
    second = Consumer(service.of_librdkafka(group_id=name, group_protocol="consumer"))
    second.subscribe([name])
    page.visit(f"groups/{name}")
    expect(page.get_by_role("link", name=f"the open transaction {name}-writer")).to_be_visible()
    expect(page.get_by_text("begins at the end")).to_be_hidden()
    expect(page.rows("members").get_by_text("other members have them all")).to_be_visible()
    producer.abort_transaction(30)
    for consumer in (first, second):
        consumer.close()


@on_nodes
def test_the_catch_up_time_follows_the_slowest_partition(service, endpoint, name):
    create(service, name, 2)
    write(service, name, [{"value": "x", "partition": n % 2} for n in range(20_000)])

    def estimate_after(steps, slow):
        for step in steps:
            commit(service, name, name, {0: slow(step), 1: step * 500})
            time.sleep(0.2)
        return call("GET", f"{own_url(endpoint)}/groups/{name}")["catch_up_ms"]
    assert estimate_after(range(10), lambda _: 0) is None
    assert estimate_after(range(10, 20), lambda step: step) > 200_000


@on_nodes
def test_an_idle_member_of_the_new_protocol_joins_once(new_service, name):
    service = new_service({**SMALL, "group.consumer.heartbeat.interval.ms": 100,
                           "group.consumer.min.heartbeat.interval.ms": 100})
    create(service, name)
    consumer = member(service, name, name, group_protocol="consumer")
    consumer.poll(2)
    lines = call("GET", f"{own_url(service.endpoints[0])}/timeline?group_id={name}")["data"]
    consumer.close()
    assert [line["count"] for line in lines if "oined" in line["text"]] == [1], lines


@on_three
def test_a_throttle_holds_for_a_small_move(service, endpoint, name):
    create(service, name, 1, 1, min_insync_replicas="1")
    write(service, name, [{"value": "x" * 10_000}] * 600, batch_size=20_000)
    began = time.monotonic()
    call("POST", f"{own_url(endpoint)}/topics/{name}/replicas:set",
         {"replication_factor": 2, "throttle": 300_000})
    wait("it has moved", lambda: not call("GET", f"{own_url(endpoint)}/nodes")["changes"], 90, 0.2)
    assert time.monotonic() - began > 15
