"""Provokes the messages that docs/troubleshooting.md shows, or finds them in the sources."""
import ctypes
import os
import re
import subprocess
import sys
from dataclasses import dataclass, field

import pytest

from drop_in.chroot import CLONE_NEWNET
from harness.broker import PROGRAM, ROOT, Broker, run
from harness.calls import create, partitions
from harness.layouts import running
from harness.secured import PLAIN
from harness.waiting import wait
from manual.pages import is_in_a_line

pytestmark = pytest.mark.quick

PAGE = (ROOT / "docs/troubleshooting.md").read_text()
# {heading: {program: message}}
ENTRIES = {entry.splitlines()[0]: dict(re.findall(r"^\* ([\w-]+): `(.+)`$", entry, re.MULTILINE))
           for entry in re.split(r"^## ", PAGE, flags=re.MULTILINE)[1:]}
PYTHONS = {"librdkafka": sys.executable, "kafka-python": ROOT / "build/kafka-python/bin/python"}
# For the messages that a client prints only when it gives up.
IMPATIENT = {("Unknown topic or partition", "librdkafka"): {"topic.metadata.propagation.max.ms": 100},
             ("Unknown topic or partition", "kafka-python"): {"max.block.ms": 1000},
             ("Message timed out", "librdkafka"): {"message.timeout.ms": 1000}}
SASL = {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.plaintext.plain.sasl.jaas.config":
            f'{PLAIN} required username="alice" password="secret" user_alice="secret";'}
ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS"}  # the controller's listener has no login
ALICE = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "alice",
         "sasl.password": "secret"}


@dataclass
class Mistake:
    broker: dict | None = field(default_factory=dict)  # its settings; None if no broker runs
    client: dict = field(default_factory=dict)
    size: int = 10


MISTAKES = {
    "Connection refused": Mistake(None),
    "Failed to resolve": Mistake({"advertised.listeners": "PLAINTEXT://kafka:9092"}),
    "Disconnected": Mistake(SASL),
    "Authentication failed": Mistake(SASL, ALICE | {"sasl.password": "wrong"}),
    "Topic authorization failed": Mistake(SASL | ACLS, ALICE),
    "Unknown topic or partition": Mistake({"auto.create.topics.enable": "false"}),
    "Message size too large": Mistake({"message.max.bytes": 5000}, size=10_000),
}


@pytest.fixture(autouse=True)
def own_network():
    """Port 9092 is free in it, and a look-up of a name reaches no server."""
    outside = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "this test needs root"
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", "127.0.0.2/8", "dev", "lo")  # otherwise glibc resolves no name for IPv4
    yield
    assert ctypes.CDLL(None).setns(outside, CLONE_NEWNET) == 0
    os.close(outside)


@pytest.fixture
def clients_print(tmp_path, stack):
    """Starts the clients of an entry, and waits until each has printed its message."""
    def check(heading, address, settings, size=10):
        logs = {library: tmp_path / f"{library}.log" for library in PYTHONS if library in ENTRIES[heading]}
        assert "librdkafka" in logs
        for library, log in logs.items():
            own = {"bootstrap.servers": address, **IMPATIENT.get((heading, library), {}), **settings}
            pairs = [f"{key}={value}" for key, value in own.items()]
            client = stack.enter_context(subprocess.Popen(
                [PYTHONS[library], "-uP", ROOT / "compat-tests/manual/client.py", library, str(size), *pairs],
                stdout=stack.enter_context(log.open("w")), stderr=subprocess.STDOUT))
            stack.callback(client.kill)
        for library, log in logs.items():
            shown = ENTRIES[heading][library]
            wait(f"{log} has '{shown}'", lambda shown=shown, log=log: is_in_a_line(shown, log.read_text()))
    return check


def broker_on_9092(folder, settings):
    broker = Broker(folder)
    broker.port, broker.address = 9092, "127.0.0.1:9092"
    broker.change({"listeners": f"PLAINTEXT://:9092,CONTROLLER://127.0.0.1:{broker.controller_port}",
                   "advertised.listeners": "PLAINTEXT://localhost:9092", **settings})
    return broker


@pytest.mark.parametrize("heading", MISTAKES)
def test_a_mistake(tmp_path, stack, clients_print, heading):
    mistake = MISTAKES[heading]
    if mistake.broker is not None:
        stack.enter_context(broker_on_9092(tmp_path, mistake.broker))
    clients_print(heading, "localhost:9092", mistake.client, mistake.size)


def test_too_few_replicas(tmp_path, stack, clients_print):
    service = stack.enter_context(running("three", tmp_path, {"min.insync.replicas": 3}))
    first, _, last = service.brokers
    assert create(first.address, "orders", [1, 2, 3]) == 0
    last.stop()
    wait("a replica has left", lambda: len(partitions(first.address)["orders", 0]["IsrNodes"]) == 2,
         despite=(KeyError,))
    clients_print("Message timed out", first.address, {})


def test_every_message_of_these_clients_is_provoked():
    shown = {heading for heading, messages in ENTRIES.items() if messages.keys() & PYTHONS.keys()}
    assert shown == {*MISTAKES, "Message timed out"}


def test_a_second_broker_and_a_change_without_the_token(tmp_path, stack):
    def refusal(broker):
        done = subprocess.run([PROGRAM, "server", broker.config], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=20, check=False)
        assert done.returncode == 1
        return done.stdout

    first = stack.enter_context(broker_on_9092(tmp_path / "first", {}))
    wait("the start", lambda: "Kafka Server started" in first.log())
    outputs = {
        "Address already in use": refusal(broker_on_9092(tmp_path / "second", {})),
        "Directory locked": refusal(Broker(tmp_path / "third", {"log.dirs": first.data})),
        "401 Unauthorized": run("curl", "-s", "-X", "DELETE",
                                f"http://127.0.0.1:{first.admin_port}/v3/clusters/any/topics/orders")}
    for heading, output in outputs.items():
        assert is_in_a_line(ENTRIES[heading]["Barnabas"], output), output


def test_the_table_of_failed_starts_quotes_the_sources():
    table = PAGE.split("\n## A start ends\n")[1].split("\n## ")[0]
    quoted = re.findall(r"`(.+?)`", " ".join(re.findall(r"^\| (.+?) \|", table, re.MULTILINE)))
    statements = []
    for folder in ("apps", "broker", "common", "controller", "network", "node", "security", "storage"):
        for path in (ROOT / folder).rglob("*.cc"):
            if {"tests", "fuzz", "simulation"}.isdisjoint(path.relative_to(ROOT).parts):
                joined = re.sub(r'"\s*\n\s*"', "", path.read_text())
                statements += [" ".join(re.findall(r'"(?:[^"\\\n]|\\.)*"', statement))
                               for statement in joined.split(";\n")]
    literals = "\n".join(filter(None, statements))
    assert quoted
    assert [shown for shown in quoted if not is_in_a_line(shown, literals)] == []
