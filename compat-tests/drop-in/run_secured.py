#!/usr/bin/env python3
"""Starts the image with the variables and files by which other images of Kafka get TLS, SASL and ACLs.

In each stack, librdkafka on the host must write with the right credentials, also after a restart, and must be
refused with the wrong ones. Needs a running Docker engine and port 9092. The last line is `N passed,
N failed, N skipped`.
"""
import subprocess
import sys
import time
from dataclasses import dataclass
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from check_list import expect
from confluent_kafka import KafkaError, Producer
from run_stacks import NETWORK, Container, attempt, docker
from secured import OAUTHBEARER, PASSWORD, PLAIN, SCRAM, Certificates
from stacks import BITNAMI, KRAFT, Stack

from broker import ROOT

FILES = ROOT / "build/compat/secured-stacks"
Client = dict[str, str]


@dataclass(frozen=True)
class Secured:
    stack: Stack  # its probes run once, before the clients
    admitted: list[Client]
    refused: list[Client]


def make_files() -> None:
    certificates = Certificates(FILES)
    certificates.run("pkcs12", "-export", "-legacy", "-in", "broker.crt", "-inkey", "broker.key",
                     "-passout", f"pass:{PASSWORD}", "-out", "old.p12")
    for call in ((f"-importkeystore -srckeystore broker.p12 -srcstorepass {PASSWORD} -deststoretype JKS "
                  f"-destkeystore kafka.keystore.jks -deststorepass {PASSWORD}"),
                 f"-importcert -file ca.pem -keystore kafka.truststore.jks -storepass {PASSWORD}"):
        subprocess.run(["keytool", *call.split(), "-noprompt"], cwd=FILES, check=True, capture_output=True)
    for name, source in (("keystore.pem", "broker.crt"), ("keystore.key", "broker.key"),
                         ("truststore.pem", "ca.pem")):
        (FILES / f"kafka.{name}").write_text((FILES / source).read_text())
    (FILES / "creds").write_text(f"{PASSWORD}\n")
    (FILES / "jaas.conf").write_text(
        f'KafkaServer {{\n  {PLAIN} required\n  username="admin"\n  password="admin"\n'
        '  user_admin="admin" // also between brokers\n  user_alice="alice";\n};\nClient {};\n')
    for file in FILES.iterdir():
        file.chmod(0o644)


def user(name: str, password: str = "", mechanism: str = "PLAIN", protocol: str = "SASL_PLAINTEXT") -> Client:
    return {"security.protocol": protocol, "sasl.mechanism": mechanism, "sasl.username": name,
            "sasl.password": password or name}


def holder(certificate: str) -> Client:
    return {"security.protocol": "SSL", "ssl.certificate.location": f"{FILES}/{certificate}.crt",
            "ssl.key.location": f"{FILES}/{certificate}.key"}


def bearer(scope: str) -> Client:
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "enable.sasl.oauthbearer.unsecure.jwt": "true",
            "sasl.oauthbearer.config": f"principal=alice scope={scope}"}


def with_zookeeper(protocol: str) -> dict[str, str]:
    return {"KAFKA_BROKER_ID": "1", "KAFKA_ZOOKEEPER_CONNECT": "localhost:2181",
            "KAFKA_ADVERTISED_LISTENERS": f"{protocol}://localhost:9092",
            "KAFKA_SECURITY_INTER_BROKER_PROTOCOL": protocol}


def outside(protocol: str, prefix: str = "KAFKA_", controller: str = ",CONTROLLER://:9093") -> dict[str, str]:
    """Only the listener for the host is secured."""
    return {f"{prefix}LISTENERS": f"HOST://:9092,INSIDE://:29092{controller}",
            f"{prefix}ADVERTISED_LISTENERS": "HOST://localhost:9092,INSIDE://localhost:29092",
            f"{prefix}LISTENER_SECURITY_PROTOCOL_MAP":
                f"HOST:{protocol},INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT",
            f"{prefix}INTER_BROKER_LISTENER_NAME": "INSIDE"}


def stack(name: str, environment: dict[str, str], *probes: str,
          mount: str = f"{FILES}:/etc/kafka/secrets") -> Stack:
    return Stack(name, environment, options=["-v", f"{mount}:ro"], probes=list(probes))


JAAS = {"KAFKA_OPTS": "-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf",
        "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN", "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN"}
STORES = {"KAFKA_SSL_KEYSTORE_FILENAME": "kafka.keystore.jks", "KAFKA_SSL_CLIENT_AUTH": "required",
          "KAFKA_SSL_TRUSTSTORE_FILENAME": "kafka.truststore.jks",
          "KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM": " ",
          **{f"KAFKA_SSL_{one}_CREDENTIALS": "creds" for one in ("KEYSTORE", "KEY", "TRUSTSTORE")}}
CERTS = f"{FILES}:/opt/bitnami/kafka/config/certs"
ONLY_TLS = {"security.protocol": "SSL"}
SECURED = [
    Secured(stack("cp-kafka, JAAS file, AclAuthorizer", {
        **with_zookeeper("SASL_PLAINTEXT"), **JAAS, "KAFKA_SUPER_USERS": "User:admin",
        "KAFKA_AUTHORIZER_CLASS_NAME": "kafka.security.authorizer.AclAuthorizer"}),
        [user("admin")], [user("alice"), user("admin", "wrong")]),
    Secured(stack("cp-kafka, JKS, client certificates, SimpleAclAuthorizer", {
        **with_zookeeper("SSL"), **STORES, "KAFKA_SUPER_USERS": "User:CN=broker",
        "KAFKA_AUTHORIZER_CLASS_NAME": "kafka.security.auth.SimpleAclAuthorizer"}),
        [holder("broker")], [holder("client"), ONLY_TLS]),
    Secured(stack("cp-kafka, SASL_SSL, PKCS #12 of Java 8", {
        **with_zookeeper("SASL_SSL"), **JAAS, **STORES, "KAFKA_SSL_KEYSTORE_FILENAME": "old.p12"}),
        [user("alice", protocol="SASL_SSL")], [user("eve", protocol="SASL_SSL")]),
    Secured(stack("cp-kafka, SCRAM users by --zookeeper", {
        "KAFKA_ZOOKEEPER_CONNECT": "localhost:2181", **outside("SASL_PLAINTEXT", controller=""),
        "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-256, SCRAM-SHA-512",
        "KAFKA_LISTENER_NAME_HOST_SCRAM-SHA-512_SASL_JAAS_CONFIG": f"{SCRAM} required;",
        "BARNABAS_TOOLS_BOOTSTRAP": "localhost:29092"},
        "kafka-configs --zookeeper localhost:2181 --alter --entity-type users --entity-name alice "
        "--add-config 'SCRAM-SHA-256=[password=one],SCRAM-SHA-512=[password=two]'"),
        [user("alice", "one", "SCRAM-SHA-256"), user("alice", "two", "SCRAM-SHA-512")],
        [user("alice", "one", "SCRAM-SHA-512")]),
    Secured(stack("apache/kafka, ACLs by a script", {
        **KRAFT, **outside("SASL_PLAINTEXT"), **JAAS, "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND": "true",
        "KAFKA_AUTHORIZER_CLASS_NAME": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        "kafka-acls --bootstrap-server localhost:29092 --add --allow-principal User:alice --topic orders"),
        [user("alice")], [user("admin")]),
    Secured(stack("apache/kafka, tokens for development", {
        **KRAFT, **outside("SASL_PLAINTEXT"), "KAFKA_SASL_ENABLED_MECHANISMS": "OAUTHBEARER",
        "KAFKA_LISTENER_NAME_HOST_OAUTHBEARER_SASL_JAAS_CONFIG":
            f'{OAUTHBEARER} required unsecuredValidatorRequiredScope="write";'}),
        [bearer("write")], [bearer("read")]),
    Secured(stack("bitnami/kafka, users, JKS", {
        **BITNAMI, **outside("SASL_SSL", "KAFKA_CFG_"), "KAFKA_CLIENT_USERS": "alice,bob",
        "KAFKA_CLIENT_PASSWORDS": 'alice,b"ob', "KAFKA_CERTIFICATE_PASSWORD": PASSWORD}, mount=CERTS),
        [user("alice", protocol="SASL_SSL"), user("bob", 'b"ob', "SCRAM-SHA-512", "SASL_SSL")],
        [user("user", "bitnami", protocol="SASL_SSL"),
         user("controller_user", "bitnami", "SCRAM-SHA-256", "SASL_SSL")]),
    Secured(stack("bitnami/kafka, PEM", {**BITNAMI, **outside("SSL", "KAFKA_CFG_"), "KAFKA_TLS_TYPE": "PEM"},
                  mount=CERTS), [holder("client")], [ONLY_TLS]),
    Secured(stack("bitnami/kafka, JAAS file", {
        **BITNAMI, **outside("SASL_PLAINTEXT", "KAFKA_CFG_"), "KAFKA_CFG_SASL_ENABLED_MECHANISMS": "PLAIN"},
        mount=f"{FILES}/jaas.conf:/opt/bitnami/kafka/config/kafka_jaas.conf"),
        [user("alice")], [user("user", "bitnami")]),
]


def outcome(client: Client) -> str:
    """Writes a record. Returns "written", "refused", or the errors that mean neither."""
    errors: list[KafkaError | None] = []
    producer = Producer({"bootstrap.servers": "localhost:9092", "ssl.ca.location": f"{FILES}/ca.pem",
                         "broker.address.family": "v4", "log_level": 0, "error_cb": errors.append, **client})
    producer.produce("orders", b"one", on_delivery=lambda error, _: errors.append(error))
    end = time.monotonic() + 20
    while time.monotonic() < end:
        producer.poll(0.05)
        if any(error is None for error in errors):
            return "written"
        if any(word in str(errors) for word in ("_AUTHENTICATION", "AUTHORIZATION_FAILED", "alert")):
            return "refused"
    return str(errors)


def check(secured: Secured, container: Container) -> None:
    for probes in (secured.stack.probes, []):
        docker("start", container.name)
        container.run("until curl -sf http://127.0.0.1:9080/readyz; do sleep 0.1; done")
        for probe in probes:
            container.run(probe)
        for clients, wanted in ((secured.admitted, "written"), (secured.refused, "refused")):
            for client in clients:
                expect(outcome(client), wanted, str(client))
        docker("stop", container.name)
    expect(PASSWORD in container.log(), False, "a password in the log")


def main() -> int:
    make_files()
    docker("network", "create", NETWORK)
    try:
        results = [attempt(one.stack, "barnabas", partial(check, one)) for one in SECURED]
    finally:
        docker("network", "rm", NETWORK)
    print(f"{sum(results)} passed, {len(results) - sum(results)} failed, 0 skipped")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
