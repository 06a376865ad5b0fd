#!/usr/bin/env python3
"""Runs docker/compose-cluster.yml as its comment describes, with librdkafka on the host.

Needs a running Docker engine, docker-compose and the ports 9092, 9094 and 9096. The last line is
`N passed, N failed, N skipped`.
"""
import contextlib
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from check_list import expect, run_checks
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from run_stacks import NETWORK, TOPIC, consume, produce

from broker import ROOT

ADDRESSES = "localhost:9092,localhost:9094,localhost:9096"
NODES = [1, 2, 3]
Written = list[bytes]  # the acknowledged records, in their order


def compose(*words: str) -> str:
    command = ["docker-compose", "-p", NETWORK, "-f", str(ROOT / "docker/compose-cluster.yml"), *words]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                          check=False)
    expect(done.returncode, 0, f"docker-compose {words[0]}: {done.stderr}exit code")
    return done.stdout


def leader_with_all_in_sync() -> int:
    """Waits until every partition, also of the internal topics, has three replicas in sync."""
    admin = AdminClient({"bootstrap.servers": ADDRESSES, "log_level": 0})
    end = time.monotonic() + 30
    while time.monotonic() < end:
        with contextlib.suppress(KafkaException):  # no broker answers yet
            topics = admin.list_topics(timeout=1).topics
            partitions = [one for topic in topics.values() for one in topic.partitions.values()]
            if TOPIC in topics and all(sorted(partition.isrs) == NODES for partition in partitions):
                return int(topics[TOPIC].partitions[0].leader)
        time.sleep(0.1)
    raise AssertionError(f"the replicas are not in sync:\n{compose('logs', '--tail', '10')}")


def write(written: Written, value: str) -> None:
    produce(ADDRESSES, value.encode())
    written.append(value.encode())


def new_topic_has_three_replicas(written: Written) -> None:
    compose("up", "-d")
    write(written, "first")
    leader_with_all_in_sync()


def any_node_may_be_killed(written: Written) -> str:
    """The first group is formed while node 1 is down, and must survive the loss of the others."""
    leaders_killed = 0
    for node in NODES:
        leaders_killed += leader_with_all_in_sync() == node
        compose("kill", f"kafka-{node}")
        write(written, f"without {node}")
        expect(consume(ADDRESSES, len(written)), written, f"records without node {node}")
        compose("start", f"kafka-{node}")
    expect(leaders_killed > 0, True, "a leader was killed")
    return f"{leaders_killed} of them led the partition"


def containers_reach_the_brokers(written: Written) -> None:
    leader_with_all_in_sync()
    read = compose("exec", "-T", "kafka-1", "kafka-console-consumer", "--bootstrap-server", "kafka-2:29092",
                   "--topic", TOPIC, "--from-beginning", "--max-messages", str(len(written)))
    expect(read.encode().splitlines(), written, "records")


def new_containers_keep_the_data(written: Written) -> None:
    compose("down")
    compose("up", "-d")
    leader_with_all_in_sync()
    write(written, "last")
    expect(consume(ADDRESSES, len(written)), written, "records")


def main() -> int:
    written: Written = []
    try:
        return run_checks([new_topic_has_three_replicas, any_node_may_be_killed, containers_reach_the_brokers,
                           new_containers_keep_the_data], written)
    finally:
        compose("down", "--volumes")


if __name__ == "__main__":
    sys.exit(main())
