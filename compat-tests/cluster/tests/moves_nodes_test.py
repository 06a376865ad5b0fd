"""`barnabas nodes` and `barnabas topic set-replicas`. manual/tests/resize_test.py uses them under load."""
import json
import subprocess
from collections import Counter

import pytest

from guards.stage import Guard
from harness import calls
from harness.broker import PROGRAM, Broker
from harness.layouts import running
from harness.nodes import join
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import eventually, wait

# Small fetches, so that a throttle takes effect before a partition is copied.
SETTINGS = {"replica.fetch.max.bytes": 20_000, "min.insync.replicas": 1}
SLOW = "--throttle 10KiB"
NOT_YET, CANCELED = 3, 4


def begin(address, line):
    return subprocess.Popen([PROGRAM, *line.split(), "-b", address], text=True, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE)


def end(child, code=0):
    """Returns standard output and standard error."""
    try:
        streams = child.communicate(timeout=90)
    finally:
        child.kill()
    assert child.returncode == code, streams
    return streams


def answer(address, line, code=0):
    return json.loads(end(begin(address, f"{line} --json"), code)[0])


def refusal(address, line):
    return end(begin(address, line), 1)[1]


def replicas(address):
    return [one["ReplicaNodes"] for _, one in sorted(calls.partitions(address).items())]


def throttles(service):
    text = "".join(service.tool("configs", "--describe", "--entity-type", kind)
                   for kind in ("topics", "brokers"))
    return [line for line in text.splitlines() if "throttled" in line]


def fill(service, *placement):
    """Each partition of `orders` gets 2 MB."""
    assert calls.create(service.address, "orders", *placement) == 0
    for partition, (leader, *_) in enumerate(placement):
        for _ in range(20):
            wait("a write", lambda partition=partition, leader=leader: calls.produce(
                service.addresses[leader - 1], "orders", partition, 100_000) == 0)


@pytest.fixture
def three(tmp_path):
    with running("three", tmp_path, SETTINGS) as service:
        yield service


@pytest.mark.quick
def test_a_rebalance_is_previewed_canceled_and_completed(three, stack):
    at = three.address
    fill(three, [1], [1], [1])
    wait("sizes are known", lambda: answer(at, "nodes rebalance --dry-run")["bytes_to_copy"] >= 4_000_000)
    plan = answer(at, "nodes rebalance --dry-run")
    assert sorted(one["new_replicas"] for one in plan["moves"]) == [[2], [3]]
    assert (answer(at, "nodes status")["changes"], replicas(at)) == ([], [[1]] * 3)

    waiting = begin(at, f"nodes rebalance {SLOW}")
    stack.callback(waiting.kill)
    assert "rebalance: 2 moves with" in waiting.stderr.readline()
    wait("the moves run", lambda: throttles(three))
    answer(at, "nodes cancel")
    assert "canceled" in end(waiting, CANCELED)[0]
    wait("all is as before", lambda: replicas(at) == [[1]] * 3 and not throttles(three))

    assert answer(at, f"nodes rebalance {SLOW} --timeout 0", NOT_YET)["outcome"] == "RUNNING"
    answer(at, "nodes throttle 1GiB")
    wait("it has ended", lambda: not answer(at, "nodes status")["changes"])
    wait("only the moves remain", lambda: sorted(replicas(at)) == [[1], [2], [3]] and not throttles(three))
    again = answer(at, "nodes rebalance")
    assert (again["moves_count"], again["outcome"]) == (0, "DONE")


def test_a_partition_that_is_added_during_a_move_gets_the_factor_of_its_topic(three):
    at = three.address
    fill(three, [3])
    answer(at, f"nodes remove 3 {SLOW} --no-wait")
    wait("it moves", lambda: len(replicas(at)[0]) == 2)
    assert end(begin(at, "topic list orders"))[0].split()[-3:] == ["orders", "1", "1"]
    for url in (cluster_url(three.endpoints[0]), own_url(three.endpoints[0])):
        assert call("GET", f"{url}/topics/orders")["replication_factor"] == 1
    three.tool("topics", "--alter", "--topic", "orders", "--partitions", "2")
    wait("the partition", lambda: len(replicas(at)) == 2)
    assert len(replicas(at)[1]) == 1


def test_a_replaced_factor_is_not_reported_as_done(three, stack):
    fill(three, [1])
    waiting = begin(three.address, f"topic set-replicas orders -r 2 {SLOW}")
    stack.callback(waiting.kill)
    assert "set-replicas orders to 2" in waiting.stderr.readline()
    assert answer(three.address, "topic set-replicas orders -r 3 --throttle 0")["outcome"] == "DONE"
    assert "replaced" in end(waiting, CANCELED)[0]


def test_a_command_outlasts_the_controller_that_is_its_bootstrap_server(three, stack):
    active = calls.quorum(three.address)["LeaderId"]
    first, other = three.brokers[active - 1], three.addresses[active % 3]
    fill(three, [active % 3 + 1])
    waiting = begin(first.address, f"topic set-replicas orders -r 3 {SLOW}")
    stack.callback(waiting.kill)
    assert "set-replicas orders to 3: 1 move" in waiting.stderr.readline()
    wait("it moves", lambda: len(replicas(other)[0]) == 3)
    first.kill()
    eventually("another controller", lambda: calls.quorum(other)["LeaderId"] not in (-1, active))
    assert [one["throttle"] for one in answer(other, "nodes status")["changes"]] == [10_240]
    answer(other, "nodes throttle 0")
    assert any("10 KiB/s" not in line and "set-replicas" in line for line in waiting.stderr)
    first.start()
    assert "Done." in end(waiting)[0]
    wait("only the replicas remain", lambda: sorted(replicas(other)[0]) == [1, 2, 3] and not throttles(three))


def test_the_replication_factor_rises_and_falls(three):
    at = three.addresses[0]
    fill(three, [1], [2])
    for factor in (3, 2, 1):
        assert answer(at, f"topic set-replicas orders -r {factor}")["moves_count"] == 2
        wait("the factor", lambda factor=factor: {len(one) for one in replicas(at)} == {factor})
    assert len(end(begin(at, "topic consume orders --format %o\\n"))[0].split()) == 40
    assert "brokers" in refusal(at, "topic set-replicas orders -r 4")
    assert "Did you mean 'orders'?" in refusal(at, "topic set-replicas order -r 2")
    assert "bytes per second" in refusal(at, "nodes rebalance --throttle fast")
    assert "not the id" in refusal(at, "nodes remove -1")
    assert "no node 9" in refusal(at, "nodes safe-to-stop 9")


def test_a_node_is_not_safe_to_stop_while_another_is_down(three, stack):
    at = three.addresses[0]
    fill(three, [1, 3])
    three.brokers[2].stop()
    assert answer(at, "nodes safe-to-stop 1", NOT_YET)["stop_risks"]
    for endpoint in three.endpoints[:2]:  # one of them must ask the other
        assert not call("GET", f"{own_url(endpoint)}/nodes/1")["is_safe_to_stop"]
        assert ask("GET", f"{own_url(endpoint)}/nodes/9")[0] == 404
    waiting = begin(at, "nodes safe-to-stop 1 --wait")
    stack.callback(waiting.kill)
    assert any(line.startswith("Waiting: ") for line in waiting.stderr)
    three.brokers[2].start()
    assert "Node 1 is safe to stop" in end(waiting)[0]


def test_a_new_broker_is_filled_automatically(tmp_path):
    with running("one", tmp_path, {"barnabas.balance": "auto"}) as service:
        fill(service, [1], [1], [1], [1])
        new = Broker(tmp_path / "new")
        join(new, 2, service.brokers[0].settings["controller.quorum.voters"])
        with new:
            wait("both have half", lambda: Counter(map(tuple, replicas(service.address)))
                 == {(1,): 2, (2,): 2}, 120)


def test_a_change_needs_the_right_to_alter_the_cluster(tmp_path):
    with running("secured", tmp_path) as service:
        login = f"--command-config {service.client_file()}"
        answer(service.address, f"nodes rebalance {login}")
        for operation, line in (("ALTER", "rebalance"), ("DESCRIBE", "status")):
            assert len(answer(service.address, f"nodes status {login}")["nodes"]) == 3
            call("POST", f"{cluster_url(service.endpoints[0])}/acls", {
                "resource_type": "CLUSTER", "resource_name": "kafka-cluster", "pattern_type": "LITERAL",
                "principal": "User:alice", "host": "*", "operation": operation, "permission": "DENY"})
            assert "authoriz" in refusal(service.address, f"nodes {line} {login}").lower()


def test_kafkas_controller_is_named_as_the_reason(tmp_path):
    with running("kafka", tmp_path) as service:
        for verb in ("status", "rebalance", "safe-to-stop 1 --wait"):
            assert "does not manage nodes" in refusal(service.address, f"nodes {verb}")


@pytest.mark.quick
def test_the_guards_of_a_proxy_apply(tmp_path):
    with running("one", tmp_path) as service:
        assert calls.create(service.address, "orders", [1]) == 0
        with Guard(tmp_path / "tenant", service.address, "name_prefix: red.") as proxy:
            for line in ("nodes status", "nodes rebalance --dry-run", "topic set-replicas orders -r 1"):
                assert "tenant" in refusal(proxy.address, line)
        with Guard(tmp_path / "policy", service.address, "topic_replicas: 1\naudit: all") as proxy:
            assert "allows 1 replicas, not 2" in refusal(proxy.address, "topic set-replicas orders -r 2")
            answer(proxy.address, "topic set-replicas orders -r 1")
            wait("the audit", lambda: ("SET_REPLICAS replicas=1 topic=orders",) in proxy.audited("detail"))
