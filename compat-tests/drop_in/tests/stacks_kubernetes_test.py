"""StatefulSets, imitated with Docker. --manifest FILE adds one, such as a chart that Helm has rendered."""
import re

import pytest

from drop_in.docker import docker
from drop_in.kubernetes import Manifest, Pod
from harness.broker import ROOT
from harness.waiting import throughout, wait

pytestmark = pytest.mark.xdist_group("fixed-ports")
CHART = ROOT / "compat-tests/drop_in/chart.yaml"
SECRETS = "/opt/bitnami/kafka/config/secrets"
# Settings of a client in the first pod: with the chart's first user, if there is one.
CLIENT = f"""
    exec >/dev/shm/client
    [ -d {SECRETS} ] || exit 0
    echo security.protocol=SASL_PLAINTEXT
    echo sasl.mechanism=SCRAM-SHA-256
    echo "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required" \\
        "username=user1 password=\\"$(cat $KAFKA_CLIENT_PASSWORDS_FILE)\\";"
    if [ -f {SECRETS}/../certs/kafka.truststore.jks ]; then
        echo security.protocol=SASL_SSL
        echo ssl.truststore.location={SECRETS}/../certs/kafka.truststore.jks
        echo ssl.endpoint.identification.algorithm=
    fi"""


def pytest_generate_tests(metafunc):
    given = metafunc.config.getoption("manifest")
    paths = [given] if given else [ROOT / "docker/kubernetes.yaml", CHART]
    if "path" in metafunc.fixturenames:
        metafunc.parametrize("path", paths, ids=lambda path: path.name)


def tool(pod, call, data=b""):
    docker("exec", pod.container, "bash", "-c", CLIENT)
    return docker("exec", "-i", pod.container, *call.split(), "--bootstrap-server", "localhost:9092",
                  "--command-config", "/dev/shm/client", data=data)


def test_pods_keep_records_through_a_rolling_restart(containers, tmp_path, path):
    manifest = Manifest(path)
    pods = [Pod(containers, manifest, owner, index, tmp_path) for owner in manifest.of_kind("StatefulSet")
            for index in range(owner["spec"]["replicas"])]
    for pod in pods:
        pod.start()
    wait("all probes pass", lambda: all(pod.passes_probes() for pod in pods), 60)
    wait("all brokers are there", lambda: tool(pods[0], "kafka-broker-api-versions").count("(id: ") == 3, 60,
         despite=(AssertionError,))
    for owner in manifest.of_kind("Job"):
        job = Pod(containers, manifest, owner, 0, tmp_path)
        job.start()
        assert containers.exit_code(job.container) == 0
    tool(pods[0], "kafka-topics --create --topic kept --replication-factor 3")
    for number, pod in enumerate(pods):
        other = pods[number - 1]
        pod.delete()
        tool(other, "kafka-console-producer --topic kept --sync", f"{number}\n".encode())
        pod.start()
        wait("its probes pass", pod.passes_probes, 60)
        wait("it is in sync", lambda other=other: not tool(
            other, "kafka-topics --describe --under-replicated-partitions").strip(), 30)
    read = tool(pods[0], "kafka-console-consumer --topic kept --from-beginning --max-messages 3")
    assert read == "0\n1\n2\n"


def nodes(pod, *words):
    return docker("exec", pod.container, "barnabas", "nodes", *words, "--bootstrap-server", "localhost:9092")


@pytest.mark.parametrize("first", ["remove", "scale"])
def test_our_manifest_goes_from_four_pods_to_three_and_back(containers, tmp_path, first):
    manifest = Manifest(ROOT / "docker/kubernetes.yaml")
    pods = [Pod(containers, manifest, manifest.of_kind("StatefulSet")[0], one, tmp_path) for one in range(4)]
    last = pods[3]

    def brokers():
        return re.findall(r"^(\d) +(\w+)", nodes(pods[0], "status"), re.MULTILINE)

    for pod in pods:
        pod.start()
    docker("update", "--restart=always", last.container)  # as the kubelet does
    wait("all probes pass", lambda: all(pod.passes_probes() for pod in pods), 60)
    tool(pods[0], "kafka-topics --create --topic kept --replica-assignment 3:0:1")
    tool(pods[0], "kafka-console-producer --topic kept --sync", b"before\n")
    if first == "scale":
        last.delete()
    nodes(pods[0], "remove", "3")
    throughout("it stays removed", lambda: brokers() == [(str(one), "up") for one in range(3)], 5)
    last.delete()
    tool(pods[0], "kafka-console-producer --topic kept --sync", b"between\n")

    last.start()  # A StatefulSet keeps the volume of a pod that it has deleted.
    wait("its probes pass", last.passes_probes, 30)
    assert brokers() == [(str(one), "up") for one in range(4)]
    tool(last, "kafka-topics --create --topic wide --replication-factor 4")
    read = tool(last, "kafka-console-consumer --topic kept --from-beginning --max-messages 2")
    assert read == "before\nbetween\n"
