"""Empty nodes are added to a cluster with the steps of docs/guide/operate.md."""
import shutil

import pytest

from cluster import expect
from cluster.addresses import BOOTSTRAP, VOTERS, name_controllers, new_node, start_with_records, write
from harness import calls
from harness.nodes import CLUSTER_ID, start_all
from harness.secured import Security
from harness.waiting import throughout, wait


@pytest.fixture
def nodes(stack, tmp_path):
    return [new_node(stack, tmp_path / f"node-{number}", number) for number in (1, 2, 3)]


def run_alone(node, key):
    """Leaves it stopped, with 100 records."""
    if key:
        name_controllers([node], key)
    node.start()
    assert calls.create(node.address, "orders", [1]) == 0
    node.tool("configs --alter --topic orders --add-config min.insync.replicas=1")
    write(node, 100)
    node.stop()


def check_grown(nodes):
    """The new nodes have the topic, and elect a leader without the first one."""
    expect.cluster(nodes)
    expect.records(nodes, 100)
    nodes[0].stop()
    wait("a new topic", lambda: calls.create(nodes[1].address, "payments", [2, 3]) in (0, 36),
         despite=(OSError,))
    assert ("orders", 0) in calls.partitions(nodes[2].address)


@pytest.mark.parametrize(("before", "after"), [
    pytest.param(None, VOTERS, marks=pytest.mark.quick), (VOTERS, VOTERS), (None, BOOTSTRAP),
    pytest.param(VOTERS, BOOTSTRAP, marks=pytest.mark.quick), (BOOTSTRAP, BOOTSTRAP),
], ids=["default-to-fixed", "fixed-to-fixed", "default-to-changing", "fixed-to-changing",
        "changing-to-changing"])
def test_one_node_grows_into_three(nodes, before, after):
    run_alone(nodes[0], before)
    name_controllers(nodes, after)
    start_all(nodes[::-1])
    check_grown(nodes)


def test_the_old_node_does_not_wait_for_its_own_session_under_a_new_name(nodes):
    run_alone(nodes[0], None)
    name_controllers(nodes, BOOTSTRAP)
    nodes[0].change({"advertised.listeners": f"PLAINTEXT://localhost:{nodes[0].port}"})
    start_all(nodes)
    expect.records(nodes, 100)
    assert "session is still active" not in nodes[0].log()


def test_controllers_that_log_in_with_scram_restart_together(nodes, tmp_path):
    """No snapshot has the user yet."""
    security = Security(tmp_path, "SASL_PLAINTEXT", "SCRAM-SHA-256")
    for node in nodes:
        node.change({"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                     "sasl.enabled.mechanisms": security.mechanism,
                     "sasl.mechanism.controller.protocol": security.mechanism,
                     "listener.name.controller.scram-sha-256.sasl.jaas.config": security.jaas("admin"),
                     "barnabas.initial.scram.users": ";".join(security.scram_users())})
    run_alone(nodes[0], None)
    name_controllers(nodes, BOOTSTRAP)
    start_all(nodes)
    expect.cluster(nodes)
    for node in nodes:
        node.kill()
    start_all(nodes)
    check_grown(nodes)


@pytest.mark.parametrize("before", [None, VOTERS], ids=["default", "fixed"])
@pytest.mark.parametrize("after", [VOTERS, BOOTSTRAP], ids=["to-fixed", "to-changing"])
def test_new_nodes_wait_for_the_restart_of_the_old_one(nodes, before, after):
    run_alone(nodes[0], before)
    nodes[0].start()
    name_controllers(nodes, after)
    start_all(nodes[1:])
    wait("the advice", lambda: all("is set up to be the only controller" in one.log() for one in nodes[1:]),
         15)
    nodes[0].stop()
    throughout("no new node leads", lambda: all("Active controller" not in one.log() for one in nodes[1:]), 4)
    nodes[0].start()
    check_grown(nodes)


def test_a_controller_beside_fixed_voters_names_the_missing_step(nodes):
    name_controllers(nodes[:2], VOTERS)
    name_controllers(nodes[2:], BOOTSTRAP, nodes)
    start_all(nodes)
    wait("the advice", lambda: "upgrade --feature kraft.version=1" in nodes[2].log())
    nodes[0].tool("features upgrade --feature kraft.version=1")
    expect.cluster(nodes)


def test_the_only_fixed_voter_restarts_before_the_others_come(nodes):
    """A snapshot has replaced the record of its election."""
    def snapshots():
        return set(nodes[0].data.glob("__cluster_metadata-0/*.checkpoint"))
    run_alone(nodes[0], VOTERS)
    name_controllers(nodes, BOOTSTRAP)
    nodes[0].change({"metadata.log.max.record.bytes.between.snapshots": 500})
    nodes[0].start()
    expect.brokers(nodes[:1])
    before = snapshots()
    assert calls.create(nodes[0].address, "wide", *[[1]] * 10) == 0
    wait("a snapshot", lambda: snapshots() - before)
    nodes[0].stop()
    start_all(nodes)
    check_grown(nodes)


def test_empty_nodes_with_a_chosen_id_wait_for_the_node_with_the_data(nodes):
    for node in nodes:
        node.change({"barnabas.cluster.id": CLUSTER_ID})
    run_alone(nodes[0], VOTERS)
    name_controllers(nodes, VOTERS)
    for node in nodes[1:]:
        node.launch()
    with pytest.raises(AssertionError, match="not within"):
        wait("a new cluster", lambda: any("Active controller" in node.log() for node in nodes[1:]), 5)
    nodes[0].start()
    check_grown(nodes)


def test_changing_voters_with_a_chosen_id_wait_for_the_node_with_the_data(nodes):
    for node in nodes:
        node.change({"barnabas.cluster.id": CLUSTER_ID})
    run_alone(nodes[0], None)
    name_controllers(nodes, BOOTSTRAP, nodes[::-1])
    for node in nodes[1:]:
        node.launch()
    wait("both say that they wait", lambda: all("controllers, because" in node.log() for node in nodes[1:]))
    assert not any("Active controller" in node.log() for node in nodes[1:])
    nodes[0].start()
    check_grown(nodes)


@pytest.mark.parametrize("before", [None, VOTERS], ids=["default-to-fixed", "fixed-to-fixed"])
def test_a_node_that_comes_too_late_for_a_chosen_id_keeps_its_metadata(nodes, before):
    """The others have a later epoch, a longer log and a snapshot, like a quorum that it should follow."""
    for node in nodes:
        node.change({"barnabas.cluster.id": CLUSTER_ID})
    run_alone(nodes[0], before)
    name_controllers(nodes, VOTERS, nodes[::-1])
    for topic in ("first", "second", "third"):
        for node in nodes[1:]:
            node.change({"metadata.log.max.record.bytes.between.snapshots": 500})
        start_all(nodes[1:])
        expect.brokers(nodes[1:])
        assert calls.create(nodes[1].address, topic, *[[2, 3]] * 20) == 0
        for node in nodes[1:]:
            node.kill()
    for starting in (nodes, nodes[:1]):
        for node in starting:
            node.launch()
        assert nodes[0].process.wait(20) == 1
    assert nodes[0].log().count("they have begun a new cluster") >= 2
    for node in nodes[1:]:
        node.kill()
        shutil.rmtree(node.data)
    start_all(nodes)
    check_grown(nodes)


@pytest.mark.parametrize("leads", [False, True], ids=["follower", "leader"])
@pytest.mark.parametrize("key", [BOOTSTRAP, VOTERS], ids=["changing", "upgraded"])
def test_an_empty_node_with_the_id_of_a_running_voter_ends(nodes, key, leads, stack, tmp_path):
    """If it waited, it would take the vote and the partitions at the next restart of the voter."""
    start_with_records(nodes, key)
    if key == VOTERS:
        wait("the upgrade", lambda: nodes[0].tool("features upgrade --feature kraft.version=1"),
             despite=(AssertionError,))
    leader = calls.quorum(nodes[0].address)["LeaderId"]
    place = leader - 1 if leads else leader % 3
    second = new_node(stack, tmp_path / "second", place + 1)
    replaced = [*nodes[:place], second, *nodes[place + 1:]]
    name_controllers([second], key, replaced)
    second.launch()
    assert second.process.wait(20) == 1 and "runs already at another address" in second.log()
    expect.cluster(nodes)
    nodes[place].kill()
    second.launch()
    expect.cluster(replaced)
    expect.records(replaced, 100)

    # The former voter does not take its place back from the running one.
    nodes[place].launch()
    assert nodes[place].process.wait(20) == 1 and "runs already at another address" in nodes[place].log()
    expect.cluster(replaced)


def test_new_nodes_that_have_begun_their_own_cluster_are_named(nodes):
    run_alone(nodes[0], VOTERS)
    name_controllers(nodes, VOTERS)
    start_all(nodes[1:])
    expect.brokers(nodes[1:])
    nodes[0].launch()
    assert nodes[0].process.wait(40) == 1
    for advice in ("a wrong volume, cluster id", "begun a new cluster", "the topics of both clusters"):
        assert advice in nodes[0].log()
    for node in nodes[1:]:
        node.kill()
        shutil.rmtree(node.data)
    start_all(nodes)
    check_grown(nodes)


@pytest.mark.parametrize("keeps_disk", [False, True], ids=["empty", "with-data"])
def test_a_fixed_voter_gets_a_new_address(nodes, keeps_disk, stack):
    start_with_records(nodes, VOTERS)
    nodes[2].stop()
    if not keeps_disk:
        shutil.rmtree(nodes[2].data)
    nodes[2] = new_node(stack, nodes[2].folder, 3)
    name_controllers(nodes, VOTERS)
    nodes[2].start()
    expect.brokers(nodes)
    for node in nodes[:2]:
        node.stop()
        node.start()
        expect.brokers(nodes)
    check_grown(nodes)
