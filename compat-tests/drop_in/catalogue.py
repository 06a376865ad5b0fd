"""Stacks for each combination of an image of Kafka and a way to set its listeners."""
from dataclasses import dataclass

from drop_in.stacks import Stack


@dataclass(frozen=True)
class Family:
    """Variables of a broker without its listeners. `prefix` begins the variables for settings."""
    name: str
    prefix: str
    environment: dict[str, str]
    volume: str
    combined: bool = True  # also has a listener for the controller


@dataclass(frozen=True)
class Listeners:
    """`inside` is the address for clients in the network."""
    name: str
    listeners: str
    advertised: str
    protocols: str
    inside: str = "localhost:9092"
    same_port: bool = False  # the broker listens on the port that the host publishes


KRAFT = {"NODE_ID": "1", "PROCESS_ROLES": "broker,controller", "CONTROLLER_LISTENER_NAMES": "CONTROLLER",
         "CONTROLLER_QUORUM_VOTERS": "1@localhost:9093", "OFFSETS_TOPIC_REPLICATION_FACTOR": "1"}
ZOOKEEPER = {"ZOOKEEPER_CONNECT": "zookeeper:2181", "BROKER_ID": "1", "OFFSETS_TOPIC_REPLICATION_FACTOR": "1"}


def with_prefix(prefix: str, settings: dict[str, str]) -> dict[str, str]:
    return {prefix + key: value for key, value in settings.items()}


FAMILIES = [
    Family("apache/kafka", "KAFKA_", with_prefix("KAFKA_", KRAFT), "/var/lib/kafka/data"),
    Family("confluentinc/cp-kafka 7, KRaft", "KAFKA_",
           {**with_prefix("KAFKA_", KRAFT), "CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk"}, "/var/lib/kafka/data"),
    Family("confluentinc/cp-kafka 5, ZooKeeper", "KAFKA_", with_prefix("KAFKA_", ZOOKEEPER),
           "/var/lib/kafka/data", combined=False),
    Family("confluentinc/cp-server", "KAFKA_",
           {**with_prefix("KAFKA_", ZOOKEEPER), "CONFLUENT_METRICS_ENABLE": "true",
            "KAFKA_METRIC_REPORTERS": "io.confluent.metrics.reporter.ConfluentMetricsReporter",
            "KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR": "1"}, "/var/lib/kafka/data", combined=False),
    Family("bitnami/kafka, KRaft", "KAFKA_CFG_",
           {**with_prefix("KAFKA_CFG_", KRAFT), "ALLOW_PLAINTEXT_LISTENER": "yes",
            "KAFKA_KRAFT_CLUSTER_ID": "abcdefghijklmnopqrstuv"}, "/bitnami/kafka"),
    Family("bitnami/kafka, ZooKeeper", "KAFKA_CFG_",
           {**with_prefix("KAFKA_CFG_", ZOOKEEPER), "ALLOW_PLAINTEXT_LISTENER": "yes"}, "/bitnami",
           combined=False),
    Family("wurstmeister/kafka", "KAFKA_", with_prefix("KAFKA_", ZOOKEEPER), "/kafka", combined=False),
    Family("debezium/kafka", "KAFKA_", {"BROKER_ID": "1", "ZOOKEEPER_CONNECT": "zookeeper:2181"},
           "/kafka/data", combined=False),
]
BOTH = "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT"
PATTERNS = [
    Listeners("one for the host", "PLAINTEXT://:9092", "PLAINTEXT://localhost:{port}", ""),
    Listeners("one for the network and one for the host", "PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092",
              "PLAINTEXT://{host}:29092,PLAINTEXT_HOST://localhost:{port}", BOTH, "{host}:29092"),
    Listeners("only advertised ones", "", "PLAINTEXT://{host}:29092,PLAINTEXT_HOST://localhost:{port}", BOTH,
              "{host}:29092", same_port=True),
    Listeners("bound to a host name", "INSIDE://{host}:29092,OUTSIDE://0.0.0.0:9092",
              "INSIDE://{host}:29092,OUTSIDE://localhost:{port}",
              "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT", "{host}:29092"),
]


def stack(family: Family, pattern: Listeners) -> Stack:
    settings = {"ADVERTISED_LISTENERS": pattern.advertised}
    if pattern.listeners:
        controller = ",CONTROLLER://:9093" if family.combined else ""
        settings["LISTENERS"] = pattern.listeners + controller
    if pattern.protocols:
        controller = ",CONTROLLER:PLAINTEXT" if family.combined else ""
        settings["LISTENER_SECURITY_PROTOCOL_MAP"] = pattern.protocols + controller
        settings["INTER_BROKER_LISTENER_NAME"] = pattern.protocols.split(":")[0]
    return Stack(
        f"{family.name}: {pattern.name}", {**family.environment, **with_prefix(family.prefix, settings)},
        options=["-v", f"new:{family.volume}"], inside=pattern.inside, same_port=pattern.same_port,
        probes=["kafka-topics --bootstrap-server localhost:{inner} --list", "nc -z localhost {inner}"])


# A controller needs a listener, so a node with both roles cannot do without `listeners`.
CATALOGUE = [stack(family, pattern) for family in FAMILIES for pattern in PATTERNS
             if pattern.listeners or not family.combined]
