"""Clients keep writing and reading while the three nodes behind the proxy restart, one after the other."""
import collections
import sys
import threading
from pathlib import Path

import pytest

from harness import calls, jvm
from harness.broker import Broker, Kafka
from harness.layouts import Service, add_proxy, start_brokers
from harness.nodes import new_nodes
from harness.waiting import eventually, wait
from proxy.manual import PEERS_PYTHON

HERE = Path(__file__).parents[1]
COMMANDS = {
    "java": [*jvm.JAVA, f"-Dlog4j2.configurationFile={Kafka.home}/log4j2.properties", "-cp",
             f"{Kafka.home}/libs/*", HERE / "Traffic.java"],
    "librdkafka": [sys.executable, HERE / "traffic.py", "librdkafka"],
    "kafka-python": [PEERS_PYTHON, HERE / "traffic.py", "kafka-python"]}
PARTITIONS = range(3)
SECONDS = 60  # for a client to recover. One that stays at the wrong broker does not recover at all.


class Client(jvm.Program):
    """Its topic has its name."""

    def __init__(self, name, address, folder):
        super().__init__(list(map(str, [*COMMANDS[name], address, name])), folder / f"{name}.log")
        self.name = name
        self.numbers = collections.defaultdict(list)  # by event and partition
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        for event, partition, number in map(str.split, self.lines()):
            self.numbers[event, int(partition)].append(int(number))

    def last(self, event):
        return [max(self.numbers[event, partition], default=0) for partition in PARTITIONS]


def go_on(clients, when):
    """Waits until each client has read new records of each partition. Returns the seconds."""
    goals = {client: max(client.last("written")) + 10 for client in clients}
    return sum(wait(f"{client.name} goes on {when}", lambda one=client: min(one.last("read")) > goals[one],
                    SECONDS) for client in clients)


def leads_again(address):
    """Asks for the preferred leaders. True if they lead, with all replicas in sync."""
    calls.ask(address, "ElectLeaders", {"ElectionType": 0, "TopicPartitions": None, "TimeoutMs": 5000})
    return all(len(one["IsrNodes"]) == 3 and one["LeaderId"] == one["ReplicaNodes"][0]
               for one in calls.partitions(address).values())


@pytest.mark.alone
@pytest.mark.parametrize("kind", [Broker, Kafka], ids=["barnabas", "apache"])
def test_rolling_restart(kind, tmp_path, stack, note):
    service = Service("proxy", tmp_path, [])
    nodes = new_nodes([kind] * 3, tmp_path, {"offsets.topic.num.partitions": 3})
    # The last node of Apache Kafka would wait for a quorum to stop.
    stack.callback(lambda: [node.kill() for node in nodes if node.runs()])
    start_brokers(service, nodes)
    add_proxy(service)
    stack.callback(service.proxy.stop)
    for name in COMMANDS:
        assert calls.create(nodes[0].address, name, [1, 2, 3], [2, 3, 1], [3, 1, 2], seconds=SECONDS) == 0
    clients = [stack.enter_context(Client(name, service.address, tmp_path)) for name in COMMANDS]
    go_on(clients, "at first")
    seconds = []
    for number, node in enumerate(nodes, 1):
        # After a crash, clients still look for the node while it is away.
        for end in (node.kill, node.stop) if number == 1 else (node.stop,):
            end()
            go_on(clients, f"without node {number}")
            node.start()
            eventually(f"node {number} leads again", lambda one=node: leads_again(one.address), 2 * SECONDS)
            seconds.append(go_on(clients, f"after the return of node {number}"))
    note(f"all clients had read 1 s of new records at most {max(seconds):.1f} s after a leader's return")
    for client in clients:
        for partition in PARTITIONS:
            assert not client.numbers["failed", partition], client.name
            read = set(client.numbers["read", partition])
            assert read == set(range(len(read))), f"{client.name} has lost records"
