"""Kafka Streams counts each record once while two instances of the proxy are switched."""
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Producer

from harness import calls, jvm
from harness.broker import ROOT, Broker, Kafka, run
from harness.waiting import wait
from proxy.switching import Switch, at, mirror_maker, read_all

SETTINGS = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1, "auto.create.topics.enable": "false"}
PROTOCOLS = ["classic", "streams"]


def write(proxies, keys, done):
    errors = []
    producers = [Producer(at(one) | {"enable.idempotence": True}) for one in proxies]
    while not done.wait(0.02):
        for producer in producers:
            keys.append(str(len(keys)).encode())
            producer.produce("orders", "value", keys[-1], on_delivery=lambda error, _: errors.append(error))
            producer.poll(0)
    assert [one.flush(60) for one in producers] == [0, 0]
    assert not any(errors)


def lost_and_repeated(keys, broker, topic):
    found = [one.key() for one in read_all(at(broker), topic)]
    return len(set(keys) - set(found)), len(found) - len(set(found))


@pytest.mark.parametrize("guarantee", ["at_least_once", "exactly_once_v2"])
def test_streams_of_both_protocols(tmp_path, stack, guarantee):
    def have_counted(broker, count):
        assert [one.process.poll() for one in programs] == [None, None], "an application has ended"
        return all(len({one.key() for one in read_all(at(broker), name)}) >= count for name in PROTOCOLS)

    run(ROOT / "dev", "compat", "install", "mirror-maker", seconds=1800)
    jvm.install()
    old = stack.enter_context(Kafka(tmp_path / "old", SETTINGS))
    new = stack.enter_context(Broker(tmp_path / "new", SETTINGS))
    for topic in ("orders", *PROTOCOLS):
        assert calls.create(old.address, topic, [1]) == 0
    proxies = [stack.enter_context(Switch(tmp_path / name, old.address, new.address)) for name in "ab"]
    counter = [*jvm.JAVA, "-cp", f"{jvm.HOME}/libs/*", str(ROOT / "compat-tests/proxy/Counter.java")]
    programs = [stack.enter_context(jvm.Program(
        [*counter, proxy.address, name, name, guarantee, str(tmp_path / name)], tmp_path / f"{name}.log"))
        for proxy, name in zip(proxies, PROTOCOLS, strict=True)]
    keys, done = [], threading.Event()
    writer = stack.enter_context(ThreadPoolExecutor()).submit(write, proxies, keys, done)
    stack.callback(done.set)
    wait("both count", lambda: have_counted(old, 100), 120, 1)
    with mirror_maker(tmp_path / "mirror", old, new):
        print(proxies[0].follow_recipe(commit_seconds=35))
    old.kill()
    later = len(keys) + 200
    wait("both go on", lambda: have_counted(new, later), 120, 1)
    done.set()
    writer.result()
    try:
        wait("both have counted all", lambda: have_counted(new, len(keys)), 60, 1)
    finally:
        counts = {topic: lost_and_repeated(keys, new, topic) for topic in ("orders", *PROTOCOLS)}
        print(len(keys), "records; lost and repeated:", counts)
    assert set(counts.values()) == {(0, 0)}
    assert {one.value() for name in PROTOCOLS for one in read_all(at(new), name)} == {b"1"}
