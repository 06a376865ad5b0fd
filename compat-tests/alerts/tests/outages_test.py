"""Each outage raises its alerts and no others, and its cure ends them."""
import contextlib
import re
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from alerts.prometheus import FILES, Prometheus
from faults import requests
from faults.batches import stored
from faults.damage import FAST_CHECK, flip
from faults.keys import remove_batches, write_keys
from faults.machines import Cluster
from harness import calls
from harness.broker import PROGRAM, run
from harness.certificates import Certificates
from harness.nodes import REPLICATED
from harness.preload import preloading
from harness.waiting import eventually

HEALTHY = {"Active controller": 1, "Nodes that do not answer": 0, "Nodes not ready": 0, "Nodes set aside": 0,
           "Dead voters": 0, "Firing alerts": 0, "Brokers": 3, "Brokers down": 0, "Offline partitions": 0,
           "Partitions out of sync": 0, "Full disks": 0, "Leftover throttles": 0}


@pytest.fixture
def watch(tmp_path, stack):
    """Returns nodes that do not run yet, and their Prometheus."""
    def make(settings=None, layout="fixed", ids=(1, 2, 3)):
        cluster = Cluster(tmp_path, layout, ids, {**REPLICATED, **(settings or {})})
        stack.enter_context(contextlib.closing(cluster))
        prometheus = stack.enter_context(contextlib.closing(Prometheus(cluster)))
        eventually("Prometheus answers", lambda: prometheus.query("vector(1)"))
        return cluster, prometheus
    return make


def start(cluster, prometheus):
    """Starts the nodes that are down, and waits for the end of all alerts."""
    cluster.start()
    prometheus.expect_health()
    eventually("the dashboard shows health",
               lambda: prometheus.figures() == {**HEALTHY, "Brokers": len(cluster.brokers)})


def follower(cluster):
    return next(node for node in cluster.nodes if node is not cluster.active())


@pytest.mark.quick
def test_each_alert_has_an_outage():
    expected = set(re.findall(r'"([A-Z]\w+)', Path(__file__).read_text()))
    assert set(re.findall(r"alert: Barnabas(\w+)", (FILES / "alerts.yml").read_text())) <= expected


@pytest.mark.quick
def test_nodes_that_were_never_reached(watch):
    cluster, prometheus = watch()
    prometheus.expect("NotScraped", "NoController", "Down host1", "Down host2", "Down host3")
    cluster.launch(1, 2)
    prometheus.expect("Down host3", "DeadVoter 3")
    start(cluster, prometheus)


def test_a_dead_node(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    for topic, replicas in (("three", [1, 2, 3]), ("two", [1, 3]), ("one", [3])):
        cluster.create(topic, replicas)
        cluster.write(topic, 1)
    cluster[3].kill()
    prometheus.expect("Down host3", "DeadVoter 3", "FencedBroker", "ReplicasOutOfSync", "OfflinePartitions",
                      "WritesRefused host1")
    assert prometheus.figures() == {
        **HEALTHY, "Nodes that do not answer": 1, "Dead voters": 1, "Firing alerts": 6, "Brokers": 2,
        "Brokers down": 1, "Offline partitions": 1, "Partitions out of sync": 3}
    start(cluster, prometheus)


@pytest.mark.parametrize("survivor", ["active", pytest.param("other", marks=pytest.mark.quick), "restarted"])
def test_a_lost_majority(watch, survivor):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    active = cluster.active()
    left = next(node for node in cluster.nodes if (node is active) == (survivor == "active"))
    dead = [node for node in cluster.nodes if node is not left]
    for node in dead:
        node.pause()  # so that none can react to the death of another
    alerts = ["NoController"]
    if survivor == "restarted":  # It cannot finish its start alone.
        dead.append(left)
        alerts.append("NotScraped")
    for node in dead:
        node.kill()
    cluster.launch(left.id)
    prometheus.expect(*alerts, *(f"Down host{node.id}" for node in dead))
    figures = prometheus.figures()
    assert [figures[one] for one in ("Active controller", "Brokers", "Offline partitions")] == [0, None, None]
    start(cluster, prometheus)


def test_brokers_without_their_controller(watch):
    cluster, prometheus = watch(layout="sole")
    start(cluster, prometheus)
    cluster[3].kill()
    prometheus.expect("NoController", "Down host3")
    start(cluster, prometheus)


def test_controllers_that_cannot_reach_each_other(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    cluster.network.cut(cluster.network.all_directions())
    prometheus.expect("NoController")
    cluster.network.heal()
    start(cluster, prometheus)


@pytest.mark.parametrize("limit", [pytest.param("max.connections", marks=pytest.mark.quick), "descriptors"])
def test_leaked_connections(watch, limit):
    cluster, prometheus = watch()
    if limit == "descriptors":
        cluster[2].enter = [*cluster[2].enter, "prlimit", "--nofile=300"]
    else:
        cluster[2].change({limit: 50})
    start(cluster, prometheus)
    with contextlib.ExitStack() as leaked:
        for _ in range(320):
            leaked.enter_context(socket.create_connection((cluster[2].host.address, cluster[2].port), 10))
        prometheus.expect("ConnectionsRefused host2")
    prometheus.expect_health()


def test_a_node_that_dies_again_and_again(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    node = follower(cluster)
    started = f'process_start_time_seconds{{instance=~"host{node.id}.*"}}'
    for _ in range(3):
        before = prometheus.query(started)[0]["value"][1]
        node.kill()
        node.launch()
        eventually("it is scraped", lambda before=before: prometheus.query(f"{started} > {before}"))
    prometheus.expect(f"Restarting host{node.id}")
    prometheus.expect_health()


def test_a_hung_disk(watch, tmp_path):
    cluster, prometheus = watch({"barnabas.flush": "group", "barnabas.sick.nodes.backoff.max.ms": 0})
    preload = preloading("faults/sick_disk.c", tmp_path)
    for node in cluster.nodes:
        node.enter = [*node.enter, *preload, f"SICK_DISK={node.folder}"]
    start(cluster, prometheus)
    sick = follower(cluster)
    cluster.create("orders", [sick.id, *(node.id for node in cluster.nodes if node is not sick)])
    cluster.write("orders", 1)
    (sick.folder / "hung_syncs").touch()
    cluster.write("orders", 1)
    prometheus.expect(f"NodeSetAside host{sick.id}", f"DeadVoter {sick.id}", "ReplicasOutOfSync")
    (sick.folder / "hung_syncs").unlink()
    start(cluster, prometheus)


def test_a_hung_disk_of_a_single_node(watch, tmp_path):
    cluster, prometheus = watch(ids=(1,))
    node, others = cluster[1], ("Down host2", "Down host3")  # The settings name three.
    node.enter = [*node.enter, *preloading("faults/sick_disk.c", tmp_path), f"SICK_DISK={node.folder}"]
    cluster.start().create("orders", [1])
    (node.folder / "hung_disk").touch()
    with contextlib.suppress(OSError):
        calls.produce(node.address, "orders", seconds=1)
    prometheus.expect("NotReady host1", *others)
    (node.folder / "hung_disk").unlink()
    prometheus.expect(*others)


def test_a_node_that_only_prometheus_reaches(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    node = follower(cluster)
    cluster.network.cut(one for one in cluster.network.all_directions() if node.host in one)
    prometheus.expect(f"NotReady host{node.id}", f"DeadVoter {node.id}", "FencedBroker")
    assert prometheus.figures()["Brokers"] == 2
    cluster.network.heal()
    start(cluster, prometheus)


def test_a_disk_fills(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    disk = cluster[3].disk
    disk.fill()
    prometheus.expect("DiskFull host3", "DiskAlmostFull host3")
    disk.resize(str(shutil.disk_usage(disk.root).used * 108 // 100))
    prometheus.expect("DiskAlmostFull host3")
    disk.free()
    start(cluster, prometheus)


def test_one_of_two_disks_is_missing(watch):
    cluster, prometheus = watch()
    node = cluster[3]
    second = node.disk.root / "second"
    node.change({"log.dirs": f"{node.data},{second}"})
    start(cluster, prometheus)
    node.stop()
    kept = second.rename(second.with_name("kept"))
    second.touch()
    node.launch()
    prometheus.expect("OfflineDirectory host3")
    node.stop()
    second.unlink()
    kept.rename(second)
    start(cluster, prometheus)


def test_lost_records(watch):
    cluster, prometheus = watch()
    start(cluster, prometheus)
    cluster.create("orders", [3])
    cluster.write("orders", 10, size=1000)
    cluster[3].stop()
    [segment] = cluster[3].data.glob("orders-0/*.log")
    flip(segment, segment.stat().st_size // 2 + 500)
    cluster[3].change(FAST_CHECK)
    cluster.launch()
    prometheus.expect("DamagedReplica host3")
    cluster[1].tool("topics --delete --topic orders")
    prometheus.expect_health()


def test_a_replica_that_differs(watch):
    cluster, prometheus = watch({**FAST_CHECK, "log.cleaner.backoff.ms": 100})
    start(cluster, prometheus)
    requests.create(cluster.address(), "keys", [[1, 2, 3]], {
        "cleanup.policy": "compact", "internal.segment.bytes": 4096, "min.cleanable.dirty.ratio": 0.01})
    for count in (60, 10, 10, 10, 10, 10, 10):
        write_keys(cluster, "keys", count, first=60 - count)
    eventually("all are compacted", lambda: all(len(stored(n.data / "keys-0")) < 110 for n in cluster.nodes))
    cluster[2].stop()
    remove_batches(cluster[2].data / "keys-0", lambda batch: batch.offset == 0)
    cluster.launch()
    prometheus.expect("ReplicasDiffer host2")
    requests.reassign(cluster.address(), "keys", [1, 3])
    prometheus.expect_health()


def test_a_store_that_takes_no_backup(watch, tmp_path):
    store = tmp_path / "store"
    store.mkdir()
    cluster, prometheus = watch({"remote.log.storage.system.enable": "true",
                                 "barnabas.backup.interval.ms": 1000, "barnabas.remote.url": f"file://{store}"})
    run("mount", "--bind", store, store)
    start(cluster, prometheus)
    cluster.create("orders", [1, 2, 3], [2, 3, 1], [3, 1, 2])
    eventually("the store is read-only, which needs a moment without an upload",
               lambda: subprocess.call(["mount", "-o", "remount,bind,ro", store]) == 0)
    for partition in range(3):
        cluster.write("orders", 1, partition)
    prometheus.expect("LateBackup host1", "LateBackup host2", "LateBackup host3")
    run("mount", "-o", "remount,bind,rw", store)
    prometheus.expect_health()


def test_a_certificate_runs_out(watch, tmp_path):
    files = Certificates(tmp_path / "tls", 0)
    cluster, prometheus = watch()
    cluster[1].change({**files.settings(), "barnabas.metrics.listeners": "https://127.0.0.1:0"})
    start(cluster, prometheus)
    files.issue("broker", days=0.5)  # of two and a half days
    prometheus.expect("CertificateExpiresSoon host1")
    files.issue("broker", days=0.1)
    prometheus.expect("CertificateExpiresSoon host1", "CertificateExpires host1")
    files.issue("broker")
    prometheus.expect_health()


def test_an_unfinished_upgrade(watch, tmp_path):
    cluster, prometheus = watch()
    version = run(PROGRAM, "--version").split()[1].encode()
    other = cluster[3].binary = shutil.copy(PROGRAM, tmp_path / "other")
    other.write_bytes(other.read_bytes().replace(version, b"9" + version[1:]))
    cluster.start()
    prometheus.expect("MixedVersions")
    cluster[3].stop()
    cluster[3].binary = PROGRAM
    start(cluster, prometheus)


def test_a_forgotten_throttle_and_too_few_internal_replicas(watch):
    cluster, prometheus = watch({"offsets.topic.replication.factor": 1})
    start(cluster, prometheus)
    cluster.create("orders", [1, 2, 3])
    address = cluster.address()
    requests.configure(address, requests.TOPIC, "orders", {"follower.replication.throttled.replicas": "*"})
    requests.configure(address, requests.BROKER, "", {"follower.replication.throttled.rate": 1000})
    prometheus.expect("LeftoverThrottle")
    requests.configure(address, requests.BROKER, "", {"follower.replication.throttled.rate": None})
    eventually("the group has a coordinator", lambda: calls.coordinator(address, "billing"))
    prometheus.expect("FewInternalReplicas")
    run(PROGRAM, "nodes", "rebalance", "--bootstrap-server", address)
    prometheus.expect_health()
