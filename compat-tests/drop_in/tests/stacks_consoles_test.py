"""The image in place of web consoles, and containers that share their variables."""
import base64
import hashlib
import json
import re

import pytest

from drop_in.docker import docker, log_of, succeeds
from drop_in.stacks import KRAFT
from guards.doors import PLAIN, Caller, login, routes
from harness.broker import Broker, free_ports
from harness.certificates import PASSWORD, Certificates
from harness.waiting import eventually, wait

pytestmark = pytest.mark.quick
URL = "http://127.0.0.1:8080"  # in the network of the chroot
TOPIC = {"topic_name": "orders"}


def start(chroot, variables, *command):
    process = chroot.launch(variables, *command)
    wait("the start", lambda: "The console is at" in chroot.log() or process.poll() is not None, 30, 0.02)
    assert process.poll() is None, chroot.log()


def changes_passed_on(caller, cluster, prefix=""):
    """The changing routes that the console does not refuse itself. The calls lack what a change needs."""
    passed = set()
    for route in routes("v3", "endpoint"):
        if route.method != "GET":
            path = re.sub(r"{\w+}", "none", route.path.replace("{cluster_id}", cluster))
            query = "" if "{cluster_id}" in route.path else f"?cluster={cluster}"
            if caller.ask(route.method, prefix + path + query)[0] != 403:
                passed.add(f"{route.method} {route.path.split('{cluster_id}')[-1]}")
    return passed


def test_kafka_ui_with_a_login_a_path_and_a_read_only_cluster(chroot, tmp_path):
    broker = Broker(tmp_path / "broker")
    start(chroot, {"KAFKA_CLUSTERS_0_NAME": "own", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS": broker.address,
                   "kafka.clusters.1.name": "locked", "kafka.clusters.1.bootstrapServers": broker.address,
                   "KAFKA_CLUSTERS_1_READONLY": "true", "KAFKA_CLUSTERS_0_METRICS_PORT": 9997,
                   "AUTH_TYPE": "LOGIN_FORM", "SPRING_SECURITY_USER_NAME": "alice",
                   "SPRING_SECURITY_USER_PASSWORD": "alice", "SERVER_SERVLET_CONTEXT_PATH": "/kafka"})
    chroot.run("barnabas-health && wget -qO- localhost:8080/kafka/actuator/health | grep '\"status\":\"UP\"'")
    assert chroot.log().count("no effect: KAFKA_CLUSTERS_0_METRICS_PORT (") == 1
    alice = Caller(URL, login("alice"))
    with broker:
        alice.call("POST", "/kafka/v3/clusters/own/topics", TOPIC)
        topic = alice.call("GET", "/kafka/v3/clusters/locked/topics")["data"][0]
        assert topic["metadata"]["self"] == f"{URL}/kafka/v3/clusters/locked/topics/orders"
        for prefix in ("", "/kafka"):
            assert changes_passed_on(alice, "locked", prefix) == set()
            for stranger in (Caller(URL), Caller(URL, login("bob")), Caller(URL, "Bearer ")):
                for path in ("/api/clusters", "/barnabas/v1/topics/orders/records"):
                    assert stranger.ask("GET", prefix + path)[0] == 401
        assert alice.ask("DELETE", f"/v3/clusters/{topic['cluster_id']}/topics/orders")[0] == 404
        assert alice.ask("GET", "/api/clusters", Host="kafka.example.com")[0] == 200


def test_kafdrop_allows_only_its_own_changes_and_no_other_site(chroot, tmp_path):
    made = Certificates(tmp_path / "certificates", bits=0)
    broker = Broker(tmp_path / "broker", {
        "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT", **made.settings()})
    files = {"KAFKA_PROPERTIES": ("security.protocol=SSL\nssl.truststore.type=PEM\n"
                                  f"ssl.keystore.password={PASSWORD}").encode(),
             "KAFKA_TRUSTSTORE": (made / "ca.crt").read_bytes(),
             "KAFKA_KEYSTORE": made.export("client").read_bytes()}
    start(chroot, {"KAFKA_BROKERCONNECT": broker.address, "CMD_ARGS": "--topic.deleteEnabled=false",
                   "BARNABAS_ALLOWED_HOSTS": "own.example.com",
                   **{name: base64.encodebytes(content).decode() for name, content in files.items()}})
    chroot.run("curl -f localhost:9000/actuator/health && wget --spider localhost:9000")
    anybody, topics = Caller("http://127.0.0.1:9000"), "/v3/clusters/Default/topics"
    with broker:
        assert changes_passed_on(anybody, "Default") == {"POST /topics"}
        assert anybody.ask("POST", topics, TOPIC, Origin="http://other.example.com")[0] == 403
        assert anybody.ask("POST", topics, TOPIC, **{"Content-Type": "text/plain"})[0] == 415
        assert anybody.ask("GET", topics, Host="other.example.com")[0] == 403
        assert anybody.ask("POST", topics, TOPIC, Host="own.example.com",
                           Origin="http://own.example.com")[0] == 201


def test_akhq_asks_a_reader_to_log_in_for_a_change(chroot, tmp_path):
    broker = Broker(tmp_path / "broker")
    users = [{"username": name, "password": hashlib.sha256(name.encode()).hexdigest(), "groups": [name]}
             for name in ("admin", "reader")]
    chroot.put("/app/application.yml", json.dumps({"akhq": {
        "connections": {"own": {"properties": {"bootstrap.servers": broker.address}}},
        "security": {"default-group": "reader", "basic-auth": users}}}))
    start(chroot, {})
    chroot.run("curl -f localhost:28081/health && ! curl -fs localhost:28081/api/clusters")
    with broker:
        callers = Caller(URL), Caller(URL, login("reader")), Caller(URL, login("admin"))
        assert [one.ask("POST", "/v3/clusters/own/topics", TOPIC)[0] for one in callers] == [401, 403, 201]
        assert [one.ask("GET", "/v3/clusters/own/topics/orders")[0] for one in callers] == [200, 200, 200]
        assert callers[2].ask("POST", "/v3/clusters/own/acls", {})[0] == 403


def test_redpandas_console_finds_a_broker_whose_name_resolves_later(chroot, tmp_path):
    [port] = free_ports(1)
    made = Certificates(tmp_path / "certificates", bits=0)
    for name in ("ca.crt", "client.crt", "client.key"):
        chroot.put(f"/app/{name}", made / name)
    broker = Broker(tmp_path / "broker", {
        "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT", **made.settings(),
        "listener.name.plaintext.ssl.client.auth": "required",
        "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.plaintext.plain.sasl.jaas.config":
            f'{PLAIN} required username=alice password=alice user_alice=alice;',
        "barnabas.registry.listeners": f"http://127.0.0.1:{port}"})
    settings = {"kafka": {"brokers": [f"later:{broker.port}"],
                          "tls": {"enabled": True, "caFilepath": "/app/ca.crt", "insecureSkipTlsVerify": True,
                                  "certFilepath": "/app/client.crt", "keyFilepath": "/app/client.key"},
                          "sasl": {"enabled": True, "username": "alice", "password": "alice"}},
                "schemaRegistry": {"enabled": True, "urls": [f"http://127.0.0.1:{port}"],
                                   "authentication": {"basic": {"username": "alice", "password": "alice"}}}}
    start(chroot, {"CONFIG_FILEPATH": "/tmp/config.yml", "CONSOLE_CONFIG_FILE": json.dumps(settings)},
          "/bin/sh", "-c", 'echo "$CONSOLE_CONFIG_FILE" >/tmp/config.yml; exec /app/console')
    chroot.run("barnabas-health && curl -f localhost:8080/admin/health")
    with broker:
        chroot.put("/etc/hosts", "127.0.0.1 localhost later\n")
        eventually("the broker", lambda: Caller(URL).ask("GET", "/v3/clusters/Default/topics")[0] == 200)
        subject = "/barnabas/v1/clusters/Default/subjects/a/versions"
        eventually("the registry", lambda: Caller(URL).ask("POST", subject, {"schema": '"int"'})[0] == 200)
    chroot.stop()
    assert chroot.process.returncode == 0
    chroot.run("! barnabas-health")


def test_a_service_that_cannot_run_says_so_in_one_line(chroot):
    for variables, command, words in [
            ({"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS": "localhost:1", "AUTH_TYPE": "OAUTH2"}, [], "AUTH_TYPE is"),
            ({"KAFKA_BROKERCONNECT": "localhost"}, [], "'localhost' of Default is not like HOST:PORT"),
            ({"CONNECT_BOOTSTRAP_SERVERS": "localhost:1"}, ["/etc/confluent/docker/launch"], "needs Java"),
            ({}, ["/opt/kafka_2.13-3.7.0/bin/connect-mirror-maker.sh", "a.properties"], "needs Java")]:
        assert words in chroot.refusal(variables, *command)
        assert len([line for line in chroot.log().splitlines() if " INFO " not in line]) == 1


@pytest.mark.optional
def test_containers_with_one_file_of_variables_become_their_services(containers):
    shared = {**KRAFT, "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://shared:9092",
              "KAFKA_BROKERS": "shared:9092",
              "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS": "shared:9092",
              "SCHEMA_REGISTRY_HOST_NAME": "schemas", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS": "shared:9092",
              "KAFKA_CLUSTERS_0_SCHEMAREGISTRY": "http://schemas:8081",
              "KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL": "PLAINTEXT"}
    # In this order, because a name that does not exist yet costs the time-out of the resolver.
    containers.start_broker("--network-alias=shared", variables=shared)
    registry = containers.start("--network-alias=schemas", variables=shared)
    console = containers.start(variables=shared, name_end="-kafka-ui-1")
    wait("the registry", lambda: "Server started" in log_of(registry))
    wait("the console", lambda: succeeds("exec", console, "curl", "-f",
                                         "localhost:8080/barnabas/v1/clusters/Default/subjects"))
    docker("exec", console, "barnabas-health")
