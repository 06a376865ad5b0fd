#!/usr/bin/env python3
"""Measures how long a partition accepts no records after its leader has ended.

    failover.py [--rounds N] [--layout NAME]... [--load] [--peer]

Three brokers run with the default timeouts. In the layout `combined`, they are controllers, too; `separate`
has three other controllers. `mixed` is combined, with one node of Apache Kafka, and Barnabas leads the
quorum. The time begins with the signal to the leader and ends when another broker acknowledges a record with
acks=all. It must stay below one second in every round. With --load, another client writes 10 MB per second to
the partition meanwhile. --peer adds one round of Apache Kafka alone, which has no limit. The last line is
`N passed, N failed, N skipped`.
"""
import argparse
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from statistics import median

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, Brokers, wait
from layouts import LAYOUTS, Cluster
from nodes import start_all
from produce import produce_one

from broker import ROOT, Broker, Kafka

FOLDER = ROOT / "build/compat/cluster/failover"
LIMIT = 1.0  # seconds


@dataclass(frozen=True)
class Case:
    what: str
    ending: signal.Signals
    with_controller: bool  # the active one ends at the same time


CASES = (
    Case("kill -9 of a leader", signal.SIGKILL, False),
    Case("kill -9 of a leader and the active controller", signal.SIGKILL, True),
    Case("clean stop of a leader", signal.SIGTERM, False),
    Case("clean stop of a leader and the active controller", signal.SIGTERM, True),
)


@dataclass(frozen=True)
class Nodes:
    """A cluster, and its controllers by id. A node that is both appears in both."""

    name: str
    cluster: Brokers
    controllers: Mapping[int, Broker]
    has_limit: bool = True

    def processes(self) -> list[Broker]:
        return list(dict.fromkeys([*self.cluster.brokers.values(), *self.controllers.values()]))


def combined(name: str, kinds: Sequence[type[Broker]]) -> Nodes:
    cluster = Brokers.combined(kinds, FOLDER / name)
    return Nodes(name, cluster, cluster.brokers, has_limit=Broker in kinds)


def separate() -> Nodes:
    cluster = Cluster(FOLDER / "separate", LAYOUTS["quorum"])
    return Nodes("separate", cluster, cluster.controllers)


CLUSTERS: dict[str, Callable[[], Nodes]] = {
    "combined": lambda: combined("combined", (Broker, Broker, Broker)),
    "separate": separate,
    "mixed": lambda: combined("mixed", (Broker, Broker, Kafka)),
}


def choose_controller(nodes: Nodes) -> int:
    """Returns the id of the active controller. In a mixed quorum, it is one of Barnabas."""
    active = nodes.cluster.active_controller()
    if nodes.has_limit and isinstance(nodes.controllers[active], Kafka):
        nodes.controllers[active].stop()
        nodes.controllers[active].start()
        nodes.cluster.wait_registered()
        active = nodes.cluster.active_controller()
    return active


def accepts_record(broker: Broker, topic: str) -> bool:
    return produce_one(broker.address, topic) == 0


@contextmanager
def load(cluster: Brokers) -> Iterator[None]:
    """Writes 10 MB per second to `cluster.topic` with acks=all. The block begins after the first 1 MB."""
    def records() -> int:
        return int(cluster.tool(f"get-offsets --topic {cluster.topic}").rpartition(":")[2])

    call = (f"producer-perf-test --bootstrap-server {cluster.servers()} --topic {cluster.topic} "
            "--num-records 1000000 --record-size 1000 --throughput 10000 --command-property acks=all")
    with subprocess.Popen([cluster.binary, *call.split()], stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as producer:
        try:
            wait("1 MB of load", lambda: records() > 1000)
            yield
            if producer.poll() is not None:
                raise AssertionError(f"the load has ended early, with exit code {producer.returncode}")
        finally:
            producer.kill()


def measure(nodes: Nodes, case: Case, turn: int, has_load: bool) -> float:
    """Returns the seconds without an acknowledgement. Afterwards, all nodes run again."""
    cluster = nodes.cluster
    active = choose_controller(nodes)
    # The leader that ends, unless it is the active controller, and the next one both vary with the turn.
    order = [node for node in BROKERS if node != active][::-1 if turn % 2 else 1]
    victim = active if case.with_controller and active in BROKERS else order[0]
    others = [node for node in dict.fromkeys([*order, *BROKERS]) if node != victim]
    if turn // 2 % 2:
        others.reverse()
    cluster.topic = topic = f"case-{CASES.index(case)}-round-{turn}"
    cluster.tool(f"topics --create --topic {topic} --replica-assignment {victim}:{others[0]}:{others[1]}")
    leader = cluster.brokers[victim]
    wait(f"a first record at node {victim}", lambda: accepts_record(leader, topic))

    ending = {leader, nodes.controllers[active]} if case.with_controller else {leader}
    with load(cluster) if has_load else nullcontext():
        time.sleep(random.uniform(0.5, 1))  # followers are at any point of their waiting fetches
        for node in ending:
            node.process.send_signal(case.ending)
        seconds = wait("a record at another node", pause=0.01,
                       condition=lambda: any(accepts_record(cluster.brokers[node], topic) for node in others))

    for node in ending:
        node.process.wait(timeout=60)
    start_all(list(ending))
    cluster.wait_in_sync(f"the start of node {victim}")
    return seconds


def run(nodes: Nodes, rounds: int, has_load: bool) -> list[bool]:
    """Returns for each case whether it has stayed within the limit."""
    results = []
    try:
        start_all(nodes.processes())
        nodes.cluster.wait_registered()
        for case in CASES:
            times = [measure(nodes, case, turn, has_load) for turn in range(rounds)]
            results.append(max(times) < LIMIT)
            word = ("PASSED" if results[-1] else "FAILED") if nodes.has_limit else ""
            print(f"{nodes.name:9} {case.what:49} {word:6} median {median(times):5.2f} s, "
                  f"at most {max(times):5.2f} s", flush=True)
    finally:
        for node in nodes.processes():
            if node.runs():
                node.stop()
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--layout", action="append", choices=CLUSTERS, help="default: all of them")
    parser.add_argument("--load", action="store_true")
    parser.add_argument("--peer", action="store_true")
    args = parser.parse_args()
    shutil.rmtree(FOLDER, ignore_errors=True)
    results = [passed for name in args.layout or CLUSTERS
               for passed in run(CLUSTERS[name](), args.rounds, args.load)]
    if args.peer:
        run(combined("kafka", (Kafka, Kafka, Kafka)), 1, args.load)
    print(f"{sum(results)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
