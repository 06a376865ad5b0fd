"""How damage is shown: by `barnabas storage check`, the metric, the HTTP route and the doctor."""
import json
import os
import re
import subprocess
import urllib.request

import pytest

from harness import calls
from harness.broker import PROGRAM, Broker, Kafka, Proxy
from harness.layouts import TOKEN
from harness.nodes import new_nodes, start_all
from harness.rest import ask
from harness.waiting import eventually

SETTINGS = {"admin.token": TOKEN, "offsets.topic.num.partitions": 1}
SEGMENT = "00000000000000000000.log"


def program(*words):
    done = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True, timeout=60,
                          check=False, env={**os.environ, "BARNABAS_TOKEN": TOKEN})
    return done.returncode, done.stdout + done.stderr


def check(node):
    """Returns the exit code and the labels of the findings. No file may change."""
    def files():
        return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
                for path in [node.data, *node.data.rglob("*")]}

    before = files()
    code, text = program("storage", "check", "--config", node.config)
    print(text)
    assert files() == before
    assert program("storage", "check", node.data) == (code, text)
    return code, re.findall(r"^([A-Z]{4,}) ", text, re.MULTILINE)


def flip(path, position=None):
    data = bytearray(path.read_bytes())
    data[len(data) // 2 if position is None else position] ^= 0x10
    path.write_bytes(data)


def fill(node, topic, *replicas):
    """Writes 20 records of 1,000 bytes."""
    eventually(f"{topic} is created", lambda: calls.create(node.address, topic, list(replicas)) in (0, 36))
    for _ in range(20):
        eventually("a record is written", lambda: calls.produce(node.address, topic, size=1000) == 0)


def damage_record_10(node):
    path = node.data / "orders-0" / SEGMENT
    flip(path, path.stat().st_size // 2 + 500)


def endpoint(node):
    return f"http://127.0.0.1:{node.admin_port}"


def damaged(node):
    """Raises KeyError while the node starts."""
    return ask("GET", f"{endpoint(node)}/barnabas/v1/damaged-replicas")[1]["data"]


def wait_for_state(node, state):
    eventually(f"the replica is {state}", lambda: [one["state"] for one in damaged(node)] == [state])


def gauge(node):
    with urllib.request.urlopen(f"{endpoint(node)}/metrics", timeout=10) as response:
        return dict(re.findall(r'_damagedreplicas\{state="(\w+)"\} (\d+)', response.read().decode()))


def doctor(*words):
    """Returns the exit code and the findings by their checks."""
    code, text = program("doctor", "--json", *words)
    return code, {one["check"]: one for one in json.loads(text)["data"]}


@pytest.fixture
def node(tmp_path, stack):
    """A running node with the topic `orders`."""
    made = stack.enter_context(Broker(tmp_path, SETTINGS))
    fill(made, "orders", 1)
    return made


def test_a_single_node_reports_lost_records(node):
    assert (damaged(node), set(gauge(node).values())) == ([], {"0"})
    assert doctor("--url", endpoint(node)) == (0, {})
    node.stop()
    damage_record_10(node)
    assert check(node) == (1, ["LOST"])
    assert "(offsets 10 to 10)" in program("storage", "check", node.data)[1]
    node.start()
    wait_for_state(node, "LOST")
    [one] = damaged(node)
    assert [one[key] for key in ("topic_name", "partition_id", "first_offset", "last_offset")] == [
        "orders", 0, 10, 10]
    assert SEGMENT in one["cause"]
    assert gauge(node) == {"waiting": "0", "copying": "0", "repaired": "0", "lost": "1"}
    code, findings = doctor("--url", endpoint(node))
    assert (code, findings["damaged-replica"]["severity"]) == (1, "ERROR")
    node.stop()
    assert check(node) == (0, [])
    node.start()
    eventually("the loss is still reported", lambda: damaged(node) == [one])
    node.stop()
    (node.data / "orders-0" / "barnabas.lost").unlink()
    node.start()
    eventually("the report has ended", lambda: damaged(node) == [])


def test_a_replica_under_repair_is_offline_for_the_others(tmp_path, stack):
    nodes = new_nodes([Broker] * 3, tmp_path, SETTINGS)
    for one in nodes:
        stack.callback(lambda one=one: one.runs() and one.kill())
    start_all(nodes)
    leader, _, follower = nodes
    fill(leader, "orders", 1, 2, 3)
    follower.stop()
    # The throttle keeps the repair from finishing.
    leader.tool("configs --alter --topic orders --add-config leader.replication.throttled.replicas=*")
    leader.tool("configs --alter --broker 1 --add-config leader.replication.throttled.rate=1")
    # The fetch of another repair uses up the quota.
    fill(leader, "other", 1)
    leader.tool("configs --alter --topic other --add-config "
                "leader.replication.throttled.replicas=*,min.insync.replicas=1")
    topics = [{"Topic": "other", "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1 << 20}]}]
    fetch = {"ReplicaId": -100, "MaxBytes": 1 << 20, "Topics": topics}
    eventually("the throttle applies", lambda: not calls.ask(
        leader.address, "Fetch", fetch, 11)["Responses"][0]["Partitions"][0]["Records"])
    damage_record_10(follower)
    follower.start()
    wait_for_state(follower, "COPYING")

    def offline():
        described = calls.ask(leader.address, "DescribeTopicPartitions",
                              {"Topics": [{"Name": "orders"}], "ResponsePartitionLimit": 10, "Cursor": None})
        return [calls.partitions(leader.address)["orders", 0]["OfflineReplicas"],
                described["Topics"][0]["Partitions"][0]["OfflineReplicas"]]

    eventually("the replica is offline", lambda: offline() == [[3], [3]])
    assert gauge(follower)["copying"] == "1"
    for words in (["--url", endpoint(follower)], ["--url", endpoint(leader)],
                  ["--bootstrap-server", leader.address, "--watch", 1]):
        code, findings = doctor(*words)
        assert findings.pop("leftover-throttle")["severity"] == "NOTE"
        assert (code, list(findings), findings["damaged-replica"]["broker_id"]) == (1, ["damaged-replica"], 3)
        assert [one["check"] for one in findings["damaged-replica"]["consequences"]] == ["missing-replicas"]
    # A proxy passes on only the metadata.
    with Proxy(tmp_path / "proxy", leader.address) as proxy:
        findings = doctor("--bootstrap-server", proxy.address, "--watch", 1)[1]
    assert findings["offline-replica"]["broker_id"] == 3

    leader.tool("configs --alter --broker 1 --delete-config leader.replication.throttled.rate")
    wait_for_state(follower, "REPAIRED")
    eventually("the replica is online", lambda: offline() == [[], []])
    eventually("the doctor finds nothing", lambda: doctor("--url", endpoint(follower)) == (0, {}))
    follower.kill()
    eventually("the broker is fenced", lambda: offline() == [[3], [3]])
    assert list(doctor("--url", endpoint(leader))[1]) == ["dead-broker"]


def test_the_check_refuses_a_running_node_and_other_directories(node, tmp_path):
    code, text = program("storage", "check", "--config", node.config)
    assert (code, "Stop the node first" in text) == (2, True)
    for words in ([tmp_path], [tmp_path / "missing"], [], ["--unknown"]):
        assert program("storage", "check", *words)[0] == 2
    assert not (tmp_path / "missing").exists()
    assert not (tmp_path / ".lock").exists()


def test_a_crash_is_no_damage(node):
    node.kill()
    assert check(node) == (0, [])
    for log in ("orders-0", "__cluster_metadata-0"):
        with (node.data / log / SEGMENT).open("ab") as file:
            file.write(b"half a batch")
    assert check(node) == (0, ["TORN", "TORN"])
    node.start()
    fill(node, "deleted", 1)
    node.stop()
    node.start()
    node.tool("topics --delete --topic deleted")
    node.stop()
    assert check(node) == (0, [])


def test_the_check_reads_the_metadata(tmp_path, stack):
    node = stack.enter_context(Broker(tmp_path, {"metadata.log.max.record.bytes.between.snapshots": 1}))
    fill(node, "orders", 1)
    folder = node.data / "__cluster_metadata-0"
    eventually("there is a snapshot", lambda: any(int(one.name[:20]) for one in folder.glob("*.checkpoint")))
    node.stop()
    assert check(node) == (0, [])
    for path, position, label in [(max(folder.glob("*.checkpoint")), None, "REBUILD"),
                                  (folder / SEGMENT, 70, "REBUILD"), (folder / "quorum-state", 0, "REBUILD")]:
        flip(path, position)
        assert check(node) == (1, [label]), path
        flip(path, position)
    for path in folder.glob("*.checkpoint"):
        path.unlink()
    flip(folder / SEGMENT, 70)
    assert check(node) == (1, ["LOST"])
    flip(folder / SEGMENT, 70)
    identity = node.data / "meta.properties"
    identity.write_text(identity.read_text().replace("node.id=1", "node.id=3"))
    assert "node 3 of cluster" in program("storage", "check", "--config", node.config)[1]


def test_the_check_finds_nothing_in_directories_of_apache_kafka(tmp_path, stack):
    kafka = stack.enter_context(Kafka(tmp_path, {
        "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
        "metadata.log.max.record.bytes.between.snapshots": 1000, "log.cleaner.backoff.ms": 100}))
    fill(kafka, "orders", 1)
    kafka.tool("topics --create --topic keys --config cleanup.policy=compact --config segment.ms=1 "
               "--config index.interval.bytes=100 --config min.cleanable.dirty.ratio=0.01")
    for _ in range(5):
        kafka.tool("console-producer --topic keys --sync --reader-property parse.key=true",
                   stdin="".join(f"{key}\tvalue\n" for key in "abcabd"))
    kafka.tool("producer-perf-test --topic orders --num-records 500 --record-size 100 --throughput 1000 "
               "--transactional-id one --transaction-duration-ms 100")
    eventually("the topic is compacted",
               lambda: "keys 0" in (kafka.data / "cleaner-offset-checkpoint").read_text())
    kafka.kill()
    assert check(kafka) == (0, [])
    kafka.start()
    fill(kafka, "orders", 1)
    kafka.stop()
    assert check(kafka) == (0, [])
    flip(kafka.data / "orders-0" / SEGMENT, 500)
    assert check(kafka) == (1, ["LOST"])
