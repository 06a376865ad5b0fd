#!/usr/bin/env python3
"""Sends requests that brokers and controllers exchange, from a client that is neither.

    foreign_requests.py [--peer]     --peer: sends them to Apache Kafka

It claims to be a follower with offsets and epochs that do not exist, and a broker with a wrong epoch. Three
nodes, each a broker and a controller, must answer as Apache Kafka does without ACLs, and keep their in-sync
replicas, high watermarks and records. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, Brokers, wait
from nodes import start_all
from wire import Response, call, frame, i8, i16, i32, i64, items, numbers, text

from broker import ROOT, broker_kind

TOPIC = "orders"
FETCH, WRITE_TXN_MARKERS, ALTER_PARTITION, ENVELOPE, HEARTBEAT = 1, 27, 56, 58, 63
ALLOCATE_PRODUCER_IDS, ASSIGN_DIRECTORIES = 67, 73
NO_TOPIC = items(b"\1" * 16 + items(i32(0) + i32(0) + numbers(1) + i8(0) + i32(0)))


class Target:
    """The cluster, and what the requests name."""

    def __init__(self, cluster: Brokers) -> None:
        self.cluster = cluster
        self.leader, _ = cluster.describe()[0]
        self.follower = next(node for node in BROKERS if node != self.leader)
        self.broker = cluster.brokers[self.leader].address
        self.controller = f"127.0.0.1:{cluster.brokers[cluster.active_controller()].controller_port}"

    def fetch(self, replica: int, epoch: int, offset: int, last_epoch: int = -1, partition: int = 0) -> str:
        """Fetches as this replica; returns the error, or the high watermark and the diverging epoch."""
        wanted = (i32(partition) + i32(epoch) + i64(offset) + i32(last_epoch) + i64(0) + i32(1000))
        body = (i32(replica) + i32(0) + i32(0) + i32(10_000) + i8(0) + i32(0) + i32(-1)
                + items(text(TOPIC) + items(wanted)) + items() + text(""))
        response = call(self.broker, FETCH, 12, body)
        if response is None:
            return "closed"
        response.number(4)
        error, _ = response.number(2), response.number(4)
        if error or response.size() != 2:
            return f"error {error}"
        response.text()
        response.size()
        response.number(4)
        error, watermark = response.number(2), response.number(8)
        response.take(16)
        if response.size() > 1:
            raise AssertionError("aborted transactions")
        response.number(4)
        response.text()
        diverging = response.tags().get(0)
        if error:
            return f"error {error}"
        end = Response(diverging or b"")
        return (f"high watermark {watermark}"
                + (f", epoch {end.number(4)} ends at {end.number(8)}" if diverging else ""))


def first_error(response: Response | None) -> str:
    """The error after the throttle time, as most responses begin."""
    if response is None:
        return "closed"
    response.number(4)
    return f"error {response.number(2)}"


def envelope(target: Target, request: bytes, principal: bytes = b"\0\0\5User\3me\0\0") -> str:
    response = call(target.controller, ENVELOPE, 0,
                    text(request) + text(principal) + text(bytes([127, 0, 0, 1])))
    if response is None:
        return "closed"
    answered = len(response.text()) > 0
    return f"error {response.number(2)}, {'a' if answered else 'no'} response inside"


def markers(target: Target, coordinator_epoch: int, topic: str) -> str:
    marker = i64(7777) + i16(0) + i8(1) + items(text(topic) + numbers(0)) + i32(coordinator_epoch)
    response = call(target.broker, WRITE_TXN_MARKERS, 1, items(marker))
    if response is None:
        return "closed"
    response.size()
    response.number(8)
    response.size()
    response.text()
    response.size()
    response.number(4)
    return f"error {response.number(2)}"


def lowest_version(api: int) -> int:
    return 2 if api == ALTER_PARTITION else 0


def to_controller(api: int, body: Callable[[Target], bytes]) -> Callable[[Target], str]:
    return lambda target: first_error(call(target.controller, api, lowest_version(api), body(target)))


def to_broker(api: int, body: Callable[[Target], bytes]) -> Callable[[Target], str]:
    return lambda target: first_error(call(target.broker, api, lowest_version(api), body(target)))


CREATION = frame(19, 5, items(text("enveloped") + i32(1) + i16(1) + items() + items()) + i32(5000) + i8(0))
METADATA = frame(3, 9, items() + i8(0) * 3)

# What is asked, and Apache Kafka's answer.
CASES: tuple[tuple[str, Callable[[Target], str], str], ...] = (
    ("fetch beyond the end", lambda to: to.fetch(to.follower, 0, 10_000), "error 1"),
    ("fetch below the start", lambda to: to.fetch(to.follower, 0, -5), "error 1"),
    ("fetch with a later epoch", lambda to: to.fetch(to.follower, 9, 0), "error 75"),
    ("fetch after an unknown epoch", lambda to: to.fetch(to.follower, 0, 200, 5), "error 1"),
    ("fetch with a last epoch beyond the end", lambda to: to.fetch(to.follower, 0, 10_000, 0),
     "high watermark 200, epoch 0 ends at 200"),
    ("fetch as the leader itself", lambda to: to.fetch(to.leader, 0, 200), "error 75"),
    ("fetch as a broker without a replica", lambda to: to.fetch(99, 0, 200), "error 75"),
    ("fetch of an unknown partition", lambda to: to.fetch(to.follower, 0, 0, partition=9), "error 3"),
    ("heartbeat with a wrong epoch",
     to_controller(HEARTBEAT, lambda to: i32(to.follower) + i64(1) + i64(9) + i8(1) + i8(1)), "error 77"),
    ("heartbeat of an unknown broker",
     to_controller(HEARTBEAT, lambda _: i32(99) + i64(1) + i64(9) + i8(0) + i8(0)), "error 77"),
    ("heartbeat to a broker",
     to_broker(HEARTBEAT, lambda to: i32(to.follower) + i64(1) + i64(9) + i8(1) + i8(1)), "closed"),
    ("in-sync replicas with a wrong epoch",
     to_controller(ALTER_PARTITION, lambda to: i32(to.leader) + i64(1) + NO_TOPIC), "error 77"),
    ("in-sync replicas of an unknown broker",
     to_controller(ALTER_PARTITION, lambda _: i32(99) + i64(1) + NO_TOPIC), "error 77"),
    ("in-sync replicas to a broker",
     to_broker(ALTER_PARTITION, lambda to: i32(to.leader) + i64(1) + NO_TOPIC), "closed"),
    ("producer ids with a wrong epoch",
     to_controller(ALLOCATE_PRODUCER_IDS, lambda to: i32(to.leader) + i64(1)), "error 77"),
    ("directories with a wrong epoch",
     to_controller(ASSIGN_DIRECTORIES, lambda to: i32(to.leader) + i64(1) + items()), "error 77"),
    ("envelope with a topic to create", lambda to: envelope(to, CREATION), "error 0, a response inside"),
    ("envelope with a request that is not forwarded", lambda to: envelope(to, METADATA),
     "error 42, no response inside"),
    ("envelope with damaged content", lambda to: envelope(to, b"\0"), "error 35, no response inside"),
    ("envelope without a principal", lambda to: envelope(to, CREATION, b"x"), "error 97, no response inside"),
    ("envelope to a broker", to_broker(ENVELOPE, lambda _: text(b"x") * 3), "closed"),
    ("marker without a transaction", lambda to: markers(to, 0, TOPIC), "error 0"),
    ("marker of an earlier coordinator", lambda to: markers(to, -1, TOPIC), "error 52"),
    ("marker for an unknown topic", lambda to: markers(to, 0, "unknown"), "error 3"),
)


def check(cluster: Brokers) -> int:
    """Returns how many cases have failed."""
    target = Target(cluster)
    failed = 0
    for name, ask, expected in CASES:
        answer = ask(target)
        failed += answer != expected
        print(f"{'PASSED' if answer == expected else 'FAILED'}  {name}: {answer}"
              + ("" if answer == expected else f", expected {expected}"), flush=True)
    return failed


def check_log(cluster: Brokers) -> None:
    """The brokers name the nodes that the requests pretend to be. Apache Kafka writes other lines."""
    log = "".join((broker.folder / "broker.log").read_text() for broker in cluster.brokers.values())
    for line in ("claims to have", "Refused a broker's request: "):
        if line not in log:
            raise AssertionError(f"no line with '{line}' in the logs")


def check_afterwards(cluster: Brokers) -> None:
    """No request may have changed the cluster."""
    cluster.wait_in_sync("the requests")
    cluster.write("after")
    read = cluster.tool(f"console-consumer --topic {TOPIC} --from-beginning --timeout-ms 5000").split()
    if sorted(read) != sorted(cluster.sent):
        raise AssertionError(f"{len(read)} records of {len(cluster.sent)}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peer", action="store_true")
    args = parser.parse_args()
    folder = ROOT / "build/compat/cluster/foreign-requests"
    shutil.rmtree(folder, ignore_errors=True)
    cluster = Brokers.combined([broker_kind(args.peer)] * len(BROKERS), folder)
    nodes = list(cluster.brokers.values())
    try:
        start_all(nodes)
        wait("a topic", lambda: "Created" in cluster.tool(f"topics --create --topic {TOPIC} --partitions 1 "
                                                          "--replication-factor 3"))
        cluster.wait_in_sync("the creation")
        cluster.write("first")
        time.sleep(1)
        failed = check(cluster)
        try:
            check_afterwards(cluster)
            if not args.peer:
                check_log(cluster)
        except AssertionError as error:
            print(f"FAILED  the cluster afterwards: {error}")
            failed += 1
    finally:
        for node in nodes:
            if node.runs():
                node.stop()
    print(f"{len(CASES) + 1 - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
