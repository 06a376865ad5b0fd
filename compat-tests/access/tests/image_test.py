"""The files and variables by which other images of Kafka restrict access."""
import pytest

from access.gate import context_with, principal, takes_plain, takes_scram
from drop_in.chroot import Chroot
from harness.certificates import PASSWORD, Certificates
from harness.secured import PLAIN
from harness.waiting import wait

pytestmark = pytest.mark.quick
FILE = f"""node.id=0
process.roles=controller,broker
listeners=CLIENT://:9092,INTERNAL://:9094,CONTROLLER://:9093
advertised.listeners=CLIENT://localhost:9092,INTERNAL://localhost:9094
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
controller.quorum.voters=0@localhost:9093
inter.broker.listener.name=INTERNAL
log.dir=/bitnami/kafka/data
sasl.enabled.mechanisms=PLAIN
listener.name.client.plain.sasl.jaas.config={PLAIN} required user_reader="reader";
"""
OPEN = {"KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092"}
CERTS = "/bitnami/kafka/config/certs"


def bitnami(client, internal="PLAINTEXT", controller="PLAINTEXT", **more):
    return {"KAFKA_CFG_NODE_ID": 0, "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
            "KAFKA_CFG_LISTENERS": "CLIENT://:9092,INTERNAL://:9094,CONTROLLER://:9093",
            "KAFKA_CFG_ADVERTISED_LISTENERS": "CLIENT://localhost:9092,INTERNAL://localhost:9094",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP":
                f"CLIENT:{client},INTERNAL:{internal},CONTROLLER:{controller}",
            "KAFKA_CFG_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "INTERNAL",
            "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "0@localhost:9093",
            "KAFKA_CFG_DELEGATION_TOKEN_SECRET_KEY": "secret",
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN",
            "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL": "PLAIN",
            **more}


@pytest.fixture
def container(tmp_path, tmp_path_factory):
    with Chroot(tmp_path, tmp_path_factory.getbasetemp()) as made:
        yield made


def assert_only_the_reader_gets_in():
    assert (principal(9092), takes_plain(9092, "reader", "reader")) == (None, True)


@pytest.mark.parametrize("folder", [
    "/opt/bitnami/kafka/config", "/opt/bitnami/kafka/conf", "/opt/bitnami/kafka/config/kraft",
    "/bitnami/kafka/config", "/bitnami/kafka/config/kraft", "/bitnami/kafka/conf", "/mnt/shared/config",
    "/opt/kafka_2.13-2.8.1/config", "/kafka/config", "/etc/kafka", "/etc/kafka/kraft", "/etc/kafka/docker",
    "/etc/barnabas"])
def test_a_mounted_file_is_used(container, folder):
    container.put(f"{folder}/server.properties", FILE)
    container.start({"KAFKA_KRAFT_CLUSTER_ID": "hKzP2mTqQ3uVb8LwYd5sRg", "KAFKA_HEAP_OPTS": "-Xmx512m"})
    assert_only_the_reader_gets_in()
    assert container.path("/bitnami/kafka/data/meta.properties").exists()


def test_a_script_before_the_start_keeps_the_mounted_file(container):
    container.put("/opt/kafka/config/server.properties", FILE)
    for _ in range(2):
        container.start({"KAFKA_NUM_PARTITIONS": 2, "CUSTOM_INIT_SCRIPT": "true"})
        assert_only_the_reader_gets_in()
        container.stop()
    text = container.path("/opt/kafka/config/server.properties").read_text()
    assert text.startswith(FILE)
    assert text.count("num.partitions") == 1


@pytest.mark.parametrize("command", [(), ("/etc/confluent/docker/run",)], ids=["entry", "confluent"])
@pytest.mark.parametrize("path", ["/etc/kafka/server.properties", "/etc/kafka/kafka.properties",
                                  "/etc/confluent/docker/kafka.properties.template"])
def test_a_restricting_file_without_effect_ends_the_start(container, path, command):
    container.put(path, FILE)
    assert f"{path} restricts access" in container.refusal(OPEN, *command)
    container.put(path, "num.partitions=3\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL\n")
    container.start(OPEN, *command)


@pytest.mark.parametrize(("variables", "error"), [
    ({**OPEN, "KAFKA_AUTHORIZER_CLASS": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
     "Did you mean authorizer.class.name?"),
    ({**OPEN, "KAFKA_ADMIN_READONLY": "true"}, "Did you mean admin.read.only?"),
    (bitnami("SASL_SSL", KAFKA_TLS_CLIENT_AUTH="none",
             KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH="required"), "write __ for _")])
def test_a_misspelled_guard_in_a_variable_ends_the_start(container, variables, error):
    assert error in container.refusal(variables)


@pytest.mark.parametrize(("path", "variables"), [
    ("/opt/bitnami/kafka/config/server.properties", {}), ("/mnt/shared/config/server.properties", {}),
    ("/bitnami/kafka/config/kafka_jaas.conf", bitnami("SASL_PLAINTEXT")),
    (f"{CERTS}/kafka.keystore.pem", bitnami("SSL", KAFKA_TLS_TYPE="PEM")),
    ("/run/secrets/id", {"KAFKA_NODE_ID_FILE": "/run/secrets/id"}),
    ("/etc/kafka/secrets/creds", {**OPEN, "KAFKA_SSL_KEY_CREDENTIALS": "creds"})])
def test_a_folder_in_place_of_a_file_ends_the_start(container, path, variables):
    container.path(path).unlink(missing_ok=True)
    container.put(f"{path}/.empty", "")
    assert "is a directory" in container.refusal(variables)
    assert path.rpartition("/")[2] in container.log()


@pytest.mark.parametrize(("variables", "asks"), [
    ({"KAFKA_TLS_CLIENT_AUTH": "required"}, True), ({}, True), ({"KAFKA_TLS_CLIENT_AUTH": "none"}, False),
    ({"KAFKA_TLS_CLIENT_AUTH": "none", "KAFKA_TLS_CLIENT_CLIENT_AUTH": "required"}, True),
    ({"KAFKA_TLS_CLIENT_CLIENT_AUTH": "none"}, False)])
def test_client_certificates_beside_a_key_store_of_the_owner(container, pki, variables, asks):
    container.put("/certs/own.p12", pki.export("broker"))
    container.put("/certs/ca.crt", pki / "ca.crt")
    container.start(bitnami(
        "SSL", KAFKA_CFG_SSL_KEYSTORE_LOCATION="/certs/own.p12", KAFKA_CERTIFICATE_PASSWORD=PASSWORD,
        KAFKA_CFG_SSL_KEYSTORE_PASSWORD=PASSWORD, KAFKA_CFG_SSL_TRUSTSTORE_LOCATION="/certs/ca.crt",
        KAFKA_CFG_SSL_TRUSTSTORE_TYPE="PEM", **variables))
    assert principal(9092, context_with()) == (None if asks else "ANONYMOUS")
    assert principal(9092, context_with(pki / "alice.pem")) == ("CN=alice" if asks else "ANONYMOUS")


@pytest.mark.parametrize("variable", ["KAFKA_TLS_TRUSTSTORE_FILE", "KAFKA_CFG_SSL_TRUSTSTORE_LOCATION"])
def test_the_owners_trust_store_replaces_the_one_with_the_fixed_name(container, pki, variable):
    container.put(f"{CERTS}/kafka.keystore.jks", pki.export("broker"))
    container.put(f"{CERTS}/kafka.truststore.jks", pki.export("stranger"))
    container.put("/certs/trusted", pki.export("ca"))
    container.start(bitnami("SSL", KAFKA_CERTIFICATE_PASSWORD=PASSWORD, **{variable: "/certs/trusted"}))
    assert [principal(9092, context_with(pki / f"{name}.pem"))
            for name in ("alice", "stranger")] == ["CN=alice", None]


def test_only_client_certificates_need_a_trust_store(container, pki):
    container.put(f"{CERTS}/kafka.keystore.jks", pki.export("broker"))
    variables = bitnami("SSL", KAFKA_CERTIFICATE_PASSWORD=PASSWORD)
    assert "KAFKA_TLS_CLIENT_AUTH=none" in container.refusal(variables)
    container.start({**variables, "KAFKA_TLS_CLIENT_AUTH": "none"})
    assert principal(9092, context_with()) == "ANONYMOUS"


@pytest.mark.parametrize("command", ["redpanda start", "kafka-server-start /etc/kafka/server.properties", ""])
def test_our_variables_apply_under_every_start_command(container, command):
    if not command:
        container.put("/bitnami/kafka/config/server.properties", FILE)
    container.start({"KAFKA_ADMIN_ALLOWED_HOSTS": "own.example.com"}, *command.split())
    container.run("curl -fs -A Mozilla/5.0 -H 'Host: own.example.com' localhost:9080/livez")
    container.run("! curl -fs -A Mozilla/5.0 -H 'Host: other.example.com' localhost:9080/livez")


@pytest.mark.parametrize("more", [{}, {"KAFKA_ZOOKEEPER_CONNECT": "localhost:2181"}], ids=["kraft", "zk"])
def test_a_map_may_end_with_a_comma(container, more):
    container.start({**OPEN, **more, "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:PLAINTEXT, ",
                     "KAFKA_MAX_CONNECTIONS_PER_IP_OVERRIDES": "127.0.0.1:100,"})
    container.run("cub kafka-ready -b localhost:9092 1 20")


def test_a_jaas_file_replaces_the_users_of_the_variables(container):
    container.put("/opt/bitnami/kafka/config/kafka_jaas.conf",
                  f"KafkaServer {{ {PLAIN} required username=admin password=admin user_admin=admin; }};")
    container.start(bitnami("SASL_PLAINTEXT", "SASL_PLAINTEXT", KAFKA_CLIENT_USERS="alice",
                            KAFKA_CLIENT_PASSWORDS="alice"))
    logins = [("admin", "admin"), ("user", "bitnami"), ("alice", "alice")]
    for port in (9092, 9094):
        assert [takes_plain(port, *login) for login in logins] == [True, False, False]
    assert takes_scram(9092, "alice", "alice")


def test_each_listener_has_its_own_users(container):
    container.start(bitnami(*["SASL_PLAINTEXT"] * 3, KAFKA_CLIENT_USERS="alice,node",
                            KAFKA_CLIENT_PASSWORDS="alice,client",
                            KAFKA_INTER_BROKER_USER="broker", KAFKA_INTER_BROKER_PASSWORD="broker",
                            KAFKA_CONTROLLER_USER="node", KAFKA_CONTROLLER_PASSWORD="controller"))
    logins = [("alice", "alice"), ("node", "client"), ("broker", "broker"), ("node", "controller"),
              ("user", "bitnami")]
    assert {port: [login for login in logins if takes_plain(port, *login) or takes_scram(port, *login)]
            for port in (9092, 9094, 9093)} == {9092: logins[:2], 9094: logins[:3], 9093: logins[3:4]}


@pytest.mark.parametrize("wish", ["none", "required"])
def test_a_proxy_with_https_is_healthy(container, tmp_path, wish):
    certificates = Certificates(tmp_path / "certificates", bits=0)
    for name in ("broker.pem", "ca.pem"):
        container.put(f"/etc/proxy/{name}", certificates / name)
    container.put("/etc/proxy/https", f"""ssl.client.auth={wish}
        ssl.keystore.type=PEM\nssl.keystore.location=/etc/proxy/broker.pem
        ssl.truststore.type=PEM\nssl.truststore.location=/etc/proxy/ca.pem""")
    container.launch({}, "proxy", "--bootstrap-server", "127.0.0.1:9092", "--listen", "127.0.0.1:19092",
                     "--admin-listeners", "https://0.0.0.0:9081", "--admin-security", "/etc/proxy/https")
    wait("the start", lambda: "Proxy started" in container.log())
    container.run("barnabas-health | grep ready" if wish == "none" else "barnabas-health")
