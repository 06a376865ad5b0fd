"""Takes a cluster under Apache Kafka 4.4's controller through every level of metadata.version, from 7 to 33.

Two brokers are Barnabas, one is Apache Kafka. The last levels add ACLs for ranges of addresses and the
removal of a controller's registration.
"""
import uuid

import pytest

from cluster.brokers import BROKERS
from cluster.layouts import CONTROLLERS, LAYOUTS, Cluster
from harness import calls
from harness.broker import run
from harness.layouts import AUTHORIZER
from harness.nodes import CLUSTER_ID

pytestmark = pytest.mark.xdist_group("levels")
FIRST, LAST = 7, 33
OUR_BROKERS = (1, 3)
TOPIC_AUTHORIZATION_FAILED = 29
# Whether each contains 127.0.0.1.
RANGES = {"127.0.0.0/8": True, "127.0.0.2/31": False, "0.0.0.0/0": True, "::/0": False}


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("levels"), LAYOUTS["mixed"]) as made:
        ours, kafka = made.programs[CONTROLLERS[0]]
        for node in (ours, kafka, *made.brokers.values()):
            node.change({**AUTHORIZER, "allow.everyone.if.no.acl.found": "true",
                         "group.initial.rebalance.delay.ms": 0})
        for node in OUR_BROKERS:  # at level 7, the controller does not send the id
            made.brokers[node].change({"barnabas.cluster.id": CLUSTER_ID})
        kafka.format("--release-version", "3.3-IV3")  # level 7
        made.start()
        made.level = None
        yield made


@pytest.fixture
def cluster(shared, request):
    """At the test's level, or at the last one."""
    assert not request.session.testsfailed, "an earlier step has failed"
    level = getattr(request, "param", LAST)
    if level != shared.level:
        shared.tool(f"features upgrade --feature metadata.version={level}")
        shared.level = level
    return shared


def replicate(cluster, topic):
    """Writes to a new topic with a leader on each broker, and reads the records in a group."""
    cluster.topic, cluster.sent = topic, []
    cluster.fill()
    cluster.check_records(f"--group {topic} --max-messages {len(cluster.sent)} --timeout-ms 30000")


@pytest.mark.parametrize("cluster, level", indirect=["cluster"], argvalues=[
    pytest.param(level, level, id=str(level), marks=[pytest.mark.quick] * (level in (FIRST, 20, LAST)))
    for level in range(FIRST, LAST + 1)])
def test_level(cluster, level):
    """A new topic is replicated, and one of our brokers restarts."""
    replicate(cluster, f"level-{level}")
    broker = cluster.brokers[OUR_BROKERS[level % 2]]
    broker.stop()
    broker.start()
    cluster.wait_in_sync("the restart")


@pytest.mark.parametrize("hosts", RANGES)
def test_ranges(cluster, hosts, name):
    """Our brokers decide as Kafka's does."""
    cluster.tool(f"topics --create --topic {name}")
    cluster.tool(f"acls --add --allow-principal User:* --allow-host {hosts} --topic {name}")
    replicate(cluster, f"after-{name}")  # then all brokers know the entry
    errors = [calls.produce(broker.address, name, seconds=10) for broker in cluster.brokers.values()]
    assert [error != TOPIC_AUTHORIZATION_FAILED for error in errors] == [RANGES[hosts]] * len(BROKERS)


def test_unregistration(cluster):
    """Our brokers follow the metadata past that record, here for a controller that never ran."""
    calls.ask(cluster.controllers[CONTROLLERS[0]].address, "ControllerRegistration",
              {"ControllerId": CONTROLLERS[1], "IncarnationId": uuid.UUID(bytes=bytes(range(16)))}, 0, 30)
    kafka = cluster.brokers[2]
    run(*kafka.java("org.apache.kafka.tools.ClusterTool", "unregister-controller", "--bootstrap-server",
                    kafka.address, "--id", CONTROLLERS[1]))
    replicate(cluster, "after-unregistration")


def test_our_controller(cluster):
    """It continues at the last level, and Kafka's after it."""
    for topic in ("under-ours", "under-kafka"):
        cluster.exchange_controller(CONTROLLERS[0])
        replicate(cluster, topic)
