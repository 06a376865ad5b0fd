"""Measures how long a partition accepts no records after its leader has ended.

Three brokers run with the default timeouts. In the layout `combined`, they are controllers, too; `separate`
has three other controllers. `mixed` is combined, with one node of Apache Kafka, and Barnabas leads the
quorum. The time begins with the signal to the leader and ends when another broker acknowledges a record with
acks=all. With --load, another client writes 10 MB per second to the partition meanwhile.
"""
import contextlib
import random
import signal
import subprocess
import time
from statistics import median

import pytest

from cluster.brokers import BROKERS, Brokers
from cluster.layouts import LAYOUTS, Cluster
from cluster.marks import on
from harness import calls
from harness.broker import Broker, Kafka
from harness.nodes import start_all
from harness.waiting import wait

# The signal, and whether the active controller gets it, too.
CASES = {"kill-leader": (signal.SIGKILL, False), "kill-leader-and-controller": (signal.SIGKILL, True),
         "stop-leader": (signal.SIGTERM, False), "stop-leader-and-controller": (signal.SIGTERM, True)}
KINDS = {"combined": (Broker, Broker, Broker), "mixed": (Broker, Broker, Kafka)}
pytestmark = [pytest.mark.alone, pytest.mark.parametrize("case", CASES)]


@pytest.fixture(scope="module")
def cluster(layout, tmp_path_factory):
    folder = tmp_path_factory.mktemp(layout)
    made = Brokers.combined(KINDS[layout], folder) if layout in KINDS else Cluster(folder, LAYOUTS["quorum"])
    with made:
        made.start()
        yield made


def choose_controller(cluster):
    """Returns the id of the active controller. In a mixed quorum, it is one of Barnabas."""
    active = cluster.controllers[cluster.active_controller()]
    if isinstance(active, Kafka) and not all(isinstance(node, Kafka) for node in cluster.nodes()):
        active.stop()
        active.start()
        cluster.wait_registered()
    return cluster.active_controller()


def accepts_record(broker, topic):
    with contextlib.suppress(ConnectionError):
        return calls.produce(broker.address, topic, seconds=10) == 0


@contextlib.contextmanager
def load(cluster):
    """Writes 10 MB per second to `cluster.topic` with acks=all. The block begins after the first 1 MB."""
    call = (f"producer-perf-test --bootstrap-server {cluster.servers()} --topic {cluster.topic} "
            "--num-records 1000000 --record-size 1000 --throughput 10000 --command-property acks=all")
    with subprocess.Popen([cluster.binary, *call.split()], stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as producer:
        try:
            wait("1 MB of load",
                 lambda: int(cluster.tool(f"get-offsets --topic {cluster.topic}").rpartition(":")[2]) > 1000)
            yield
            assert producer.poll() is None, "the load has ended early"
        finally:
            producer.kill()


def measure(cluster, case, turn, has_load):
    """Returns the seconds without an acknowledgement. Afterwards, all nodes run again."""
    sent, with_controller = CASES[case]
    active = choose_controller(cluster)
    # The leader that ends, unless it is the active controller, and the next one both vary with the turn.
    order = [node for node in BROKERS if node != active][::-1 if turn % 2 else 1]
    victim = active if with_controller and active in BROKERS else order[0]
    others = [node for node in dict.fromkeys([*order, *BROKERS]) if node != victim]
    if turn // 2 % 2:
        others.reverse()
    cluster.topic = topic = f"{case}-{turn}"
    cluster.tool(f"topics --create --topic {topic} --replica-assignment {victim}:{others[0]}:{others[1]}")
    leader = cluster.brokers[victim]
    wait(f"a first record at node {victim}", lambda: accepts_record(leader, topic))

    ending = {leader, cluster.controllers[active]} if with_controller else {leader}
    with load(cluster) if has_load else contextlib.nullcontext():
        time.sleep(random.uniform(0.5, 1))  # followers are at any point of their waiting fetches
        for node in ending:
            node.process.send_signal(sent)
        seconds = wait("a record at another node", pause=0.01,
                       condition=lambda: any(accepts_record(cluster.brokers[node], topic) for node in others))

    for node in ending:
        node.process.wait(timeout=60)
    start_all(list(ending))
    cluster.wait_in_sync(f"the start of node {victim}")
    return seconds


@on("combined", "separate", "mixed", quick="combined")
def test_failover_takes_less_than_a_second(cluster, case, options, note):
    rounds = options.rounds or (2 if options.quick_part else 5)
    times = [measure(cluster, case, turn, options.load) for turn in range(rounds)]
    note(f"median {median(times):.2f} s, at most {max(times):.2f} s")
    assert max(times) < 1


@pytest.fixture(scope="module")
def kafka(tmp_path_factory):
    with Brokers.combined([Kafka] * 3, tmp_path_factory.mktemp("kafka")) as made:
        made.start()
        yield made


@pytest.mark.xdist_group("kafka")
def test_kafka_alone(kafka, case, options, note):
    """With --peer: one round for comparison, without a limit."""
    note(f"{measure(kafka, case, 0, options.load):.2f} s")
