"""The stores of the tests: their settings for a broker, and what they contain."""
import os
import uuid
from pathlib import Path
from typing import BinaryIO
from xml.etree import ElementTree

from harness.broker import Settings
from tiered.minio import KEY_ID, REGION, SECRET, Minio
from tiered.programs import plugin_jar

METADATA = "rlmm.config.remote.log.metadata.topic."


def tiering(nodes: int = 1) -> Settings:
    """Switches tiered storage on, with short intervals."""
    return {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": 100,
            f"{METADATA}num.partitions": 3, f"{METADATA}replication.factor": nodes,
            f"{METADATA}min.isr": min(nodes, 2), "log.retention.check.interval.ms": 100,
            "log.initial.task.delay.ms": 100}


class Folder:
    def __init__(self, root: Path) -> None:
        self.root = root
        root.mkdir(parents=True, exist_ok=True)
        self.settings: Settings = {"barnabas.remote.url": root.as_uri()}

    def objects(self, start: str = "") -> list[str]:
        found = (str(Path(folder, name).relative_to(self.root))
                 for folder, _, names in os.walk(self.root) for name in names)
        return sorted(key for key in found if key.startswith(start))

    def open(self, key: str) -> BinaryIO:
        return (self.root / key).open("rb")


class KafkaFolder(Folder):
    """That of Apache Kafka's LocalTieredStorage."""

    def __init__(self, root: Path) -> None:
        super().__init__(root / "kafka-tiered-storage")
        self.settings = {"remote.log.storage.manager.class.name":
                         "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
                         "remote.log.storage.manager.class.path": plugin_jar(), "rsm.config.dir": root,
                         "remote.log.metadata.manager.listener.name": "PLAINTEXT"}


class Bucket:
    """A new bucket. Brokers reach it at `endpoint`, if there is one."""

    prefix = "one/a b+c=d&e/"  # needs escapes in a path, a query and XML

    def __init__(self, server: Minio, endpoint: str = "") -> None:
        self.server = server
        self.name = f"bucket-{uuid.uuid4().hex[:10]}"
        server.call("PUT", f"/{self.name}").close()
        self.settings: Settings = {
            "barnabas.remote.url": f"s3://{self.name}/{self.prefix}", "barnabas.remote.region": REGION,
            "barnabas.remote.endpoint": endpoint or server.url,
            "barnabas.remote.access.key.id": KEY_ID, "barnabas.remote.secret.access.key": SECRET}

    def objects(self, start: str = "") -> list[str]:
        found: list[str] = []
        query = {"list-type": "2", "prefix": self.prefix + start}
        while True:
            page = ElementTree.parse(self.server.call("GET", f"/{self.name}", query))
            found += [str(key.text).removeprefix(self.prefix) for key in page.iterfind(".//{*}Key")]
            if not (token := page.findtext("{*}NextContinuationToken")):
                return found
            query["continuation-token"] = token

    def open(self, key: str) -> BinaryIO:
        return self.server.call("GET", f"/{self.name}/{self.prefix}{key}")

    def put(self, key: str, content: bytes) -> None:
        self.server.call("PUT", f"/{self.name}/{self.prefix}{key}", body=content).close()

    def remove(self, key: str) -> None:
        self.server.call("DELETE", f"/{self.name}/{self.prefix}{key}").close()


Store = Folder | Bucket
