"""The views besides that of records."""
import re

import pytest
from confluent_kafka import Producer
from playwright.sync_api import expect

from console.stage import SMALL, create, member, read, repeating, stat, write
from harness.rest import call, own_url
from harness.waiting import wait

SETTINGS = SMALL
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one", "three"], scope="module")
def test_every_view_loads_and_fits_a_narrow_window(service, endpoint, open_tab, name):
    long = name + "-" + "x" * 200
    create(service, long, 2)
    write(service, long, [{"key": "k" * 300, "value": "v" * 3000}])
    consumer = member(service, long, long)
    page = open_tab(endpoint, viewport={"width": 375, "height": 700})
    page.goto(endpoint)
    expect(page.get_by_text("Healthy.")).to_be_visible()
    expect(page.rows("brokers")).to_have_count(len(service.brokers))
    expect(page.rows("quorum").filter(has_text="Leader")).to_have_count(1)
    assert f"The console is at {endpoint}/console/" in service.brokers[-1].log()
    areas = [link.get_attribute("href")[2:] for link in page.locator(".sidebar nav a").all()]
    tabs = [f"topics/{long}/{tab}" for tab in ("records", "partitions", "groups", "settings")]
    for path in (*areas, *tabs, f"groups/{long}", "brokers/1"):
        page.visit(path)
        page.reload()
        # After 10 s, the doctor has an article about the consumer, which does not poll.
        expect(page.locator("main :is(table, article, .timeline, .empty)").first).to_be_visible()
        expect(page.locator(".loading:visible, main [role=alert]")).to_have_count(0)
        assert page.evaluate("document.documentElement.scrollWidth") <= 375, path
        if path.startswith("groups/"):  # no table needs scrolling
            assert page.evaluate("[...document.querySelectorAll('td')].every("
                                 "(cell) => cell.getBoundingClientRect().right <= 375)")
    consumer.close()


@pytest.mark.quick
def test_a_topic_is_created_changed_emptied_and_deleted(service, page, name):
    page.visit("topics")
    page.button("Create topic").click()
    page.dialog.get_by_label("Name").fill("no spaces")
    page.confirm("Create")
    expect(page.dialog.get_by_role("alert")).to_contain_text("no spaces")
    page.dialog.get_by_label("Name").fill(name)
    page.dialog.get_by_label("Partitions").fill("2")
    page.dialog.get_by_label("Settings").fill("retention.ms=9223372036854775807")
    page.confirm("Create")
    expect(page.get_by_text("No records", exact=True)).to_be_visible()

    page.get_by_role("link", name="Settings").click()
    expect(page.rows("settings").first).to_contain_text("retention.ms9223372036854775807This topic")
    page.button("Change segment.ms").click()
    page.dialog.get_by_label("segment.ms").fill("9007199254740993")
    page.confirm("Save")
    expect(page.rows("settings").nth(1)).to_contain_text("segment.ms9007199254740993")
    page.button("Reset retention.ms").click()
    page.confirm("Reset setting")
    expect(page.rows("settings").first).to_contain_text("segment.ms")

    write(service, name, [{"value": "x"}] * 5)
    page.get_by_role("link", name="Partitions").click()
    page.button("Add partitions").click()
    page.confirm("Add")
    expect(page.rows("partitions")).to_have_count(3)
    expect(stat(page, "Offsets")).to_have_text("5")
    page.button("Empty").click()
    expect(page.dialog).to_contain_text("Its 5 offsets")
    page.keyboard.press("Enter")  # on Cancel
    expect(page.dialog).to_be_hidden()
    expect(stat(page, "Offsets")).to_have_text("5")
    page.button("Empty").click()
    page.confirm("Empty topic")
    expect(stat(page, "Offsets")).to_have_text("0")
    page.button("Delete").click()
    page.confirm("Delete topic")
    expect(page.locator("h1")).to_have_text("Topics")
    page.visit(f"topics/{name}")
    expect(page.locator("main [role=alert]:visible")).to_contain_text("Not found")


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_the_list_of_topics_pages_sorts_and_works_by_keyboard(service, page, name):
    for number in range(130):
        call("POST", f"{own_url(service.endpoints[0]).replace('barnabas/v1', 'v3')}/topics",
             {"topic_name": f"{name}-{number:03}"})
    write(service, f"{name}-129", [{"value": "old"}, {"value": "new"}])
    page.visit(f"topics?filter={name}")
    expect(page.get_by_text("100 of 130")).to_be_visible()
    page.button("Offsets").click()
    expect(page.rows("topics").first).to_contain_text(f"{name}-129")
    page.button("Show more").click()
    expect(page.rows("topics")).to_have_count(130)

    page.keyboard.press("/")
    page.keyboard.press("End")
    page.keyboard.type("-129")
    expect(page.rows("topics")).to_have_count(1)
    while page.evaluate("document.activeElement.textContent") != f"{name}-129":
        page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    page.rows("records").first.get_by_role("button").focus()
    for key in ("Enter", "ArrowDown"):
        page.keyboard.press(key)
    expect(page.locator(".detail pre").last).to_have_text("old")
    page.keyboard.press("Escape")
    expect(page.locator(".detail")).to_be_hidden()


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_group_shows_its_lag_and_resets_after_a_preview(service, page, name, protocol):
    group = f"<i>{name}</i> ?#%/"
    create(service, name)
    write(service, name, [{"value": "x"}] * 10)
    consumer = member(service, group, name, group_protocol=protocol, client_id="billing")
    read(consumer, 4)
    page.visit(f"topics?filter={name}")
    page.get_by_role("link", name=group).click()
    expect(page.locator("h1")).to_have_text(group)
    expect(stat(page, "Type")).to_contain_text(protocol.capitalize())
    expect(stat(page, "Lag")).to_have_text("6")
    expect(page.rows("members")).to_have_text([re.compile(f"billing127.0.0.1.*{name} 0")])
    expect(page.locator(".legend .lag b")).to_have_text("6")
    consumer.close()
    expect(page.rows("rebalances").first).to_contain_text("billing at 127.0.0.1The member left")

    page.button("Reset offsets").click()
    page.dialog.get_by_label("Reset to").select_option("The offset plus or minus")
    page.dialog.get_by_label("Value").fill("-3")
    page.confirm("Preview")
    expect(page.rows("preview")).to_have_text([f"{name}041Reads 3 again"])
    page.dialog.get_by_label("Reset to").select_option("The end")
    page.confirm("Preview")
    expect(page.rows("preview")).to_have_text([f"{name}0410Skips 6"])
    page.confirm("Reset offsets")
    expect(stat(page, "Lag")).to_have_text("Caught up")
    page.button("Delete").click()
    page.confirm("Delete group")
    expect(page.locator("h1")).to_have_text("Groups")
    expect(page.get_by_role("link", name=group)).to_have_count(0)


@pytest.mark.parametrize("layout", ["one", "kafka"], scope="module")
def test_share_and_streams_groups_have_members_and_lags(service, endpoint, page, name):
    create(service, name)
    write(service, name, [{"value": "x"}] * 10)
    topology = {"Epoch": 0, "Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [name]}]}
    joins = {"Share": {"SubscribedTopicNames": [name]},
             "Streams": {"RebalanceTimeoutMs": 30_000, "Topology": topology, "ProcessId": "p",
                         "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}}
    for kind, join in joins.items():
        group, epoch = f"{name}-{kind}", 0
        with service.connect() as broker:
            broker.call("FindCoordinator", {"Key": group}, 3)

            def is_assigned(kind=kind, join=join, group=group, broker=broker):
                nonlocal epoch
                answer = broker.call(f"{kind}GroupHeartbeat", {
                    "GroupId": group, "MemberId": "m", "MemberEpoch": epoch, **({} if epoch else join)})
                epoch = answer["MemberEpoch"]
                return answer.get("ActiveTasks") or (answer.get("Assignment") or {}).get("TopicPartitions")
            wait("it has its partition", is_assigned)
            page.visit(f"groups/{group}")
            expect(stat(page, "Type")).to_have_text(kind)
            expect(page.rows("members")).to_have_text([re.compile(f"127.0.0.1m{name} 0")])
            broker.call(f"{kind}GroupHeartbeat", {"GroupId": group, "MemberId": "m", "MemberEpoch": -1})
        call("POST", f"{own_url(endpoint)}/groups/{group}/offsets:reset",
             {"to_offset": 3, "topics": [{"topic_name": name}]})
        expect(stat(page, "Lag")).to_have_text("7")
        if service.endpoints:
            expect(page.rows("rebalances").filter(has_text="member")).to_have_text(
                [re.compile("The member left"), re.compile("The member joined")])


def test_a_group_with_only_markers_left_is_caught_up(service, endpoint, page, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(60)

    def transaction(end):
        producer.begin_transaction()
        producer.produce(name, "x")
        assert producer.flush(30) == 0
        end(30)

    transaction(producer.commit_transaction)
    transaction(producer.abort_transaction)
    call("POST", f"{own_url(endpoint)}/groups/{name}/offsets:reset",
         {"to_offset": 1, "topics": [{"topic_name": name}]})
    page.visit(f"groups/{name}")
    expect(page.rows("offsets")).to_have_text([f"{name}0–14Caught upNone"])  # noqa: RUF001
    expect(page.locator(".legend .lag b")).to_have_text("0")
    transaction(producer.commit_transaction)
    expect(stat(page, "Lag")).to_have_text("5")


@pytest.mark.not_on(kafka="only a broker or a proxy knows its clients")
def test_clients_and_throughput_are_shown(service, page, name):
    create(service, name, 3)
    producer = Producer(service.of_librdkafka(client_id=name, sticky_partitioning_linger_ms=0))
    with repeating(lambda: producer.produce(name, "x")):
        page.visit(f"topics/{name}/partitions")
        expect(page.locator(".legend b")).to_have_text(re.compile(r"^[1-9][\d.]*$"))
        page.visit(f"clients?filter={name}")
        expect(page.rows("clients").first).to_contain_text("confluent-kafka-python")
    assert producer.flush(30) == 0


@pytest.mark.not_on(tenant="a tenant has no users and quotas")
def test_users_and_quotas_are_set_and_removed(page, name):
    page.visit("users")
    page.button("Create user").click()
    page.dialog.get_by_label("Name").fill(name)
    page.dialog.get_by_label("Password").fill("secret")
    page.confirm("Save")
    expect(page.rows("users").filter(has_text=name)).to_contain_text("SCRAM-SHA-512")
    page.button(f"Delete {name}").click()
    page.confirm("Delete user")
    expect(page.rows("users").filter(has_text=name)).to_have_count(0)

    page.visit("quotas")
    page.button("Set quota").click()
    page.dialog.get_by_label("Name").fill(name)
    page.dialog.get_by_label("Value").fill("1048576")
    page.confirm("Save")
    expect(page.rows("quotas")).to_contain_text([f"user {name}producer_byte_rate10485761.0 MiB/s"])
    page.button(f"Remove producer_byte_rate of user {name}").click()
    page.confirm("Remove quota")
    expect(page.get_by_text("No quotas")).to_be_visible()
