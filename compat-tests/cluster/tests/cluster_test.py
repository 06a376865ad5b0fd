"""Three brokers and their controllers, of Barnabas, of Apache Kafka, and of both.

The tests of a layout share one cluster. Nodes are killed, stopped and exchanged while clients write with
acks=all. No acknowledged record may be lost.
"""
import contextlib
import random
import re
import shutil
import time

import pytest

from cluster.brokers import BROKERS
from cluster.layouts import LAYOUTS, Cluster, Controller
from cluster.marks import on
from cluster.writer import Writer
from harness import calls, jvm
from harness.broker import Kafka
from harness.waiting import eventually, wait

WITH_OURS = [name for name in LAYOUTS if name != "kafka"]
NOT_ENOUGH_REPLICAS = 19
READERS = {
    "classic": "console-consumer --from-beginning --consumer-property group.protocol=classic",
    "consumer": "console-consumer --from-beginning --consumer-property group.protocol=consumer",
    "share": "console-share-consumer",
}
SNAPSHOTS = "__cluster_metadata-0/*[1-9]*.checkpoint"  # without the one from formatting


@pytest.fixture(scope="module")
def cluster(layout, tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp(layout), LAYOUTS[layout]) as made:
        made.start()
        made.fill()
        yield made


@on(*LAYOUTS, quick="quorum")
def test_topics(cluster):
    configs = "--entity-type topics --entity-name orders"
    cluster.tool(f"configs --alter {configs} --add-config retention.ms=7200000")
    wait("the changed setting",
         lambda: "retention.ms=7200000" in cluster.tool(f"configs --describe {configs}"))
    assert cluster.tool("metadata-quorum describe --replication").count("Observer") == len(BROKERS)


@on(*WITH_OURS, quick="quorum")
def test_groups(cluster):
    """A group of each protocol reads everything."""
    for protocol in ("classic", "consumer"):
        cluster.check_records(f"--group {protocol} --consumer-property group.protocol={protocol} "
                              f"--max-messages {len(cluster.sent)} --timeout-ms 30000")


def fail_over(cluster):
    """Kills the broker that leads the first partition; returns how long its partitions have no leader."""
    victim = cluster.describe()[0][0]
    cluster.brokers[victim].kill()
    seconds = wait("other leaders",
                   lambda: all(leader not in (-1, victim) for leader, _ in cluster.describe()),
                   cluster.controllers[cluster.active()].replaces_within)
    cluster.write(f"without-{victim}")
    cluster.brokers[victim].start()
    cluster.wait_in_sync(f"the start of broker {victim}")
    return f"new leaders {seconds:.1f} s after a broker was killed"


@on(*WITH_OURS, quick="quorum")
def test_fail_over(cluster, note):
    note(fail_over(cluster))


@on(*WITH_OURS, quick="quorum")
def test_stop(cluster, note):
    began = time.monotonic()
    assert cluster.brokers[2].stop() in (0, 143)
    note(f"stopped within {time.monotonic() - began:.1f} s")
    assert not any(leader in (-1, 2) for leader, _ in cluster.describe())
    cluster.write("after-stop")
    cluster.brokers[2].start()
    cluster.wait_in_sync("the start of broker 2")


@on(*WITH_OURS, quick="quorum")
def test_controller(cluster, note):
    """The active controller is killed; others take over, if there are any."""
    def gives_producer_id(broker):
        return not calls.ask(broker.address, "InitProducerId", {"TransactionalId": None}, 3)["ErrorCode"]

    # As in Apache Kafka, a broker asks the controller for producer ids only when its first producer arrives.
    wait("producer ids on each broker", lambda: all(map(gives_producer_id, cluster.brokers.values())))
    node = cluster.active()
    cluster.controllers[node].kill()
    cluster.write("without-controller")
    if len(cluster.controllers) > 1:
        began = time.monotonic()
        cluster.tool("topics --create --topic meanwhile --partitions 1 --replication-factor 2")
        note(f"another controller acts after {time.monotonic() - began:.1f} s")
    cluster.controllers[node].start()
    cluster.tool("topics --create --topic later --partitions 6 --replication-factor 2")
    cluster.write("with-controller")


@on(*WITH_OURS, quick="quorum")
def test_reassignment(cluster):
    """A topic moves to another broker, with its records."""
    cluster.tool("topics --create --topic moved --replica-assignment 1:2")
    cluster.tool("console-producer --topic moved", "kept\n")
    plan = cluster.folder / "plan.json"
    plan.write_text('{"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [3, 2]}]}')
    cluster.tool(f"reassign-partitions --execute --reassignment-json-file {plan}")
    wait("the new replicas", lambda: re.search(r"Replicas: 3,2\s+Isr: (2,3|3,2)\s",
                                               cluster.tool("topics --describe --topic moved")))
    assert "kept" in cluster.tool("console-consumer --topic moved --from-beginning --timeout-ms 3000")


@on(*WITH_OURS)
def test_exchange(cluster, note):
    """The other program's controller continues with the same metadata log, and the first one after it."""
    node = cluster.active()
    for topic in ("by-the-other", "by-the-first"):
        cluster.exchange_controller(node)
        cluster.tool(f"topics --create --topic {topic} --partitions 2 --replication-factor 3")
        controller = type(cluster.controllers[cluster.active()]).__name__
        note(f"{fail_over(cluster)} under {controller}")
    assert "by-the-other\n" in cluster.tool("topics --list")


@on(*WITH_OURS, quick="quorum")
def test_restart(cluster):
    """All nodes stop and start again with the same data."""
    for broker in cluster.brokers.values():
        broker.stop()
    assert {controller.stop() for controller in cluster.controllers.values()} <= {0, 143}
    cluster.start()
    cluster.wait_in_sync("the restart")


@on("kafka")
def test_replacement(cluster, note):
    """Barnabas replaces every node while a client writes, and is replaced again."""
    with Writer(cluster, "replaced") as writer:
        for turn in ("there", "back"):
            for node in BROKERS:
                cluster.exchange(node)
                cluster.wait_in_sync(f"the replacement of broker {node}")
            cluster.exchange_controller(cluster.active())
            cluster.write(turn)
    note(writer.check())


@on(*LAYOUTS)
def test_records(cluster):
    cluster.check_records()


@on("quorum", quick="quorum")
def test_disk_failure(cluster, note):
    """The active controller cannot write any more, but keeps running. The brokers must leave it."""
    node = cluster.active()
    controller = cluster.controllers[node]
    assert isinstance(controller, Controller)
    controller.fail_disk()
    with contextlib.suppress(AssertionError):  # refused, or repeated at the next controller
        cluster.tool("topics --create --topic unwritable")
    seconds = wait("another controller", lambda: cluster.active() != node, 5)
    note(f"another controller leads after {seconds:.1f} s")
    cluster.tool("topics --create --topic after-failure")
    wait("the new topic at the brokers", lambda: "after-failure" in cluster.tool("topics --list"), 5)
    cluster.write("with-failed-controller")
    controller.kill()
    controller.start()


@on("quorum", "mixed-quorum")
def test_coordinators(cluster, stack):
    """Each broker is killed once, so every coordinator moves. Groups of each protocol read on.

    New members begin at the stored offsets. Those of a Java program stay connected and keep their partitions;
    among them is a streams group that counts exactly once, in transactions.
    """
    cluster.tool("topics --create --topic handed-over --partitions 1 --replication-factor 3")
    cluster.tool("configs --alter --entity-type groups --entity-name moving-share "
                 "--add-config share.auto.offset.reset=earliest")

    def write_and_read(mark):
        lines = [f"{mark}-{number}" for number in range(10)]
        cluster.tool("console-producer --topic handed-over", "\n".join(lines) + "\n")
        for protocol, reader in READERS.items():
            assert cluster.tool(f"{reader} --group moving-{protocol} --topic handed-over --max-messages 10 "
                                "--timeout-ms 40000").split() == lines, protocol
        members.tell("advance")
        members.tell("advance-streams")

    jvm.prepare()
    members = jvm.Program(jvm.command("Volume", cluster.servers()), cluster.folder / "members.log")
    stack.callback(members.stop)
    members.tell("join")
    write_and_read("first")
    for node in BROKERS:
        cluster.brokers[node].kill()
        write_and_read(f"without-{node}")
        cluster.brokers[node].start()
        cluster.wait_in_sync(f"the start of broker {node}")


@on("quorum", quick="quorum")
def test_unclean_election(cluster):
    """A replica that is not in sync leads only when the topic allows it."""
    def leader():
        return cluster.tool("topics --describe --topic risky").partition("Leader: ")[2].split()[0]

    def answers(broker, code):
        return lambda: calls.produce(broker.address, "risky", seconds=10) == code

    one, three = cluster.brokers[1], cluster.brokers[3]
    cluster.tool("topics --create --topic risky --replica-assignment 1:3 --config min.insync.replicas=2")
    eventually("a first record", answers(one, 0))
    three.stop()
    eventually("a refusal with one replica", answers(one, NOT_ENOUGH_REPLICAS))
    # Broker 3 has all committed records, and so may lead, until broker 1 commits one alone.
    cluster.tool("configs --alter --topic risky --add-config min.insync.replicas=1")
    eventually("a record with one replica", answers(one, 0))
    one.stop()
    three.start()
    wait("broker 3", lambda: cluster.unfenced() == len(BROKERS) - 1)
    assert leader() == "none"
    cluster.tool("configs --alter --topic risky --add-config unclean.leader.election.enable=true")
    wait("an unclean election", lambda: leader() == "3", 5)
    one.start()
    cluster.tool("configs --alter --topic risky --add-config min.insync.replicas=2")
    eventually("a record with both replicas", answers(three, 0))
    cluster.wait_in_sync("the start of broker 1")


@on("kafka-brokers", "mixed")
def test_snapshot(cluster):
    """A broker with an empty disk begins with a snapshot of the other program's controller. Ours knows only
    a bootstrap server of the quorum."""
    controller, broker = cluster.controllers[cluster.active()], cluster.brokers[3]
    controller.stop()
    controller.change({"metadata.log.max.record.bytes.between.snapshots": 1000})
    controller.start()
    cluster.tool("topics --create --topic in-snapshot --partitions 20")
    wait("a snapshot", lambda: any(controller.data.glob(SNAPSHOTS)))
    broker.stop()
    shutil.rmtree(broker.data)
    (broker.folder / "broker.log").rename(broker.folder / "before-snapshot.log")
    if not isinstance(broker, Kafka):  # which needs the voters if they are fixed
        del broker.settings["controller.quorum.voters"]
        broker.change({"controller.quorum.bootstrap.servers": controller.address})
    broker.start()
    cluster.wait_in_sync("the start with an empty disk")
    if isinstance(broker, Kafka):
        assert any(broker.data.glob(SNAPSHOTS))  # its own first one would come after 20 MB
    else:
        assert "from the controller's snapshot" in broker.log()


@on("quorum", "kafka-brokers", "mixed", quick="quorum")
def test_records_at_the_end(cluster):
    cluster.check_records()


@on(*WITH_OURS)
def test_failures(cluster, options, note):
    """With --rounds: nodes are killed, frozen and stopped, one at a time."""
    choice = random.Random(1 if options.seed is None else options.seed)
    with Writer(cluster, "numbers") as writer:
        for _ in range(options.rounds):
            node = choice.choice(cluster.nodes())
            kind = choice.choice(("killed", "killed", "frozen", "stopped"))
            seconds = choice.uniform(0, 12 if kind == "frozen" else 2)  # a session lasts 9 s
            {"killed": node.kill, "frozen": node.pause, "stopped": node.stop}[kind]()
            time.sleep(seconds)
            (node.resume if kind == "frozen" else node.start)()
            what = f"{node.folder.name} was {kind} for {seconds:.1f} s"
            note(f"{what}, in sync after {cluster.wait_in_sync(what):.1f} s")
    note(writer.check())


@pytest.mark.parametrize(("of_brokers", "of_controller", "partitions"), [
    ({"default.replication.factor": 2, "num.partitions": 4}, {}, 4),
    ({}, {"default.replication.factor": 2, "num.partitions": 5}, 5)], ids=["brokers", "controller"])
def test_defaults_of_automatic_topics(tmp_path, of_brokers, of_controller, partitions):
    """The broker's settings count. Those of the controller apply where the broker has none."""
    with Cluster(tmp_path, LAYOUTS["barnabas"]) as cluster:
        for node in cluster.nodes():
            node.settings.pop("default.replication.factor", None)
            node.change(of_brokers if node in cluster.brokers.values() else of_controller)
        cluster.start()
        cluster.write("first", 1)
        address = cluster.brokers[1].address
        eventually("the topic", lambda: calls.partitions(address))
        assert [len(one["ReplicaNodes"]) for one in calls.partitions(address).values()] == [2] * partitions
