"""A schema registry as a child process, and short forms of its requests."""
import json
import urllib.parse
from collections.abc import Sequence
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.beside import Beside
from harness.broker import ROOT, run
from harness.layouts import Service
from harness.rest import call

PEERS = ROOT / "compat-tests/registry/peers"
HOME = ROOT / "build/registry"
Pair = tuple[bytes | None, bytes | None]


class Registry(Beside):
    """`barnabas registry` beside the brokers of a layout."""

    name = "registry"


def install(peer: str) -> None:
    run(PEERS / "install.sh", peer, seconds=1200)


def subject_url(url: str, subject: str) -> str:
    return f"{url}/subjects/{urllib.parse.quote(subject, safe='')}"


def register(url: str, subject: str, schema: object, **more: object) -> int:
    """Returns the id. A schema that is no string is sent as JSON."""
    text = schema if isinstance(schema, str) else json.dumps(schema)
    return int(call("POST", f"{subject_url(url, subject)}/versions", {"schema": text, **more})["id"])


def record_type(name: str, **fields: object) -> dict[str, Any]:
    return {"type": "record", "name": name,
            "fields": [{"name": key, "type": kind} for key, kind in fields.items()]}


def framed(schema_id: int, payload: bytes) -> bytes:
    return b"\0" + schema_id.to_bytes(4, "big") + payload


def write(service: Service, topic: str, records: Sequence[Pair]) -> None:
    producer = Producer(service.of_librdkafka(enable_idempotence=True))
    errors: list[object] = []
    for key, value in records:
        producer.produce(topic, value, key, partition=0, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(60) == 0
    assert not any(errors), errors


def read(service: Service, topic: str, partition: int = 0) -> list[Pair]:
    """All keys and values of a partition."""
    consumer = Consumer(service.of_librdkafka(group_id="unused", enable_auto_commit=False,
                                              fetch_wait_max_ms=10,
                                              enable_partition_eof=True))
    consumer.assign([TopicPartition(topic, partition, 0)])
    records = []
    while not (message := consumer.poll(60)).error():
        records.append((message.key(), message.value()))
    consumer.close()
    return records
