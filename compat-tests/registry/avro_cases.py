"""Generates Avro schemas, and changes of them."""
import copy
import random
from collections.abc import Iterator
from typing import Any

PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
VALUES: list[Any] = [None, True, 0, -7, 2 ** 40, 1.5, 1e-5, 12345678.0, "", "A", "é\n\x1f\"", [], [1], {},
                     {"a": 1}]
SPACES = ["", "a", "a.b"]


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.names: list[str] = []
        self.unfinished: list[str] = []
        self.count = 0

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def decorated(self, members: dict[str, Any]) -> dict[str, Any]:
        """With members that do not change the data, and in any order."""
        if self.chance(0.2):
            members["doc"] = self.random.choice(["d", "é\t/"])
        for key in ("z", "logicalType", "b"):
            if self.chance(0.08):
                members[key] = "own" if key == "logicalType" else self.random.choice(VALUES)
        return dict(self.random.sample(list(members.items()), len(members)))

    def named(self, kind: str, space: str) -> tuple[dict[str, Any], str]:
        """The start of a named type, and its namespace."""
        self.count += 1
        members: dict[str, Any] = {"type": kind, "name": f"T{self.count}"}
        if self.chance(0.3):
            space = members["namespace"] = self.random.choice(SPACES)
        elif self.chance(0.2):
            space = self.random.choice(SPACES[1:])
            members["name"] = f"{space}.T{self.count}"
        if self.chance(0.2):
            members["aliases"] = [self.random.choice(["", "a."]) + f"Old{self.count}"]
        self.names.append(f"{space}.T{self.count}".lstrip("."))
        return members, space

    def field(self, name: str, space: str, depth: int) -> dict[str, Any]:
        members = {"name": name, "type": self.type(space, depth)}
        if self.chance(0.3):
            fitting = {"null": None, "boolean": False, "int": 1, "long": 2 ** 40, "float": 1.50, "double": 3,
                       "bytes": "\xff", "string": "s"}
            first = members["type"][0] if isinstance(members["type"], list) else members["type"]
            if isinstance(first, str) and first in fitting:
                members["default"] = fitting[first]
            elif self.chance(0.2):
                members["default"] = self.random.choice(VALUES)
        if self.chance(0.1):
            members["order"] = self.random.choice(["ascending", "descending", "ignore"])
        return self.decorated(members)

    def type(self, space: str = "", depth: int = 0, in_union: bool = False) -> Any:
        kinds = ["record"] * (8 if depth == 0 else 2) + ["array", "map"] + ([] if in_union else ["union"] * 2)
        kind = self.random.choice(["primitive"] * 4 + ["enum", "fixed"] + (kinds if depth < 3 else []))
        if kind == "primitive":
            name = self.random.choice(PRIMITIVES)
            return self.decorated({"type": name}) if self.chance(0.2) else name
        if kind == "union":
            # From a namespace, Java 1.12 finds a type without one only if it is finished.
            names = [name for name in self.names if not space or "." in name or name not in self.unfinished]
            earlier = [self.random.choice(names)] if names and self.chance(0.4) else []
            others = [self.type(space, depth + 1, True) for _ in range(self.random.randint(0, 2))]
            return ["null", *earlier, *(one for one in others if one != "null")]
        if kind in ("array", "map"):
            items = self.type(space, depth + 1)
            return self.decorated({"type": kind, "items" if kind == "array" else "values": items})
        members, space = self.named(kind, space)
        if kind == "record":
            self.unfinished.append(self.names[-1])
            members["fields"] = [self.field(f"f{at}", space, depth + 1)
                                 for at in range(self.random.randint(0, 4))]
            self.unfinished.pop()
        elif kind == "enum":
            members["symbols"] = self.random.sample("ABCD", self.random.randint(1, 3))
            if self.chance(0.3):
                members["default"] = members["symbols"][0]
        else:
            members["size"] = self.random.randint(0, 3)
        return self.decorated(members)

    def changed(self, schema: Any) -> Any:
        """A copy with one or two changes, which may be incompatible or invalid."""
        holder = {"type": "array", "items": copy.deepcopy(schema)}
        for _ in range(self.random.randint(1, 2)):
            owner, key = self.random.choice(list(places(holder)))
            self.change(owner, key)
        return holder["items"]

    def change(self, owner: Any, key: str | int) -> None:
        old = owner[key]
        kind = old["type"] if isinstance(old, dict) else ""
        if kind in ("record", "enum", "fixed") and self.chance(0.2):
            old["aliases"] = [old["name"]] if self.chance(0.6) else []
            old["name"] += "x"
        elif kind == "record" and old["fields"] and self.chance(0.5):
            field = old["fields"].pop(self.random.randrange(len(old["fields"])))
            if self.chance(0.5):
                old["fields"].append(field | {"name": field["name"] + "x", "aliases": [field["name"]]})
        elif kind == "record":
            old["fields"].append(self.field("new", "", 3))
        elif kind == "enum":
            old["symbols"] = self.random.sample("ABCD", self.random.randint(1, 4))
        elif kind == "fixed":
            old["size"] += 1
        elif isinstance(old, list):
            owner[key] = self.random.choice([old[1:] or old, [*old, "double"], old[-1]])
        else:
            owner[key] = self.random.choice([*PRIMITIVES, ["null", old], [old, "long"], old])


def places(schema: Any) -> Iterator[tuple[Any, str | int]]:
    """Where the types within a type are."""
    found: list[tuple[Any, str | int]] = []
    if isinstance(schema, list):
        found = [(schema, at) for at in range(len(schema))]
    elif isinstance(schema, dict):
        found = [(schema, key) for key in ("items", "values") if key in schema]
        found += [(field, "type") for field in schema.get("fields", [])]
    for owner, key in found:
        yield owner, key
        yield from places(owner[key])
