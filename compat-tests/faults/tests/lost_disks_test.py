"""Disks that lose all or some of their data."""
import json
import random
import shutil
import subprocess
import time

import pytest

from harness import calls
from harness.broker import PROGRAM, Broker, run
from harness.nodes import REPLICATED
from harness.waiting import eventually, throughout, wait

NOT_ENOUGH_REPLICAS = 19


def leave_node_1_behind(cluster):
    """Returns the number of records, of which node 1 has 100."""
    cluster[1].stop()
    cluster.write("orders", 900)
    return cluster.count("orders")


@pytest.mark.parametrize("end_of_node_2", ["stop", "kill"])
@pytest.mark.quick
def test_last_leader_loses_its_disk(cluster, end_of_node_2):
    records = leave_node_1_behind(cluster)
    getattr(cluster[2], end_of_node_2)()
    cluster[3].kill()
    cluster[3].disk.wipe()
    cluster.launch(1, 3)
    cluster.check_no_shorter_log_leads("orders", records, 2)
    assert cluster.start().count("orders") == records


@pytest.mark.parametrize("victim", [2, 3])
@pytest.mark.quick
def test_all_crash_and_one_loses_its_tail(cluster, victim):
    records = leave_node_1_behind(cluster)
    cluster[2].kill()
    cluster[3].kill()
    cluster[victim].disk.lose_tails(random.Random(1))
    cluster.launch(1, 5 - victim)
    cluster.check_no_shorter_log_leads("orders", records, 2)
    assert cluster.start().count("orders") == records


def test_a_partition_directory_is_deleted_after_a_clean_stop(cluster):
    records = leave_node_1_behind(cluster)
    cluster[2].stop()
    cluster[3].stop()
    shutil.rmtree(cluster[2].data / "orders-0")
    cluster.launch(1, 2)
    cluster.wait_ready(1, 2)
    assert cluster.start().count("orders") == records


def test_first_two_return_after_a_stop_one_by_one(cluster):
    records = leave_node_1_behind(cluster)
    cluster[2].stop()
    cluster[3].stop()
    cluster.launch(1, 2)
    assert cluster.count("orders") == records
    assert cluster.leader("orders").id == 2


@pytest.mark.quick
def test_an_old_copy_forms_no_majority_with_a_stale_node(cluster):
    cluster[3].stop()
    backup = cluster[3].disk.backup()
    cluster.start()
    cluster[1].kill()
    cluster.create("later", [2, 3])
    cluster.write("later", 10)
    cluster.write("orders", 100)
    records = cluster.count("orders")
    cluster[2].kill()
    cluster[3].kill()
    cluster[3].disk.restore(backup)
    cluster.launch(1, 3)
    throughout("the stale node is not ready", lambda: not cluster[1].is_ready(), 3)
    assert cluster.start().count("orders") == records
    assert cluster.count("later") == 10


@pytest.mark.parametrize("returning", ["backup", "original"])
def test_the_data_from_before_a_replaced_disk_gets_the_vote_back(new_cluster, returning):
    cluster = new_cluster("changing").start()
    node = cluster[2]
    node.stop()
    original = node.data.rename(node.disk.root / "original")
    cluster.start()
    node.stop()
    node.disk.wipe()
    (shutil.copytree if returning == "backup" else shutil.move)(original, node.data)
    cluster.start()
    cluster[3].kill()
    cluster.create("later", [1, 2])
    cluster.write("later", 1)


def test_all_disks_are_restored_from_one_backup(cluster):
    for node in cluster.nodes:
        node.stop()
    for node in cluster.nodes:
        node.disk.restore(node.disk.backup())
    assert cluster.start().count("orders") == 100


@pytest.mark.parametrize("head_start", [0, 12])
def test_first_node_loses_its_disk_while_all_are_down(cluster, head_start):
    for node in cluster.nodes:
        node.stop()
    cluster[1].disk.wipe()
    cluster.launch(1)
    time.sleep(head_start)
    assert cluster.start().count("orders") == 100
    assert not cluster[2].strays()


@pytest.mark.quick
def test_two_disks_are_lost_together(cluster):
    for node in (1, 2):
        cluster[node].kill()
        cluster[node].disk.wipe()
    assert cluster.start().count("orders") == 100


def test_the_last_node_goes_on_with_a_copy_of_its_metadata(new_cluster):
    """The steps of docs/cluster.md for one empty disk and one machine that is gone."""
    cluster = new_cluster("fixed").start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    for node in cluster.nodes:
        node.kill()
    cluster[2].disk.wipe()
    shutil.copytree(cluster[3].data / "__cluster_metadata-0", cluster[2].data / "__cluster_metadata-0")
    cluster.launch(2, 3)
    cluster.wait_ready(2, 3)

    def has_no_leader():
        return calls.partitions(cluster.address())["orders", 0]["LeaderId"] == -1

    eventually("the partition has no leader", has_no_leader)
    throughout("the partition has no leader", has_no_leader, 1)
    calls.ask(cluster.address(), "ElectLeaders", {"ElectionType": 1, "TopicPartitions": None})
    assert cluster.count("orders") == 100


def test_the_first_node_rejoins_without_a_given_cluster_id(new_cluster):
    cluster = new_cluster("changing", settings={**REPLICATED, "barnabas.cluster.id": ""}).start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    for node in cluster.nodes:
        node.kill()
    cluster[1].disk.wipe()
    cluster.launch(1)
    wait("it says that it waits", lambda: "other controllers, because" in cluster[1].log(), 30)
    assert not cluster[1].is_ready()
    assert cluster.start().count("orders") == 100


def test_an_emptied_voter_does_not_take_the_id_for_new_clusters(new_cluster):
    cluster = new_cluster("fixed", settings={**REPLICATED, "barnabas.cluster.id": ""}).start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    for node in cluster.nodes:
        node.kill()
    cluster[1].disk.wipe()
    cluster[1].change({"barnabas.new.cluster.id": "5L6g3nShT-eMCtK--X86sw"})
    cluster.launch(1)
    wait("the end of the time for the others", lambda: "other controllers, because" in cluster[1].log(), 30)
    assert cluster.start().count("orders") == 100


@pytest.mark.quick
def test_a_voter_with_data_refuses_another_history(new_cluster):
    cluster = new_cluster("fixed").start()
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    for node in cluster.nodes:
        node.kill()
    for node in (1, 2):
        cluster[node].disk.wipe()
    cluster.launch(1, 2)
    cluster.create("other", [1, 2])
    cluster.launch(3)
    eventually("a refusal", lambda: any("another history" in node.log() for node in cluster.nodes))
    assert not cluster[3].is_ready()
    for node in (1, 2):
        cluster[node].kill()
        cluster[node].disk.wipe()
    assert cluster.start().count("orders") == 100


@pytest.mark.parametrize("loss", ["empty", "old_copy", "empty_and_no_marks"])
@pytest.mark.quick
def test_brokers_refuse_a_sole_controller_that_lost_metadata(new_cluster, loss):
    cluster = new_cluster("sole", ids=(1, 2, 3, 9)).start()
    cluster[9].stop()
    old = cluster[9].disk.backup()
    cluster.start().create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    cluster[1].stop()
    cluster[9].stop()
    current = cluster[9].disk.backup()
    if loss == "old_copy":
        cluster[9].disk.restore(old)
    else:
        cluster[9].disk.wipe()
    if loss == "empty_and_no_marks":  # as in directories that Apache Kafka or the last release wrote
        for node in cluster.brokers:
            node.stop()
            (node.data / "barnabas.history").unlink()
    cluster.launch()
    for node in cluster.brokers:
        eventually("a refusal", lambda node=node: "another history" in node.log() and not node.is_ready())
    cluster[9].stop()
    cluster[9].disk.restore(current)
    assert cluster.start().count("orders") == 100


def test_min_insync_replicas_follows_the_settings_file(new_cluster):
    cluster = new_cluster("fixed", settings={**REPLICATED, "min.insync.replicas": 1}).start()
    features = calls.ask(cluster.address(), "ApiVersions",
                         {"ClientSoftwareName": "test", "ClientSoftwareVersion": "1"})["FinalizedFeatures"]
    assert "eligible.leader.replicas.version" in [feature["Name"] for feature in features]
    cluster.create("orders", [1, 2])
    for minimum, answer in ((2, NOT_ENOUGH_REPLICAS), (1, 0)):
        for node in cluster.nodes:
            node.stop()
            node.change({"min.insync.replicas": minimum})
            cluster.start()
        cluster[2].stop()
        assert calls.produce(cluster[1].address, "orders") == answer
        cluster.start()


@pytest.mark.quick
@pytest.mark.parametrize("cure", ["mount", "give up"])
def test_an_only_replica_on_an_unmounted_disk_takes_no_record(tmp_path, cure):
    disks = [tmp_path / "first", tmp_path / "second"]
    broker = Broker(tmp_path, {"log.dirs": ",".join(map(str, disks))})

    def write(topic):
        return subprocess.run([PROGRAM, "console-producer", "--bootstrap-server", broker.address, "--sync",
                               "--topic", topic, "--request-timeout-ms", "2000",
                               "--command-property", "delivery.timeout.ms=4000"],
                              input=b"a\n", capture_output=True, timeout=60, check=False).stderr == b""

    with broker:
        for topic in ("one", "two"):
            run(PROGRAM, "topic", "create", topic, "-b", broker.address)
            assert write(topic)
    [kept], [away] = ([folder.name[:3] for folder in disk.glob("???-0")] for disk in disks)
    disks[1].rename(tmp_path / "unmounted")
    with broker:
        assert write(kept) and not write(away)
        assert f"The only replica of {away}-0" in broker.log()
    if cure == "mount":
        shutil.rmtree(disks[1])
        (tmp_path / "unmounted").rename(disks[1])
    else:
        (disks[1] / f"{away}-0").mkdir()
    with broker:
        assert write(away)
        assert broker.tool(f"get-offsets --topic {away}").strip() == f"{away}:0:{2 if cure == 'mount' else 1}"
    shutil.copytree(disks[0] / f"{kept}-0", disks[1] / f"{kept}-0")
    checked = subprocess.run([PROGRAM, "storage", "check", *disks], capture_output=True, text=True,
                             check=False)
    assert checked.returncode == 1 and "has the same partition" in checked.stdout


def test_a_reassignment_does_not_empty_an_only_replica_on_an_unmounted_disk(new_cluster, tmp_path):
    cluster = new_cluster("fixed")
    node, disk = cluster[2], tmp_path / "second"
    node.change({"log.dirs": f"{node.data},{disk}"})
    cluster.start()
    for topic in ("one", "two"):
        cluster.create(topic, [2])
        cluster.write(topic, 3)
    away = min(folder.name[:3] for folder in disk.glob("???-0"))
    node.stop()
    disk.rename(tmp_path / "unmounted")
    cluster.launch(2)
    eventually("it refuses", lambda: f"The only replica of {away}-0" in node.log())
    plan = tmp_path / "plan.json"
    moved = {"topic": away, "partition": 0, "replicas": [2, 1]}
    plan.write_text(json.dumps({"version": 1, "partitions": [moved]}))
    cluster[1].tool(f"reassign-partitions --execute --reassignment-json-file {plan}")
    eventually("it refuses again", lambda: node.log().count(f"The only replica of {away}-0") > 1)
    node.stop()
    shutil.rmtree(disk)
    (tmp_path / "unmounted").rename(disk)
    assert cluster.start().count(away) == 3
