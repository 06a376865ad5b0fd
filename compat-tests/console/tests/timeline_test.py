"""The timeline tells the stories of real clients, in brokers and in the proxy."""
import os
import subprocess
from urllib.parse import urlencode

import pytest
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from playwright.sync_api import expect

from console.stage import SMALL, create, member, read, write
from harness.broker import PROGRAM
from harness.layouts import TOKEN
from harness.rest import ask, call, own_url
from harness.waiting import wait

SETTINGS = {**SMALL, "group.consumer.heartbeat.interval.ms": 200,
            "group.consumer.min.heartbeat.interval.ms": 200}
pytestmark = [pytest.mark.quick, pytest.mark.not_on(kafka="keeps no timeline")]


@pytest.fixture(scope="module", autouse=True)
def followed(layout, endpoint):
    if layout in ("proxy", "tenant"):
        assert ask("GET", f"{own_url(endpoint)}/timeline")[0] == 501
        call("PUT", f"{endpoint}/barnabas/v1/proxy/timeline?on=true")


def lines(endpoint, **query):
    return call("GET", f"{own_url(endpoint)}/timeline?{urlencode(query)}")["data"]


def story(endpoint, last, step=lambda: None, **query):
    """Waits for a line of the kind `last`, and returns the last line of each kind."""
    wait(last, lambda: (step(), last in [one["kind"] for one in lines(endpoint, **query)])[1], pause=0.2)
    return {one["kind"]: one for one in lines(endpoint, **query)}


def clients(*words):
    return subprocess.run([PROGRAM, "clients", *words], capture_output=True, text=True, timeout=60,
                          check=False, env={**os.environ, "BARNABAS_TOKEN": TOKEN})


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_new_group_that_starts_at_the_end(service, endpoint, name, protocol):
    create(service, name)
    write(service, name, [{"key": "top secret", "value": "top secret"}] * 20)
    consumer = Consumer(service.of_librdkafka(group_id=name, client_id=name, group_protocol=protocol))
    consumer.subscribe([name])
    story(endpoint, "fetched-nothing", lambda: consumer.poll(0.1), group_id=name)
    consumer.close()
    told = story(endpoint, "disconnected", group_id=name)
    assert service.addresses[0].rpartition(":")[0] in told["told-addresses"]["text"]
    assert [told[kind]["text"] for kind in ("joined", "assigned", "found-no-commit", "found-offset")] == [
        f"Joined group '{name}' for topic '{name}'.",
        f"Was assigned partition 0 of topic '{name}' in group '{name}'.",
        f"Found no commit of group '{name}' for partition 0 of topic '{name}'.",
        f"Asked for the latest offset in topic '{name}', and got 20 in partition 0."]
    assert told["left"]["text"] == f"Left group '{name}'."
    assert not [one for one in lines(endpoint, group_id=name) if one["is_problem"]]
    assert "top secret" not in str(lines(endpoint, limit=10_000))


def test_a_misspelled_topic_in_the_command_and_the_console(service, endpoint, page, name):
    create(service, f"{name}.orders")
    consumer = Consumer(service.of_librdkafka(group_id=name, client_id="<b>x\x1b[2J"))
    consumer.subscribe([f"{name}.ordres"])
    line = story(endpoint, "unknown-topic", lambda: consumer.poll(0.1),
                 topic_name=f"{name}.ordres")["unknown-topic"]
    consumer.close()
    assert line["text"] == f"Asked for the unknown topic '{name}.ordres'. There is a topic '{name}.orders'."
    done = clients("--url", endpoint, "--group", name)
    assert done.stdout.startswith("<b>x?[2J at 127.0.0.1") and "\n! " in done.stdout, done
    assert line["text"] in " ".join(done.stdout.split())
    page.visit(f"timeline?topic={name}.ordres")
    expect(page.get_by_role("article").filter(has_text="<b>x").locator(".marked").first).to_contain_text(
        line["text"])


def test_a_producer_that_leaves_without_writing(service, endpoint, name):
    Producer(service.of_librdkafka(client_id=name)).list_topics(timeout=30)
    told = story(endpoint, "disconnected", client_id=name)
    assert told["disconnected"]["text"] == "Disconnected without writing or fetching."
    assert lines(endpoint, client_id=name, since_ms=told["disconnected"]["last_ms"] + 60_000) == []


def test_a_request_that_only_validates_changes_no_topic(service, endpoint, name):
    admin = AdminClient(service.of_librdkafka(client_id=name))
    admin.create_topics([NewTopic(f"{name}.tried", 1)], validate_only=True)[f"{name}.tried"].result()
    admin.create_topics([NewTopic(name, 1)])[name].result()
    story(endpoint, "changed-topic", client_id=name)
    assert ".tried" not in str(lines(endpoint, client_id=name))


def test_refused_commits_are_counted(service, endpoint, name):
    create(service, name)
    write(service, name, [{"value": "x"}] * 3)
    inside = member(service, name, name, client_id=f"{name}.inside")
    read(inside, 3)
    outside = Consumer(service.of_librdkafka(group_id=name, client_id=name))
    for _ in range(22):
        with pytest.raises(KafkaException):
            outside.commit(offsets=[TopicPartition(name, 0, 1)], asynchronous=False)
    [line] = (one for one in lines(endpoint, client_id=name) if "UNKNOWN_MEMBER_ID" in one["text"]
              and one["kind"] == "refused")
    assert (line["count"], line["is_problem"]) == (22, True)
    assert "committed" not in story(endpoint, "refused", client_id=name)
    told = story(endpoint, "committed", client_id=f"{name}.inside")
    assert told["committed"]["text"].endswith(": offset 3 in partition 0.")
    assert told["fetched"]["topic_name"] == name
    admin = AdminClient(service.of_librdkafka(client_id=f"{name}.admin"))
    admin.describe_consumer_groups([name])[name].result(30)
    assert not any(one["is_problem"] for one in lines(endpoint, client_id=f"{name}.admin"))
    inside.close()
    outside.close()


def test_a_codec_and_a_commit_without_a_membership(service, endpoint, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(client_id=name, compression_type="snappy"))
    producer.produce(name, "x" * 1000)
    assert producer.flush(30) == 0
    consumer = Consumer(service.of_librdkafka(group_id=name, client_id=name))
    consumer.commit(offsets=[TopicPartition(name, 0, 1)], asynchronous=False)
    consumer.close()
    told = story(endpoint, "committed", client_id=name)
    assert told["sent"]["text"].endswith(", compressed with snappy.")
    assert "without being a member" in told["committed"]["text"]


def test_an_open_transaction_that_is_aborted(service, endpoint, name):
    create(service, name, 3)
    producer = Producer(service.of_librdkafka(transactional_id=name, client_id=name))
    producer.init_transactions(60)
    producer.begin_transaction()
    for partition in (0, 0, 1, 2):
        producer.produce(name, "x", partition=partition)
    assert producer.flush(30) == 0
    consumer = member(service, name, name, client_id=f"{name}.reader")
    consumer.resume(consumer.assignment())
    story(endpoint, "met-transaction", lambda: consumer.poll(0.1), group_id=name)
    producer.abort_transaction(30)
    told = story(endpoint, "ended-transaction", client_id=name)
    assert told["sent"]["text"].endswith(f"to partitions 0-2 of topic '{name}', as part of a transaction.")
    assert "refused" in told or told["sent"]["text"].startswith("Sent 4 records")
    assert told["ended-transaction"]["text"] == f"Aborted a transaction of '{name}'."
    assert "aborted" in story(endpoint, "fetched", group_id=name)["fetched"]["text"]
    consumer.close()


def test_brokers_tell_it_over_kafkas_protocol_but_not_through_a_proxy(service, layout, name):
    create(service, name)
    login = ["--command-config", str(service.client_file())] if service.security else []
    done = clients("--bootstrap-server", service.address, *login, "--topic", name)
    if layout in ("proxy", "tenant"):
        assert (done.returncode, "--timeline true" in done.stderr) == (1, True), done
    else:
        assert (done.returncode, "Its CreateTopics request" in done.stdout) == (0, True), done


@pytest.mark.parametrize("query", ["limit=10001", "limit=x", "since_ms=-1"])
def test_a_bad_query(endpoint, query):
    assert ask("GET", f"{own_url(endpoint)}/timeline?{query}")[0] == 400
