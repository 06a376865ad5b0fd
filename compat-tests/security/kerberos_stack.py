"""Two brokers with Kerberos, and the settings of clients."""
import subprocess
from pathlib import Path

from harness.broker import Broker, Command, Kafka, write_properties
from harness.layouts import AUTHORIZER
from harness.nodes import new_nodes
from harness.secured import Security
from security.kdc import REALM, Kdc

MODULE = "com.sun.security.auth.module.Krb5LoginModule"
TICKET_SECONDS = 6


def login(keytab: Path, principal: str) -> str:
    """Returns a JAAS entry."""
    return (f'{MODULE} required useKeyTab=true storeKey=true keyTab="{keytab}" '
            f'principal="{principal}@{REALM}";')


class Stack:
    """Two brokers, which are also controllers.

    They start as Apache Kafka does in a stack with Kerberos: with a JAAS file and a krb5.conf in KAFKA_OPTS.
    Their tickets last for seconds, and their logins for less.
    """

    def __init__(self, folder: Path, kdc: Kdc) -> None:
        self.folder = folder
        self.kdc = kdc
        self.krb5_conf = f"-Djava.security.krb5.conf={kdc.krb5_conf}"
        self.keytab = kdc.add("kafka/localhost", f'-maxlife "{TICKET_SECONDS} seconds"')
        self.keytabs = {name: kdc.add(name) for name in ("admin", "alice", "ops-alice", "bob", "a/b/c")}
        self.nodes = new_nodes([Broker, Broker], folder, {})
        for node in self.nodes:
            node.change({
                "listeners": f"SASL_PLAINTEXT://localhost:{node.port},"
                             f"CONTROLLER://localhost:{node.controller_port}",
                "advertised.listeners": f"SASL_PLAINTEXT://localhost:{node.port}",
                "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                "inter.broker.listener.name": "SASL_PLAINTEXT",
                "sasl.enabled.mechanisms": "GSSAPI",
                "sasl.mechanism.inter.broker.protocol": "GSSAPI",
                "sasl.kerberos.service.name": "kafka",
                "sasl.kerberos.principal.to.local.rules": "RULE:[1:$1](ops-.*)s/ops-//,DEFAULT",
                "connections.max.reauth.ms": 2000,
                **AUTHORIZER, "super.users": "User:kafka;User:admin;User:alice",
                "num.partitions": 4, "default.replication.factor": 2,
                "offsets.topic.replication.factor": 2, "transaction.state.log.replication.factor": 2,
            })
            node.enter = ["env", f"KAFKA_OPTS={self.options(self.keytab)}"]
        self.address = f"localhost:{self.nodes[0].port}"

    def options(self, keytab: Path) -> str:
        """Returns the KAFKA_OPTS of a broker with this keytab."""
        jaas = self.folder / f"{keytab.stem}.jaas"
        jaas.write_text(f"KafkaServer {{ {login(keytab, 'kafka/localhost')} }};")
        return f"-Djava.security.auth.login.config={jaas} {self.krb5_conf}"

    def settings(self, principal: str, service: str = "kafka", entry: str = "") -> Path:
        """Writes the settings of a client."""
        return write_properties(self.folder / f"{principal.replace('/', '-')}-{service}.properties", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": service,
            "sasl.jaas.config": entry or login(self.keytabs[principal], principal)})

    def tool(self, name: str, settings: Path, *words: object, text: str = "", java: bool = False,
             address: str = "") -> str:
        """Returns the output of one of our tools, or of Apache Kafka's."""
        kafka = Kafka.home / f"bin/kafka-{name}.sh"
        program: Command = [kafka] if java else [self.nodes[0].binary, name]
        done = subprocess.run([*program, "--bootstrap-server", address or self.address, "--command-config",
                               settings, *map(str, words)], input=text, capture_output=True, text=True,
                              env={**self.kdc.environment, "KAFKA_OPTS": self.krb5_conf}, timeout=100,
                              check=False)
        return done.stdout + done.stderr

    def logs(self) -> str:
        return "".join(node.log() for node in self.nodes)


class Tickets(Security):
    """For the clients in librdkafka's suite."""

    def __init__(self, keytabs: dict[str, Path]) -> None:
        self.keytabs = keytabs

    def of_java(self, user: str = "alice") -> dict[str, object]:
        return {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": "kafka",
                "sasl.jaas.config": login(self.keytabs[user], user)}

    def of_librdkafka(self, user: str = "alice") -> dict[str, object]:
        return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanisms": "GSSAPI",
                "sasl.kerberos.service.name": "kafka", "sasl.kerberos.keytab": self.keytabs[user],
                "sasl.kerberos.principal": user}

    def variables(self) -> dict[str, str]:
        return {}
