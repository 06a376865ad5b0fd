"""Runs docker/compose-cluster.yml as its comment describes, with librdkafka on the host."""
import pytest

from drop_in.clients import TOPIC, consume, produce, topics_of
from drop_in.docker import NETWORK, docker
from harness.broker import ROOT
from harness.waiting import wait

pytestmark = pytest.mark.xdist_group("fixed-ports")
ADDRESSES = "localhost:9092,localhost:9094,localhost:9096"
NODES = [1, 2, 3]


def compose(*words):
    return docker("-p", NETWORK, "-f", str(ROOT / "docker/compose-cluster.yml"), *words, limit=120,
                  program="docker-compose")


def leader_with_all_in_sync():
    """Waits until every partition, also of the internal topics, has three replicas in sync."""
    topics = {}

    def are_in_sync():
        topics.update(topics_of(ADDRESSES, 30))
        return TOPIC in topics and all(sorted(one.isrs) == NODES
                                       for topic in topics.values() for one in topic.partitions.values())

    wait("all replicas are in sync", are_in_sync, 30)
    return topics[TOPIC].partitions[0].leader


def write(written, value):
    produce(ADDRESSES, value.encode())
    written.append(value.encode())


@pytest.fixture(scope="module")
def written(image, options):
    """Starts the cluster. Returns the acknowledged records, in their order."""
    if not image and options.quick_part:
        pytest.skip("no Docker engine runs or starts")
    assert image == "barnabas", "the example needs a Docker engine, and takes no --image"
    try:
        compose("up", "-d")
        produce(ADDRESSES, b"first")
        yield [b"first"]
    finally:
        print(compose("logs", "--tail", "10"))
        compose("down", "--volumes")


@pytest.mark.quick
@pytest.mark.optional
@pytest.mark.usefixtures("written")
def test_new_topic_has_three_replicas():
    leader_with_all_in_sync()


def test_any_node_may_be_killed(written, note):
    """The first group is formed while node 1 is down, and must survive the loss of the others."""
    leaders_killed = 0
    for node in NODES:
        leaders_killed += leader_with_all_in_sync() == node
        compose("kill", f"kafka-{node}")
        write(written, f"without {node}")
        assert consume(ADDRESSES, len(written)) == written
        compose("start", f"kafka-{node}")
    note(f"{leaders_killed} of them led the partition")
    assert leaders_killed


@pytest.mark.quick
@pytest.mark.optional
def test_containers_reach_the_brokers(written):
    leader_with_all_in_sync()
    read = compose("exec", "-T", "kafka-1", "kafka-console-consumer", "--bootstrap-server", "kafka-2:29092",
                   "--topic", TOPIC, "--from-beginning", "--max-messages", str(len(written)))
    assert read.encode().splitlines() == written


def test_new_containers_keep_the_data(written):
    compose("down")
    compose("up", "-d")
    leader_with_all_in_sync()
    write(written, "last")
    assert consume(ADDRESSES, len(written)) == written
