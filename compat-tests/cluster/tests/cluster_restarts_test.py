"""Restarts that wait for the readiness probe of docker/kubernetes.yaml."""
import re

import pytest

from cluster.addresses import VOTERS, new_node, start_with_records
from harness import calls, rest
from harness.broker import ROOT
from harness.nodes import start_all
from harness.waiting import eventually

PROBE = re.findall(r"readinessProbe.*path: ([^,]+)", (ROOT / "docker/kubernetes.yaml").read_text())[0]


def await_probe(node):
    eventually("the probe", lambda: rest.ask("GET", f"http://127.0.0.1:{node.admin_port}{PROBE}")[0] == 200)


def write_without_retries(nodes):
    def leaders():
        return [node for node in nodes if node.runs()
                and calls.partitions(node.address)["orders", 0]["LeaderId"] == node.settings["node.id"]]
    eventually("a leader", leaders)
    address = leaders()[0].address
    assert [calls.produce(address, "orders", size=100_000, seconds=10) for _ in range(10)] == [0] * 10


@pytest.mark.quick
def test_a_rolling_restart_refuses_no_write(stack, tmp_path):
    """A throttle lets each node catch up slowly."""
    nodes = [new_node(stack, tmp_path / f"node-{number}", number) for number in (1, 2, 3)]
    for node in nodes:
        node.change({"replica.fetch.max.bytes": 110_000, "replication.quota.window.num": 2})
    start_with_records(nodes, VOTERS)
    nodes[0].tool("configs --alter --topic orders --add-config follower.replication.throttled.replicas=*")
    for number, node in enumerate(nodes, 1):
        node.tool(f"configs --alter --broker {number} "
                  "--add-config follower.replication.throttled.rate=500000")
    for node in nodes:
        node.stop()
        write_without_retries(nodes)
        node.start()
        await_probe(node)

    for node in nodes:
        node.kill()
    start_all(nodes)
    for node in nodes:
        await_probe(node)
