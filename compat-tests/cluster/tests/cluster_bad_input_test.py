"""With --bad-input: three nodes, each a broker and a controller, with wrong disks, ids and clocks.

The tests share one cluster. Nothing that it has acknowledged may be lost.
"""
import hashlib
import re
import shutil
from itertools import permutations

import pytest

from cluster.brokers import Brokers
from cluster.writer import Writer
from harness.broker import Broker
from harness.nodes import CLUSTER_ID, start_all
from harness.preload import preloading
from harness.waiting import throughout, wait

pytestmark = pytest.mark.xdist_group("bad-input")
HOUR = 3600


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Brokers.combined([Broker] * 3, tmp_path_factory.mktemp("bad-input")) as made:
        made.start()
        made.fill()
        yield made


def contents(folder):
    """Returns the checksum of each file."""
    return {str(file.relative_to(folder)): hashlib.sha256(file.read_bytes()).hexdigest()
            for file in folder.rglob("*") if file.is_file()}


def test_foreign_directory(cluster):
    """A node with the data of another cluster refuses to start, and changes neither."""
    stranger = Broker(cluster.folder / "stranger")
    stranger.change({"node.id": 3, "controller.quorum.voters": f"3@127.0.0.1:{stranger.controller_port}"})
    with stranger:
        stranger.tool("topics --create --topic theirs")
    node = cluster.brokers[3]
    node.stop()
    cluster.write("without-3")
    own = node.data
    theirs = contents(stranger.data)
    node.change({"log.dirs": stranger.data})
    for _ in range(2):
        node.launch()
        wait("the end of the node", lambda: not node.runs(), 60)
        assert "cluster" in node.log().splitlines()[-1]
        assert contents(stranger.data) == theirs
        # Without this setting, only the other nodes know to which cluster the node belongs.
        node.settings.pop("barnabas.cluster.id", None)
        node.change({})
    node.change({"log.dirs": own, "barnabas.cluster.id": CLUSTER_ID})
    node.start()
    cluster.wait_in_sync("the return of its own directory")
    cluster.check_records()


def test_duplicate_id(cluster, stack, note):
    """A second process with the id of a node ends with an error. The controller logs that at most once."""
    active = cluster.active_controller()
    log = cluster.brokers[active].log
    with Writer(cluster, "beside-duplicates") as writer:
        for number, node in cluster.brokers.items():
            twin = Broker(cluster.folder / f"twin-{number}", {
                "node.id": number, "controller.quorum.voters": str(node.settings["controller.quorum.voters"]),
                "barnabas.cluster.id": CLUSTER_ID, "initial.broker.registration.timeout.ms": 2000})
            known = len(log())
            twin.launch()
            stack.callback(twin.stop)
            assert twin.process.wait(timeout=30) == 1
            last = twin.log().splitlines()[-1]
            refusals = log()[known:].count(f"Broker {number} at 127.0.0.1 cannot register")
            # Its controller can notice the other process before its broker tries to register.
            if f"Controller {number} runs already at another address" in last:
                assert refusals <= 1
            else:
                assert "another process with this node.id" in last
                assert refusals == 1
    assert cluster.active_controller() == active
    cluster.wait_in_sync("the duplicates")
    note(writer.check())


def test_lost_disk(cluster):
    """Node 1 has everything, node 2 loses its disk, node 3 has missed the last changes. Without node 1, the
    other two must not go on."""
    one, two, three = cluster.nodes()
    three.kill()
    cluster.write("without-3")
    cluster.tool("topics --create --topic latest --partitions 1 --replication-factor 2")
    two.stop()
    shutil.rmtree(two.data)
    one.kill()

    def epochs_led():
        return [set(re.findall(rf"Quorum epoch (\d+), leader {node}\b", cluster.brokers[node].log()))
                for node in (2, 3)]

    before = epochs_led()
    two.launch()
    three.launch()
    throughout("neither is elected", lambda: epochs_led() == before, 8)
    start_all([one])
    for node in (two, three):
        node.wait_open()
    assert "latest" in cluster.tool("topics --list")
    assert "has lost it, and gets it from the others" in two.log()
    cluster.wait_in_sync("the return of node 1")
    cluster.check_records()
    cluster.write("after")


def test_replaced_disks(cluster):
    """Each node gets a new disk, one after the other. It must be able to lead its partitions again."""
    for node in cluster.nodes():
        node.stop()
        shutil.rmtree(node.data)
        node.start()
        cluster.wait_in_sync("a new disk")
        cluster.write(f"after-{node.port}")
    cluster.check_records()


def test_majority_with_new_disk(cluster):
    """A follower gets a new disk, and the other one is killed. The active controller stays and can still
    commit. Repeated, because each disk gets a random id."""
    active = cluster.active_controller()
    followers = [node for number, node in cluster.brokers.items() if number != active]
    for number, (emptied, killed) in enumerate([*permutations(followers)] * 2):
        emptied.stop()
        shutil.rmtree(emptied.data)
        emptied.start()
        cluster.wait_in_sync("a new disk")
        killed.kill()
        try:
            cluster.tool(f"topics --create --topic majority-{number} --replication-factor 2")
        finally:
            killed.start()
        cluster.wait_in_sync("a kill")
    cluster.check_records()


def crash(nodes):
    """Kills the nodes so that none notices the end of another."""
    for node in nodes:
        node.pause()
    for node in nodes:
        node.kill()


def test_crash_with_lost_disk(cluster):
    """All nodes are killed at once, and one returns without its data: before the others, or after them."""
    nodes = cluster.nodes()
    for number, emptied in enumerate(nodes * 2):
        cluster.write(f"before-crash-{number}")
        crash(nodes)
        shutil.rmtree(emptied.data)
        others = [node for node in nodes if node is not emptied]
        if number < len(nodes):
            start_all([emptied, *others])
        else:
            start_all(others)
            emptied.start()
        cluster.wait_in_sync(f"the crash, with a new disk in {emptied.folder.name}")
    cluster.check_records()


def test_crash_with_stale_replica(cluster):
    """The same while another node has missed records. With eligible leader replicas, the third one leads."""
    cluster.tool("features upgrade --feature eligible.leader.replicas.version=1")
    for number, (stale, complete, emptied) in enumerate(permutations(cluster.nodes())):
        stale.stop()
        cluster.write(f"missed-{number}")
        crash([complete, emptied])
        shutil.rmtree(emptied.data)
        start_all([stale, complete, emptied])
        cluster.wait_in_sync(f"the crash, with all records only in {complete.folder.name}")
    cluster.check_records()


def test_wrong_clocks(cluster, note):
    """Clocks that are hours apart change neither elections nor records."""
    shifted = preloading("cluster/clock_shift.c", cluster.folder)
    for node, hours in zip(cluster.nodes(), (-5, 0, 7), strict=True):
        node.stop()
        # By default, a leader refuses records that are more than an hour ahead of its clock.
        node.change({"log.message.timestamp.after.max.ms": 24 * HOUR * 1000})
        node.enter = [*shifted, f"CLOCK_SHIFT={hours * HOUR}"]
    start_all(cluster.nodes())
    cluster.wait_in_sync("the start")
    with Writer(cluster, "numbers") as writer:
        for node in cluster.nodes():
            node.kill()
            node.start()
            cluster.wait_in_sync("a kill")
    cluster.check_records()
    note(writer.check())
