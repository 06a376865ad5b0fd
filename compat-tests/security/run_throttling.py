#!/usr/bin/env python3
"""Puts the same load with the same client quotas on Apache Kafka and on Barnabas, and compares what clients
notice: throttle times, rates, refused topics and closed connections.

    run_throttling.py [CASE]...

Each line has the measured values of both. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import select
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster"))
from produce import batch_of
from quota_client import QuotaClient

from broker import ROOT, Broker, Kafka

FOLDER = ROOT / "build/compat/throttling"
SMALL_BATCH = batch_of(10_000)  # Kafka may cut the last batch of a response off, Barnabas leaves it out
BATCH = batch_of(100_000)
LARGE_BATCH = batch_of(400_000)
Values = dict[str, float]


class Target:
    """A running broker."""

    def __init__(self, broker: Broker) -> None:
        self.broker = broker
        self.address = broker.address
        self.tool = Broker(FOLDER / "tool").binary  # our tools also change quotas of Kafka

    def quota(self, entity: str, setting: str, *, remove: bool = False) -> None:
        """Sets a quota. `entity` is such as "users=ann clients=*", where "*" is the default."""
        words: list[str] = []
        for part in entity.split():
            kind, _, name = part.partition("=")
            words += ["--entity-type", kind]
            words += ["--entity-default"] if name == "*" else ["--entity-name", name]
        change = ["--delete-config", setting.partition("=")[0]] if remove else ["--add-config", setting]
        done = subprocess.run([self.tool, "configs", "--bootstrap-server", self.address, "--alter", *words,
                               *change], capture_output=True, text=True, timeout=60, check=False)
        if "Completed updating" not in done.stdout:
            raise AssertionError(done.stdout + done.stderr)
        time.sleep(0.3)  # Kafka's broker follows its controller

    def client(self, client_id: str) -> QuotaClient:
        return QuotaClient(self.address, client_id)

    def topic(self, name: str) -> str:
        with self.client("setup") as client:
            client.create_topic(name, 1)
            for _ in range(400):
                try:
                    client.produce(name, batch_of(1))
                    return name
                except AssertionError:
                    time.sleep(0.05)
        raise AssertionError(f"topic {name} has no leader")


def produce_times(target: Target) -> Values:
    """Throttle times after the first ten seconds' worth."""
    topic = target.topic("produce-times")
    target.quota("clients=writer", "producer_byte_rate=200000")
    with target.client("writer") as client:
        times = [client.produce(topic, LARGE_BATCH) for _ in range(7)]
    return {f"batch {number} ms": time_ms for number, time_ms in enumerate(times, 1)}


def produce_rate(target: Target) -> Values:
    """A client that does not wait by itself is slowed down by the broker."""
    topic = target.topic("produce-rate")
    target.quota("clients=steady", "producer_byte_rate=200000")
    sent, began = 0, time.monotonic()
    with target.client("steady") as client:
        while time.monotonic() - began < 15:
            client.produce(topic, BATCH)
            sent += len(BATCH)
    return {"kB/s": sent / (time.monotonic() - began) / 1000}


def fetch(target: Target) -> Values:
    """Fetches are limited to ten seconds' worth and then come back empty."""
    topic = target.topic("fetch")
    with target.client("setup") as client:
        for _ in range(300):
            client.produce(topic, SMALL_BATCH)
    target.quota("clients=reader", "consumer_byte_rate=200000")
    with target.client("reader") as client:
        answers = [client.fetch(topic), client.fetch(topic)]
    return {f"{number} {name}": value for number, answer in enumerate(answers, 1)
            for name, value in zip(("ms", "bytes"), answer, strict=True)}


def precedence(target: Target) -> Values:
    """Removes one quota after the other, beginning with the most specific one."""
    topic = target.topic("precedence")
    levels = ["users=ANONYMOUS clients=app", "users=ANONYMOUS clients=*", "users=ANONYMOUS",
              "users=* clients=app", "users=* clients=*", "users=*", "clients=app", "clients=*"]
    for number, level in enumerate(levels, 1):
        target.quota(level, f"producer_byte_rate={number * 1000}")
    values: Values = {}
    for number, level in enumerate(levels, 1):
        with target.client("app") as client:
            values[f"level {number} ms"] = client.produce(topic, BATCH)
        target.quota(level, "producer_byte_rate", remove=True)
    with target.client("app") as client:
        values["none ms"] = client.produce(topic, BATCH)
    return values


def mutations(target: Target) -> Values:
    """One large request passes; the next one is refused until the debt is paid."""
    target.quota("clients=admin", "controller_mutation_rate=2")
    values: Values = {}
    for name, partitions in (("large", 30), ("next", 1)):
        with target.client("admin") as client:
            throttle, error = client.create_topic(f"mutations-{name}", partitions)
        values |= {f"{name} ms": throttle, f"{name} error": error}
    return values


def request_time(target: Target) -> Values:
    """Clients that use too much time of the threads wait for a second at most."""
    target.quota("clients=busy", "request_percentage=0.001")
    longest = 0
    with target.client("busy") as client:
        for _ in range(50):
            longest = max(longest, client.metadata())
            if longest >= 1000:
                break
    return {"longest ms": longest}


def connections(target: Target) -> Values:
    """Connections above the rate of their address are closed. The quota stays, so this is the last case."""
    target.quota("ips=127.0.0.1", "connection_creation_rate=2")
    host, _, port = target.address.partition(":")
    opened = [socket.create_connection((host, int(port)), timeout=10) for _ in range(40)]
    time.sleep(2)
    closed = len(select.select(opened, [], [], 0)[0])
    for one in opened:
        one.close()
    return {"closed of 40": closed}


CASES: dict[str, Callable[[Target], Values]] = {
    "produce-times": produce_times, "produce-rate": produce_rate, "fetch": fetch, "precedence": precedence,
    "mutations": mutations, "request-time": request_time, "connections": connections,
}


def is_like(one: float, other: float) -> bool:
    """Throttle times depend on when the requests arrive within a sample of a second."""
    if min(one, other) == 0:
        return abs(one - other) <= 2
    return abs(one - other) <= max(400 if max(one, other) > 1000 else 2, 0.05 * max(one, other))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    names = parser.parse_args().cases or list(CASES)
    if unknown := set(names) - set(CASES):
        parser.error(f"no such case: {', '.join(unknown)}")
    shutil.rmtree(FOLDER, ignore_errors=True)
    failed = 0
    with Kafka(FOLDER / "kafka") as kafka, Broker(FOLDER / "barnabas") as barnabas:
        targets = [Target(kafka), Target(barnabas)]
        with ThreadPoolExecutor(2) as pool:
            for name in names:
                expected, actual = pool.map(CASES[name], targets)
                same = all(is_like(expected[key], actual[key]) for key in expected)
                failed += not same
                print(f"{name}: {'PASSED' if same else 'FAILED'}")
                for key, value in expected.items():
                    print(f"  {key:16} kafka {value:9.0f}  barnabas {actual[key]:9.0f}", flush=True)
    print(f"{len(names) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
