"""A proxy with the settings of docs/guide/proxy.md, and two mirrors."""
import contextlib
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Self

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from harness import jvm, rest
from harness.broker import ROOT, Broker, run
from harness.layouts import TOKEN
from harness.waiting import eventually, wait
from proxy.manual import ProxyWithFile, examples

PAGE = "guide/proxy.md"
TOPIC = "__barnabas-proxy-switches"
MIRROR_VERSION = "4.3.1"  # as in dev.d/verbs/compat
MIRROR_HOME = ROOT / f"build/mirror-maker-{MIRROR_VERSION}"


class Switch(ProxyWithFile):
    """Leads to `upstream` at first, and has the target `new`."""

    def __init__(self, folder: Path, upstream: str, target: str, more: str = "") -> None:
        super().__init__(folder, upstream)
        self.http = f"http://127.0.0.1:{self.admin_port}"
        self.file, self.state = folder / "proxy.yaml", folder / "state.json"
        shown = {"old:9092": upstream, "new-1:9092 new-2:9092": target, "0.0.0.0:19092": self.address,
                 "/var/lib/proxy/state.json": self.state, "http://127.0.0.1:9081": self.http,
                 "${env:TOKEN}": TOKEN}
        self.file.write_text(examples("Declare the target", shown, PAGE)[0])
        self.edit("targets:", f"{more}\ntargets:".replace("\n", "\n    "))

    def edit(self, old: str, new: str) -> None:
        assert old in self.file.read_text()
        self.file.write_text(self.file.read_text().replace(old, new))

    def start(self) -> Self:
        super().start()
        eventually("HTTP is open", self.course)
        return self

    def crash(self) -> None:
        self.kill()
        self.start()

    def ask(self, method: str, path: str) -> tuple[int, Any]:
        return rest.ask(method, f"{self.http}/barnabas/v1/proxy/{path}")

    def call(self, method: str, path: str) -> Any:
        return rest.call(method, f"{self.http}/barnabas/v1/proxy/{path}")

    def course(self) -> Any:
        return self.call("GET", "clusters")["data"][0]["switch"]

    def recipe(self, target: str = "new", commit_seconds: int = 0) -> list[str]:
        """The commands before the hold, and the others."""
        shown = {"http://127.0.0.1:9081": self.http, "$TOKEN": TOKEN, "to=new": f"to={target}",
                 "commit_seconds=35": f"commit_seconds={commit_seconds}"}
        return examples("Switch", shown, PAGE)

    def follow_recipe(self, target: str = "new", commit_seconds: int = 0) -> str:
        try:
            commands = "".join(self.recipe(target, commit_seconds))
            output = run("bash", "-ec", commands, seconds=90 + commit_seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(self.call("GET", f"switch?to={target}")) from None
        assert self.course()["target"] == target, output
        return output


def read_all(settings: Mapping[str, object], topic: str = "orders", partition: int = 0) -> list[Any]:
    """The committed records."""
    consumer = Consumer({**settings, "group.id": "unused", "enable.auto.commit": False, "check.crcs": True,
                         "enable.partition.eof": True, "fetch.wait.max.ms": 10})
    with contextlib.closing(consumer):
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
        records = []
        while not (one := consumer.poll(20)).error():
            records.append(one)
        assert one.error().name() == "_PARTITION_EOF"
        return records


def append(settings: Mapping[str, object], records: list[Any]) -> None:
    """Writes records of read_all() as a mirror does."""
    producer = Producer({**settings, "enable.idempotence": True})
    producer.list_topics(timeout=20)
    for one in records:
        producer.produce(one.topic(), one.value(), one.key(), one.partition(), timestamp=one.timestamp()[1],
                         headers=one.headers())
    assert producer.flush(20) == 0


def at(server: Broker) -> dict[str, object]:
    return {"bootstrap.servers": server.address}


def install_mirror_maker() -> None:
    for name in ("connect-mirror", "connect-mirror-client"):
        if not (MIRROR_HOME / f"{name}-{MIRROR_VERSION}.jar").exists():
            jvm.maven(f"{jvm.PLUGIN}:copy", f"-Dartifact=org.apache.kafka:{name}:{MIRROR_VERSION}",
                      f"-DoutputDirectory={MIRROR_HOME}")


@contextlib.contextmanager
def mirror_maker(folder: Path, source: Broker, target: Broker, brokers: int = 1) -> Iterator[None]:
    """Enters when the target, which has so many brokers, has the topic `orders`."""
    folder.mkdir()
    shown = {"old:9092": source.address, "new-1:9092": target.address,
             "replication.factor=3": f"replication.factor={min(brokers, 3)}"}
    no_scan = "plugin.discovery=service_load\n"  # the scan of all jars takes most of the start
    (folder / "mm2.properties").write_text(no_scan + "".join(examples("Start the mirror", shown, PAGE)))
    kafka = ROOT / f"build/kafka-{MIRROR_VERSION}"
    words = [*jvm.JAVA, "-Xmx512m", f"-Dlog4j2.configurationFile={kafka}/log4j2.properties", "-cp",
             f"{kafka}/libs/*:{MIRROR_HOME}/*", "org.apache.kafka.connect.mirror.MirrorMaker",
             str(folder / "mm2.properties"), "--clusters", "new"]
    with (folder / "mm2.log").open("w") as log, subprocess.Popen(words, stdout=log, stderr=log) as process:
        try:
            wait("MirrorMaker has begun", lambda: "orders" in target.tool("topics --list").split(), 120, 1)
            yield
        finally:
            process.kill()
