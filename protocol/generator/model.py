"""The model of the schemas: files contain messages, messages contain structs, structs contain fields."""

from dataclasses import dataclass, field
from typing import Optional

from versions import Versions

INTEGERS = {"int8": 1, "int16": 2, "uint16": 2, "int32": 4, "int64": 8}
SCALARS = {"bool": 1, **INTEGERS, "float64": 8, "uuid": 16}
PRIMITIVES = set(SCALARS) | {"string", "bytes", "records"}


@dataclass
class Field:
    name: str
    type: str  # a primitive type or a struct; with is_array, the type of the elements
    is_array: bool
    versions: Versions
    nullable: Versions | None = None
    default: str | None = None  # a literal or "null"; None: the zero value of the type
    ignorable: bool = False
    map_key: bool = False
    tag: int | None = None
    entity: str | None = None
    plain: bool = False  # never compact, even in flexible versions

    @property
    def is_own(self) -> bool:
        """Whether Barnabas has added this tagged field. Apache Kafka skips it."""
        return self.tag is not None and self.tag >= 10_000

    @property
    def is_struct(self) -> bool:
        return self.type not in PRIMITIVES

    @property
    def optional(self) -> bool:
        """Whether the C++ member is a std::optional."""
        return self.nullable is not None or (self.type == "records" and not self.is_array)


@dataclass
class Struct:
    name: str
    fields: list[Field] = field(default_factory=list)
    common: bool = False  # declared separately, because several fields use it
    versions: Versions | None = None  # of a common struct


@dataclass
class Message:
    kind: str  # request, response, header, data, metadata, coordinator-key, coordinator-value
    name: str
    versions: Versions
    flexible: Versions | None
    key: int | None  # the API key, or the type of a record
    body: Struct
    structs: dict[str, Struct] = field(default_factory=dict)  # in declaration order
    api: Optional["Api"] = None
    line: int = 0

    @property
    def first_flexible(self) -> int:
        clipped = self.flexible and self.flexible.clip(self.versions)
        return clipped.low if clipped else 32767


@dataclass
class Api:
    name: str
    key: int
    listeners: list[str]
    kafka: Versions | None  # the versions that Kafka 4.4 serves
    unstable: bool  # Kafka serves the last of them only with unstable.api.versions.enable
    request: Message = field(init=False)
    response: Message = field(init=False)


@dataclass
class SchemaFile:
    stem: str  # the file name without extension: produce for produce.schema
    comment: list[str]
    api: Api | None
    messages: list[Message]
