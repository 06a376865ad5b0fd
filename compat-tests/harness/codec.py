"""Requests and responses of every API as dictionaries, by the schemas in protocol/schemas."""
import struct
import uuid
from typing import Any

from parse import parse_directory

from harness.broker import ROOT

Values = dict[str, Any]  # by Kafka's field names, all with a capital; a missing field has its default
FORMATS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "int64": "q", "float64": "d"}
APIS = {file.api.name: file.api for file in parse_directory(ROOT / "protocol/schemas") if file.api}


def varint(value: int) -> bytes:
    out = b""
    while value > 127:
        out += bytes([value & 127 | 128])
        value >>= 7
    return out + bytes([value])


def name_of(field: Any) -> str:
    return str(field.name[0].upper() + field.name[1:])


def default_of(field: Any) -> Any:
    if field.default == "null":
        return None
    if field.is_array:
        return []
    if field.is_struct:
        return {}
    if field.type == "string":
        return field.default or ""
    if field.type in ("bytes", "records"):
        return b""
    if field.type == "uuid":
        return uuid.UUID(int=0)
    if field.type == "bool":
        return field.default == "true"
    return float(field.default) if field.default else 0


class Codec:
    """One version of a message."""

    def __init__(self, message: Any, version: int) -> None:
        self.message = message
        self.version = version
        self.flexible = version >= message.first_flexible
        self.data = memoryview(b"")

    def encode(self, values: Values) -> bytes:
        return self.put_struct(self.message.body, values)

    def decode(self, data: bytes | memoryview) -> Values:
        self.data = memoryview(data)
        return self.take_struct(self.message.body)

    def put_struct(self, struct_: Any, values: Values) -> bytes:
        unknown = set(values) - {name_of(field) for field in struct_.fields}
        assert not unknown, f"{self.message.name} has no {unknown}"
        out, tagged = b"", []
        for field in struct_.fields:
            if self.version not in field.versions:
                continue
            name = name_of(field)
            if field.tag is None:
                out += self.put(field, values.get(name, default_of(field)))
            elif name in values:
                value = self.put(field, values[name])
                tagged.append(varint(field.tag) + varint(len(value)) + value)
        return out + (varint(len(tagged)) + b"".join(tagged) if self.flexible else b"")

    def size(self, count: int | None, short: bool = False) -> bytes:
        if self.flexible:
            return varint(0 if count is None else count + 1)
        return struct.pack(">h" if short else ">i", -1 if count is None else count)

    def put(self, field: Any, value: Any) -> bytes:
        if field.is_array:
            if value is None:
                return self.size(None)
            return self.size(len(value)) + b"".join(self.put_one(field, one) for one in value)
        if field.is_struct and field.nullable and self.version in field.nullable:
            return b"\xff" if value is None else b"\x01" + self.put_one(field, value)
        return self.put_one(field, value)

    def put_one(self, field: Any, value: Any) -> bytes:
        if field.is_struct:
            return self.put_struct(self.message.structs[field.type], value)
        if field.type in FORMATS:
            number = value if field.type == "float64" else int(value)
            return struct.pack(">" + FORMATS[field.type], number)
        if field.type == "uuid":
            return bytes(value.bytes)
        if value is None:
            return self.size(None, field.type == "string")
        data = value.encode() if isinstance(value, str) else value
        return self.size(len(data), field.type == "string") + data

    def take(self, count: int) -> bytes:
        taken, self.data = self.data[:count], self.data[count:]
        assert len(taken) == count, f"{self.message.name} is too short"
        return bytes(taken)

    def take_varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    def take_size(self, short: bool = False) -> int:
        if self.flexible:
            return self.take_varint() - 1
        return int.from_bytes(self.take(2 if short else 4), "big", signed=True)

    def take_struct(self, struct_: Any) -> Values:
        fields = [field for field in struct_.fields if self.version in field.versions]
        values = {name_of(field): self.take_field(field) for field in fields if field.tag is None}
        for _ in range(self.take_varint() if self.flexible else 0):
            tag, size = self.take_varint(), self.take_varint()
            known = next((field for field in fields if field.tag == tag), None)
            if known is None:
                self.take(size)
            else:
                values[name_of(known)] = self.take_field(known)
        return values

    def take_field(self, field: Any) -> Any:
        if field.is_array:
            count = self.take_size()
            return None if count < 0 else [self.take_one(field) for _ in range(count)]
        if field.is_struct and field.nullable and self.version in field.nullable and self.take(1) == b"\xff":
            return None
        return self.take_one(field)

    def take_one(self, field: Any) -> Any:
        if field.is_struct:
            return self.take_struct(self.message.structs[field.type])
        if field.type in FORMATS:
            form = ">" + FORMATS[field.type]
            return struct.unpack(form, self.take(struct.calcsize(form)))[0]
        if field.type == "uuid":
            return uuid.UUID(bytes=self.take(16))
        size = self.take_size(field.type == "string")
        if size < 0:
            return None
        data = self.take(size)
        return data.decode() if field.type == "string" else data


def newest(api: str) -> int:
    """The newest version that Apache Kafka 4.4 serves by default."""
    served = APIS[api].kafka
    assert served is not None
    return int(served.high) - int(APIS[api].unstable)


def frame(api: str, version: int, values: Values, client_id: str = "test") -> bytes:
    """The request with its header, without its length."""
    codec = Codec(APIS[api].request, version)
    header = struct.pack(">hhih", APIS[api].key, version, 7, len(client_id.encode())) + client_id.encode()
    return header + (b"\0" if codec.flexible else b"") + codec.encode(values)


def parse(api: str, version: int, response: bytes) -> Values:
    codec = Codec(APIS[api].response, version)
    return codec.decode(memoryview(response)[5 if codec.flexible and api != "ApiVersions" else 4:])
