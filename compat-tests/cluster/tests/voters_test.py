"""Controllers join and leave a quorum whose voters are named in the metadata log (KIP-853)."""
import re
import shutil

import pytest

from cluster.brokers import Brokers
from harness import calls
from harness.broker import PROGRAM, Broker, Kafka, run
from harness.nodes import CLUSTER_ID, REPLICATED, start_all
from harness.waiting import throughout, wait


@pytest.fixture
def cluster(kinds, tmp_path):
    """Three nodes, broker and controller each, that know each other's addresses, but no voters."""
    nodes = {number: kind(tmp_path / f"node-{number}") for number, kind in enumerate(kinds, 1)}
    servers = ",".join(f"127.0.0.1:{node.controller_port}" for node in nodes.values())
    for number, node in nodes.items():
        del node.settings["controller.quorum.voters"]
        node.change({"node.id": number, "controller.quorum.bootstrap.servers": servers, **REPLICATED})
    with Brokers(tmp_path, PROGRAM, nodes) as made:
        yield made


def replicas(cluster):
    """Returns the directory id and the status of each controller."""
    rows = re.findall(r"(?m)^(\d+)\s+(\S{22})\s.*\s(Leader|Follower|Observer)\s*$",
                      cluster.tool("metadata-quorum describe --replication"))
    return {int(node): (directory, status) for node, directory, status in rows}


def wait_for_voters(cluster, count, what="", holds=lambda _: True):
    """`holds` takes the result of replicas(). The tool fails while there is no leader."""
    def has_voters():
        found = replicas(cluster)
        return sum(status != "Observer" for _, status in found.values()) == count and holds(found)
    return wait(f"{count} voters {what}", has_voters, despite=(AssertionError,))


@pytest.mark.quick
@pytest.mark.parametrize("kinds", [(Broker, Broker, Broker)], ids=["new-nodes"])
def test_quorum_forms(cluster, note):
    """New nodes need no formatting. A removed voter returns, and so does one without its data."""
    first, _, third = cluster.nodes()
    start_all(cluster.nodes())
    note(f"three voters after {wait_for_voters(cluster, 3):.1f} s")
    cluster.tool("features upgrade --release-version 4.4")
    assert "Unregistered KRaft controller 3" in cluster.tool(
        "metadata-quorum remove-controller --controller-id 3 --unregister "
        f"--controller-directory-id {replicas(cluster)[3][0]}")
    wait_for_voters(cluster, 2)
    cluster.tool(f"metadata-quorum --command-config {third.config} add-controller")
    wait_for_voters(cluster, 3)
    before = replicas(cluster)[1][0]
    first.kill()
    shutil.rmtree(first.data)
    first.start()
    wait_for_voters(cluster, 3, "and its new directory", lambda found: found[1][0] != before)


@pytest.mark.parametrize("kinds", [(Broker, Broker, Broker)], ids=["new-nodes"])
def test_an_emptied_first_node_waits_for_the_others(cluster):
    first, *others = cluster.nodes()
    start_all(cluster.nodes())
    wait_for_voters(cluster, 3)
    assert calls.create(first.address, "orders", [1, 2, 3]) == 0
    for node in cluster.nodes():
        node.kill()
    shutil.rmtree(first.data)
    first.launch()
    wait("the reason", lambda: "Waiting for the other controllers" in first.log(), 20)
    throughout("it founds nothing", lambda: first.runs() and not (first.data / "meta.properties").exists(), 3)
    start_all(others)
    wait("its topic", lambda: "orders" in first.tool("topics --list"), despite=(AssertionError,))


@pytest.mark.parametrize("kinds", [(Broker, Broker, Broker)], ids=["new-nodes"])
def test_a_founder_with_records_ends_when_it_meets_the_older_cluster(cluster):
    """A script that formats at each start has made a founder of the emptied node."""
    first, *others = cluster.nodes()
    start_all(cluster.nodes())
    wait_for_voters(cluster, 3)
    cluster_id = calls.metadata(first.address)["ClusterId"]
    for node in cluster.nodes():
        node.kill()
    shutil.rmtree(first.data)
    run(PROGRAM, "storage", "format", f"--cluster-id={cluster_id}", "-c", first.config, "--standalone")
    first.start()
    assert calls.create(first.address, "orders", [1]) == 0
    for node in others:
        node.launch()
    assert first.process.wait(timeout=30) == 1
    assert "rename this node's log directories" in first.log()
    for node in others:
        node.kill()
    first.launch()
    assert first.process.wait(timeout=30) == 1


@pytest.mark.parametrize("kinds", [(Broker, Broker, Broker)], ids=["new-nodes"])
def test_a_founder_that_names_only_itself_ends_when_the_older_cluster_calls(cluster):
    first, *others = cluster.nodes()
    for node in cluster.nodes():
        node.change({"controller.quorum.bootstrap.servers": f"127.0.0.1:{first.controller_port}",
                     "barnabas.controllers.may.join": "true"})
    start_all(cluster.nodes())
    wait_for_voters(cluster, 3)
    for node in cluster.nodes():
        node.kill()
    shutil.rmtree(first.data)
    first.start()
    for node in others:
        node.launch()
    assert first.process.wait(timeout=30) == 1


@pytest.mark.parametrize("kinds", [(Broker, Broker, Broker)], ids=["new-nodes"])
def test_nodes_that_each_list_themselves_first_form_one_cluster(cluster):
    addresses = [f"127.0.0.1:{node.controller_port}" for node in cluster.nodes()]
    for at, node in enumerate(cluster.nodes()):
        node.change({"controller.quorum.bootstrap.servers": ",".join(addresses[at:] + addresses[:at])})
    start_all(cluster.nodes())
    wait_for_voters(cluster, 3)


@pytest.mark.parametrize("kinds", [(Broker, Kafka, Broker), (Kafka, Broker, Kafka)],
                         ids=["kafka-joins", "joins-kafka"])
def test_added(cluster, note):
    """The first node begins the quorum; the tools of both programs add the others. One of them takes over."""
    first, second, third = nodes = cluster.nodes()
    for node, voters in zip(nodes, ("--standalone", "-N", "-N"), strict=True):
        if isinstance(node, Kafka):
            node.format(voters, *(["--release-version", "4.0"] if node is first else []))
        else:
            run(PROGRAM, "storage", "format", "-t", CLUSTER_ID, "-c", node.config, voters)
    start_all(nodes)
    wait_for_voters(cluster, 1, "and two observers", lambda found: len(found) == 3)
    cluster.tool(f"metadata-quorum --command-config {second.config} add-controller")
    kafka = next(node for node in nodes if isinstance(node, Kafka))
    run(*kafka.java("org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server", first.address,
                    "--command-config", third.config, "add-controller"))
    wait_for_voters(cluster, 3)
    first.stop()
    seconds = wait_for_voters(cluster, 3, "and another leader", lambda found: found[1][1] != "Leader")
    note(f"another leader after {seconds:.1f} s")
    second.tool("topics --create --topic after --replication-factor 2")
    first.start()
    wait("the first node follows", lambda: replicas(cluster)[1][1] == "Follower")
