"""Some images listen on 9092 whatever they advertise, so their stacks have mappings such as 29092:9092."""
import pytest

from drop_in.docker import docker, log_of, succeeds
from harness.broker import PROGRAM, free_ports, run

pytestmark = pytest.mark.xdist_group("fixed-ports")


@pytest.mark.parametrize(("variable", "listeners", "others"), [
    ("KAFKA_CFG_ADVERTISED_LISTENERS", "PLAINTEXT", {}),
    ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT", {"NODE_ID": "1"}),
    ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:7000,PLAINTEXT_HOST", {}),
], ids=["bitnami", "debezium", "confluent-local"])
def test_the_advertised_port_may_lead_to_9092(containers, variable, listeners, others):
    address = f"127.0.0.1:{free_ports(1)[0]}"
    name = containers.start_broker("-p", f"{address}:9092",
                                   variables={variable: f"{listeners}://{address}", **others})
    docker("exec", name, "nc", "-z", "localhost", "9092")
    run(PROGRAM, "topics", "--bootstrap-server", address, "--create", "--topic", "orders")
    assert "orders" in docker("exec", name, "kafka-topics", "--bootstrap-server", address, "--list")


def test_9092_stays_closed_with_listeners_and_may_be_taken(containers):
    def start(port, *options, **more):
        return containers.start_broker(*options, variables={
            "KAFKA_CFG_ADVERTISED_LISTENERS": f"PLAINTEXT://localhost:{port}", **more})

    first = start(7001, KAFKA_CFG_LISTENERS="PLAINTEXT://:7001")
    assert not succeeds("exec", first, "nc", "-z", "localhost", "9092")
    start(7002, "--network", f"container:{first}")
    assert "has only port 7003" in log_of(start(7003, "--network", f"container:{first}"))
