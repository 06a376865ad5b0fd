"""Emits the constant tables of protocol/fields.h, for the APIs that brokers serve."""

from collections.abc import Iterator

from cpp import nested_in_order, present
from emit_lists import NOTE
from model import Api, Message, SchemaFile, Struct
from names import constant, snake

_ENTITIES = {"topicName": "kTopic", "groupId": "kGroup", "transactionalId": "kTransactionalId",
             "producerId": "kProducerId", "brokerId": "kBroker"}


def served_api(file: SchemaFile) -> Api | None:
    return file.api if file.api and "broker" in file.api.listeners else None


def struct_lines(message: Message, struct: Struct) -> Iterator[str]:
    fields = present(message, struct)
    name = message.name if struct is message.body else f"{message.name}::{struct.name}"
    yield "template <>"
    yield f"struct Described<{name}> {{"
    yield f"  using T = {name};"
    if fields:
        yield "  static constexpr Shape::Member kMembers[] = {"
        for field in fields:
            member, entity = snake(field.name), f", Entity::{_ENTITIES[field.entity]}" if field.entity else ""
            yield (f'      {{"{member}", &Described<decltype(T::{member})>::kShape, offsetof(T, {member}), '
                   f"{field.versions.low}, {field.versions.high}{entity}}},")
        yield "  };"
    yield f"  static constexpr Shape kShape = struct_shape<T>({'kMembers' if fields else '{}'});"
    yield "};"
    yield ""


def tables(file: SchemaFile) -> str:
    """Text to append to the codec of the file, with which the tables share their templates."""
    api = served_api(file)
    if api is None:
        return ""
    lines = ["", '#include "protocol/wire/shapes.h"', "",
             "// The offsets are valid, because no message has a base class.",
             '#pragma GCC diagnostic ignored "-Winvalid-offsetof"', "", "namespace barnabas::protocol {", ""]
    for message in (api.request, api.response):
        for struct in [*nested_in_order(message), message.body]:
            lines += struct_lines(message, struct)
    shapes = f"kMessageShape<{api.request.name}>, kMessageShape<{api.response.name}>"
    return "\n".join([*lines, f"extern constexpr ApiShapes {constant(api.name)}Shapes{{{shapes}}};",
                      "", "}  // namespace barnabas::protocol", ""])


def by_api(files: list[SchemaFile]) -> str:
    """The function that finds the tables of an API by its key."""
    names = [constant(api.name) for file in files if (api := served_api(file))]
    return "\n".join([
        NOTE + '#include "protocol/fields.h"', "", "namespace barnabas::protocol {", "",
        *(f"extern const ApiShapes {name}Shapes;" for name in names), "",
        "const ApiShapes* shapes_of(ApiKey key) {", "  switch (key) {",
        *(f"    case ApiKey::{name}: return &{name}Shapes;" for name in names),
        "    default: return nullptr;", "  }", "}", "", "}  // namespace barnabas::protocol", ""])
