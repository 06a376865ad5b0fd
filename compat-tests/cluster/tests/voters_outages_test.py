"""A cluster in trouble says so, and its nodes and operators can still act."""
import contextlib
import json
import socket
import subprocess
import threading
import time

import pytest

from cluster.brokers import Brokers
from cluster.writer import Writer
from harness import calls
from harness.broker import PROGRAM, Broker, free_ports
from harness.layouts import TOKEN
from harness.nodes import join
from harness.preload import preloading
from harness.rest import ask, call, own_url
from harness.waiting import eventually, throughout, wait
from harness.wire import Connection

LOST = "The majority of the controllers is lost"


def three(folder, settings=None):
    cluster = Brokers.combined([Broker] * 3, folder)
    for node in cluster.nodes():
        node.change({"admin.token": TOKEN, **(settings or {})})
    return cluster


def endpoint(node):
    return f"http://127.0.0.1:{node.admin_port}"


def command(line, node):
    return subprocess.run([PROGRAM, *line.split(), "-b", node.address], capture_output=True, text=True,
                          timeout=20, check=False)


def findings(node):
    return call("GET", f"{own_url(endpoint(node))}/findings")["data"]


def readiness(node):
    return ask("GET", f"{endpoint(node)}/readyz")[1]["reason"]


def takes_records(witness, nodes, topic):
    leaders = {number: one["LeaderId"] for (name, number), one in calls.partitions(witness.address).items()
               if name == topic}
    return all(calls.produce(nodes[leader].address, topic, number) == 0 for number, leader in leaders.items())


@contextlib.contextmanager
def leak(nodes, speaks):
    """An application that makes a new client again and again, and closes none. Yields the nodes that have
    closed one of its connections."""
    done, full, kept = threading.Event(), set(), []

    def connect(node):
        connection = Connection(node.address, seconds=2)
        kept.append((node, connection))
        connection.client_id = f"leaky-{len(kept)}"
        if speaks:
            connection.call("ApiVersions", {}, 0)
        connection.socket.setblocking(False)

    def forget_closed():
        for node, connection in list(kept):
            with contextlib.suppress(BlockingIOError):
                with contextlib.suppress(ConnectionError, TimeoutError):
                    connection.socket.recv(1)
                full.add(node)
                connection.close()
                kept.remove((node, connection))

    def run():
        while not done.wait(0.01):
            for node in nodes * 3:
                with contextlib.suppress(OSError):
                    connect(node)
            forget_closed()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield full
    finally:
        done.set()
        thread.join()
        for _, connection in kept:
            connection.close()


@pytest.mark.parametrize(("limit", "speaks"), [
    pytest.param("max.connections", True, marks=pytest.mark.quick), ("the limit of open files", False)])
def test_a_leak_of_connections_keeps_out_no_node_and_no_operator(tmp_path, limit, speaks):
    with three(tmp_path, {limit: 80} if speaks else {}) as cluster:
        for node in cluster.nodes():
            node.enter = [] if speaks else ["prlimit", "--nofile=512"]
        cluster.start()
        cluster.fill()
        active = cluster.brokers[cluster.active_controller()]
        survivor = next(node for node in cluster.nodes() if node is not active)
        with Writer(cluster, "load") as writer, leak(cluster.nodes(), speaks) as full:
            wait("all nodes are at their limit", lambda: len(full) == 3)
            active.kill()
            eventually("another controller leads, and all partitions take records",
                       lambda: takes_records(survivor, cluster.brokers, cluster.topic), 20)
            assert "active-controller" in command("nodes status", survivor).stdout
            [finding] = [one for one in findings(survivor) if one["check"] == "connection-limit"]
            assert limit in finding["summary"]
            assert finding["client"].startswith("leaky-" if speaks else "A client without an id at 127.0.0.1")
            full.discard(active)
            active.start()
            wait("the restarted node is at its limit", lambda: active in full)
            cluster.wait_in_sync("the restart", 30)
        writer.check()


@pytest.mark.quick
def test_a_leak_of_http_connections_leaves_descriptors_for_the_rest(tmp_path):
    ports = dict(zip(("registry", "rest"), free_ports(2), strict=True))
    node = Broker(tmp_path, {f"barnabas.{name}.listeners": f"http://127.0.0.1:{port}"
                             for name, port in ports.items()})
    node.enter = ["prlimit", "--nofile=256"]
    with node, contextlib.ExitStack() as leaked:
        wait("all ports are open", lambda: "Kafka Server started" in node.log())
        for port in (*ports.values(), node.admin_port):
            for _ in range(270):
                leaked.enter_context(socket.create_connection(("127.0.0.1", port), 2))
        assert readiness(node) == ""
        assert calls.create(node.address, "new", [1]) == 0
        wait("a write", lambda: calls.produce(node.address, "new") == 0)
        assert call("GET", f"http://127.0.0.1:{ports['rest']}/topics").count("new") == 1
        assert "Too many open files" not in node.log()


@pytest.mark.quick
def test_a_late_change_on_a_connection_that_its_broker_has_given_up_is_not_served(tmp_path):
    def connect(client_id):
        connection = Connection(f"127.0.0.1:{node.controller_port}", seconds=2)
        connection.client_id = client_id
        connection.call("ApiVersions", {}, 0)
        return connection

    with Broker(tmp_path) as node:
        old, other, new = (connect(f"broker-{number}-forwarding") for number in (7, 8, 7))
        with pytest.raises(OSError):
            old.call("ApiVersions", {}, 0)
        assert [one.call("ApiVersions", {}, 0)["ErrorCode"] for one in (other, new)] == [0, 0]


@pytest.mark.quick
def test_a_lost_majority_is_the_first_thing_that_each_place_says(tmp_path):
    with three(tmp_path) as cluster:
        cluster.start()
        cluster.fill()
        last = cluster.brokers[cluster.active_controller()]
        calls.commit(last.address, "readers", cluster.topic, 1)
        dead = {number: node for number, node in cluster.brokers.items() if node is not last}
        cure = "Start " + " or ".join(f"node {number} (127.0.0.1:{node.controller_port})"
                                      for number, node in dead.items())
        url = own_url(endpoint(last))
        for node in dead.values():
            node.kill()
        wait("the node says so", lambda: readiness(last).startswith(LOST), 15)

        assert ask("GET", f"{endpoint(last)}/readyz/in-sync")[1]["reason"].startswith(LOST)

        began = time.monotonic()
        first, *others = findings(last)
        assert time.monotonic() - began < 8
        assert (first["summary"][:len(LOST)], first["cure"][:len(cure)]) == (LOST, cure)
        assert [one["check"] for one in first["consequences"]] == ["silent-broker"] * 2
        assert "advertised.listeners" not in json.dumps([first, others])
        doctor = subprocess.run([PROGRAM, "doctor", "--bootstrap-server", last.address, "--watch", "1"],
                                capture_output=True, text=True, timeout=30, check=False)
        assert doctor.stdout.removeprefix("ERROR").lstrip().startswith(LOST), doctor
        status = command("nodes status", last)
        assert status.returncode == 1
        texts = [status.stderr.removeprefix("Error: "),
                 *(ask("GET", f"{url}/{route}")[1]["message"] for route in ("nodes", "quorum"))]
        assert all(text.startswith(LOST) and cure in text for text in texts), texts
        assert cure in last.log()

        last.kill()
        last.launch()
        eventually("a node that starts alone names the others", lambda: cure in readiness(last), 15)
        next(iter(dead.values())).launch()
        wait("the cure works", lambda: readiness(last) == "")


def test_a_broker_names_its_dead_controller(tmp_path):
    controller, broker = Broker(tmp_path / "controller"), Broker(tmp_path / "broker", {"admin.token": TOKEN})
    controller.become_controller(1)
    join(broker, 2, f"1@{controller.address}")
    with controller, broker:
        eventually("the broker is ready", lambda: readiness(broker) == "")
        controller.kill()
        cure = f"Start node 1 ({controller.address})."
        wait("it names the controller", lambda: cure in readiness(broker), 10)
        assert [ask("GET", f"{endpoint(broker)}/{path}")[0] for path in ("readyz", "readyz/in-sync")] \
            == [200, 200]
        status, answer = ask("POST", f"{own_url(endpoint(broker)).replace('/barnabas/v1/', '/v3/')}/topics",
                             {"topic_name": "orders"})
        assert (status, answer["message"][:len(LOST)]) == (503, LOST)
        controller.start()
        wait("it is ready again", lambda: readiness(broker) == "")


def test_the_doctor_blames_an_address_only_if_its_broker_runs(tmp_path):
    with three(tmp_path, {"broker.session.timeout.ms": 60_000}) as cluster:
        first, second, third = cluster.nodes()
        third.change({"advertised.listeners": f"PLAINTEXT://127.0.0.2:{third.port}"})
        for node in cluster.nodes():
            node.launch()
        for node in cluster.nodes():
            eventually("it is ready", lambda node=node: readiness(node) == "")

        def cures():
            return {one["broker_id"]: one["cure"] for one in findings(first)}
        wait("the wrong address is found", lambda: "advertised.listeners" in cures().get(3, ""), 10)
        second.pause()
        try:
            assert cures()[2].startswith("Start the broker.")
        finally:
            second.resume()


def test_a_slow_voter_and_a_healthy_one_replace_a_dead_leader(tmp_path):
    with three(tmp_path) as cluster:
        preload = preloading("faults/sick_disk.c", tmp_path)
        for node in cluster.nodes():
            node.enter = [*preload, f"SICK_DISK={node.folder}"]
        cluster.start()
        active = cluster.brokers[cluster.active_controller()]
        slow, healthy = (node for node in cluster.nodes() if node is not active)
        (slow.folder / "slow_writes").touch()
        active.kill()
        topics = (f"topic-{number}" for number in range(1000))
        eventually("a topic is created", lambda: calls.create(
            healthy.address, next(topics), [healthy.settings["node.id"]], seconds=8) == 0, 40)
        (slow.folder / "slow_writes").unlink()


def test_a_clean_stop_gives_up_on_a_hung_disk(tmp_path):
    node = Broker(tmp_path)
    node.enter = [*preloading("faults/sick_disk.c", tmp_path), f"SICK_DISK={tmp_path}"]
    with node:
        assert calls.create(node.address, "orders", [1]) == 0
        wait("a write", lambda: calls.produce(node.address, "orders") == 0)
        (tmp_path / "hung_disk").touch()
        node.process.terminate()
        assert node.process.wait(45) == 1
        assert "because a disk has not answered for 30 s" in node.log()
        (tmp_path / "hung_disk").unlink()
        node.start()
        eventually("the record is there", lambda: calls.end_offset(node.address, "orders") == 1)


@pytest.mark.quick
def test_a_removed_node_that_is_started_again_idles(tmp_path):
    with three(tmp_path) as cluster:
        cluster.start()
        first, _, third = cluster.nodes()
        assert command("nodes remove 3", first).returncode == 0
        assert third.process.wait(20) == 0
        third.launch()
        eventually("it says why", lambda: "Node 3 was removed" in readiness(third), 10)
        throughout("it runs, and takes no client", lambda: third.runs() and not third.answers(), 1)
        assert third.stop() == 0


def test_a_broker_with_its_metadata_elsewhere_rejoins(tmp_path):
    first = Broker(tmp_path / "first")
    node = Broker(tmp_path / "second", {"barnabas.removed.rejoin": "true"})
    node.change({"metadata.log.dir": tmp_path / "meta"})
    join(node, 2, f"1@127.0.0.1:{first.controller_port}")
    with first, node:
        assert command("nodes remove 2", first).returncode == 0
        eventually("it idles", lambda: "Node 2 was removed" in readiness(node), 10)
        node.stop()
        node.start()
        wait("it takes a replica", lambda: calls.create(first.address, "new", [2]) == 0)


def test_a_node_that_rejoins_erases_no_living_directory(tmp_path):
    first, node = Broker(tmp_path / "first"), Broker(tmp_path / "second", {"barnabas.removed.rejoin": "true"})
    join(node, 2, f"1@127.0.0.1:{first.controller_port}")
    with first, node:
        assert command("nodes remove 2", first).returncode == 0
        eventually("it idles", lambda: "Node 2 was removed" in readiness(node), 10)
        node.stop()
        old, new = node.data, node.folder / "new"
        node.change({"log.dirs": new})
        node.start()
        wait("the topic is created", lambda: calls.create(first.address, "only", [2]) == 0)
        wait("a write", lambda: calls.produce(node.address, "only") == 0)
        node.stop()
        node.change({"log.dirs": f"{new},{old}"})
        node.launch()
        wait("it says why it idles", lambda: "nothing is erased" in node.log(), 10)
        node.stop()
        node.change({"log.dirs": new})
        node.start()
        eventually("the record is there", lambda: calls.end_offset(node.address, "only") == 1)
