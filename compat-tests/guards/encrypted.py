"""What the tests of record encryption share."""
import base64
import json
import secrets
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from guards.stage import recipe
from harness.codec import Values
from harness.http_mock import Asked
from harness.layouts import TOKEN
from harness.waiting import wait
from harness.wire import Connection

SECRET = b"x" * 24  # the value of batch_of(24)
MARK = ("kroxylicious.io/encryption", b"\2")


def shown(heading: str, folder: Path) -> str:
    """A recipe of the manual, with its files in `folder`."""
    text = recipe(heading, "proxy-encryption.md")
    return text.replace("/etc/proxy", str(folder)).replace("/run/secrets", str(folder)) + "\n"


def key_line(name: str) -> str:
    return f"key.{name}={base64.b64encode(secrets.token_bytes(32)).decode()}\n"


def vault_lines(url: str) -> str:
    return f"vault.url={url}/v1/transit\nvault.token={TOKEN}\n"


class Transit:
    """The answers of Vault's transit engine, for HttpMock."""

    def __init__(self) -> None:
        self.token = TOKEN
        self.version = 1
        self.keys: dict[str, str] = {}
        self.failure: tuple[int, str] | None = None

    def __call__(self, asked: Asked) -> tuple[int, str]:
        assert asked.headers["authorization"] == f"Bearer {self.token}"
        if asked.headers.get("x-vault-request") != "true":  # as Vault Proxy with require_request_header
            return 412, '{"errors":[]}'
        if self.failure:
            return self.failure
        if "/decrypt/" in asked.target:
            wrapped = json.loads(asked.body)["ciphertext"]
        else:
            wrapped = f"vault:v{self.version}:{secrets.token_hex(40)}"
            self.keys[wrapped] = base64.b64encode(secrets.token_bytes(32)).decode()
        return 200, json.dumps({"data": {"plaintext": self.keys[wrapped], "ciphertext": wrapped}})


def write(address: str, topic: str, values: Iterable[bytes | None], codec: str = "none") -> None:
    failures: list[object] = []
    producer = Producer({"bootstrap.servers": address, "compression.type": codec})
    producer.list_topics(topic, 30)
    for value in values:
        producer.produce(topic, value, b"key", 0, headers={"own": b"header"},
                         on_delivery=lambda error, _: failures.append(error))
    assert producer.flush(40) == 0
    assert not any(failures), failures


def read(address: str, topic: str) -> list[Any]:
    """All committed records of partition 0."""
    consumer = Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False,
                         "enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 10})
    found: list[Any] = []

    def has_ended() -> bool:
        found.extend(consumer.consume(10_000, 0.02))
        return bool(found and found[-1].error())
    try:
        consumer.list_topics(topic, 30)
        consumer.assign([TopicPartition(topic, 0, 0)])
        wait(f"{topic} is read", has_ended, pause=0)
    finally:
        consumer.close()
    assert [one.error().name() for one in found if one.error()] == ["_PARTITION_EOF"]
    return found[:-1]


def fetch(client: Connection, *topics: str, offset: int = 0, version: int = 12) -> list[tuple[int, bytes]]:
    """The error and the records of each topic's partition 0."""
    wanted: list[Values] = [{"Topic": one} for one in topics]
    if version >= 13:
        known = client.call("Metadata", {"Topics": [{"Name": one} for one in topics]})["Topics"]
        wanted = [{"TopicId": one["TopicId"]} for one in known]
    partitions = [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]
    answer = client.call("Fetch", {"Topics": [{**one, "Partitions": partitions} for one in wanted]}, version)
    return [(one["ErrorCode"], one["Records"] or b"") for topic in answer["Responses"]
            for one in topic["Partitions"]]


def files_with(text: bytes, folder: Path) -> list[Path]:
    return [path for path in folder.rglob("*") if path.is_file() and text in path.read_bytes()]
