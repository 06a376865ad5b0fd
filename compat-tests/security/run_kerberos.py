#!/usr/bin/env python3
"""Checks logins with Kerberos: two brokers, a KDC of their own, and clients of three kinds.

    run_kerberos.py [WORD]...     WORD: only checks whose name contains it

The last line is `N passed, N failed, N skipped`.
"""
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "librdkafka"))
from kdc import REALM, Kdc
from kerberos_stack import MODULE, TICKET_SECONDS, Stack, Tickets
from nodes import start_all
from run_suite import environment, run_number

from broker import ROOT, Command, Proxy

FOLDER = ROOT / "build/compat/kerberos"
TOLD = "invalid credentials with SASL mechanism GSSAPI"


def expect(text: str, wanted: str) -> None:
    assert wanted in text, f"{wanted!r} is missing in {text[-1500:]!r}"


def round_trip(stack: Stack, topic: str, java: bool) -> None:
    settings = stack.settings("alice")
    expect(stack.tool("topics", settings, "--create", "--topic", topic, java=java), f"Created topic {topic}.")
    stack.tool("console-producer", settings, "--topic", topic, text="hello\n", java=java)
    expect(stack.tool("console-consumer", settings, "--topic", topic, "--from-beginning", "--max-messages", 1,
                      java=java), "hello\n")


def own_tools(stack: Stack) -> None:
    round_trip(stack, "own", java=False)


def java_tools(stack: Stack) -> None:
    round_trip(stack, "java", java=True)


def brokers(stack: Stack) -> None:
    """Brokers replicate from each other, also after their first tickets have expired."""
    settings = stack.settings("alice")
    stack.tool("topics", settings, "--create", "--topic", "replicated")
    for _ in range(3):
        time.sleep(TICKET_SECONDS)
        stack.tool("console-producer", settings, "--topic", "replicated", "--producer-property", "acks=all",
                   text="hello\n")
    shown = stack.tool("topics", settings, "--describe", "--topic", "replicated")
    assert shown.count("Isr: 1,2") + shown.count("Isr: 2,1") == 4, shown
    expect(stack.tool("console-consumer", settings, "--topic", "replicated", "--from-beginning",
                      "--max-messages", 3), "hello\nhello\nhello\n")


def proxy(stack: Stack) -> None:
    """The proxy asks the brokers for their addresses, and clients log in to the brokers through it."""

    class SecureProxy(Proxy):
        def command(self) -> Command:
            return [*super().command(), "--upstream-security", stack.settings("ops-alice")]

    between = SecureProxy(FOLDER / "proxy", stack.address)
    between.enter = ["env", f"KAFKA_OPTS={stack.krb5_conf}"]
    with between:
        expect(stack.tool("topics", stack.settings("alice"), "--create", "--topic", "relayed",
                          address=between.address), "Created topic relayed.")


def librdkafka(stack: Stack) -> None:
    """Tests of its suite that write and read."""
    folder = FOLDER / "librdkafka"
    folder.mkdir()
    tickets = Tickets(stack.keytabs)
    variables = {**stack.kdc.environment,
                 **environment(stack.address, folder / "test.conf", "classic", "4.3.1", tickets)}
    for number in ("0011", "0012"):
        for name, state, _, reason in run_number(number, folder, variables, 60, []):
            assert state == "PASSED", f"{name}: {state} {reason}"


def names(stack: Stack) -> None:
    """The rules make alice of ops-alice, whom the brokers know; bob may do nothing."""
    expect(stack.tool("topics", stack.settings("ops-alice"), "--create", "--topic", "named"), "Created topic")
    expect(stack.tool("topics", stack.settings("bob"), "--create", "--topic", "bob"), "Authorization failed")


def refused(stack: Stack) -> None:
    """Each refusal has Kafka's error for the client and a reason in the log."""
    stack.kdc.add("http/localhost")
    for principal, service, error in (("alice", "missing", "not found in Kerberos database"),
                                      ("alice", "http", TOLD), ("a/b/c", "kafka", TOLD)):
        expect(stack.tool("topics", stack.settings(principal, service), "--list"), error)
    expect(stack.logs(), "Cannot decrypt ticket for http/localhost")
    expect(stack.logs(), f"Malformed Kerberos name: a/b/c@{REALM}")


def expired(stack: Stack) -> None:
    """A client with the tickets of kinit, which nobody renews."""
    cache = stack.kdc.folder / "short"
    stack.kdc.run("kinit", "-l", "2s", "-c", cache, "-k", "-t", stack.keytabs["alice"], "alice")
    settings = stack.settings("alice", entry=f'{MODULE} required useTicketCache=true ticketCache="{cache}";')
    expect(stack.tool("topics", settings, "--create", "--topic", "cached"), "Created topic cached.")
    time.sleep(4)
    expect(stack.tool("topics", settings, "--list"), "Ticket expired")


def wrong_clock(stack: Stack) -> None:
    """The KDC's clock is ten minutes behind, and clients follow it."""
    stack.kdc.run("kadmin.local", "-r", REALM, "-q", 'modprinc -maxlife "1 day" kafka/localhost')
    stack.kdc.stop()
    stack.kdc.start("-10m")
    try:
        expect(stack.tool("topics", stack.settings("alice"), "--list"), TOLD)
        expect(stack.logs(), "Clock skew too great")
    finally:
        stack.kdc.stop()
        stack.kdc.start()


def new_keys(stack: Stack) -> None:
    """A broker uses the new keys in its keytab without a restart."""
    stack.kdc.run("kadmin.local", "-r", REALM, "-q", f"ktadd -k {stack.keytab} kafka/localhost")
    expect(stack.tool("topics", stack.settings("alice"), "--create", "--topic", "keys"), "Created topic")


def no_kdc(stack: Stack) -> None:
    """Tools say what is missing. A broker starts nevertheless, and logs in when there is a KDC."""
    stack.kdc.stop()
    node = stack.nodes[1]
    try:
        expect(stack.tool("topics", stack.settings("alice"), "--list"), "Cannot contact any KDC")
        node.stop()
        node.launch()
        time.sleep(3)
    finally:
        stack.kdc.start()
    node.wait_open()
    deadline = time.monotonic() + 30
    settings = stack.settings("alice")
    shown = ""
    while not re.search(r"Isr: (1,2|2,1)", shown):
        assert time.monotonic() < deadline, shown
        # An election can repeat the request, which then finds its own topic.
        shown = stack.tool("topics", settings, "--create", "--if-not-exists", "--topic", "late")
        shown += stack.tool("topics", settings, "--describe", "--topic", "late")


def no_keytab(stack: Stack) -> None:
    """A broker does not start without its keys."""
    node = stack.nodes[0]
    options = stack.options(FOLDER / "missing.keytab")
    done = subprocess.run([node.binary, "server", node.config], capture_output=True, text=True, timeout=60,
                          check=False, env={**os.environ, "KAFKA_OPTS": options})
    assert done.returncode, "it runs"
    expect(done.stdout + done.stderr, "missing.keytab")


CHECKS: dict[str, Callable[[Stack], None]] = {
    "own tools": own_tools, "Java tools": java_tools, "librdkafka": librdkafka, "brokers": brokers,
    "proxy": proxy, "names": names, "refused": refused, "expired": expired, "wrong clock": wrong_clock,
    "new keys": new_keys, "no KDC": no_kdc, "no keytab": no_keytab,
}


def results(stack: Stack, words: list[str]) -> Iterator[bool]:
    for name, check in CHECKS.items():
        if words and not any(word.lower() in name.lower() for word in words):
            continue
        began, reason = time.monotonic(), ""
        try:
            check(stack)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            reason = f"\n  {error}"
        state = "FAILED" if reason else "PASSED"
        print(f"{name:14s} {state} {time.monotonic() - began:5.1f} s{reason}", flush=True)
        yield not reason


def main() -> int:
    shutil.rmtree(FOLDER, ignore_errors=True)
    with Kdc(FOLDER / "kdc") as kdc:
        stack = Stack(FOLDER, kdc)
        try:
            start_all(stack.nodes)
            passed = list(results(stack, sys.argv[1:]))
        finally:
            for node in stack.nodes:
                if node.child is not None:
                    node.stop()
    print(f"{sum(passed)} passed, {len(passed) - sum(passed)} failed, 0 skipped")
    return 0 if passed and all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
