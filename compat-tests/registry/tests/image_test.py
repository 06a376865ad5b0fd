"""The image in place of cp-schema-registry, and as Redpanda with a registry."""
import pytest

from drop_in.chroot import Chroot
from harness.broker import Broker
from harness.rest import call
from harness.waiting import eventually, wait
from registry.stage import register

pytestmark = pytest.mark.quick
URL = "http://127.0.0.1:8081"  # in the network of the chroot


@pytest.fixture
def image(tmp_path, tmp_path_factory):
    with Chroot(tmp_path, tmp_path_factory.getbasetemp()) as made:
        yield made


@pytest.mark.parametrize("command", [[], ["/etc/confluent/docker/run"]], ids=["default", "script"])
def test_variables_of_confluents_image_start_the_registry(image, tmp_path, command):
    broker = Broker(tmp_path / "broker")
    image.launch({"SCHEMA_REGISTRY_HOST_NAME": "registry", "SCHEMA_REGISTRY_PORT": "tcp://10.0.0.1:8081",
                  "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS": f"PLAINTEXT://{broker.address}",
                  "SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL": "full", "SCHEMA_REGISTRY_DEBUG": "true"},
                 *command)
    with broker:
        wait("the start", lambda: "Server started, listening for requests" in image.log())
        image.run("cub sr-ready localhost 8081 5 && curl -fs localhost:8081/subjects && barnabas-health")
        assert call("GET", f"{URL}/config") == {"compatibilityLevel": "FULL"}
        image.run(f"""echo 1 | kafka-avro-console-producer --bootstrap-server {broker.address} --topic t \
                   --property 'value.schema="int"'""")
        assert call("GET", f"{URL}/subjects") == ["t-value"]


def test_flag_of_redpanda_starts_the_registry_in_the_broker(image):
    image.start({}, "redpanda", "start", "--schema-registry-addr",
                "internal://0.0.0.0:8081,external://0.0.0.0:18081")
    assert register(URL, "a", '"int"') == 1
    eventually("the second address", lambda: call("GET", "http://127.0.0.1:18081/subjects") == ["a"])
    image.run("barnabas-health")
