"""The same load with the same client quotas on Apache Kafka and on Barnabas. Compares what clients notice:
throttle times, rates, refused topics and closed connections."""
import contextlib
import select
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import calls
from harness.codec import frame, parse
from harness.layouts import running
from harness.records import batch_of
from harness.waiting import wait
from harness.wire import Connection
from security.guarded_broker import produce

pytestmark = pytest.mark.xdist_group("throttling")
SMALL_BATCH = batch_of(10_000)  # Kafka may cut the last batch of a response off, Barnabas leaves it out
BATCH = batch_of(100_000)
LARGE_BATCH = batch_of(400_000)


def quota(target, entity, setting, remove=False):
    """Sets a quota. `entity` is such as "users=ann clients=*", where "*" is the default."""
    words = []
    for kind, name in (part.split("=") for part in entity.split()):
        words += ["--entity-type", kind, *(["--entity-default"] if name == "*" else ["--entity-name", name])]
    change = "--delete-config" if remove else "--add-config"
    assert "Completed updating" in target.tool("configs", "--alter", *words, change, setting)
    time.sleep(0.3)  # Kafka's broker follows its controller


def client_of(target, client_id):
    client = Connection(target.address, seconds=60)
    client.client_id = client_id
    return client


def new_topic(target, name):
    assert calls.create(target.address, name, [1]) == 0
    wait(f"{name} has a leader", lambda: calls.produce(target.address, name, size=1) == 0)
    return name


def read(client, topic):
    """Reads from the beginning; returns the throttle time and the size of the response."""
    response = client.exchange(frame("Fetch", 12, {
        "MaxWaitMs": 500, "MinBytes": 1, "MaxBytes": 50_000_000,
        "Topics": [{"Topic": topic, "Partitions": [{"PartitionMaxBytes": 50_000_000}]}]}, client.client_id))
    answer = parse("Fetch", 12, response)
    assert answer["ErrorCode"] == 0
    return answer["ThrottleTimeMs"], len(response)


def produce_times(target):
    """Throttle times after the first ten seconds' worth."""
    topic = new_topic(target, "produce-times")
    quota(target, "clients=writer", "producer_byte_rate=200000")
    with client_of(target, "writer") as client:
        times = [produce(client, topic, LARGE_BATCH) for _ in range(7)]
    return {f"batch {number} ms": time_ms for number, time_ms in enumerate(times, 1)}


def produce_rate(target):
    """A client that does not wait by itself is slowed down by the broker."""
    topic = new_topic(target, "produce-rate")
    quota(target, "clients=steady", "producer_byte_rate=200000")
    sent, began = 0, time.monotonic()
    with client_of(target, "steady") as client:
        while time.monotonic() - began < 15:
            produce(client, topic, BATCH)
            sent += len(BATCH)
    return {"kB/s": sent / (time.monotonic() - began) / 1000}


def fetch(target):
    """Fetches are limited to ten seconds' worth and then come back empty."""
    topic = new_topic(target, "fetch")
    with client_of(target, "setup") as client:
        for _ in range(300):
            produce(client, topic, SMALL_BATCH)
    quota(target, "clients=reader", "consumer_byte_rate=200000")
    with client_of(target, "reader") as client:
        answers = [read(client, topic), read(client, topic)]
    return {f"{number} {name}": value for number, answer in enumerate(answers, 1)
            for name, value in zip(("ms", "bytes"), answer, strict=True)}


def precedence(target):
    """Removes one quota after the other, beginning with the most specific one."""
    topic = new_topic(target, "precedence")
    levels = ["users=ANONYMOUS clients=app", "users=ANONYMOUS clients=*", "users=ANONYMOUS",
              "users=* clients=app", "users=* clients=*", "users=*", "clients=app", "clients=*"]
    for number, level in enumerate(levels, 1):
        quota(target, level, f"producer_byte_rate={number * 1000}")
    values = {}
    for number, level in enumerate(levels, 1):
        with client_of(target, "app") as client:
            values[f"level {number} ms"] = produce(client, topic, BATCH)
        quota(target, level, "producer_byte_rate", remove=True)
    with client_of(target, "app") as client:
        values["none ms"] = produce(client, topic, BATCH)
    return values


def mutations(target):
    """One large request passes; the next one is refused until the debt is paid."""
    quota(target, "clients=admin", "controller_mutation_rate=2")
    values = {}
    for name, partitions in (("large", 30), ("next", 1)):
        with client_of(target, "admin") as client:
            answer = client.call("CreateTopics", {"TimeoutMs": 10_000, "Topics": [
                {"Name": f"mutations-{name}", "NumPartitions": partitions, "ReplicationFactor": 1}]}, 6)
        values |= {f"{name} ms": answer["ThrottleTimeMs"], f"{name} error": answer["Topics"][0]["ErrorCode"]}
    return values


def request_time(target):
    """Clients that use too much time of the threads wait for a second at most."""
    quota(target, "clients=busy", "request_percentage=0.001")
    longest = 0
    with client_of(target, "busy") as client:
        for _ in range(50):
            longest = max(longest, client.call("Metadata", {"Topics": None}, 9)["ThrottleTimeMs"])
            if longest >= 1000:
                break
    return {"longest ms": longest}


def connections(target):
    """Connections above the rate of their address are closed. The quota stays, so this is the last case."""
    quota(target, "ips=127.0.0.1", "connection_creation_rate=2")
    with contextlib.ExitStack() as stack:
        opened = [stack.enter_context(Connection(target.address)).socket for _ in range(40)]
        time.sleep(2)  # both servers get the same time; they delay a connection for up to a second
        return {"closed of 40": len(select.select(opened, [], [], 0)[0])}


def is_like(one, other):
    """Throttle times depend on when the requests arrive within a sample of a second."""
    if min(one, other) == 0:
        return abs(one - other) <= 2
    return abs(one - other) <= max(400 if max(one, other) > 1000 else 2, 0.05 * max(one, other))


@pytest.fixture(scope="module")
def targets(tmp_path_factory):
    folder = tmp_path_factory.mktemp("brokers")
    with running("kafka", folder) as kafka, running("one", folder) as barnabas:
        yield kafka, barnabas


@pytest.mark.parametrize("case", [
    produce_times, produce_rate, pytest.param(fetch, marks=pytest.mark.quick), precedence,
    pytest.param(mutations, marks=pytest.mark.quick), request_time, connections],
    ids=lambda case: case.__name__.replace("_", "-"))
def test_alike(targets, case, note):
    with ThreadPoolExecutor(2) as pool:
        kafka, barnabas = pool.map(case, targets)
    both = {key: (value, barnabas[key]) for key, value in kafka.items()}
    note("Kafka/Barnabas: " + ", ".join(f"{key} {one:.0f}/{other:.0f}" for key, (one, other) in both.items()))
    assert {key: pair for key, pair in both.items() if not is_like(*pair)} == {}
