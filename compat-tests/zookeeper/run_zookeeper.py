#!/usr/bin/env python3
"""Runs stacks whose brokers know each other only through a real ZooKeeper.

    run_zookeeper.py [NAME]...     only the checks whose names contain one of these words

The brokers have the settings of such stacks: broker.id and zookeeper.connect, and nothing of KRaft. They must
form one cluster, whatever starts first, and keep it when a broker, the founder or ZooKeeper fails. Needs the
Python package confluent-kafka. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import re
import shutil
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parent.parent / folder) for folder in (".", "cluster")]
from brokers import wait
from check_list import expect
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from secured import Security
from server import ZooKeeper, install, lasting_ports

from broker import ROOT, Broker, Command, Settings

KAFKA_TOOLS = ROOT / "build/kafka/bin"
REPLICATED: Settings = {"offsets.topic.replication.factor": 3, "default.replication.factor": 3,
                        "transaction.state.log.replication.factor": 3, "min.insync.replicas": 2}
ALONE: Settings = {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1}


class StackBroker(Broker):
    """A broker with the settings that a stack with ZooKeeper gives it."""

    def __init__(self, folder: Path, node: int, zookeeper: str, settings: Settings) -> None:
        super().__init__(folder)
        self.node = node
        self.port, self.admin_port = lasting_ports(2)
        self.address = f"127.0.0.1:{self.port}"
        self.settings = {"broker.id": node, "zookeeper.connect": zookeeper,
                         "zookeeper.session.timeout.ms": 3000,
                         "zookeeper.connection.timeout.ms": 18000,
                         "listeners": f"PLAINTEXT://127.0.0.1:{self.port}", "log.dirs": self.data,
                         "transaction.state.log.min.isr": 1, **self.own_settings(), **settings}
        self.change({})

    def log(self) -> str:
        return (self.folder / "broker.log").read_text()


class Container(StackBroker):
    """The same with the variables of Kafka's images instead of a file, as the Docker image starts."""

    def command(self) -> Command:
        names = {key: "KAFKA_" + key.upper().replace(".", "_") for key in self.settings}
        return [self.binary, "container", *(f"{names[key]}={value}" for key, value in self.settings.items())]


class Stack:
    """Three brokers and a ZooKeeper, none of which runs yet."""

    def __init__(self, folder: Path, settings: Settings, ids: Sequence[int] = (1, 2, 3),
                 kind: type[StackBroker] = StackBroker) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        self.folder = folder
        self.login: list[str] = []  # arguments of the tools
        self.zookeeper = ZooKeeper(folder / "zookeeper")
        self.brokers = {node: kind(folder / f"broker-{node}", node, self.zookeeper.address, settings)
                        for node in ids}

    def __enter__(self) -> "Stack":
        return self

    def __exit__(self, *_: object) -> None:
        for broker in self.brokers.values():
            if broker.runs():
                broker.stop()
        self.zookeeper.stop()

    def launch(self, order: Sequence[int]) -> None:
        for node in order:
            self.brokers[node].launch()

    def wait_open(self) -> None:
        for broker in self.brokers.values():
            broker.ready_seconds = 40
            broker.wait_open()

    def start(self, order: Sequence[int] = (1, 2, 3)) -> None:
        self.launch(order)
        self.wait_open()
        self.wait_for_all()

    def nodes(self) -> dict[int, set[int]]:
        """Asks each running broker with librdkafka; returns the brokers that it knows."""
        found = {}
        for node, broker in self.brokers.items():
            if broker.runs():
                client = AdminClient({"bootstrap.servers": broker.address, "log_level": 0})
                found[node] = set(client.list_topics(timeout=10).brokers)
        return found

    def wait_for_all(self) -> None:
        wait("one cluster", lambda: all(known == set(self.brokers) for known in self.nodes().values()))

    def founder(self) -> int:
        return int(self.zookeeper.json("/barnabas/founder")["node_id"])

    def tool(self, call: str, stdin: str = "") -> str:
        servers = ",".join(broker.address for broker in self.brokers.values() if broker.runs())
        name, *words = *call.split(), *self.login
        done = subprocess.run([next(iter(self.brokers.values())).binary, name, "--bootstrap-server", servers,
                               *words], input=stdin, capture_output=True, text=True, timeout=90, check=False)
        if done.returncode:
            raise AssertionError(f"{call}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def in_sync(self, topic: str) -> bool:
        replicas = re.findall(r"Isr: ([\d,]*)", self.tool(f"topics --describe --topic {topic}"))
        return bool(replicas) and all(len(one.split(",")) == len(self.brokers) for one in replicas)

    def has_all_voters(self) -> bool:
        replicas = self.tool("metadata-quorum describe --replication")
        return len(re.findall(r"(?m)(Leader|Follower)\s*$", replicas)) == len(self.brokers)

    def write(self, topic: str, *lines: str) -> None:
        self.tool(f"console-producer --topic {topic} --producer-property acks=all",
                  "".join(f"{line}\n" for line in lines))

    def read(self, topic: str, count: int) -> list[str]:
        return self.tool(f"console-consumer --topic {topic} --from-beginning --max-messages {count} "
                         "--timeout-ms 20000").split()


def check_together(folder: Path) -> str:
    """All start at once, in any order. Kafka's own tool finds a replica on each."""
    seconds = []
    for order in ((1, 2, 3), (3, 1, 2)):
        with Stack(folder, REPLICATED) as stack:
            stack.zookeeper.start()
            began = time.monotonic()
            stack.start(order)
            seconds.append(time.monotonic() - began)
            stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
            stack.write("orders", "a", "b")
            wait("replicas on all brokers", lambda stack=stack: stack.in_sync("orders"))  # type: ignore[misc]
            address = stack.brokers[order[0]].address
            shown = subprocess.run([KAFKA_TOOLS / "kafka-topics.sh", "--bootstrap-server", address,
                                    "--describe", "--topic", "orders"], capture_output=True, text=True,
                                   timeout=60, check=True).stdout
            for replicas in re.findall(r"Replicas: ([\d,]+)", shown):
                expect(sorted(replicas.split(",")), ["1", "2", "3"], "replicas")
    return f"one cluster after {', '.join(f'{one:.1f} s' for one in seconds)}"


def check_without_replication(folder: Path) -> str:
    """Broker 1 does not wait for ZooKeeper, and the others find it all the same, even if they start first."""
    with Stack(folder, ALONE) as stack:
        stack.launch((3, 2))
        time.sleep(1)
        stack.zookeeper.launch()
        stack.start((1,))
        expect(stack.founder(), 1, "founder")
        return ""


def check_containers(folder: Path) -> str:
    """The settings come from KAFKA_BROKER_ID, KAFKA_ZOOKEEPER_CONNECT and so on. Broker 1 also creates a
    topic with replicas on all of them."""
    for settings in (REPLICATED, ALONE):
        with Stack(folder, settings, kind=Container) as stack:
            stack.brokers[1].change({"create.topics": "orders:2:3"})
            stack.zookeeper.launch()
            stack.start()
            wait("replicas on all brokers", lambda stack=stack: stack.in_sync("orders"))  # type: ignore[misc]
    return ""


def check_without_ids(folder: Path) -> str:
    """Copies of one service have no broker.id. Each gets one from ZooKeeper, and keeps it."""
    for kind in (StackBroker, Container):
        with Stack(folder, {**REPLICATED, "broker.id": -1}, (1001, 1002, 1003), kind) as stack:
            stack.zookeeper.launch()
            stack.start((1001, 1002, 1003))
            stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
            stack.write("orders", "kept")
            for broker in stack.brokers.values():
                broker.stop()
            stack.start((1003, 1002, 1001))
            expect(stack.read("orders", 1), ["kept"], "records")
            expect(stack.zookeeper.children("/barnabas/members"), ["1001", "1002", "1003"], "ids")
    return ""


def check_late_zookeeper(folder: Path) -> str:
    """The brokers start before ZooKeeper."""
    with Stack(folder, REPLICATED) as stack:
        stack.launch((1, 2, 3))
        time.sleep(3)
        stack.zookeeper.start()
        began = time.monotonic()
        stack.wait_open()
        stack.wait_for_all()
        return f"one cluster {time.monotonic() - began:.1f} s after ZooKeeper has started"


def check_published(folder: Path) -> str:
    """Other programs find brokers, controller and topics in ZooKeeper."""
    with Stack(folder, REPLICATED) as stack:
        zookeeper = stack.zookeeper
        zookeeper.start()
        stack.start()
        stack.tool("topics --create --topic orders --partitions 2 --replication-factor 3")
        ids = ["1", "2", "3"]
        wait("/brokers/ids", lambda: zookeeper.children("/brokers/ids") == ids)
        broker = zookeeper.json("/brokers/ids/2")
        expect(broker["endpoints"], [f"PLAINTEXT://{stack.brokers[2].address}"], "endpoints")
        expect(broker["port"], stack.brokers[2].port, "port")
        expect(zookeeper.json("/controller")["brokerid"], stack.founder(), "controller")
        client = AdminClient({"bootstrap.servers": stack.brokers[1].address})
        expect(zookeeper.json("/cluster/id")["id"], client.list_topics(timeout=10).cluster_id, "cluster id")
        wait("the topic", lambda: "orders" in zookeeper.children("/brokers/topics"))
        partitions = zookeeper.json("/brokers/topics/orders")["partitions"]
        expect({number: sorted(replicas) for number, replicas in partitions.items()},
               {"0": [1, 2, 3], "1": [1, 2, 3]}, "partitions")
        member = next(node for node in stack.brokers if node != stack.founder())
        stack.brokers[member].stop()
        wait("the end of a broker", lambda: str(member) not in zookeeper.children("/brokers/ids"), 2)
        stack.tool("topics --delete --topic orders")
        wait("the deletion", lambda: "orders" not in zookeeper.children("/brokers/topics"))
        return ""


def check_zookeeper_away(folder: Path) -> str:
    """While ZooKeeper is gone, clients notice nothing, and a broker restarts."""
    with Stack(folder, REPLICATED) as stack:
        stack.zookeeper.start()
        stack.start()
        stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
        stack.zookeeper.stop()
        stack.write("orders", "without")
        stack.tool("topics --create --topic meanwhile --partitions 1 --replication-factor 3")
        member = next(node for node in stack.brokers if node != founder_in_log(stack))
        stack.brokers[member].stop()
        began = time.monotonic()
        stack.brokers[member].start()
        seconds = time.monotonic() - began
        stack.wait_for_all()
        time.sleep(4)  # longer than a session
        stack.zookeeper.start()
        wait("the brokers in ZooKeeper", lambda: stack.zookeeper.children("/brokers/ids") == ["1", "2", "3"])
        wait("the new topic", lambda: "meanwhile" in stack.zookeeper.children("/brokers/topics"))
        return f"a member starts within {seconds:.1f} s without ZooKeeper"


def founder_in_log(stack: Stack) -> int:
    return next(node for node, broker in stack.brokers.items() if " joins cluster " not in broker.log())


def check_killed_founder(folder: Path) -> str:
    """Another broker controls the cluster without the founder, which returns, even at another port."""
    with Stack(folder, REPLICATED) as stack:
        stack.zookeeper.start()
        stack.start()
        stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
        wait("replicas", lambda: stack.in_sync("orders"))
        founder = stack.brokers[stack.founder()]
        wait("a controller on each broker", stack.has_all_voters)
        founder.kill()
        stack.tool("topics --create --topic meanwhile --partitions 1 --replication-factor 2")
        wait("another controller", lambda: stack.zookeeper.json("/controller")["brokerid"] != founder.node)
        founder.port = lasting_ports(1)[0]  # and so that of its controller
        founder.address = f"127.0.0.1:{founder.port}"
        founder.change({"listeners": f"PLAINTEXT://{founder.address}"})
        founder.start()
        stack.wait_for_all()
        wait("replicas after the restart", lambda: stack.in_sync("orders"))
        stack.tool("topics --create --topic later --partitions 3 --replication-factor 3")
        stack.write("later", "a")
        return ""


def check_restarted_stack(folder: Path) -> str:
    """All stop and start again with their data; the second time, ZooKeeper has lost its own."""
    with Stack(folder, REPLICATED) as stack:
        stack.zookeeper.start()
        stack.start()
        stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
        stack.write("orders", "kept")
        founder = stack.founder()
        for round_ in range(2):
            for broker in stack.brokers.values():
                broker.stop()
            stack.zookeeper.stop()
            if round_:
                shutil.rmtree(stack.zookeeper.folder / "data")
            stack.zookeeper.launch()
            stack.start((3, 2, 1))
            expect(stack.read("orders", 1), ["kept"], "records")
            wait("the founder", lambda: stack.zookeeper.get("/barnabas/founder") is not None)
            if not round_:
                expect(stack.founder(), founder, "founder")
        return ""


def check_lost_founder(folder: Path) -> str:
    """A founder without its volume joins the others while they have theirs."""
    with Stack(folder, REPLICATED) as stack:
        stack.zookeeper.start()
        stack.start()
        stack.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
        stack.write("orders", "kept")
        wait("a controller on each broker", stack.has_all_voters)
        founder = stack.brokers[stack.founder()]
        founder.stop()
        shutil.rmtree(founder.data)
        founder.start()
        wait("replicas after the loss", lambda: stack.in_sync("orders"))
        expect(stack.read("orders", 1), ["kept"], "records")
        wait("a controller on each broker", stack.has_all_voters)
        # When all have lost theirs, a new cluster begins.
        for broker in stack.brokers.values():
            if broker.runs():
                broker.kill()
            shutil.rmtree(broker.data, ignore_errors=True)
        stack.start((2, 3, 1))
        return ""


def check_alone(folder: Path) -> str:
    """One broker does not wait for a ZooKeeper that is not there, and publishes itself when it is."""
    with Stack(folder, ALONE, ids=(1,)) as stack:
        began = time.monotonic()
        stack.brokers[1].start()
        seconds = time.monotonic() - began
        expect(seconds < 2, True, f"start within {seconds:.1f} s")
        stack.write("orders", "a")
        stack.zookeeper.start()
        wait("/brokers/ids/1", lambda: stack.zookeeper.children("/brokers/ids") == ["1"])
        began = time.monotonic()
        expect(stack.brokers[1].stop(), 0, "exit code")
        return f"starts within {seconds * 1000:.0f} ms, stops within {time.monotonic() - began:.1f} s"


def check_silence(folder: Path) -> str:
    """One of several brokers ends with an explanation if ZooKeeper does not answer, and formats nothing."""
    with Stack(folder, {**REPLICATED, "zookeeper.connection.timeout.ms": 1000}, ids=(2,)) as stack:
        broker = stack.brokers[2]
        broker.launch()
        expect(broker.process.wait(timeout=20), 1, "exit code")
        expect("does not answer within 1000 ms" in broker.log(), True, "reason")
        expect((broker.data / "meta.properties").exists(), False, "a new directory")
        return ""


def check_secured(folder: Path) -> str:
    """With TLS, ACLs and SCRAM users in ZooKeeper, the controllers need the same login as the brokers."""
    for settings in (REPLICATED, ALONE):
        with Stack(folder, settings) as stack:
            use_secured(stack, Security(folder, "SASL_SSL", "SCRAM-SHA-512"))
    return ""


def use_secured(stack: Stack, security: Security) -> None:
    def change_user(name: str, *change: str) -> None:
        subprocess.run([stack.brokers[1].binary, "configs", "--zookeeper", stack.zookeeper.address, "--alter",
                        "--entity-type", "users", "--entity-name", name, *change],
                       check=True, capture_output=True)

    def admits(name: str) -> bool:
        client = AdminClient({"bootstrap.servers": stack.brokers[2].address, "log_level": 0,
                              **{key: str(value) for key, value in security.of_librdkafka(name).items()}})
        try:
            return len(client.list_topics(timeout=3).brokers) == len(stack.brokers)
        except KafkaException:
            return False

    for broker in stack.brokers.values():
        broker.change({**security.of_brokers(), "listeners": f"SASL_SSL://{broker.address}",
                       "listener.security.protocol.map": "SASL_SSL:SASL_SSL", "super.users": "User:admin",
                       "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"})
    login = stack.folder / "admin.properties"
    login.write_text("".join(f"{key}={value}\n" for key, value in security.of_java("admin").items()))
    stack.login = ["--command-config", str(login)]
    stack.zookeeper.launch()
    change_user("admin", "--add-config", "SCRAM-SHA-256=[password=x],SCRAM-SHA-512=[password=admin-secret]")
    for count in (1, 2):  # the second start has data
        for broker in stack.brokers.values():
            if broker.runs():
                broker.stop()
        stack.launch((1, 2, 3))
        stack.wait_open()
        wait("one cluster", lambda: admits("admin"))
        stack.tool("topics --create --if-not-exists --topic orders --partitions 3 --replication-factor 3")
        stack.write("orders", "kept")
        wait("replicas", lambda: stack.in_sync("orders"))
        expect(stack.read("orders", count), ["kept"] * count, "records")
    change_user("alice", "--add-config", "SCRAM-SHA-512=[password=alice-secret]")
    expect(admits("alice"), True, "a new user")
    change_user("alice", "--delete-config", "SCRAM-SHA-512")
    expect(admits("alice"), False, "a deleted user")
    founder = stack.zookeeper.json("/barnabas/founder")
    with socket.create_connection(("127.0.0.1", founder["controller"]["port"])) as stranger:
        stranger.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))  # ApiVersions
        wait("the controller's refusal",
             lambda: "does not speak TLS" in stack.brokers[founder["node_id"]].log(), 10)


def check_acls(folder: Path) -> str:
    """The ACLs that Kafka 3.9's tool and ours write to ZooKeeper apply, also to the brokers themselves."""
    old = ROOT / "build/kafka-3.9.1"
    subprocess.run([ROOT / "compat-tests/kafka-peer/kafka-peer", "install", old, "--version", "3.9.1"],
                   stdin=subprocess.DEVNULL, capture_output=True, check=True)
    theirs: Command = ["java", "-cp", f"{old}/libs/*", "kafka.admin.AclCommand"]
    settings = {**REPLICATED, "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"}
    with Stack(folder, settings) as stack:
        ours: Command = [stack.brokers[1].binary, "acls"]

        def acls(tool: Command, call: str) -> list[str]:
            words = f"--authorizer-properties zookeeper.connect={stack.zookeeper.address} {call}".split()
            done = subprocess.run([*tool, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  check=True)
            return sorted(line.strip() for line in done.stdout.splitlines() if "(" in line)

        def visible() -> list[str]:
            return stack.tool("topics --list").split()

        stack.zookeeper.launch()
        acls(ours, "--add --allow-principal User:ANONYMOUS --cluster --operation All")
        stack.start()
        for topic in ("orders", "wages"):
            stack.tool(f"topics --create --topic {topic} --replication-factor 3")
        expect(visible(), [], "topics without ACLs")
        acls(theirs, "--add --allow-principal User:ANONYMOUS --producer --topic * --transactional-id t")
        wait("the ACL of Kafka's tool", lambda: visible() == ["orders", "wages"])
        stack.write("orders", "kept")
        acls(ours, "--add --deny-principal User:* --topic wa --resource-pattern-type prefixed")
        expect(visible(), ["orders"], "topics after a denial")
        expect(acls(ours, "--list"), acls(theirs, "--list"), "the lists of both tools")
        stack.zookeeper.stop()
        for broker in stack.brokers.values():
            broker.stop()
        stack.start()
        expect(visible(), ["orders"], "topics after a restart without ZooKeeper")
    return ""


CHECKS = (check_together, check_without_replication, check_containers, check_without_ids,
          check_late_zookeeper, check_published, check_zookeeper_away, check_killed_founder,
          check_restarted_stack, check_lost_founder, check_alone, check_silence, check_secured,
          check_acls)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME")
    names = parser.parse_args().names
    install()
    chosen = [check for check in CHECKS if not names or any(name in check.__name__ for name in names)]
    passed = 0
    for check in chosen:
        began = time.monotonic()
        try:
            note = check(ROOT / "build/compat/zookeeper" / check.__name__.removeprefix("check_"))
            passed += 1
            word = "PASSED"
        except (AssertionError, subprocess.SubprocessError, KafkaException, SystemExit) as error:
            word, note = "FAILED", str(error)
        print(f"{check.__name__:26} {word} {time.monotonic() - began:5.1f} s  {note}", flush=True)
    print(f"{passed} passed, {len(chosen) - passed} failed, 0 skipped")
    return 0 if passed == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
