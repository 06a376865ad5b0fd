"""Each finding is caused with a real client, and a healthy stack has none."""
import itertools
import json
import time

import pytest
from confluent_kafka import Consumer, Producer
from playwright.sync_api import expect

from console.stage import (
    SMALL,
    create,
    doctor,
    findings,
    found,
    member,
    open_transaction,
    read,
    repeating,
    write,
)
from harness.broker import Broker, free_ports
from harness.layouts import TOKEN
from harness.records import batch_of
from harness.rest import ask, call, own_url
from harness.waiting import wait

SETTINGS = {**SMALL, "transaction.partition.verification.enable": "false",
            "group.consumer.heartbeat.interval.ms": 200, "group.consumer.min.heartbeat.interval.ms": 200}
QUICK_BEATS = {"classic": {"heartbeat_interval_ms": 100}, "consumer": {}}
pytestmark = pytest.mark.not_on(separate="the doctor sees no difference to `three`")
BY_SAMPLES = pytest.mark.not_on(proxy="samples only every 10 s", tenant="as `proxy`", kafka="as `proxy`")


@pytest.mark.parametrize("layout", [pytest.param("one", marks=pytest.mark.quick), "three"])
def test_a_healthy_stack_has_no_findings(new_service, stack):
    service = new_service(SMALL)
    create(service, "orders", 6)
    for topic in ("events-eu", "events-us", "shard-1", "shard-2", "topicA", "topicB"):
        write(service, topic, [{"value": "created automatically"}])
    write(service, "orders", [{"value": "a burst", "partition": 0}] * 5000)
    producer = Producer(service.of_librdkafka(transactional_id="orders"))
    producer.init_transactions(60)
    keys = itertools.count()

    def transaction():
        producer.begin_transaction()
        for key in itertools.islice(keys, 60):
            producer.produce("orders", "x", str(key))
        producer.commit_transaction(30)

    def start():
        consumer = Consumer(service.of_librdkafka(group_id="billing", auto_commit_interval_ms=100,
                                                  auto_offset_reset="earliest", heartbeat_interval_ms=100))
        consumer.subscribe(["orders"])
        return consumer

    consumers = [start() for _ in range(3)]

    def work(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for consumer in consumers:
                consumer.consume(1000, 0.02)

    with repeating(transaction):
        work(2)
        for at in range(3):  # a rolling restart
            consumers[at].close()
            consumers[at] = start()
            work(1)
            assert [one["evidence"] for one in findings(service.endpoints, patience=20)] == []
    work(2)  # only markers are left
    stack.enter_context(repeating(lambda: work(0.1)))
    time.sleep(2.5)  # the markers stay unread for longer than the doctor's patience
    assert findings(service.endpoints) == []
    for done in (doctor("--url", service.endpoints[0]),
                 doctor("--bootstrap-server", service.address, "--watch", "2", "--patience", "1")):
        assert (done.returncode, "no findings" in done.stdout) == (0, True), done


def test_an_advertised_address_that_clients_never_reach(tmp_path):
    [closed] = free_ports(1)
    settings = {"advertised.listeners": f"PLAINTEXT://127.0.0.1:{closed}", "admin.token": TOKEN}
    with Broker(tmp_path, settings) as broker:
        wait("HTTP is open", lambda: "The console is at" in broker.log())
        producer = Producer({"bootstrap.servers": broker.address, "client.id": "lost", "log_level": 0})
        producer.produce("orders", "x")
        finding = found([f"http://127.0.0.1:{broker.admin_port}"], "unreached-address")
        assert finding["client"] == "lost at 127.0.0.1"
        assert f"was told to continue at 127.0.0.1:{closed}" in finding["evidence"]
        assert "advertised.listeners" in finding["cure"]
        producer.purge()
        done = doctor("--bootstrap-server", broker.address, "--watch", "1")
        assert done.returncode == 1
        assert f"sends clients to 127.0.0.1:{closed}" in done.stdout, done


@BY_SAMPLES
@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_group_that_keeps_rebalancing(service, name, protocol):
    create(service, name, 2)
    steady = member(service, name, name, group_protocol=protocol, **QUICK_BEATS[protocol])
    with repeating(lambda: steady.poll(0.05), 0):
        for _ in range(6):
            assert findings(service.endpoints, name) == []
            member(service, name, name, client_id="restless", group_protocol=protocol).close()
        finding = found(service.endpoints, "rebalancing-group", name)
    steady.close()
    assert finding["client"] == "restless at 127.0.0.1"
    assert "left and returned 5 times" in finding["evidence"]


@pytest.mark.quick
def test_a_transaction_that_holds_readers_back(service, endpoint, open_tab, name):
    producer = open_transaction(service, name)
    write(service, name, [{"value": "waits"}] * 4)
    finding = found([endpoint], "blocking-transaction", name)
    assert finding["client"].startswith(f"{name}, producer ")
    assert f"wait at offset 0 of partition {name}-0, and do not get 5 offsets" in finding["evidence"]
    assert findings([endpoint], name, patience=3600) == []
    page = open_tab(endpoint)
    page.visit("doctor?patience=1")
    expect(page.get_by_role("article").filter(has_text=name)).to_contain_text(finding["cure"])
    producer.commit_transaction(30)
    wait("it is cured", lambda: not findings([endpoint], name))


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_a_hanging_transaction_is_cured_by_the_command_in_its_finding(service, name):
    create(service, name)
    with service.connect() as node:
        node.call("Produce", {"TransactionalId": name, "Acks": -1, "TimeoutMs": 5000, "TopicData": [
            {"Name": name, "PartitionData": [
                {"Index": 0, "Records": batch_of(10, producer=4711, sequence=0, epoch=3)}]}]}, 9)
    finding = found(service.endpoints, "blocking-transaction", name)
    service.tool("transactions", *finding["cure"].partition("kafka-transactions ")[2].split())
    # The batch has the timestamp 1.
    wait("only the facts about its records are left", lambda: {"aborted-records", "old-timestamps"} == {
        one["check"] for one in findings(service.endpoints, name)})


def examination(service, seconds):
    login = ["--command-config", str(service.client_file())] if service.security else []
    return ["--bootstrap-server", service.address, *login, "--watch", str(seconds), "--patience", "1"]


def test_a_paused_partition_gets_only_a_note(service, name):
    create(service, name)
    write(service, name, [{"value": "x"}] * 10)
    client_id = "worker\x1b[2J\u202e\x9b"
    consumer = member(service, name, name, client_id=client_id)
    read(consumer, 3)
    consumer.pause(consumer.assignment())
    words = examination(service, 3)
    done = doctor(*words)
    assert done.returncode == 0
    assert f"--group={name}\n" in done.stdout
    assert "Client    worker?[2J?? at 127.0.0.1\n" in done.stdout, done
    text = doctor(*words, "--json").stdout
    assert text.isascii()
    [finding] = (one for one in json.loads(text)["data"] if one["group_id"] == name)
    assert (finding["check"], finding["severity"]) == ("stuck-consumer", "NOTE")
    assert finding["client"].startswith(client_id)
    assert f"offset 3 of partition {name}-0" in finding["evidence"]
    assert "offset" not in finding["cure"]
    read(consumer, 7)
    assert name not in doctor(*words).stdout
    consumer.close()


@BY_SAMPLES
def test_a_hot_partition(service, name):
    create(service, name, 4)
    producer, numbers = Producer(service.of_librdkafka()), itertools.count()

    def step():
        for number in itertools.islice(numbers, 100):
            producer.produce(name, "x", "big-customer" if number % 10 else str(number))
    with repeating(step):
        finding = found(service.endpoints, "hot-partition", name)
    assert 'have the key "big-customer"' in finding["evidence"]
    assert producer.flush(30) == 0
    wait("it is cured", lambda: not findings(service.endpoints, name))


@pytest.mark.quick
@pytest.mark.not_on(proxy="only a broker knows who has created a topic", tenant="as `proxy`",
                    kafka="as `proxy`")
def test_an_automatically_created_topic_that_looks_like_a_typo(service, name):
    create(service, f"{name}.payments")
    create(service, f"{name}.paiments")  # on purpose
    producer = Producer(service.of_librdkafka(client_id="hasty"))
    producer.produce(f"{name}.paymnets", "x")
    assert producer.flush(30) == 0
    finding = found(service.endpoints, "misspelled-topic", f"{name}.paymnets")
    assert finding["summary"] == f"Topic {name}.paymnets looks like a typo of {name}.payments."
    assert finding["client"] == "hasty at 127.0.0.1"
    assert findings(service.endpoints, f"{name}.paiments") == []
    consumer = member(service, name, f"{name}.paymnets")
    read(consumer, 1)
    consumer.close()
    assert findings(service.endpoints, f"{name}.paymnets") == []


def test_fewer_replicas_than_min_insync_replicas(service, endpoint, name):
    create(service, name, 2, 1, min_insync_replicas="2")
    finding = found([endpoint], "missing-replicas", name)
    assert finding["severity"] == "WARNING"
    assert "1 replica, 1 in sync, and min.insync.replicas is 2. This affects 2 of 2" in finding["evidence"]


@pytest.mark.parametrize("layout", ["three"])
def test_a_dead_broker_is_one_finding_with_its_consequences(new_service, open_tab):
    service = new_service(SMALL)
    create(service, "orders", 1, 3, min_insync_replicas="3")
    for number in range(11):
        create(service, f"other-{number}", 1, 3)
    service.brokers.pop().kill()
    for endpoint in service.endpoints[:2]:
        wait("all topics are below it", lambda: [len(one["consequences"]) for one in findings([endpoint])]  # noqa: B023
             == [12])
        answer = call("GET", f"{own_url(endpoint)}/findings")
        assert answer["observing_node_ids"] == [1, 2]
        assert answer["unchecked"] == [{"subject": "clients of broker 3", "reason": "The broker is down."}]
    [finding] = answer["data"]
    assert (finding["summary"], finding["severity"]) == ("Broker 3 is down.", "ERROR")
    errors = []
    producer = Producer({"bootstrap.servers": service.addresses[0], "retries": 0, "log_level": 0})
    producer.produce("orders", "x", on_delivery=lambda error, _: errors.append(error.name()))
    producer.flush(30)
    assert errors == ["NOT_ENOUGH_REPLICAS"]
    first = finding["consequences"][0]
    assert first["check"] == "missing-replicas"
    assert first["summary"] == "Topic orders refuses records with acks=all."
    assert "Not in sync: broker 3." in first["evidence"]
    text = doctor("--bootstrap-server", service.addresses[0], "--watch", "1").stdout
    assert f"Effects   - {first['summary']}\n" in text
    assert "and 2 more\n" in text
    page = open_tab(service.endpoints[0])
    expect(page.locator(".notice.bad")).to_contain_text("Broken. Broker 3 is down.")
    expect(page.rows("brokers").last).to_contain_text("Down")
    page.visit("doctor")
    page.get_by_text(first["summary"]).click()
    expect(page.get_by_text(first["evidence"])).to_be_visible()


@pytest.mark.parametrize("layout", ["separate"])
def test_dead_nodes_without_replicas(new_service):
    service = new_service(SMALL)
    service.brokers.pop().kill()
    service.controllers.pop().kill()
    wait("both are found", lambda: [one["summary"] for one in findings(service.endpoints[:1])]
         == ["Controller 103 is down.", "Broker 3 is down."], 60, 0.5)


def test_a_disk_that_fills(tmp_path):
    broker = Broker(tmp_path, {**SMALL, "admin.token": TOKEN})
    broker.data.mkdir()
    broker.enter = ["unshare", "--map-root-user", "--mount", "bash", "-c",
                    'mount -t tmpfs -o size=512m disk "$0" && exec "$@"', broker.data]
    with broker:
        endpoints = [f"http://127.0.0.1:{broker.admin_port}"]
        producer = Producer({"bootstrap.servers": broker.address})
        producer.list_topics("logs", 10)
        assert findings(endpoints) == []
        with repeating(lambda: producer.produce("logs", bytes(100_000))):
            finding = found(endpoints, "filling-disk")
        assert producer.flush(30) == 0
    assert finding["summary"] == "A disk of broker 1 is filling up."
    assert finding["evidence"].startswith(f"{broker.data} has ")
    assert "which fills it in" in finding["evidence"]


@pytest.mark.parametrize("layout", ["secured"])
def test_errors_say_what_to_do(new_service):
    [endpoint, *_] = new_service(SMALL).endpoints
    assert "BARNABAS_TOKEN" in doctor("--url", endpoint, token="wrong").stderr
    assert "--url names another endpoint" in doctor("--url", f"http://127.0.0.1:{free_ports(1)[0]}").stderr
    for query in ("findings?patience_seconds=0", "history?topic=a&group=b", "topics?page_size=0"):
        assert ask("GET", f"{own_url(endpoint)}/{query}")[0] == 400
