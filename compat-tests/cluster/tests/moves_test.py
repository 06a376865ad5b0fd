"""Moves replicas between log directories and, with limits, between brokers, as Kafka's tool asks for it."""
import json
import re
import subprocess
import time
from pathlib import Path

import pytest

from cluster.brokers import BROKERS
from cluster.layouts import LAYOUTS, Cluster
from cluster.writer import Writer
from harness.broker import Broker, Kafka, run
from harness.waiting import wait

RECORDS = 40_000  # of 1000 bytes


def directories(broker):
    return [str(broker.data), f"{broker.data}-2"]


def with_two_directories(broker):
    broker.change({"log.dirs": ",".join(directories(broker))})
    return broker


def reassign(servers, folder, topic, partitions, *arguments):
    """Runs Apache Kafka's tool with the replicas and the log directories of each partition."""
    plan = folder / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [
        {"topic": topic, "partition": number, "replicas": replicas, "log_dirs": places}
        for number, (replicas, places) in enumerate(partitions)]}))
    return run(Kafka.home / "bin/kafka-reassign-partitions.sh", "--bootstrap-server", servers,
               "--reassignment-json-file", plan, *arguments)


def places(broker, topic, node=1):
    """Returns for each partition where the broker has it, and whether that is a future replica."""
    answer = broker.tool(f"log-dirs --describe --topic-list {topic} --broker-list {node}")
    found = {}
    for directory in json.loads(answer.splitlines()[-1])["brokers"][0]["logDirs"]:
        for partition in directory["partitions"]:
            found.setdefault(partition["partition"], []).append((directory["logDir"], partition["isFuture"]))
    return found


@pytest.mark.parametrize("layout", ["barnabas", "mixed"], ids=["cluster", "mixed"])
def test_all_replicas_move_and_return_under_load(layout, tmp_path, stack, note):
    cluster = stack.enter_context(Cluster(tmp_path, LAYOUTS[layout]))
    brokers = [with_two_directories(broker) for broker in cluster.brokers.values()]
    cluster.start()
    with Writer(cluster, "numbers") as writer:
        for turn in (1, 0, 1):
            targets = [directories(broker)[turn] for broker in brokers]
            plan = [(BROKERS, targets)] * 6
            reassign(cluster.servers(), tmp_path, "numbers", plan, "--execute")
            wait("the moves", lambda targets=targets: all(
                where == [(target, False)] for node, target in zip(BROKERS, targets, strict=True)
                for where in places(cluster.brokers[node], "numbers", node).values()))
            state = reassign(cluster.servers(), tmp_path, "numbers", plan, "--verify")
            assert "completed successfully" in state
    for broker in brokers:
        broker.stop()
        broker.start()
    note(writer.check())


@pytest.mark.alone
def test_throttle(tmp_path, stack, note):
    """A third replica is copied as fast as allowed, and the second one stays in sync under load."""
    def produce(topic, megabytes):
        """Returns the bytes per second."""
        began = time.monotonic()
        cluster.tool(f"producer-perf-test --topic {topic} --num-records {megabytes * 100} "
                     "--record-size 10000 --throughput -1 --producer-props acks=all batch.size=200000")
        return megabytes * 1e6 / (time.monotonic() - began)

    def add_replica(topic, *arguments):
        reassign(cluster.servers(), tmp_path, topic, [(BROKERS, ["any"] * 3)], *arguments)

    def copied():
        answer = cluster.tool("log-dirs --describe --topic-list limited --broker-list 3")
        return sum(int(size) for size in re.findall(r'"size":(\d+)', answer))

    cluster = stack.enter_context(Cluster(tmp_path, LAYOUTS["barnabas"]))
    cluster.start()
    for topic in ("limited", "loaded"):
        cluster.tool(f"topics --create --topic {topic} --replica-assignment 1:2")
    size, rate, slow = 100_000_000, 3_000_000, 500_000
    produce("limited", 100)
    add_replica("limited", "--execute", "--throttle", rate)
    began, before = time.monotonic(), copied()
    assert before <= size / 2
    wait("the third replica", lambda: copied() >= size, 120)
    measured = (size - before) / (time.monotonic() - began)
    assert 0.7 * rate < measured < 1.2 * rate
    add_replica("limited", "--verify")
    assert "throttled" not in cluster.tool("configs --describe --entity-type topics --entity-name limited")

    produce("loaded", 30)
    add_replica("loaded", "--execute", "--throttle", slow)
    in_sync = produce("loaded", 30)
    assert "Isr: 1,2\t" in cluster.tool("topics --describe --topic loaded")
    assert in_sync >= 4 * slow
    note(f"{measured / 1e6:.1f} MB/s with a limit of {rate / 1e6} MB/s; in-sync replicas "
         f"{in_sync / 1e6:.0f} MB/s with a limit of {slow / 1e6} MB/s")


@pytest.mark.quick
def test_our_tool_needs_no_dead_broker(tmp_path, stack):
    def tool(arguments):
        done = subprocess.run([cluster.binary, "reassign-partitions", "--bootstrap-server", cluster.servers(),
                               *arguments.split()], capture_output=True, text=True, timeout=20, check=False)
        assert not done.returncode, done.stdout + done.stderr
        return done.stderr + done.stdout

    def generate():
        output = tool(f"--generate --topics-to-move-json-file {topics} --broker-list 1,2,3")
        assert ("Broker 3 is down" in output) != cluster.brokers[3].runs()
        plan.write_text(output.splitlines()[-1])
        return [each["replicas"] for each in json.loads(plan.read_text())["partitions"]]

    def with_plan(arguments):
        return tool(f"--reassignment-json-file {plan} {arguments}")

    cluster = stack.enter_context(Cluster(tmp_path, LAYOUTS["barnabas"]))
    cluster.start()
    cluster.tool("topics --create --topic orders --replica-assignment 1:3,2:1,3:2")
    wait("the topic", lambda: all("orders" in one.tool("topics --list") for one in cluster.brokers.values()))
    topics, plan = tmp_path / "topics.json", tmp_path / "plan.json"
    topics.write_text(json.dumps({"topics": [{"topic": "orders"}]}))
    assert generate() == [[1, 3], [2, 1], [3, 2]]
    cluster.brokers[3].kill()
    assert "Successfully started" in with_plan("--execute --throttle 1000000")
    assert "Clearing topic-level throttles" in with_plan("--cancel")
    plan.write_text(json.dumps({"partitions": [
        {"topic": "orders", "partition": 0, "replicas": [1, 3], "log_dirs": ["any", "/data"]}]}))
    assert "its broker is down" in with_plan("--verify")
    assert [sorted(replicas) for replicas in generate()] == [[1, 2]] * 3
    with_plan("--execute --throttle 1000000")
    wait("the moves", lambda: with_plan("--verify").count("is completed") == 3)
    wait("no throttles", lambda: "throttled" not in cluster.tool("configs --describe --topic orders"))


@pytest.fixture
def ours(tmp_path):
    with with_two_directories(Broker(tmp_path)) as broker:
        broker.tool("topics --create --topic big --partitions 1")
        broker.tool(f"producer-perf-test --topic big --num-records {RECORDS} --record-size 1000 "
                    "--throughput -1 --producer-props acks=all")
        yield broker


def begin_slowly(broker, target):
    reassign(broker.address, broker.folder, "big", [([1], [target])], "--execute",
             "--replica-alter-log-dirs-throttle", 2_000_000)
    wait("a part is copied",
         lambda: any(file.stat().st_size for file in Path(target).glob("big-0.*-future/*.log")))
    assert sorted(future for _, future in places(broker, "big")["big-0"]) == [False, True]


def finish(broker, target):
    """The interrupted move ends when the limit is gone, and all records are there."""
    assert len(places(broker, "big")["big-0"]) == 2, "the move has not gone on"
    broker.tool("configs --alter --entity-type brokers --entity-name 1 "
                "--delete-config replica.alter.log.dirs.io.max.bytes.per.second")
    wait("the end of the move", lambda: places(broker, "big")["big-0"] == [(target, False)])
    records = broker.tool(f"console-consumer --topic big --from-beginning --max-messages {RECORDS} "
                          "--timeout-ms 20000").count("\n")
    assert records == RECORDS


@pytest.mark.quick
def test_kill(ours):
    """A broker is killed while it copies."""
    for target in reversed(directories(ours)):
        begin_slowly(ours, target)
        ours.kill()
        finish(ours.start(), target)


def test_exchange(ours):
    """Apache Kafka ends the move that Barnabas has begun, and the other way round."""
    first, second = directories(ours)
    begin_slowly(ours, second)
    ours.stop()
    with with_two_directories(Kafka(ours.folder, like=ours)) as kafka:
        finish(kafka, second)
        begin_slowly(kafka, first)
    ours.change({})  # both write their settings to one file
    finish(ours.start(), first)
