"""Records, and their form in the HTTP routes."""
import base64
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Record:
    """The key and the value are bytes or None, unless Kafka.records() was given another format."""

    partition: int
    offset: int
    timestamp: str  # ISO 8601
    key: Any
    value: Any
    headers: list[tuple[str, bytes | None]]


def to_base64(data: str | bytes | None) -> str | None:
    if data is None:
        return None
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def content_for(data: object, subject: str | None) -> dict[str, object] | None:
    """A key or a value for the route that produces."""
    if data is None:
        return None
    if subject is not None:
        return {"subject": subject, "data": data, "plain": True}
    if isinstance(data, str | bytes):
        return {"type": "BINARY", "data": to_base64(data)}
    return {"type": "JSON", "data": data}


def content_in(listed: dict[str, Any], part: str, wanted: str) -> Any:
    """The key or the value of a listed record or header. Raises ValueError if it has another format."""
    content, given = listed[part], listed[f"{part}_format"]
    if given is None:
        return None
    if wanted == "bytes":
        return base64.b64decode(content) if given == "base64" else content.encode()
    schema = listed.get(f"{part}_schema", {})
    is_decoded = given == wanted or (schema and "error" not in schema)
    if not is_decoded and (wanted != "auto" or schema):
        raise ValueError(f"The {part} at offset {listed['offset']} of partition {listed['partition_id']} "
                         f"does not have the format '{wanted}'. {schema.get('error', '')}".strip())
    return base64.b64decode(content) if given == "base64" and not is_decoded else content


def record_of(listed: dict[str, Any], key: str, value: str) -> Record:
    return Record(listed["partition_id"], listed["offset"], listed["timestamp"],
                  content_in(listed, "key", key), content_in(listed, "value", value),
                  [(header["name"], content_in(header, "value", "bytes")) for header in listed["headers"]])
