#!/usr/bin/env python3
"""Measures how long a partition accepts no records after its leader has ended.

    failover.py [--rounds N] [--peer]     --peer: also one round of Apache Kafka, which has no limit

Three brokers run with the default timeouts: first as nodes that are controllers, too, then with three
separate controllers. The time begins with the signal to the leader and ends when another broker acknowledges
a record with acks=all. It must stay below one second in every round. The last line is
`N passed, N failed, N skipped`.
"""
import argparse
import random
import shutil
import signal
import sys
import time
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from statistics import median

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, Brokers, wait
from layouts import LAYOUTS, Cluster
from nodes import new_nodes, start_all
from produce import PRODUCE, PRODUCE_VERSION, batch_of, produce_error, produce_request
from wire import call

from broker import ROOT, Broker, Kafka

FOLDER = ROOT / "build/compat/cluster/failover"
LIMIT = 1.0  # seconds
ALL_REPLICAS = -1  # acks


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


def combined(kind: type[Broker]) -> Nodes:
    folder = FOLDER / kind.name
    nodes = dict(zip(BROKERS, new_nodes([kind] * len(BROKERS), folder, {}), strict=True))
    cluster = Brokers(folder, Broker(folder / "tools").binary, nodes)
    return Nodes(f"{kind.name}, combined", cluster, nodes, has_limit=kind is Broker)


def separate() -> Nodes:
    cluster = Cluster(FOLDER / "separate", LAYOUTS["quorum"])
    return Nodes("barnabas, separate", cluster, cluster.controllers)


def accepts_record(broker: Broker, topic: str) -> bool:
    request = produce_request(topic, batch_of(100), ALL_REPLICAS)
    response = call(broker.address, PRODUCE, PRODUCE_VERSION, request)
    return response is not None and produce_error(response) == 0


def measure(nodes: Nodes, case: Case, topic: str) -> float:
    """Returns the seconds without an acknowledgement. Afterwards, all nodes run again."""
    cluster = nodes.cluster
    active = cluster.active_controller()
    is_same_node = case.with_controller and active in BROKERS
    victim = active if is_same_node else next(node for node in BROKERS if node != active)
    others = [node for node in BROKERS if node != victim]
    cluster.topic = topic
    cluster.tool(f"topics --create --topic {topic} --replica-assignment {victim}:{others[0]}:{others[1]}")
    leader = cluster.brokers[victim]
    wait(f"a first record at node {victim}", lambda: accepts_record(leader, topic))
    time.sleep(random.uniform(0.5, 1))  # followers are at any point of their waiting fetches

    ending = {leader, nodes.controllers[active]} if case.with_controller else {leader}
    for node in ending:
        node.process.send_signal(case.ending)
    seconds = wait("a record at another node",
                   lambda: any(accepts_record(cluster.brokers[node], topic) for node in others), pause=0.01)

    for node in ending:
        node.process.wait(timeout=60)
    start_all(list(ending))
    cluster.wait_in_sync(f"the start of node {victim}")
    return seconds


def run(nodes: Nodes, rounds: int) -> list[bool]:
    """Returns for each case whether it has stayed within the limit."""
    results = []
    try:
        start_all(nodes.processes())
        nodes.cluster.wait_registered()
        for number, case in enumerate(CASES):
            times = [measure(nodes, case, f"case-{number}-round-{one}") for one in range(rounds)]
            results.append(max(times) < LIMIT)
            word = ("PASSED" if results[-1] else "FAILED") if nodes.has_limit else ""
            print(f"{nodes.name:19} {case.what:49} {word:6} median {median(times):5.2f} s, "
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
    parser.add_argument("--peer", action="store_true")
    args = parser.parse_args()
    shutil.rmtree(FOLDER, ignore_errors=True)
    results = run(combined(Broker), args.rounds) + run(separate(), args.rounds)
    if args.peer:
        run(combined(Kafka), 1)
    print(f"{sum(results)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
