"""Installs MinIO, its client, and the plugin with which Apache Kafka keeps remote segments in a folder."""
from pathlib import Path

from harness import conda
from harness.broker import ROOT, Kafka, run


def kafka_version() -> str:
    return next(Kafka.home.glob("libs/kafka-storage-api-*.jar")).stem.removeprefix("kafka-storage-api-")


def plugin_jar() -> Path:
    return ROOT / f"build/kafka-plugin/kafka-storage-{kafka_version()}-test-fixtures.jar"


def install_minio() -> Path:
    return conda.install("minio-server", "2025.01.20") / "minio"


def install_minio_client() -> Path:
    return conda.install("minio-client", "2025.08.13.08.35.41") / "mc"


def install_plugin() -> None:
    if not plugin_jar().exists():
        run("mvn", "-q", "-B", "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
            f"-Dartifact=org.apache.kafka:kafka-storage:{kafka_version()}:jar:test-fixtures",
            f"-DoutputDirectory={plugin_jar().parent}", seconds=900)
