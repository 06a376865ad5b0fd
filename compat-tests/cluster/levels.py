#!/usr/bin/env python3
"""Takes a cluster under Apache Kafka's controller through every level of metadata.version, from 7 to 33.

Two brokers are Barnabas, one is Apache Kafka. KAFKA_PATH must name Kafka 4.4 or later. At each level, a new
topic is replicated and one of our brokers restarts. The last levels add ACLs for ranges of addresses and the
removal of a controller's registration. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import shutil
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from brokers import BROKERS
from layouts import CONTROLLERS, LAYOUTS, Cluster
from nodes import CLUSTER_ID
from produce import produce_one
from wire import call, i8, i32, items

from broker import ROOT, Kafka

FOLDER = ROOT / "build/compat/cluster/levels"
LEVELS = range(7, 34)
FIRST_RELEASE = "3.3-IV3"  # level 7
OUR_BROKERS = (1, 3)
WITH_ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
             "allow.everyone.if.no.acl.found": "true"}
CONTROLLER_REGISTRATION = 70
TOPIC_AUTHORIZATION_FAILED = 29
# Whether each contains 127.0.0.1.
RANGES = {"127.0.0.0/8": True, "127.0.0.2/31": False, "0.0.0.0/0": True, "::/0": False}


def kafka_tool(cluster: Cluster, main: str, *arguments: object) -> None:
    kafka = cluster.brokers[2]
    assert isinstance(kafka, Kafka)
    done = subprocess.run(kafka.java(main, *arguments), capture_output=True, text=True, check=False)
    if done.returncode:
        raise AssertionError(f"{main}: {done.stdout}{done.stderr}")


def replicate(cluster: Cluster, topic: str) -> None:
    """Writes to a new topic with a leader on each broker, and reads the records in a group."""
    cluster.topic, cluster.sent = topic, []
    cluster.tool(f"topics --create --topic {topic} --partitions 3 --replication-factor 3")
    cluster.wait_in_sync("the creation")
    cluster.write(topic, 20)
    read = cluster.tool(f"console-consumer --topic {topic} --group {topic} --from-beginning "
                        "--max-messages 20 --timeout-ms 30000")
    if sorted(read.split()) != sorted(cluster.sent):
        raise AssertionError(f"{topic}: {len(read.split())} of 20 records")


def check_level(level: int, cluster: Cluster) -> None:
    cluster.tool(f"features upgrade --feature metadata.version={level}")
    replicate(cluster, f"level-{level}")
    broker = cluster.brokers[OUR_BROKERS[level % 2]]
    broker.stop()
    broker.start()
    cluster.wait_in_sync("the restart")


def denials(cluster: Cluster, topic: str) -> list[bool]:
    errors = [produce_one(broker.address, topic) for broker in cluster.brokers.values()]
    return [error == TOPIC_AUTHORIZATION_FAILED for error in errors]


def check_ranges(cluster: Cluster) -> None:
    """Our brokers decide as Kafka's does."""
    for number, (hosts, contains) in enumerate(RANGES.items()):
        topic = f"range-{number}"
        cluster.tool(f"topics --create --topic {topic}")
        cluster.tool(f"acls --add --allow-principal User:* --allow-host {hosts} --topic {topic}")
        replicate(cluster, f"after-{topic}")  # then all brokers know the entry
        if (found := denials(cluster, topic)) != [not contains] * len(BROKERS):
            raise AssertionError(f"allowed for {hosts}, denied by the brokers: {found}")


def check_unregistration(cluster: Cluster) -> None:
    """Our brokers follow the metadata past that record, here for a controller that never ran."""
    # Without listeners and features.
    registration = i32(CONTROLLERS[1]) + bytes(range(16)) + i8(0) + items() + items()
    call(cluster.controllers[CONTROLLERS[0]].address, CONTROLLER_REGISTRATION, 0, registration)
    kafka_tool(cluster, "org.apache.kafka.tools.ClusterTool", "unregister-controller", "--bootstrap-server",
               cluster.brokers[2].address, "--id", CONTROLLERS[1])
    replicate(cluster, "after-unregistration")


def check_our_controller(cluster: Cluster) -> None:
    """It continues at the last level, and Kafka's after it."""
    for topic in ("under-ours", "under-kafka"):
        cluster.exchange_controller(CONTROLLERS[0])
        replicate(cluster, topic)


def main() -> int:
    argparse.ArgumentParser(description=__doc__,
                            formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    shutil.rmtree(FOLDER, ignore_errors=True)
    cluster = Cluster(FOLDER, LAYOUTS["mixed"])
    ours, kafka = cluster.programs[CONTROLLERS[0]]
    for node in (ours, kafka, *cluster.brokers.values()):
        node.change({**WITH_ACLS, "group.initial.rebalance.delay.ms": 0})
    for node in (cluster.brokers[number] for number in OUR_BROKERS):
        node.change({"barnabas.cluster.id": CLUSTER_ID})  # at level 7, the controller does not tell it
    kafka.format("--release-version", FIRST_RELEASE)
    checks: dict[str, Callable[[Cluster], None]] = {
        **{f"level {level}": partial(check_level, level) for level in LEVELS},
        "ranges": check_ranges, "unregistration": check_unregistration,
        "our controller": check_our_controller}
    passed = 0
    try:
        cluster.start()
        for name, check in checks.items():
            check(cluster)
            print(f"{name:15} PASSED", flush=True)
            passed += 1
    except (AssertionError, subprocess.TimeoutExpired) as error:
        print(f"FAILED: {error}")  # the later checks build on this one
    finally:
        for node in reversed(cluster.nodes()):
            if node.runs():
                node.stop()
    print(f"{passed} passed, {len(checks) - passed} failed, 0 skipped")
    return 0 if passed == len(checks) else 1


if __name__ == "__main__":
    sys.exit(main())
