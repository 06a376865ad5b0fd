"""Running clients continue when their cluster is switched."""
import collections
import sys
import threading
import time

import pytest
from confluent_kafka import Producer

from harness import calls, jvm
from harness.broker import ROOT, Broker, Kafka, run
from harness.nodes import new_nodes, start_all
from harness.waiting import eventually, wait
from proxy.switching import Switch, append, at, mirror_maker, read_all

HERE = ROOT / "compat-tests/proxy"
PROGRAMS = {"librdkafka": [sys.executable, str(HERE / "passengers.py")],
            "franz-go": [str(ROOT / "build/proxy/passengers")],
            "java": [*jvm.JAVA, "-cp", f"{Kafka.home}/libs/*", str(HERE / "Passengers.java")]}
SETTINGS = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
            "group.consumer.heartbeat.interval.ms": 500, "group.consumer.min.heartbeat.interval.ms": 500,
            "auto.create.topics.enable": "false"}


class Passengers:
    def __init__(self, stack, proxy, libraries):
        self.seen = collections.defaultdict(list)  # by event, library and role
        self.programs = {}
        self.writers = [("written", one, role) for one in libraries for role in ("idempotent", "plain")]
        self.readers = [("read", one, role) for one in libraries
                        for role in ("classic", "consumer", "manual", "share")]
        self.readers.remove(("read", "librdkafka", "share"))
        for name in libraries:
            program = jvm.Program([*PROGRAMS[name], proxy.address], proxy.folder / f"{name}.log")
            self.programs[name] = stack.enter_context(program)
            threading.Thread(target=self.listen, args=[name], daemon=True).start()

    def listen(self, name):
        for line in self.programs[name].lines():
            event, role, text = line.split(" ", 2)
            self.seen[event, name, role].append(text)

    def events(self, kind):
        return {key: texts for key, texts in self.seen.copy().items() if key[0] == kind}

    def until_none(self, missing):
        try:
            wait("the clients continue", lambda: self.events("failed") or not missing(), 90)
        finally:
            assert not self.events("failed")
            assert not missing()

    def check(self, step):
        """All producers get new acknowledgements, and all consumers read everything that was acknowledged."""
        wanted = {key: len(self.seen[key]) + 20 for key in self.writers}
        for name, program in self.programs.items():
            key = ("written", name, "transactional")
            wanted[key] = len(self.seen[key]) + 1
            program.send(f"{name}-{step}")
        self.until_none(lambda: [key for key, count in wanted.items() if len(self.seen[key]) < count])
        written = {value for values in self.events("written").values() for value in values}
        self.until_none(lambda: {key: len(unread) for key in self.readers
                                 if (unread := written.difference(self.seen[key]))})
        assert [key for key in self.readers if self.seen[key].count("seed-0-600") != 1] == [], "were reset"
        print(step, len(written), "records; read twice:",
              {key[1:]: len(self.seen[key]) - len(set(self.seen[key])) for key in self.readers})

    def wait_for_commits(self, proxy):
        def is_past_the_seed(group):
            asked = {"GroupId": group, "Topics": [{"Name": "orders", "PartitionIndexes": [0, 1, 2]}]}
            partitions = calls.ask(proxy.address, "OffsetFetch", asked, 7)["Topics"][0]["Partitions"]
            return all(one["CommittedOffset"] > 900 for one in partitions)

        groups = [f"{library}-{role}" for library in self.programs for role in ("classic", "consumer")]
        wait("the groups commit", lambda: all(map(is_past_the_seed, groups)))


def seed(source):
    """Gives `orders` what its copy lacks: a leader epoch, a later start, markers and aborted records."""
    source.tool("topics --create --topic orders --partitions 3")
    source.stop()
    source.start()
    eventually("a new epoch", lambda: calls.partitions(source.address)["orders", 0]["LeaderEpoch"] > 0)
    producer = Producer(at(source) | {"transactional.id": "seed"})
    producer.init_transactions(60)
    for first in range(0, 1000, 100):
        producer.begin_transaction()
        for partition in range(3):
            for number in range(first, first + 100):
                producer.produce("orders", f"seed-{partition}-{number}", partition=partition)
        producer.flush()
        (producer.abort_transaction if first == 800 else producer.commit_transaction)()
    cuts = [{"PartitionIndex": index, "Offset": 505 - 101 * index} for index in range(3)]
    calls.ask(source.address, "DeleteRecords", {"Topics": [{"Name": "orders", "Partitions": cuts}]})


def check_stored(clients, broker):
    written = [value for values in clients.events("written").values() for value in values]
    stored = collections.Counter(one.value().decode() for index in range(3)
                                 for one in read_all(at(broker), partition=index))
    assert [value for value in written if not stored[value]] == []
    assert [value for value in written if stored[value] > 1 and "plain" not in value] == []


@pytest.mark.quick
def test_librdkafka_moves_to_a_broker_with_another_id(tmp_path, stack):
    old, new = Broker(tmp_path / "old", SETTINGS), Broker(tmp_path / "new", SETTINGS)
    new.change({"node.id": 7, "controller.quorum.voters": f"7@127.0.0.1:{new.controller_port}"})
    seed(stack.enter_context(old))
    stack.enter_context(new).tool("topics --create --topic orders --partitions 3")
    proxy = stack.enter_context(Switch(tmp_path / "proxy", old.address, new.address))
    clients = Passengers(stack, proxy, ["librdkafka"])
    clients.check("before")
    clients.wait_for_commits(proxy)
    proxy.call("PUT", "hold?on=true")
    wait("writes are held", lambda: proxy.course()["writes"] == "held")
    append(at(new), [one for index in range(3) for one in read_all(at(old), partition=index)])
    proxy.follow_recipe()
    old.stop()
    clients.check("after")
    check_stored(clients, new)


def test_mirror_maker_from_kafka_to_barnabas_and_back(tmp_path, stack):
    run(ROOT / "dev", "compat", "install", "mirror-maker", seconds=1800)
    kafka = stack.enter_context(Kafka(tmp_path / "kafka", SETTINGS))
    nodes = new_nodes([Broker] * 3, tmp_path, SETTINGS | {"barnabas.cluster.id": "b3RoZXItY2x1c3Rlci1pZA",
                                                          "min.insync.replicas": 1})
    start_all(nodes)
    for node in nodes:
        stack.callback(node.stop)
    seed(kafka)
    for group in ("java-share", "franz-go-share"):
        kafka.tool(f"configs --alter --group {group} --add-config share.auto.offset.reset=earliest")
    proxy = stack.enter_context(Switch(tmp_path / "proxy", kafka.address, nodes[0].address))
    clients = Passengers(stack, proxy, list(PROGRAMS))
    clients.check("before")
    clients.wait_for_commits(proxy)
    with mirror_maker(tmp_path / "there", kafka, nodes[0], len(nodes)):
        proxy.call("PUT", "hold?on=true")
        wait("writes are held", lambda: proxy.course()["writes"] == "held")
        proxy.crash()
        time.sleep(35)  # requests of Java and franz-go time out
        proxy.edit("targets:", "unmirrored_topics: tmp.*\n    targets:")
        proxy.call("POST", "reload")
        proxy.follow_recipe()
    kafka.tool("topics --delete --topic orders")
    clients.check("there")
    assert {library for _, library, _ in clients.events("renewed")} == set(PROGRAMS)
    proxy.crash()
    clients.check("restarted")
    check_stored(clients, nodes[0])
    with mirror_maker(tmp_path / "back", nodes[0], kafka):
        proxy.follow_recipe("origin")
    for node in nodes:
        node.kill()
    clients.check("back")
    check_stored(clients, kafka)


def test_the_recipe_keeps_replicas_and_settings(tmp_path, stack):
    run(ROOT / "dev", "compat", "install", "mirror-maker", seconds=1800)
    old = stack.enter_context(Broker(tmp_path / "old", SETTINGS))
    nodes = new_nodes([Broker] * 3, tmp_path, SETTINGS | {"barnabas.cluster.id": "b3RoZXItY2x1c3Rlci1pZA"})
    start_all(nodes)
    for node in nodes:
        stack.callback(node.kill)
    kept = ["message.timestamp.type=LogAppendTime", "min.insync.replicas=3"]
    settings = " --config ".join([*kept, "message.timestamp.before.max.ms=1234"])
    old.tool(f"topics --create --topic orders --config {settings}")
    with mirror_maker(tmp_path / "mirror", old, nodes[0], len(nodes)):
        described = nodes[0].tool("topics --describe --topic orders")
    assert [one for one in [*kept, "ReplicationFactor: 3"] if one not in described] == []
    assert "before.max.ms" not in described
