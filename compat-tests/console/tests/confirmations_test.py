"""What is confirmed is what happens, and it happens once."""
import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from playwright.sync_api import expect

from console.stage import SMALL, commit, contents, create, lose_answers, problem, repeating, stat, write
from harness.records import batch_of
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait

SETTINGS = {**SMALL, "transaction.partition.verification.enable": "false"}
pytestmark = pytest.mark.not_on(separate="the console sees no difference to `three`")


def committed(service, name, partitions=1):
    """Of the group that has the topic's name."""
    consumer = Consumer(service.of_librdkafka(group_id=name))
    found = consumer.committed([TopicPartition(name, number) for number in range(partitions)], 30)
    consumer.close()
    return [one.offset if one.offset >= 0 else None for one in found]


def preview_reset(service, page, name, target, value="", partitions=1):
    """Each partition has 100 records, and the group has read 80 of the first one."""
    create(service, name, partitions)
    write(service, name, [{"value": "x", "partition": n % partitions} for n in range(100 * partitions)])
    commit(service, name, name, {0: 80})
    page.visit(f"groups/{name}")
    page.button("Reset offsets").click()
    page.dialog.get_by_label("Reset to").select_option(target)
    if value:
        page.dialog.get_by_label("Value").fill(value)
    page.confirm("Preview")
    expect(page.rows("preview")).to_have_count(partitions)


@pytest.mark.quick
def test_a_reset_sets_the_previewed_offsets_in_all_partitions(service, page, name):
    preview_reset(service, page, name, "The end", partitions=2)
    write(service, name, [{"value": "late", "partition": 0}] * 500)
    page.confirm("Reset offsets")
    expect(page.get_by_text("The offsets of 2 partitions were reset.")).to_be_visible()
    assert committed(service, name, 2) == [100, 100]


def test_a_shift_whose_answer_is_lost_happens_once(service, page, name):
    preview_reset(service, page, name, "The offset plus or minus", "-50")
    lose_answers(page, "offsets:reset")
    page.confirm("Reset offsets")
    expect(problem(page)).to_contain_text("The change may have been made.")
    page.confirm("Reset offsets")
    expect(page.get_by_text("were reset")).to_be_visible()
    assert committed(service, name) == [30]


def test_a_commit_after_the_preview_gives_a_new_preview(service, page, name):
    preview_reset(service, page, name, "The offset plus or minus", "-50")
    commit(service, name, name, {0: 90})
    page.confirm("Reset offsets")
    expect(problem(page)).to_contain_text("has changed since the preview. This is a new preview.")
    assert committed(service, name) == [90]
    page.confirm("Reset offsets")
    expect(page.get_by_text("were reset")).to_be_visible()
    assert committed(service, name) == [40]


def test_neither_enter_nor_a_double_click_confirms(service, page, name):
    preview_reset(service, page, name, "An offset", "5")
    sent = []
    page.on("request", lambda request: sent.append(request.post_data or ""))
    page.dialog.get_by_label("Value").fill("6")
    for _ in range(3):
        page.keyboard.press("Enter")
        expect(page.rows("preview")).to_contain_text("Reads 74 again")
    page.dialog.get_by_label("Value").press("Enter")
    page.dialog.get_by_label("Value").fill("7")
    page.dialog.get_by_role("button", name="Preview").dblclick(delay=150)
    expect(page.rows("preview")).to_contain_text("Reads 73 again")
    page.confirm("Cancel")
    assert not [body for body in sent if "as_previewed" in body]
    assert committed(service, name) == [80]

    page.visit(f"topics/{name}")
    page.rows("records").first.click()
    page.button("Send again").dblclick()
    page.confirm("Cancel")
    expect(page.get_by_role("dialog")).to_have_count(0, timeout=1000)


def test_an_abort_leaves_the_next_transaction_alone(service, page, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(60)

    def begin(value):
        producer.begin_transaction()
        producer.produce(name, value)
        assert producer.flush(30) == 0
    begin("first")
    page.visit("transactions")
    page.button(f"Abort {name}").click()
    producer.commit_transaction(30)
    begin("second")
    page.confirm("Abort transaction")
    expect(problem(page)).to_have_text("That transaction has ended.")
    producer.commit_transaction(30)
    wait("both are committed", lambda: [one[4] for one in contents(service, name)] == [b"first", b"second"])


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_a_hanging_transaction_has_a_row_with_abort(service, page, name):
    create(service, name)
    with service.connect() as node:
        node.call("Produce", {"TransactionalId": name, "Acks": -1, "TimeoutMs": 5000, "TopicData": [
            {"Name": name, "PartitionData": [
                {"Index": 0, "Records": batch_of(10, producer=4711, sequence=0, epoch=3)}]}]}, 9)
    write(service, name, [{"value": "behind"}])
    page.visit("transactions")
    page.button(f"Abort {name} 0, from offset 0").click()
    page.confirm("Abort transaction")
    expect(page.rows("hanging")).to_have_count(0)
    assert [one[4] for one in contents(service, name)] == [b"behind"]


@pytest.mark.parametrize("layout", ["tenant"], scope="module")
@pytest.mark.parametrize("timestamp", [0, 1000], ids=["now", "old"])
def test_a_transaction_that_a_tenant_cannot_see_does_not_hang(service, endpoint, name, timestamp):
    create(service, name, retention_ms="-1")
    producer = Producer({"bootstrap.servers": service.brokers[0].address, "transactional.id": name})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(service.prefix + name, "open", timestamp=timestamp)
    assert producer.flush(30) == 0
    [held] = call("GET", f"{own_url(endpoint)}/held-partitions")["data"]
    assert (held["is_hanging"], held["transactional_id"]) == (None, None)
    body = {key: held[key] for key in ("topic_name", "partition_id", "producer_id")}
    assert ask("POST", f"{own_url(endpoint)}/transactions:abort-hanging", body)[0] == 400
    producer.commit_transaction(30)
    wait("it is committed", lambda: [one[4] for one in contents(service, name)] == [b"open"])


def test_a_new_partition_gives_a_reset_a_new_preview(service, endpoint, page, name):
    preview_reset(service, page, name, "The start")
    call("PATCH", f"{cluster_url(endpoint)}/topics/{name}", {"partitions_count": 2})
    page.confirm("Reset offsets")
    expect(page.rows("preview")).to_have_count(2)
    assert committed(service, name, 2) == [80, None]


def test_a_setting_warns_before_its_reset_and_stays_with_its_topic(service, endpoint, page, name):
    create(service, name, retention_ms="-1")
    page.visit(f"topics/{name}/settings")
    expect(stat(page, "Partitions")).to_have_text("1")
    page.button("Reset retention.ms").click()
    expect(page.dialog).to_contain_text("can delete records")
    call("DELETE", f"{cluster_url(endpoint)}/topics/{name}")
    create(service, name, retention_ms="-1")
    page.confirm("Reset setting")
    expect(problem(page)).to_contain_text("was deleted and created again")
    assert "retention.ms=-1" in service.tool("configs", "--describe", "--topic", name)


def test_emptying_and_deleting_take_only_what_was_shown(service, endpoint, page, name):
    create(service, name, 260)  # for two requests
    write(service, name, [{"value": "shown", "partition": 259}] * 3)
    page.visit(f"topics/{name}")
    page.button("Empty").click()
    expect(page.dialog).to_contain_text("Its 3 offsets")
    write(service, name, [{"value": "late", "partition": 259}])
    page.confirm("Empty topic")
    expect(page.get_by_text("The records are deleted.")).to_be_visible()
    consumer = Consumer(service.of_librdkafka(group_id=name))
    assert consumer.get_watermark_offsets(TopicPartition(name, 259), 30) == (3, 4)
    consumer.close()

    page.button("Delete").click()
    call("DELETE", f"{cluster_url(endpoint)}/topics/{name}")
    create(service, name)
    page.confirm("Delete topic")
    expect(problem(page)).to_contain_text("was deleted and created again")
    assert name in AdminClient(service.of_librdkafka()).list_topics(timeout=30).topics


def test_a_record_whose_answer_is_lost_is_stored_once(service, page, name):
    create(service, name, 3)
    page.visit(f"topics/{name}")
    page.button("Write record").click()
    page.dialog.get_by_label("Value", exact=True).fill("once")
    lose_answers(page, "records:write")
    page.confirm("Send")
    expect(problem(page)).to_contain_text("The record may be stored.")
    page.confirm("Send")
    expect(page.get_by_text("at offset 0.")).to_be_visible()
    assert [one[4] for one in contents(service, name, 3)] == [b"once"]


@pytest.mark.parametrize("layout", ["three"], scope="module")
def test_only_the_previewed_plan_starts_also_while_records_arrive(service, endpoint, page, name):
    url = f"{own_url(endpoint)}/nodes:rebalance"
    page.button("Rebalance").click()
    call("POST", url, {})
    wait("all is even", lambda: call("POST", url, {"dry_run": True})["changes_nothing"], 60, 0.2)
    page.confirm("Preview")
    expect(page.dialog).to_contain_text("There is nothing to start.")
    expect(page.button("Start")).to_be_hidden()

    def crowd_first_node(topic):
        service.tool("topics", "--create", "--topic", topic, "--replica-assignment", ",".join("1" * 12),
                     "--config", "min.insync.replicas=1")
    crowd_first_node(name)
    wait("it is planned", lambda: call("POST", url, {"dry_run": True})["moves_count"])
    page.confirm("Preview")
    expect(page.rows("moves").first).to_be_visible()
    crowd_first_node(f"{name}-2")
    page.confirm("Start")
    expect(problem(page)).to_contain_text("have changed since the preview. This is a new preview.")
    assert call("GET", f"{own_url(endpoint)}/nodes")["changes"] == []

    producer = Producer(service.of_librdkafka(sticky_partitioning_linger_ms=0))
    with repeating(lambda: producer.produce(name, "x" * 10_000), 0.002):
        plan = call("POST", url, {"dry_run": True})
        wait("it has grown", lambda: call("POST", url, {"dry_run": True})["bytes_to_copy"]
             > plan["bytes_to_copy"] + 1_000_000, 60, 0.2)
        assert ask("POST", url, {"plan_id": plan["plan_id"]})[0] < 300


@pytest.mark.parametrize("layout", ["three"], scope="module")
def test_removing_the_node_of_the_console_warns(new_service, open_tab):
    page = open_tab(new_service(SMALL).endpoints[2])
    page.button("Remove node 3").click()
    page.confirm("Preview")
    expect(page.dialog).to_contain_text("Node 3 serves this console")
