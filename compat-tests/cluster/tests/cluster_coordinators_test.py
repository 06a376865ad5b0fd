"""What a coordinator shows when it has lost other nodes, but not its clients."""
import contextlib
import subprocess
import time

import pytest

from cluster import expect
from cluster.network import Network
from cluster.network_nodes import nodes_in
from harness import calls
from harness.broker import Broker
from harness.nodes import join, start_all
from harness.waiting import eventually, throughout

SETTINGS = {"broker.session.timeout.ms": 5000, "broker.heartbeat.interval.ms": 500,
            "offsets.topic.num.partitions": 1}


def commit(node, offset):
    eventually("a commit",
               lambda: calls.commit(calls.coordinator(node.address, "red"), "red", "orders", offset) == 0)


def start_with_commit(stack, nodes):
    """Returns the coordinator, which has the offset 10, and then the other nodes."""
    for node in nodes:
        stack.callback(lambda node=node: node.runs() and node.kill())
    start_all(nodes)
    expect.brokers(nodes)
    assert calls.create(nodes[0].address, "orders", [1, 2, 3]) == 0
    commit(nodes[0], 10)
    address = calls.coordinator(nodes[0].address, "red")
    return sorted(nodes, key=lambda node: node.address != address)


def start_with_separate_controller(stack, tmp_path):
    """Returns the controller, the coordinator and its followers."""
    controller = Broker(tmp_path / "controller")
    controller.become_controller(9)
    controller.change({"controller.quorum.voters": f"9@{controller.address}"})
    stack.enter_context(controller)
    nodes = [Broker(tmp_path / f"node-{number}", SETTINGS) for number in (1, 2, 3)]
    for number, node in enumerate(nodes, 1):
        join(node, number, f"9@{controller.address}")
    return [controller, *start_with_commit(stack, nodes)]


def test_coordinators_serve_without_controllers(stack, tmp_path):
    controller, coordinator, second, third = start_with_separate_controller(stack, tmp_path)
    member = {"GroupId": "blue", "MemberId": "m", "RebalanceTimeoutMs": 10_000, "TopicPartitions": [],
              "SubscribedTopicNames": ["orders"]}
    member["MemberEpoch"] = calls.ask(coordinator.address, "ConsumerGroupHeartbeat", member)["MemberEpoch"]
    controller.kill()
    throughout("the offset is shown", lambda: calls.committed(coordinator.address, "red", "orders") == 10, 3)
    commit(coordinator, 11)
    assert calls.committed(coordinator.address, "red", "orders") == 11
    for follower in (second, third):  # one silent follower could be the successor
        follower.kill()
        assert calls.committed(coordinator.address, "red", "orders") is None
    steady = {key: member[key] for key in ("GroupId", "MemberId", "MemberEpoch")}
    assert calls.ask(coordinator.address, "ConsumerGroupHeartbeat", steady)["ErrorCode"] == 0


def test_silent_followers_delay_offsets_until_a_successor_would_be_known(stack, tmp_path):
    coordinator, *followers = start_with_separate_controller(stack, tmp_path)[1:]
    for follower in followers:
        follower.pause()
    began = time.monotonic()
    assert calls.committed(coordinator.address, "red", "orders") == 10
    assert time.monotonic() - began > 2


@pytest.mark.quick
@pytest.mark.optional
def test_a_replaced_coordinator_shows_no_old_offset(stack, tmp_path):
    try:
        network = stack.enter_context(contextlib.closing(Network(3)))
    except (OSError, subprocess.CalledProcessError) as error:
        pytest.skip(f"this machine cannot make a private network: {error}")
    old, other, _ = start_with_commit(stack, nodes_in(network, tmp_path, SETTINGS))
    network.cut(way for way in network.all_directions() if old.host in way)
    eventually("a successor", lambda: calls.coordinator(other.address, "red") != old.address)
    commit(other, 20)
    assert calls.committed(old.address, "red", "orders") is None
    network.heal()
    throughout("no old offset", lambda: calls.committed(old.address, "red", "orders") != 10, 1)
