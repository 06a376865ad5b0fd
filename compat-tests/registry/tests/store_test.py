"""The topic as the store: several writers, failures, and records of others."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import random
import re
import signal
import threading
import time

import pytest

from faults.batches import stored
from harness import calls
from harness.rest import ask, call
from harness.waiting import eventually, wait
from registry.stage import Registry, read, record_type, register, write


def start_registries(stack, service, topic, count):
    return [stack.enter_context(Registry(service.folder / f"{topic}-{at}", service,
                                         ["--property", f"kafkastore.topic={topic}"])) for at in range(count)]


def check_log(service, topic, acknowledged):
    """No version is written twice, no id has two schemas, and nothing that was acknowledged is missing."""
    values = [json.loads(value) for _, value in read(service, topic)]
    assert len({(one["subject"], one["version"]) for one in values}) == len(values)
    assert sorted(one["id"] for one in values) == list(range(1, len(values) + 1))
    assert acknowledged.items() <= {json.loads(one["schema"])["doc"]: one["id"] for one in values}.items()


def add_numbered(url, number):
    return str(number), register(url, f"s{number % 5}", record_type("R") | {"doc": str(number)})


@pytest.mark.quick
def test_three_writers_give_each_schema_its_own_id(service, stack, name):
    urls = [one.url for one in start_registries(stack, service, name, 3)]

    def add_and_ask_another(number):
        doc, given = add_numbered(urls[number % 3], number)
        assert json.loads(call("GET",
                               f"{urls[(number + 1) % 3]}/schemas/ids/{given}")["schema"])["doc"] == doc
        return doc, given

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        check_log(service, name, dict(pool.map(add_and_ask_another, range(90))))


@pytest.mark.not_on(proxy="the proxy adds nothing to this", tenant="likewise", secured="likewise")
def test_nothing_is_lost_while_registries_and_brokers_are_killed(new_service, stack, options, note):
    service = new_service({"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500})
    registries = start_registries(stack, service, "_schemas", 3)
    numbers, acknowledged, done = itertools.count(), {}, threading.Event()

    def keep_adding(url):
        while not done.wait(0.02):
            with contextlib.suppress(OSError, AssertionError, http.client.HTTPException):
                acknowledged.update([add_numbered(url, next(numbers))])

    chance = random.Random(options.seed)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        writers = [pool.submit(keep_adding, one.url) for one in registries]
        try:
            for victim in [*service.brokers, *registries] * (options.rounds or 1):
                time.sleep(chance.random() / 2)
                victim.kill()
                victim.start()
                before = len(acknowledged)
                wait("registrations go on", lambda before=before: len(acknowledged) > before + 10, 90)
        finally:
            done.set()
    assert [writer.result() for writer in writers] == [None] * 3
    check_log(service, "_schemas", acknowledged)
    note(f"{len(acknowledged)} of {next(numbers)} registrations were acknowledged")


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["three"])
def test_a_new_leader_is_found_while_the_former_one_stays_a_follower(new_service, stack):
    service = new_service({})
    service.tool("topics", "--create", "--topic", "_schemas", "--replica-assignment", "1:2:3", "--config",
                 "cleanup.policy=compact")
    [registry] = start_registries(stack, service, "_schemas", 1)
    assert register(registry.url, "a", '"int"') == 1
    registry.process.send_signal(signal.SIGSTOP)  # so that it does not see the leader away
    try:
        service.brokers[0].stop()
        service.brokers[0].start()
        wait("node 1 is in sync again", lambda: re.search(
            r"Leader: 2.*Isr: \d,\d,\d", service.tool("topics", "--describe", "--topic", "_schemas")))
    finally:
        registry.process.send_signal(signal.SIGCONT)
    assert register(registry.url, "b", '"long"') == 2


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["separate"])
def test_the_old_high_watermark_of_a_new_leader_hides_no_schema(new_service, stack):
    service = new_service({"replica.fetch.wait.max.ms": 100})
    first, second, third = service.brokers
    service.tool("topics", "--create", "--topic", "_schemas", "--replica-assignment", "1:2:3", "--config",
                 "cleanup.policy=compact")
    service.addresses = [second.address]
    writer, other = start_registries(stack, service, "_schemas", 2)
    assert register(writer.url, "a", '"int"') == 1
    call("GET", f"{other.url}/schemas/ids/1")
    for process in (other, second, third):
        stack.callback(process.resume)
    other.pause()
    third.pause()
    # Broker 2 gets the record, but is frozen when the high watermark passes it.
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        registered = pool.submit(register, writer.url, "b", '"long"')
        wait("broker 2 has the record", lambda: len(stored(second.data / "_schemas-0")) == 2, pause=0.01)
        time.sleep(0.3)
        second.pause()
        time.sleep(0.4)
        third.resume()
        assert registered.result() == 2
    third.pause()
    first.kill()
    second.resume()
    eventually("broker 2 leads", lambda: calls.partitions(second.address)["_schemas", 0]["LeaderId"] == 2)
    other.resume()
    for _ in range(10):
        status, answer = ask("GET", f"{other.url}/schemas/ids/2")
        assert status == 200 or answer["error_code"] == 50002, answer
        time.sleep(0.1)
    third.resume()
    wait("the schema is found", lambda: ask("GET", f"{other.url}/schemas/ids/2")[0] == 200)
    first.start()


@pytest.mark.quick
def test_records_of_other_writers_are_followed(service, stack, name):
    def version(number, given, schema):
        return (json.dumps({"subject": "old", "version": number, "magic": 1, "keytype": "SCHEMA"}).encode(),
                json.dumps({"subject": "old", "version": number, "id": given, "schema": schema}).encode())

    service.tool("topics", "--create", "--topic", name, "--partitions", 1, "--config",
                 "cleanup.policy=compact")
    write(service, name, [version(1, 41, '"int"')])
    [registry] = start_registries(stack, service, name, 1)
    assert register(registry.url, "new", '"int"') == 41
    write(service, name, [(b"no JSON", b"either"), version(2, 70, '"long"')])
    assert call("GET", f"{registry.url}/subjects/old/versions") == [1, 2]
    assert register(registry.url, "old", '"double"') == 71
    assert f"Skipping the record at offset 2 of {name}" in registry.log()


def test_registry_recovers_from_the_deletion_of_its_topic(service, stack, name):
    [registry] = start_registries(stack, service, name, 1)
    assert register(registry.url, "a", '"int"') == 1
    service.tool("topics", "--delete", "--topic", name)
    eventually("the registry is empty", lambda: call("GET", f"{registry.url}/subjects") == [])
    assert register(registry.url, "a", '"long"') == 2


@pytest.mark.parametrize("layout", ["one"])
def test_known_schemas_are_served_without_the_broker(new_service, stack):
    service = new_service({})
    [registry] = start_registries(stack, service, "_schemas", 1)
    register(registry.url, "a", '"int"')
    service.brokers[0].stop()
    wait("the registry notices", lambda: ask("GET", f"{registry.url}/readyz")[0] == 503)
    assert call("GET", f"{registry.url}/subjects/a/versions/1")["id"] == 1
    assert call("POST", f"{registry.url}/subjects/a", {"schema": '"int"'})["version"] == 1
    assert register(registry.url, "a", '"int"') == 1
    with concurrent.futures.ThreadPoolExecutor() as pool:  # another instance may have changed these answers
        answers = pool.map(lambda path: ask("GET", registry.url + path)[1],
                           ["/subjects", "/subjects/a/versions/latest", "/config"])
        assert [answer["error_code"] for answer in answers] == [50002] * 3
    assert ask("GET", f"{registry.url}/schemas/ids/2")[1]["error_code"] == 50002
    status, answer = ask("POST", f"{registry.url}/subjects/a/versions", {"schema": '"long"'})
    assert (status, answer["error_code"]) == (500, 50002)
    service.brokers[0].start()
    assert register(registry.url, "a", '"long"') == 2


@pytest.mark.parametrize("layout", ["one"])
def test_topic_that_would_lose_schemas_is_refused_until_it_is_compacted(new_service, stack):
    service = new_service({})
    service.tool("topics", "--create", "--topic", "_schemas")
    registry = Registry(service.folder / "registry", service)
    registry.launch()
    stack.callback(registry.stop)
    wait("a warning", lambda: "set it to compact" in registry.log())
    assert not registry.answers()
    service.tool("configs", "--alter", "--topic", "_schemas", "--add-config", "cleanup.policy=compact")
    registry.wait_open()
