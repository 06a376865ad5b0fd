#!/usr/bin/env python3
"""Runs three brokers and a controller, of Barnabas, of Apache Kafka, and of both.

    run_cluster.py [--layout NAME]... [--rounds N] [--partitions N] [--bad-input] [--seed S]

The brokers register, follow the metadata and replicate topics. Then one is killed, one stops, the controller
is killed and exchanged, and all restart, while a client writes with acks=all. No acknowledged record may be
lost. Most layouts have further checks (MORE_CHECKS). In the layout `kafka`, Barnabas replaces every node of
an Apache Kafka cluster, one after the other, and is replaced again. With --rounds, as many random failures
follow: killed, frozen and stopped nodes, one at a time. With --partitions, the network fails as many times
(partitions.py). --bad-input adds wrong disks, clocks and requests (bad_input.py, foreign_requests.py). The
last line is `N passed, N failed, N skipped`.
"""
import argparse
import contextlib
import random
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, wait
from layouts import LAYOUTS, Cluster, Controller
from leaders import check_coordinators, check_unclean_election
from snapshots import check_snapshot
from writer import Writer

from broker import ROOT

Check = Callable[[Cluster], str]


def check_topics(cluster: Cluster) -> str:
    cluster.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
    cluster.wait_in_sync("the creation")
    cluster.write("first")
    configs = "--entity-type topics --entity-name orders"
    cluster.tool(f"configs --alter {configs} --add-config retention.ms=7200000")
    wait("the changed setting",
         lambda: "retention.ms=7200000" in cluster.tool(f"configs --describe {configs}"))
    observers = cluster.tool("metadata-quorum describe --replication")
    if observers.count("Observer") != len(BROKERS):
        raise AssertionError(observers)
    return ""


def check_groups(cluster: Cluster) -> str:
    """A group of each protocol reads everything."""
    count = len(cluster.sent)
    for protocol in ("classic", "consumer"):
        read = cluster.tool(f"console-consumer --group {protocol} "
                            f"--consumer-property group.protocol={protocol} --topic orders "
                            f"--from-beginning --max-messages {count} --timeout-ms 30000")
        if sorted(read.split()) != sorted(cluster.sent):
            raise AssertionError(f"{protocol}: {len(read.split())} of {count} records")
    return ""


def fail_over(cluster: Cluster) -> str:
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


def check_stop(cluster: Cluster) -> str:
    began = time.monotonic()
    code = cluster.brokers[2].stop()
    seconds = time.monotonic() - began
    if code not in (0, 143):
        raise AssertionError(f"exit code {code}")
    if any(leader in (-1, 2) for leader, _ in cluster.describe()):
        raise AssertionError(f"it still leads: {cluster.describe()}")
    cluster.write("after-stop")
    cluster.brokers[2].start()
    cluster.wait_in_sync("the start of broker 2")
    return f"stopped within {seconds:.1f} s"


def check_controller(cluster: Cluster) -> str:
    """The active controller is killed; others take over, if there are any."""
    node = cluster.active()
    cluster.controllers[node].kill()
    cluster.write("without-controller")
    note = ""
    if len(cluster.controllers) > 1:
        began = time.monotonic()
        cluster.tool("topics --create --topic meanwhile --partitions 1 --replication-factor 2")
        note = f"another controller acts after {time.monotonic() - began:.1f} s"
    cluster.controllers[node].start()
    cluster.tool("topics --create --topic later --partitions 6 --replication-factor 2")
    cluster.write("with-controller")
    return note


def check_disk_failure(cluster: Cluster) -> str:
    """The active controller cannot write any more, but keeps running. The brokers must leave it."""
    node = cluster.active()
    controller = cluster.controllers[node]
    assert isinstance(controller, Controller)
    controller.fail_disk()
    with contextlib.suppress(AssertionError):  # refused, or repeated at the next controller
        cluster.tool("topics --create --topic unwritable")
    seconds = wait("another controller", lambda: cluster.active() != node, 5)
    cluster.tool("topics --create --topic after-failure")
    wait("the new topic at the brokers", lambda: "after-failure" in cluster.tool("topics --list"), 5)
    cluster.write("with-failed-controller")
    controller.kill()
    controller.start()
    return f"another controller leads after {seconds:.1f} s"


def check_reassignment(cluster: Cluster) -> str:
    """A topic moves to another broker, with its records."""
    cluster.tool("topics --create --topic moved --replica-assignment 1:2")
    cluster.tool("console-producer --topic moved", "kept\n")
    plan = cluster.folder / "plan.json"
    plan.write_text('{"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [3, 2]}]}')
    cluster.tool(f"reassign-partitions --execute --reassignment-json-file {plan}")
    wait("the new replicas", lambda: bool(re.search(r"Replicas: 3,2\s+Isr: (2,3|3,2)\s",
                                                    cluster.tool("topics --describe --topic moved"))))
    if "kept" not in cluster.tool("console-consumer --topic moved --from-beginning --timeout-ms 3000"):
        raise AssertionError("the record is gone")
    return ""


def check_exchange(cluster: Cluster) -> str:
    """The other program's controller continues with the same metadata log, and the first one after it."""
    notes = []
    node = cluster.active()
    for topic in ("by-the-other", "by-the-first"):
        cluster.exchange_controller(node)
        cluster.tool(f"topics --create --topic {topic} --partitions 2 --replication-factor 3")
        controller = type(cluster.controllers[cluster.active()]).__name__
        notes.append(f"{fail_over(cluster)} under {controller}")
    if "by-the-other\n" not in cluster.tool("topics --list"):
        raise AssertionError("the topic is gone")
    return "; ".join(notes)


def check_restart(cluster: Cluster) -> str:
    """All nodes stop and start again with the same data."""
    for broker in cluster.brokers.values():
        broker.stop()
    codes = [controller.stop() for controller in cluster.controllers.values()]
    if not set(codes) <= {0, 143}:
        raise AssertionError(f"exit codes {codes} of the controllers")
    cluster.start()
    cluster.wait_in_sync("the restart")
    return ""


def check_replacement(cluster: Cluster) -> str:
    """Every node is replaced by the other program while a client writes, and then back."""
    with Writer(cluster, "replaced") as writer:
        for turn in ("there", "back"):
            for node in BROKERS:
                cluster.exchange(node)
                cluster.wait_in_sync(f"the replacement of broker {node}")
            cluster.exchange_controller(cluster.active())
            cluster.write(turn)
    return writer.check()


def check_records(cluster: Cluster) -> str:
    read = cluster.tool("console-consumer --topic orders --from-beginning --timeout-ms 5000").split()
    if sorted(read) != sorted(cluster.sent):
        missing = set(cluster.sent) - set(read)
        raise AssertionError(f"{len(read)} records of {len(cluster.sent)}, missing: {sorted(missing)[:5]}")
    return f"{len(read)} records"


def disturb(cluster: Cluster, choice: random.Random) -> str:
    """Lets one node fail for a while; returns what has happened."""
    node = choice.choice(cluster.nodes())
    kind = choice.choice(("killed", "killed", "frozen", "stopped"))
    seconds = choice.uniform(0, 12 if kind == "frozen" else 2)  # a session lasts 9 s
    if kind == "frozen":
        node.pause()
        time.sleep(seconds)
        node.resume()
    else:
        if kind == "killed":
            node.kill()
        else:
            node.stop()
        time.sleep(seconds)
        node.start()
    return f"{node.folder.name} was {kind} for {seconds:.1f} s"


def failures(rounds: int, seed: int) -> Check:
    def check_failures(cluster: Cluster) -> str:
        choice = random.Random(seed)
        with Writer(cluster, "numbers") as writer:
            for number in range(1, rounds + 1):
                what = disturb(cluster, choice)
                waited = cluster.wait_in_sync(what)
                print(f"  {number}: {what}, in sync after {waited:.1f} s", flush=True)
        return f"seed {seed}: {writer.check()}"
    return check_failures


CHECKS: tuple[Check, ...] = (check_topics, check_groups, fail_over, check_stop, check_controller,
                             check_reassignment, check_exchange, check_restart, check_records)
MORE_CHECKS: dict[str, tuple[Check, ...]] = {
    "quorum": (check_disk_failure, check_coordinators, check_unclean_election, check_records),
    "kafka-brokers": (check_snapshot, check_records),
    "mixed": (check_snapshot, check_records),
    "mixed-quorum": (check_coordinators,),
}
REPLACEMENT: tuple[Check, ...] = (check_topics, check_replacement, check_records)


def run_layout(name: str, checks: list[Check]) -> int:
    """Returns how many checks have passed."""
    folder = ROOT / "build/compat/cluster" / name
    shutil.rmtree(folder, ignore_errors=True)
    cluster = Cluster(folder, LAYOUTS[name])
    passed = 0
    try:
        cluster.start()
        for check in checks:
            began = time.monotonic()
            try:
                note = check(cluster)
                passed += 1
                word = "PASSED"
            except (AssertionError, subprocess.TimeoutExpired) as error:
                word, note = "FAILED", str(error)
            seconds = time.monotonic() - began
            print(f"{name:13} {check.__name__:18} {word} {seconds:5.1f} s  {note}", flush=True)
    finally:
        for node in reversed(cluster.nodes()):
            if node.runs():
                node.stop()
    return passed


def run_script(name: str, *arguments: object) -> list[int]:
    """Runs another script of this folder; returns how many checks passed, failed and were skipped."""
    command = [sys.executable, "-B", str(Path(__file__).with_name(name)), *map(str, arguments)]
    last = ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        assert child.stdout
        for line in child.stdout:
            if last:
                print(last, end="", flush=True)
            last = line
    counts = re.findall(r"(\d+) (?:passed|failed|skipped)", last)
    if len(counts) == 3:
        return [int(count) for count in counts]
    print(f"{last}{name} FAILED with exit code {child.returncode}")
    return [0, 1, 0]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--layout", action="append", choices=LAYOUTS,
                        help="default: all of them, unless only other parts are wanted")
    parser.add_argument("--rounds", type=int, default=0)
    parser.add_argument("--partitions", type=int, default=0)
    parser.add_argument("--bad-input", action="store_true")
    parser.add_argument("--seed", type=int, default=int(time.time()))
    args = parser.parse_args()
    passed = total = skipped = 0
    others: list[tuple[object, ...]] = []
    if args.partitions:
        others.append(("partitions.py", "--rounds", args.partitions, "--seed", args.seed))
    if args.bad_input:
        others += [("bad_input.py",), ("foreign_requests.py",)]
    for name in args.layout or ([] if others else LAYOUTS):
        checks = list(REPLACEMENT if name == "kafka" else CHECKS)
        checks += MORE_CHECKS.get(name, ())
        if args.rounds and name != "kafka":
            checks.append(failures(args.rounds, args.seed))
        total += len(checks)
        passed += run_layout(name, checks)
    for name, *arguments in others:
        counts = run_script(str(name), *arguments)
        passed += counts[0]
        total += counts[0] + counts[1]
        skipped += counts[2]
    print(f"{passed} passed, {total - passed} failed, {skipped} skipped")
    return 0 if passed == total else 1


if __name__ == "__main__":
    sys.exit(main())
