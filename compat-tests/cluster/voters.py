#!/usr/bin/env python3
"""Controllers join and leave a quorum whose voters are named in the metadata log (KIP-853).

    voters.py [--only NAME]...

Three new Barnabas nodes with the same bootstrap servers form a quorum by themselves, and the first one comes
back after it has lost its disk. Then Apache Kafka's controllers are added to a quorum of Barnabas, and ours
to one of Apache Kafka, with the tools of both; the first leader stops, and another one takes over. The last
line is `N passed, N failed, N skipped`.
"""
import argparse
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import wait
from nodes import CLUSTER_ID, REPLICATED, start_all

from broker import ROOT, Broker, Command, Kafka


class Nodes:
    """Three nodes, broker and controller each, that know each other's addresses, but no voters."""

    def __init__(self, folder: Path, kinds: Sequence[type[Broker]]) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        self.all = [kind(folder / f"node-{node}") for node, kind in enumerate(kinds, 1)]
        servers = ",".join(f"127.0.0.1:{node.controller_port}" for node in self.all)
        for number, node in enumerate(self.all, 1):
            del node.settings["controller.quorum.voters"]
            node.change({"node.id": number, "controller.quorum.bootstrap.servers": servers, **REPLICATED})
        self.ours = next(node for node in self.all if not isinstance(node, Kafka))

    def run(self, command: Command) -> str:
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode:
            raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def quorum(self, *words: str | Path) -> str:
        servers = ",".join(node.address for node in self.all if node.runs())
        return self.run([self.ours.binary, "metadata-quorum", "--bootstrap-server", servers, *words])

    def replicas(self) -> dict[int, tuple[str, str]]:
        """Returns the directory id and the status of each controller."""
        rows = re.findall(r"(?m)^(\d+)\s+(\S{22})\s.*\s(Leader|Follower|Observer)\s*$",
                          self.quorum("describe", "--replication"))
        return {int(node): (directory, status) for node, directory, status in rows}

    def has_voters(self, count: int) -> bool:
        try:
            return sum(status != "Observer" for _, status in self.replicas().values()) == count
        except AssertionError:
            return False  # there is no leader for a moment

    def format(self, node: Broker, voters: str) -> None:
        if isinstance(node, Kafka):
            node.format(voters, *(["--release-version", "4.0"] if voters == "--standalone" else []))
        else:
            self.run([node.binary, "storage", "format", "-t", CLUSTER_ID, "-c", node.config, voters])

    def replace_leader(self) -> str:
        """Stops the first node, which leads, and starts it again when another one leads."""
        self.all[0].stop()
        seconds = wait("another leader", lambda: self.has_voters(3) and self.replicas()[1][1] != "Leader")
        self.run([self.ours.binary, "topics", "--bootstrap-server", self.all[1].address, "--create",
                  "--topic", "after", "--replication-factor", "2"])
        self.all[0].start()
        wait("the first node follows", lambda: self.replicas()[1][1] == "Follower")
        return f"another leader after {seconds:.1f} s"

    def stop(self) -> None:
        for node in reversed(self.all):
            if node.runs():
                node.stop()


def check_new_nodes(nodes: Nodes) -> str:
    """They need no formatting. A removed voter returns, and so does one without its data."""
    start_all(nodes.all)
    seconds = wait("three voters", lambda: nodes.has_voters(3))
    directory = nodes.replicas()[3][0]
    nodes.quorum("remove-controller", "--controller-id", "3", "--controller-directory-id", directory)
    wait("two voters", lambda: nodes.has_voters(2))
    nodes.quorum("--command-config", nodes.all[2].config, "add-controller")
    wait("three voters", lambda: nodes.has_voters(3))
    before = nodes.replicas()[1][0]
    nodes.all[0].kill()
    shutil.rmtree(nodes.all[0].data)
    nodes.all[0].start()
    wait("its new directory", lambda: nodes.has_voters(3) and nodes.replicas()[1][0] != before)
    return f"three voters after {seconds:.1f} s"


def check_added(nodes: Nodes) -> str:
    """The first node begins the quorum; the tools of both programs add the others."""
    for node, voters in zip(nodes.all, ("--standalone", "-N", "-N"), strict=True):
        nodes.format(node, voters)
    start_all(nodes.all)
    wait("two observers", lambda: nodes.has_voters(1) and len(nodes.replicas()) == 3)
    nodes.quorum("--command-config", nodes.all[1].config, "add-controller")
    kafka = next(node for node in nodes.all if isinstance(node, Kafka))
    nodes.run(kafka.java("org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server",
                         nodes.all[0].address, "--command-config", nodes.all[2].config, "add-controller"))
    wait("three voters", lambda: nodes.has_voters(3))
    return nodes.replace_leader()


CHECKS: dict[str, tuple[Callable[[Nodes], str], tuple[type[Broker], ...]]] = {
    "new-nodes": (check_new_nodes, (Broker, Broker, Broker)),
    "kafka-joins": (check_added, (Broker, Kafka, Broker)),
    "joins-kafka": (check_added, (Kafka, Broker, Kafka)),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=CHECKS)
    args = parser.parse_args()
    names = args.only or list(CHECKS)
    passed = 0
    for name in names:
        check, kinds = CHECKS[name]
        nodes = Nodes(ROOT / "build/compat/voters" / name, kinds)
        began = time.monotonic()
        try:
            word, note = "PASSED", check(nodes)
            passed += 1
        except (AssertionError, subprocess.TimeoutExpired) as error:
            word, note = "FAILED", str(error)
        finally:
            nodes.stop()
        print(f"{name:12} {word} {time.monotonic() - began:5.1f} s  {note}", flush=True)
    print(f"{passed} passed, {len(names) - passed} failed, 0 skipped")
    return 0 if passed == len(names) else 1


if __name__ == "__main__":
    sys.exit(main())
