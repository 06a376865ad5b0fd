"""Certificates that are replaced while the programs run. The old ones stop being trusted, as if expired."""
import shutil

import pytest

from access.gate import principal
from harness import calls
from harness.broker import Broker, free_ports
from harness.certificates import AUTHORITY
from harness.nodes import new_nodes, start_all
from harness.waiting import wait


def renew(pki, *names):
    pki.issue("ca", None, "CN=next ca", [AUTHORITY])
    for name in names:
        pki.issue(name)


def test_a_cluster_goes_on_with_renewed_certificates(tmp_path, pki, stack):
    nodes = new_nodes([Broker] * 3, tmp_path, {
        **pki.settings(), "inter.broker.listener.name": "INSIDE",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INSIDE:SSL,CONTROLLER:SSL"})
    for node, port in zip(nodes, free_ports(3), strict=True):
        node.change({key: f"{node.settings[key]},INSIDE://127.0.0.1:{port}"
                     for key in ("listeners", "advertised.listeners")})
        stack.callback(lambda node=node: node.child and node.stop())
    start_all(nodes)
    wait("a topic", lambda: calls.create(nodes[0].address, "orders", [1, 2, 3], [2, 3, 1], [3, 1, 2]) == 0)
    renew(pki, "broker")
    wait("the new certificates", lambda: all(f"Listener {name} uses its new" in node.log()
                                             for node in nodes for name in ("INSIDE", "CONTROLLER")))
    for victim in (nodes[2], nodes[1]):  # node 1 must make new connections
        victim.stop()
        victim.start()
        wait("all replicas are in sync",
             lambda: all(len(one["IsrNodes"]) == 3 for one in calls.partitions(nodes[0].address).values()))
    assert calls.ask(nodes[0].address, "ElectLeaders", {"TopicPartitions": None})["ErrorCode"] == 0
    wait("a record is accepted", lambda: calls.produce(nodes[2].address, "orders", 2) == 0)


@pytest.mark.quick
def test_the_proxy_renews_its_certificate_for_the_brokers(new_gate, new_proxy, pki):
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, upstream=pki.settings("alice"))
    assert principal(proxy.port) == "CN=alice"
    gate.broker.stop()
    renew(pki, "broker", "alice")
    gate.broker.start()
    wait("the new certificate", lambda: principal(proxy.port) == "CN=alice", 10)


def test_a_damaged_file_keeps_the_certificate_for_the_brokers(new_gate, new_proxy, pki):
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, upstream=pki.settings("alice"))
    shutil.copy(pki / "alice.crt", pki / "alice.pem")
    wait("a warning",
         lambda: principal(proxy.port) == "CN=alice" and "keeps its certificate" in proxy.log(), 10)
