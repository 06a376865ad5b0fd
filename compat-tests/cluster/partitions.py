#!/usr/bin/env python3
"""Cuts the network between the nodes of a cluster, kills and freezes them, while clients write and read.

    partitions.py [--rounds N] [--seed S] [--folder FOLDER]

Three nodes of Barnabas, each a broker and a controller, have addresses of their own. In each round, some of
them do not reach some others for a while, in one direction or both, or lose half of the time what they send;
or one is killed, or frozen for a while. A client on each node's side writes with acks=all, another one reads,
and one creates a topic. At the end, no acknowledged record may be lost or doubled, no record that was read
may have changed, and all logs must be equal. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import random
import re
import shutil
import subprocess
import sys
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, Brokers, wait
from network_nodes import Node, disturb, nodes_in
from nodes import start_all
from writer import Writer

from broker import ROOT, Broker, Command
from network import Network, go_inside

SETTINGS = {"broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500,
            "replica.lag.time.max.ms": 5000, "offsets.topic.num.partitions": 3}
LONGEST = 10.0  # seconds; longer than a session


class Reader:
    """Reads a topic from a node's side until the block ends."""

    def __init__(self, cluster: Brokers, node: Node) -> None:
        self.command = [*node.host.enter, *reading(cluster)]
        self.file = node.folder / "read.log"

    def __enter__(self) -> "Reader":
        with self.file.open("w") as output:
            self.child = subprocess.Popen(self.command, stdout=output, stderr=subprocess.DEVNULL)
        return self

    def __exit__(self, *_: object) -> None:
        self.child.terminate()
        self.child.wait(timeout=60)

    def check(self, final: set[str]) -> int:
        """Returns how many records it has read, each of which must be in the topic."""
        lines = self.file.read_text().splitlines()
        gone = set(lines) - final
        if gone or len(lines) != len(set(lines)):
            raise AssertionError(f"{self.file}: {len(gone)} records that were read are not in the topic, "
                                 f"{len(lines) - len(set(lines))} were read twice: {sorted(gone)[:3]}")
        return len(lines)


def reading(cluster: Brokers) -> Command:
    """Prints the partition, the offset and the value of each record."""
    return [cluster.binary, "console-consumer", "--bootstrap-server", cluster.servers(),
            "--topic", cluster.topic, "--from-beginning",
            "--property", "print.partition=true", "--property", "print.offset=true"]


def stop_one(node: Node, choice: random.Random) -> str:
    """Kills the node or freezes it for a while; returns what has happened."""
    seconds = choice.uniform(0, LONGEST)
    if choice.random() < 0.5:
        node.kill()
        time.sleep(seconds)
        node.start()
        return f"{node.host.address} was killed and started after {seconds:.1f} s"
    node.pause()
    time.sleep(seconds)
    node.resume()
    return f"{node.host.address} was frozen for {seconds:.1f} s"


class Creation:
    """Creates a topic from a node's side while the network fails."""

    def __init__(self, cluster: Brokers, node: Node, topic: str) -> None:
        self.cluster = cluster
        self.topic = topic
        self.call = f"topics --create --topic {topic} --partitions 1 --replication-factor 3"
        self.child = subprocess.Popen(
            [*node.enter, cluster.binary, *self.call.split(), "--bootstrap-server", node.address],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def check(self) -> None:
        """If the cluster has confirmed the topic, it must exist; else it can be created now. Waits until all
        nodes know it, and with it all earlier changes."""
        output = self.child.communicate(timeout=150)[0]
        try:
            self.cluster.tool(self.call)
            if self.child.returncode == 0:
                raise AssertionError(f"{self.topic} is lost, although it was created: {output}")
        except AssertionError as error:
            if "already exists" not in str(error):
                raise
        for node in self.cluster.brokers.values():
            wait(f"{self.topic} on {node.address}", partial(self.is_known_by, node))

    def is_known_by(self, node: Broker) -> bool:
        done = subprocess.run([self.cluster.binary, "topics", "--list", "--bootstrap-server", node.address],
                              capture_output=True, text=True, check=False)
        return self.topic in done.stdout.split()


def is_larger(file: Path, size: int) -> bool:
    return file.stat().st_size > size


def run_round(cluster: Brokers, network: Network, choice: random.Random, number: int) -> str:
    """Lets the network fail once, and waits until everything works again."""
    node, other = choice.sample([node for node in cluster.brokers.values() if isinstance(node, Node)], 2)
    creation = Creation(cluster, node, f"round-{number}")
    what = stop_one(other, choice) if choice.random() < 0.4 else disturb(network, choice, LONGEST)
    began = time.monotonic()
    files = [*cluster.folder.glob("writer-*.log"), *cluster.folder.glob("*/read.log")]
    sizes = {file: file.stat().st_size for file in files}
    creation.check()
    created = time.monotonic() - began
    cluster.wait_in_sync(what)
    in_sync = time.monotonic() - began
    for file, size in sizes.items():
        wait(f"new records in {file}", partial(is_larger, file, size), 90)
    return (f"{what}; topics after {created:.1f} s, in sync after {in_sync:.1f} s, "
            f"all clients after {time.monotonic() - began:.1f} s")


def check_logs(nodes: list[Node], topic: str) -> None:
    """All replicas must have the same bytes. A short run may leave some partitions empty."""
    sizes = []
    for partition in range(6):
        contents = []
        for node in nodes:
            segments = sorted((node.data / f"{topic}-{partition}").glob("*.log"))
            contents.append(b"".join(segment.read_bytes() for segment in segments))
        if len(set(contents)) != 1:
            raise AssertionError(f"the logs of {topic}-{partition} differ")
        sizes.append(len(contents[0]))
    if not any(sizes):
        raise AssertionError(f"the logs of {topic} are empty")


def check_leaders(nodes: list[Node]) -> int:
    """Returns the last epoch of the quorum. Each epoch must have had one leader."""
    leaders: dict[int, str] = {}
    for node in nodes:
        log = (node.folder / "broker.log").read_text()
        for epoch, leader in re.findall(r"Quorum epoch (\d+), leader (\d+)", log):
            if leaders.setdefault(int(epoch), leader) != leader:
                raise AssertionError(f"epoch {epoch} has the leaders {leaders[int(epoch)]} and {leader}")
    return max(leaders)


def run(folder: Path, rounds: int, seed: int) -> str:
    shutil.rmtree(folder, ignore_errors=True)
    network = Network(len(BROKERS))
    nodes = nodes_in(network, folder, SETTINGS)
    cluster = Brokers(folder, nodes[0].binary, dict(zip(BROKERS, nodes, strict=True)))
    cluster.topic = "numbers"
    choice = random.Random(seed)
    try:
        start_all(nodes)
        cluster.wait_registered()
        with ExitStack() as stack:
            writers = [stack.enter_context(Writer(cluster, cluster.topic, node.host.enter, number))
                       for number, node in enumerate(nodes, 1)]
            readers = [stack.enter_context(Reader(cluster, node)) for node in nodes]
            for number in range(1, rounds + 1):
                print(f"  {number}: {run_round(cluster, network, choice, number)}", flush=True)
        notes = [writer.check() for writer in writers]
        cluster.wait_in_sync("the last record")
        final = subprocess.run([*reading(cluster), "--timeout-ms", "8000"], capture_output=True, text=True,
                               check=False)
        lines = set(final.stdout.splitlines())
        read = [reader.check(lines) for reader in readers]
        check_logs(nodes, cluster.topic)
        return (f"{', '.join(notes)}; {min(read)} of {len(lines)} read on the way; "
                f"{check_leaders(nodes)} epochs")
    finally:
        for node in nodes:
            if node.runs():
                node.stop()
        network.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--folder", type=Path, default=ROOT / "build/compat/cluster/partitions")
    args = parser.parse_args()
    if not go_inside():
        print("partitions: skipped, because this machine cannot make network namespaces")
        print("0 passed, 0 failed, 1 skipped")
        return 0
    began = time.monotonic()
    try:
        word, note = "PASSED", run(args.folder.resolve(), args.rounds, args.seed)
    except (AssertionError, subprocess.TimeoutExpired) as error:
        word, note = "FAILED", str(error)
    print(f"partitions {word} {time.monotonic() - began:5.1f} s  seed {args.seed}: {note}")
    print("1 passed, 0 failed, 0 skipped" if word == "PASSED" else "0 passed, 1 failed, 0 skipped")
    return 0 if word == "PASSED" else 1


if __name__ == "__main__":
    sys.exit(main())
