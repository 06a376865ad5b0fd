"""Certificates that are replaced while the programs run. The old ones stop being trusted, as if expired."""
import shutil

import pytest
from cryptography.x509 import ExtendedKeyUsage
from cryptography.x509.oid import ExtendedKeyUsageOID

from access.gate import principal
from harness import calls
from harness.broker import Broker, free_ports
from harness.certificates import AUTHORITY, LOCAL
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


@pytest.fixture
def between_brokers(new_gate, pki):
    """Starts a gate that is the inter-broker listener. `next` is a certificate of the authority `next-ca`."""
    pki.issue("next-ca", None, extensions=[AUTHORITY])
    pki.issue("next", "next-ca", "CN=broker")
    (pki / "both.crt").write_text(pki.chains["ca"] + pki.chains["next-ca"])
    settings = {**pki.settings(), "inter.broker.listener.name": "GATE"}
    return lambda more: new_gate("SSL", settings | more).start()


def objection(gate, **stores):
    """Why the locations of these stores are refused; None if they are taken."""
    changes = [{"Name": f"listener.name.gate.ssl.{which}.location", "Value": str(path)}
               for which, path in stores.items()]
    resource = {"ResourceType": 4, "ResourceName": "1", "Configs": changes}
    answer = calls.ask(gate.broker.address, "IncrementalAlterConfigs", {"Resources": [resource]})
    return answer["Responses"][0]["ErrorMessage"]


@pytest.mark.quick
@pytest.mark.parametrize("client_auth, usage, excluded", [
    ("required", "SERVER_AUTH", "clients"), ("none", "SERVER_AUTH", None),
    ("none", "CLIENT_AUTH", "servers")])
def test_a_certificate_between_brokers_needs_its_usages(between_brokers, pki, client_auth, usage, excluded):
    gate = between_brokers({"ssl.client.auth": client_auth})
    usages = ExtendedKeyUsage([getattr(ExtendedKeyUsageOID, usage)])
    told = objection(gate, keystore=pki.issue("limited", "ca", "CN=broker", [LOCAL, usages]))
    assert f"excludes {excluded}" in str(told) if excluded else told is None


@pytest.mark.quick
def test_new_stores_between_brokers_must_fit_each_other(between_brokers, pki):
    gate = between_brokers({"ssl.truststore.location": pki / "both.crt"})
    assert "would refuse" in str(objection(gate, keystore=pki / "next.pem", truststore=pki / "ca.crt"))
    assert "not valid now" in objection(gate, keystore=pki.issue("expired", "ca", "CN=broker", days=-1))


@pytest.mark.quick
def test_a_replaced_trust_store_counts_at_once(between_brokers, pki):
    gate = between_brokers({})
    shutil.copy(pki / "both.crt", pki / "ca.crt")
    assert objection(gate, keystore=pki / "next.pem") is None


@pytest.mark.quick
def test_an_expired_certificate_does_not_block_a_new_authority(between_brokers, pki):
    gate = between_brokers({"ssl.keystore.location": pki.issue("expired", "ca", "CN=broker", days=-1)})
    assert objection(gate, truststore=pki / "both.crt") is None


@pytest.mark.quick
def test_a_replaced_key_store_waits_for_its_authority(between_brokers, pki):
    gate = between_brokers({})
    shutil.copy(pki / "next.pem", pki / "broker.pem")
    wait("a look", lambda: "GATE keeps its" in gate.log() or "GATE uses its new" in gate.log())
    assert "GATE uses its new" not in gate.log()
    assert "would refuse" in objection(gate, keystore=pki / "broker.pem")
    shutil.copy(pki / "both.crt", pki / "ca.crt")
    wait("the new certificate", lambda: "GATE uses its new" in gate.log())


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
