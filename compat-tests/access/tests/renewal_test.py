"""Certificates that are replaced while the programs run. The old ones stop being trusted, as if expired."""
import shutil

import calls
from gate import eventually, principal
from nodes import new_nodes, start_all
from pki import AUTHORITY

from broker import Broker, free_ports


def renew(pki, *names):
    pki.issue("ca", None, "/CN=next ca", AUTHORITY)
    for name in names:
        pki.issue(name)


def test_a_cluster_goes_on_with_renewed_certificates(tmp_path, pki):
    nodes = new_nodes([Broker] * 3, tmp_path, {
        **pki.settings(), "inter.broker.listener.name": "INSIDE",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INSIDE:SSL,CONTROLLER:SSL"})
    for node, port in zip(nodes, free_ports(3), strict=True):
        node.change({key: f"{node.settings[key]},INSIDE://127.0.0.1:{port}"
                     for key in ("listeners", "advertised.listeners")})
    try:
        start_all(nodes)
        eventually(lambda: calls.create(nodes[0].address, "orders", [1, 2, 3], [2, 3, 1], [3, 1, 2]) == 0)
        renew(pki, "broker")
        for node in nodes:
            log = node.folder / "broker.log"
            for listener in ("INSIDE", "CONTROLLER"):
                eventually(lambda log=log, name=listener: f"Listener {name} uses its new" in log.read_text())
        for victim in (nodes[2], nodes[1]):  # node 1 must make new connections
            victim.stop()
            victim.start()
            eventually(
                lambda: all(len(one["IsrNodes"]) == 3 for one in calls.partitions(nodes[0].address).values()))
        assert calls.ask(nodes[0].address, "ElectLeaders", {"TopicPartitions": None})["ErrorCode"] == 0
        eventually(lambda: calls.produce(nodes[2].address, "orders", 2) == 0)
    finally:
        for node in nodes:
            node.stop()


def test_the_proxy_renews_its_certificate_for_the_brokers(new_gate, new_proxy, pki):
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, upstream=pki.settings("alice"))
    assert principal(proxy.port) == "CN=alice"
    gate.broker.stop()
    renew(pki, "broker", "alice")
    gate.broker.start()
    eventually(lambda: principal(proxy.port) == "CN=alice", 10)


def test_a_damaged_file_keeps_the_certificate_for_the_brokers(new_gate, new_proxy, pki):
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, upstream=pki.settings("alice"))
    shutil.copy(pki / "alice.crt", pki / "alice.pem")
    eventually(lambda: principal(proxy.port) == "CN=alice"
               and "keeps its certificate" in (proxy.folder / "broker.log").read_text(), 10)
