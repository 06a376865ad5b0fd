"""Emits headers that visit the fields of records for protocol/json_fields.h."""

import re
from collections.abc import Iterator

from cpp import BANNER, condition, differs_from_default, nested_in_order, present, scope
from emit_lists import NOTE
from model import Field, Message, SchemaFile, Struct
from names import header_stem, snake

_KINDS = ("data", "metadata", "coordinator-key", "coordinator-value")
# The coordinators whose records have common types, and the schema files of their records.
_COORDINATORS = {"group": r".*_group_records", "transaction": "transaction_records",
                 "share": "share_state_records"}


def described(file: SchemaFile) -> list[Message]:
    return [message for message in file.messages if message.kind in _KINDS]


def json_name(name: str) -> str:
    return name[0].lower() + name[1:]


def conditions(message: Message, struct: Struct, field: Field) -> list[str]:
    """When the field is written: in its versions. Tagged fields only if they differ from the default."""
    name = snake(field.name)
    known = condition(field.versions, scope(message, struct))
    differs = re.sub(rf"\b{name}\b", f"self.{name}", differs_from_default(field))
    if field.is_struct:
        differs = differs.replace(f"{field.type}()", f"{message.name}::{field.type}()")
    return ([] if known == "true" else [known]) + ([] if field.tag is None else [differs])


def struct_lines(message: Message, struct: Struct) -> Iterator[str]:
    name = message.name if struct is message.body else f"{message.name}::{struct.name}"
    yield "template <>"
    yield f"struct JsonFields<{name}> {{"
    yield "  template <class Visit>"
    yield (f"  static void visit([[maybe_unused]] const {name}& self, "
           "[[maybe_unused]] std::int16_t wire_version,")
    yield "                    [[maybe_unused]] const Visit& visit) {"
    for field in present(message, struct):
        guard = " && ".join(conditions(message, struct, field))
        yield (f"    {f'if ({guard}) ' if guard else ''}"
               f'visit("{json_name(field.name)}", self.{snake(field.name)});')
    yield "  }"
    yield "};"
    yield ""


def header(file: SchemaFile) -> str:
    lines = [BANNER.format(stem=file.stem) + "#pragma once", "", '#include "protocol/json_fields.h"']
    lines += [f'#include "protocol/messages/{header_stem(message.name)}.h"' for message in described(file)]
    lines += ["", "namespace barnabas::protocol {", ""]
    for message in described(file):
        for struct in [*nested_in_order(message), message.body]:
            lines += struct_lines(message, struct)
    return "\n".join([*lines, "}  // namespace barnabas::protocol", ""])


def selection(name: str, comment: str, cases: dict[int, str]) -> Iterator[str]:
    yield f"// {comment} False if there is none."
    yield "template <class Visit>"
    yield f"bool {name}(std::int16_t type, const Visit& visit) {{"
    yield "  switch (type) {"
    for key, types in sorted(cases.items()):
        yield f"    case {key}:"
        yield f"      visit.template operator()<{types}>();"
        yield "      return true;"
    yield "    default:"
    yield "      return false;"
    yield "  }"
    yield "}"
    yield ""


def by_type(files: list[SchemaFile]) -> str:
    """Functions that select a record by its type."""
    stems = sorted(file.stem for file in files
                   if any(message.kind in _KINDS[1:] for message in file.messages))
    lines = [NOTE + "#pragma once", "", *(f'#include "protocol/json/{stem}.h"' for stem in stems), "",
             "namespace barnabas::protocol {", ""]
    metadata = {message.key or 0: message.name for file in files for message in file.messages
                if message.kind == "metadata"}
    lines += selection("with_metadata_record",
                       "Calls visit.operator()<Record>() for a record of the metadata log.", metadata)
    for coordinator, pattern in _COORDINATORS.items():
        names: dict[int, dict[str, str]] = {}
        for file in files:
            for message in file.messages if re.fullmatch(pattern, file.stem) else []:
                names.setdefault(message.key or 0, {})[message.kind] = message.name
        pairs = {key: f"{pair['coordinator-key']}, {pair['coordinator-value']}"
                 for key, pair in names.items()}
        lines += selection(f"with_{coordinator}_record",
                           "Calls visit.operator()<Key, Value>() for a record of the "
                           f"{coordinator} coordinator.", pairs)
    return "\n".join([*lines, "}  // namespace barnabas::protocol", ""])
