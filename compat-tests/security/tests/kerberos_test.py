"""Logins with Kerberos: two brokers, a KDC of their own, and clients of three kinds."""
import contextlib
import os
import re
import subprocess
import time

import pytest

from harness.broker import Proxy
from harness.nodes import start_all
from harness.waiting import throughout, wait
from librdkafka.run_suite import environment, run_number
from security.kdc import REALM, Kdc
from security.kerberos_stack import MODULE, TICKET_SECONDS, Stack, Tickets

pytestmark = pytest.mark.xdist_group("kerberos")  # later tests change the realm
TOLD = "invalid credentials with SASL mechanism GSSAPI"


@pytest.fixture(scope="module")
def at(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kerberos")
    with Kdc(folder / "kdc") as kdc, contextlib.ExitStack() as stack:
        made = Stack(folder, kdc)
        for node in made.nodes:
            stack.callback(lambda node=node: node.child and node.stop())
        start_all(made.nodes)
        yield made


def create(at, settings, topic, **how):
    return at.tool("topics", settings, "--create", "--topic", topic, **how)


@pytest.mark.parametrize("java", [pytest.param(False, marks=pytest.mark.quick), True],
                         ids=["own tools", "Java tools"])
def test_round_trip(at, java, name):
    alice = at.settings("alice")
    assert f"Created topic {name}." in create(at, alice, name, java=java)
    at.tool("console-producer", alice, "--topic", name, text="hello\n", java=java)
    assert "hello\n" in at.tool("console-consumer", alice, "--topic", name, "--from-beginning",
                                "--max-messages", 1, java=java)


@pytest.mark.parametrize("number", ["0011", "0012"])
def test_librdkafka(at, tmp_path, number):
    """Tests of its suite that write and read."""
    variables = environment(at.address, tmp_path / "test.conf", "classic", "4.3.1", Tickets(at.keytabs))
    for name, state, _, reason in run_number(number, tmp_path, {**at.kdc.environment, **variables}, 60, []):
        assert state == "PASSED", f"{name}: {reason}"


def test_brokers(at):
    """Brokers replicate from each other, also after their first tickets have expired."""
    alice = at.settings("alice")
    create(at, alice, "replicated")
    for _ in range(3):
        time.sleep(TICKET_SECONDS)
        at.tool("console-producer", alice, "--topic", "replicated", "--producer-property", "acks=all",
                text="hello\n")
    shown = at.tool("topics", alice, "--describe", "--topic", "replicated")
    assert shown.count("Isr: 1,2") + shown.count("Isr: 2,1") == 4, shown
    assert "hello\n" * 3 in at.tool("console-consumer", alice, "--topic", "replicated", "--from-beginning",
                                    "--max-messages", 3)


@pytest.mark.quick
def test_proxy(at, tmp_path):
    """The proxy asks the brokers for their addresses, and clients log in to the brokers through it."""
    proxy = Proxy(tmp_path, at.address, options=["--upstream-security", at.settings("ops-alice")])
    proxy.enter = ["env", f"KAFKA_OPTS={at.krb5_conf}"]
    with proxy:
        assert "Created topic relayed." in create(at, at.settings("alice"), "relayed", address=proxy.address)


@pytest.mark.quick
def test_names(at):
    """The rules make alice of ops-alice, whom the brokers know; bob may do nothing."""
    assert "Created topic" in create(at, at.settings("ops-alice"), "named")
    assert "Authorization failed" in create(at, at.settings("bob"), "bob")


@pytest.mark.quick
def test_refused(at):
    """Each refusal has Kafka's error for the client and a reason in the log."""
    at.kdc.add("http/localhost")
    for principal, service, error in (("alice", "missing", "not found in Kerberos database"),
                                      ("alice", "http", TOLD), ("a/b/c", "kafka", TOLD)):
        assert error in at.tool("topics", at.settings(principal, service), "--list")
    assert "Cannot decrypt ticket for http/localhost" in at.logs()
    assert f"Malformed Kerberos name: a/b/c@{REALM}" in at.logs()


def test_expired(at):
    """A client with the tickets of kinit, which are not renewed."""
    cache = at.kdc.folder / "short"
    at.kdc.run("kinit", "-l", "2s", "-c", cache, "-k", "-t", at.keytabs["alice"], "alice")
    alice = at.settings("alice", entry=f'{MODULE} required useTicketCache=true ticketCache="{cache}";')
    assert "Created topic cached." in create(at, alice, "cached")
    time.sleep(4)  # the ticket expires
    assert "Ticket expired" in at.tool("topics", alice, "--list")


def test_wrong_clock(at, stack):
    """The KDC's clock is ten minutes behind, and clients follow it."""
    at.kdc.run("kadmin.local", "-r", REALM, "-q", 'modprinc -maxlife "1 day" kafka/localhost')
    at.kdc.stop()
    stack.callback(at.kdc.start)
    stack.callback(at.kdc.stop)
    at.kdc.start("-10m")
    assert TOLD in at.tool("topics", at.settings("alice"), "--list")
    assert "Clock skew too great" in at.logs()


def test_new_keys(at):
    """A broker uses the new keys in its keytab without a restart."""
    at.kdc.run("kadmin.local", "-r", REALM, "-q", f"ktadd -k {at.keytab} kafka/localhost")
    assert "Created topic" in create(at, at.settings("alice"), "keys")


def test_no_kdc(at):
    """Tools say what is missing. A broker starts nevertheless, and logs in when there is a KDC."""
    alice, node = at.settings("alice"), at.nodes[1]
    at.kdc.stop()
    try:
        assert "Cannot contact any KDC" in at.tool("topics", alice, "--list")
        node.stop()
        node.launch()
        throughout("the broker keeps running", node.runs, 3)
    finally:
        at.kdc.start()
    node.wait_open()

    def is_replicated():
        # An election can repeat the request, which then finds its own topic.
        at.tool("topics", alice, "--create", "--if-not-exists", "--topic", "late")
        return re.search(r"Isr: (1,2|2,1)", at.tool("topics", alice, "--describe", "--topic", "late"))

    wait("both brokers are in sync", is_replicated, 30)


@pytest.mark.quick
def test_no_keytab(at):
    """A broker does not start without its keys."""
    done = subprocess.run(at.nodes[0].command(), capture_output=True, text=True, timeout=60, check=False,
                          env={**os.environ, "KAFKA_OPTS": at.options(at.folder / "missing.keytab")})
    assert done.returncode
    assert "missing.keytab" in done.stdout + done.stderr
