#!/usr/bin/env python3
"""Runs three nodes of Barnabas, each a broker and a controller, with wrong disks, ids and clocks.

The nodes get the directory of another cluster, a second process with their id, empty disks while others run
or are down, and clocks that are hours apart. Nothing that the cluster has acknowledged may be lost. The last
line is `N passed, N failed, N skipped`.
"""
import argparse
import hashlib
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from itertools import permutations
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS, Brokers, wait
from nodes import CLUSTER_ID, start_all
from writer import Writer

from broker import ROOT, Broker

HOUR = 3600


def contents(folder: Path) -> dict[str, str]:
    """Returns the checksum of each file."""
    return {str(file.relative_to(folder)): hashlib.sha256(file.read_bytes()).hexdigest()
            for file in folder.rglob("*") if file.is_file()}


def check_records(cluster: Brokers) -> None:
    read = cluster.tool("console-consumer --topic orders --from-beginning --timeout-ms 5000").split()
    if sorted(read) != sorted(cluster.sent):
        missing = set(cluster.sent) - set(read)
        raise AssertionError(f"{len(read)} records of {len(cluster.sent)}, missing: {sorted(missing)[:5]}")


def foreign_directory(cluster: Brokers) -> str:
    """A node with the data of another cluster refuses to start, and changes neither."""
    stranger = Broker(cluster.folder / "stranger")
    stranger.change({"node.id": 3, "controller.quorum.voters": f"3@127.0.0.1:{stranger.controller_port}"})
    with stranger:
        subprocess.run([stranger.binary, "topics", "--create", "--topic", "theirs", "--bootstrap-server",
                        stranger.address], check=True, capture_output=True)
    node = cluster.brokers[3]
    node.stop()
    cluster.write("without-3")
    own = node.data
    theirs = contents(stranger.data)
    node.change({"log.dirs": stranger.data})
    for _ in range(2):
        node.launch()
        wait("the end of the node", lambda: not node.runs(), 60)
        last = (node.folder / "broker.log").read_text().splitlines()[-1]
        if "cluster" not in last or contents(stranger.data) != theirs:
            raise AssertionError(f"no refusal, or {stranger.data} has changed: {last}")
        # Without this setting, only the other nodes know to which cluster the node belongs.
        node.settings.pop("barnabas.cluster.id", None)
        node.change({})
    node.change({"log.dirs": own, "barnabas.cluster.id": CLUSTER_ID})
    node.start()
    cluster.wait_in_sync("the return of its own directory")
    check_records(cluster)
    return last


def duplicate_id(cluster: Brokers) -> str:
    """A second process with the id of a node ends with an error. The active controller logs that once."""
    active = cluster.active_controller()
    log = cluster.brokers[active].folder / "broker.log"
    with Writer(cluster, "beside-duplicates") as writer:
        for number, node in cluster.brokers.items():
            twin = Broker(cluster.folder / f"twin-{number}", {
                "node.id": number, "controller.quorum.voters": str(node.settings["controller.quorum.voters"]),
                "barnabas.cluster.id": CLUSTER_ID, "initial.broker.registration.timeout.ms": 2000})
            known = len(log.read_text())
            twin.launch()
            try:
                code = twin.process.wait(timeout=30)
            finally:
                twin.stop()
            last = (twin.folder / "broker.log").read_text().splitlines()[-1]
            if code != 1 or "another process with this node.id" not in last:
                raise AssertionError(f"the second node {number} ends with exit code {code}: {last}")
            lines = log.read_text()[known:].count(f"Broker {number} at 127.0.0.1 cannot register")
            if lines != 1:
                raise AssertionError(f"the controller has logged the second node {number} {lines} times")
    if cluster.active_controller() != active:
        raise AssertionError("another controller has become active")
    cluster.wait_in_sync("the duplicates")
    return writer.check()


def lost_disk(cluster: Brokers) -> str:
    """Node 1 has everything, node 2 loses its disk, node 3 has missed the last changes. Without node 1, the
    other two must not go on."""
    one, two, three = cluster.brokers.values()
    three.kill()
    cluster.write("without-3")
    cluster.tool("topics --create --topic latest --partitions 1 --replication-factor 2")
    two.stop()
    shutil.rmtree(two.data)
    one.kill()
    two.launch()
    three.launch()
    time.sleep(8)
    start_all([one])
    for node in (two, three):
        node.wait_open()
    if "latest" not in cluster.tool("topics --list"):
        raise AssertionError("a confirmed topic is lost")
    if "has lost it, and gets it from the others" not in (two.folder / "broker.log").read_text():
        raise AssertionError("node 2 does not say that it has no metadata")
    cluster.wait_in_sync("the return of node 1")
    check_records(cluster)
    cluster.write("after")
    return ""


def replaced_disks(cluster: Brokers) -> str:
    """Each node gets a new disk, one after the other. It must be able to lead its partitions again."""
    for node in cluster.brokers.values():
        node.stop()
        shutil.rmtree(node.data)
        node.start()
        cluster.wait_in_sync("a new disk")
        cluster.write(f"after-{node.port}")
    check_records(cluster)
    return ""


def majority_with_new_disk(cluster: Brokers) -> str:
    """A follower gets a new disk, and the other one is killed. The active controller stays and can still
    commit. Repeated, because each disk gets a random id."""
    active = cluster.active_controller()
    followers = [node for number, node in cluster.brokers.items() if number != active]
    for number, (emptied, killed) in enumerate([*permutations(followers)] * 2):
        emptied.stop()
        shutil.rmtree(emptied.data)
        emptied.start()
        cluster.wait_in_sync("a new disk")
        killed.kill()
        try:
            cluster.tool(f"topics --create --topic majority-{number} --replication-factor 2")
        finally:
            killed.start()
        cluster.wait_in_sync("a kill")
    check_records(cluster)
    return ""


def crash(nodes: list[Broker]) -> None:
    """Kills the nodes so that none notices the end of another."""
    for node in nodes:
        node.pause()
    for node in nodes:
        node.kill()


def crash_with_lost_disk(cluster: Brokers) -> str:
    """All nodes are killed at once, and one returns without its data: before the others, or after them."""
    nodes = list(cluster.brokers.values())
    for number, emptied in enumerate(nodes * 2):
        cluster.write(f"before-crash-{number}")
        crash(nodes)
        shutil.rmtree(emptied.data)
        others = [node for node in nodes if node is not emptied]
        if number < len(nodes):
            start_all([emptied, *others])
        else:
            start_all(others)
            emptied.start()
        cluster.wait_in_sync(f"the crash, with a new disk in {emptied.folder.name}")
    check_records(cluster)
    return ""


def crash_with_stale_replica(cluster: Brokers) -> str:
    """The same while another node has missed records. With eligible leader replicas, the third one leads."""
    cluster.tool("features upgrade --feature eligible.leader.replicas.version=1")
    for number, (stale, complete, emptied) in enumerate(permutations(cluster.brokers.values())):
        stale.stop()
        cluster.write(f"missed-{number}")
        crash([complete, emptied])
        shutil.rmtree(emptied.data)
        start_all([stale, complete, emptied])
        cluster.wait_in_sync(f"the crash, with all records only in {complete.folder.name}")
    check_records(cluster)
    return ""


def wrong_clocks(cluster: Brokers) -> str:
    """Clocks that are hours apart change neither elections nor records."""
    library = cluster.folder / "clock_shift.so"
    source = Path(__file__).with_name("clock_shift.c")
    subprocess.run(["g++", "-x", "c", "-O1", "-shared", "-fPIC", "-o", library, source], check=True)
    for node, hours in zip(cluster.brokers.values(), (-5, 0, 7), strict=True):
        node.stop()
        # By default, a leader refuses records that are more than an hour ahead of its clock.
        node.change({"log.message.timestamp.after.max.ms": 24 * HOUR * 1000})
        node.enter = ["env", f"LD_PRELOAD={library}", f"CLOCK_SHIFT={hours * HOUR}"]
    start_all(list(cluster.brokers.values()))
    cluster.wait_in_sync("the start")
    with Writer(cluster, "numbers") as writer:
        for node in cluster.brokers.values():
            node.kill()
            node.start()
            cluster.wait_in_sync("a kill")
    check_records(cluster)
    return writer.check()


CHECKS: tuple[Callable[[Brokers], str], ...] = (
    foreign_directory, duplicate_id, lost_disk, replaced_disks, majority_with_new_disk, crash_with_lost_disk,
    crash_with_stale_replica, wrong_clocks)


def main() -> int:
    argparse.ArgumentParser(description=__doc__,
                            formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    folder = ROOT / "build/compat/cluster/bad-input"
    shutil.rmtree(folder, ignore_errors=True)
    cluster = Brokers.combined([Broker] * len(BROKERS), folder)
    nodes = list(cluster.brokers.values())
    results = {"PASSED": 0, "FAILED": 0}
    try:
        start_all(nodes)
        cluster.wait_registered()
        cluster.tool("topics --create --topic orders --partitions 3 --replication-factor 3")
        cluster.wait_in_sync("the creation")
        cluster.write("first")
        for check in CHECKS:
            began = time.monotonic()
            try:
                word, note = "PASSED", check(cluster)
            except (AssertionError, subprocess.TimeoutExpired) as error:
                word, note = "FAILED", str(error)
            results[word] += 1
            print(f"{check.__name__:24} {word} {time.monotonic() - began:5.1f} s  {note}", flush=True)
    finally:
        for node in nodes:
            if node.runs():
                node.stop()
    print(f"{results['PASSED']} passed, {results['FAILED']} failed, 0 skipped")
    return 1 if results["FAILED"] else 0


if __name__ == "__main__":
    sys.exit(main())
