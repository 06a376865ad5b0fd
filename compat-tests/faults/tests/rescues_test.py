"""The cures of docs/guide/recover.md that move replicas, while a producer writes records that are checked."""
import contextlib
import shutil
import subprocess
from types import SimpleNamespace

import pytest

from cluster.writer import Writer
from faults.disks import ImageDisk
from harness import calls
from harness.broker import PROGRAM
from harness.nodes import REPLICATED
from harness.waiting import eventually

MIB = 1 << 20
LARGE = 500_000
ROTATED = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]


def barnabas(cluster, line):
    """Returns all that the command prints."""
    done = subprocess.run([PROGRAM, *line.split(), "-b", cluster.address()], capture_output=True, text=True,
                          timeout=90, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


def doctor(cluster):
    done = subprocess.run([PROGRAM, "doctor", "--url", f"http://{cluster[1].host.address}:9080"],
                          capture_output=True, text=True, timeout=30, check=False)
    return " ".join(done.stdout.split())


@contextlib.contextmanager
def checked_load(cluster):
    brokers = SimpleNamespace(folder=cluster.folder, binary=PROGRAM, servers=cluster.address)
    brokers.tool = lambda line: subprocess.run(
        [PROGRAM, *line.split(), "--bootstrap-server", cluster.address()], capture_output=True, text=True,
        timeout=60, check=True).stdout
    with Writer(brokers, "load") as writer:
        eventually("the load runs", lambda: "producer_send_success" in writer.events.read_text())
        try:
            yield
        except BaseException:
            writer.child.kill()  # It would wait for its records.
            raise
    writer.check()


def begin(cluster, placement, records, *ids):
    """Starts these nodes. Each partition of `orders` gets so many large records."""
    cluster.launch(*ids)
    cluster.wait_ready(*ids)
    cluster.create("orders", *placement)
    for partition in range(len(placement)):
        cluster.write("orders", records, partition, LARGE)


def join(cluster, node):
    cluster.launch(node)
    cluster.wait_ready(node)


def short_partitions(cluster):
    return [name for name, one in calls.partitions(cluster.address()).items() if len(one["IsrNodes"]) < 3]


def check_orders(cluster, records):
    """All partitions take writes, and have three replicas with all their records."""
    eventually("all partitions have three replicas in sync", lambda: not short_partitions(cluster))
    for (topic, partition), state in calls.partitions(cluster.address()).items():
        if topic != "orders":
            continue
        cluster.write(topic, 1, partition, 10_000)
        for node in state["ReplicaNodes"]:
            sizes = [0]
            for disk in cluster[node].disks:
                with contextlib.suppress(OSError):  # of a failed disk
                    sizes.append((disk.data / f"orders-{partition}" / f"{0:020}.log").stat().st_size)
            assert max(sizes) >= records * LARGE, (partition, node)


@pytest.mark.quick
@pytest.mark.parametrize("placement", [ROTATED * 4, [[1, 2, 3]] * 12], ids=["even", "one_leader"])
def test_a_new_broker_rescues_a_cluster_whose_disks_are_all_full(new_cluster, placement):
    cluster = new_cluster("fixed", ids=(1, 2, 3, 4), voters=3)
    begin(cluster, placement, 8, 1, 2, 3)
    with checked_load(cluster):
        for node in cluster.voters:
            node.disk.fill()
        eventually("no partition has a follower in sync", lambda: all(
            len(one["IsrNodes"]) == 1 for one in calls.partitions(cluster.address()).values()))
        eventually("the doctor advises it", lambda: "barnabas nodes rebalance" in doctor(cluster))
        join(cluster, 4)
        barnabas(cluster, "nodes rebalance --timeout 40")
        check_orders(cluster, 8)


def test_a_new_disk_rescues_a_broker(new_cluster):
    cluster = new_cluster("fixed")
    begin(cluster, ROTATED * 2, 8, 1, 2, 3)
    with checked_load(cluster):
        cluster[3].disk.fill()
        eventually("its replicas fall behind", lambda: short_partitions(cluster))
        assert "stays nearly full" in barnabas(cluster, "nodes rebalance --dry-run")
        cluster[3].stop()
        cluster[3].add_disk()
        join(cluster, 3)
        barnabas(cluster, "nodes rebalance --timeout 40")
        check_orders(cluster, 8)


def fail_disk(cluster, node, disk):
    """Without loop devices, it fails during a restart."""
    if isinstance(disk, ImageDisk):
        disk.fail()
    else:
        cluster[node].stop()
        shutil.rmtree(disk.data)
        disk.data.touch()
        join(cluster, node)


@pytest.mark.quick
@pytest.mark.parametrize(("cure", "nodes", "file_system"), [
    ("rebalance", 3, "ext4"), ("rebalance", 4, "tmpfs"), ("auto", 4, "ext4"), ("remove", 4, "ext4")])
def test_the_replicas_of_a_failed_disk_are_made_again(new_cluster, cure, nodes, file_system):
    ids = range(1, nodes + 1)
    settings = {**REPLICATED, "barnabas.balance": "auto" if cure == "auto" else "off"}
    cluster = new_cluster("fixed", ids, settings, voters=3)
    disk = cluster[3].add_disk(file_system if ImageDisk.is_possible() else "tmpfs")
    others = [node for node in ids if node != 3]
    begin(cluster, [[3, *others[:2]]] * 4 + [[*others[-2:], 3]] * 4, 2, *ids)
    with checked_load(cluster):
        assert list(disk.data.glob("orders-*"))
        fail_disk(cluster, 3, disk)
        if cure == "auto":
            eventually("the controller acts",
                       lambda: any("failed disks begins" in one.log() for one in cluster.voters))
        else:
            eventually("the doctor finds it", lambda: "offline replicas" in doctor(cluster))
            advice = doctor(cluster)
            if cure == "remove":
                barnabas(cluster, "nodes remove 4 --timeout 30")
            barnabas(cluster, "nodes rebalance --timeout 30")
        check_orders(cluster, 2)
        assert cure == "auto" or "barnabas nodes rebalance" in advice


@pytest.mark.quick
def test_a_small_disk_beside_a_large_one_does_not_fill(new_cluster):
    cluster = new_cluster("fixed", ids=(1, 2, 3, 4), voters=3)
    small = cluster[4].add_disk()
    small.resize("12m")
    begin(cluster, ROTATED * 4, 8, 1, 2, 3)
    with checked_load(cluster):
        join(cluster, 4)
        barnabas(cluster, "nodes rebalance --timeout 30")
        check_orders(cluster, 8)
        assert shutil.disk_usage(small.root).free > 2 * MIB
        cluster.create("later", *[[4]] * 40)
        cluster.write("later", 1, 39)
        assert len(list(small.data.glob("later-*"))) <= 2


def test_the_removal_of_the_last_broker_of_a_rack_says_what_is_lost(new_cluster):
    cluster = new_cluster("fixed", ids=(1, 2, 3, 4), voters=3)
    for node in cluster.nodes:
        node.change({"broker.rack": "west" if node.id == 4 else "east"})
    begin(cluster, [[1, 2, 4], [4, 2, 3]], 1, 1, 2, 3, 4)
    with checked_load(cluster):
        assert "rack" not in barnabas(cluster, "nodes remove 3 --dry-run")
        preview = barnabas(cluster, "nodes remove 4 --dry-run")
        assert "Node 4 is the last broker of rack west." in preview
        assert "8 partitions will have all replicas in one rack" in preview
        barnabas(cluster, "nodes remove 4 --timeout 30")
        check_orders(cluster, 1)


@pytest.mark.parametrize(("cause", "words"), [
    ("full", "broker 4, whose disk is full"),
    ("cut", "and no throttle holds it back"), ("throttle", "The throttle of 1024 bytes per second holds")])
def test_a_stalled_move_names_its_cause(new_cluster, cause, words):
    settings = {**REPLICATED, "barnabas.sick.nodes.enable": "false"}
    cluster = new_cluster("fixed", ids=(1, 2, 3, 4), settings=settings, voters=3).start()
    replicas = ROTATED[cluster.active().id % 3]  # The active controller does not lead.
    begin(cluster, [replicas], 20)
    cluster.create("load", [1, 2, 3])
    with checked_load(cluster):
        if cause == "cut":
            cluster.network.cut([(cluster[4].host, cluster[replicas[0]].host)])
        barnabas(cluster, "topic set-replicas orders -r 4 --throttle 1KiB --no-wait")
        if cause == "full":
            cluster[4].disk.fill()
            barnabas(cluster, "nodes throttle 1GiB")

        def is_stalled():
            cluster.write("orders", 1, size=200_000)  # faster than the throttle
            return "Stalled" in barnabas(cluster, "nodes status")

        eventually("the move is stalled", is_stalled, 60)
        assert words in barnabas(cluster, "nodes status")
        cluster.network.heal()
        if cause == "full":
            cluster[4].disk.free()
        barnabas(cluster, "topic set-replicas orders -r 4 --throttle 0 --timeout 40")


def test_a_replica_that_a_move_has_dropped_is_not_eligible_to_lead(new_cluster):
    cluster = new_cluster("sole", ids=(1, 2, 3, 4)).start()
    cluster.create("orders", [1, 2])
    cluster.write("orders", 4, 0)
    cluster[2].stop()

    def move(replicas):
        order = {"Name": "orders", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}
        calls.ask(cluster[1].address, "AlterPartitionReassignments", {"Topics": [order]}, 0)

    def state():
        return calls.partitions(cluster[1].address)["orders", 0]
    move([1, 2, 3])
    eventually("broker 3 is in sync", lambda: 3 in state()["IsrNodes"])
    move(None)
    eventually("the move is canceled", lambda: state()["ReplicaNodes"] == [1, 2])
    request = {"Topics": [{"Name": "orders"}], "ResponsePartitionLimit": 1}
    answer = calls.ask(cluster[1].address, "DescribeTopicPartitions", request, 0)
    assert not answer["Topics"][0]["Partitions"][0]["EligibleLeaderReplicas"]
