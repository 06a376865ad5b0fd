"""Which messages Kafka's classes are asked for: plan.py [--all] JAR...

A line per message and version, as RandomMessages.java reads them. Each jar gives the versions that its own
definitions call valid and finished; with --all those that it hides as unfinished, too.
"""

import pathlib
import sys
import zipfile
from collections.abc import Iterator

import kafka_json
from model import Message
from versions import Versions, contains

# What 3.9 called by another name, with the same key and bytes.
RENAMED = {"ListClientMetricsResources": "ListConfigResources"}


def present_name(name: str) -> str:
    for before, now in RENAMED.items():
        name = name.replace(before, now)
    return name


def class_names(jar: pathlib.Path) -> dict[str, str]:
    with zipfile.ZipFile(jar) as archive:
        names = [name[:-len(".class")] for name in archive.namelist()
                 if name.endswith(".class") and "$" not in name]
    # The generated ones win over others of the same name.
    generated = ("/message/", "/generated/", "/metadata/")
    ranked = sorted(names, key=lambda name: any(folder in name for folder in generated))
    return {name.rsplit("/", 1)[-1]: name.replace("/", ".") for name in ranked}


def records_nullable(made: Message, version: int) -> bool:
    fields = [field for struct in [made.body, *made.structs.values()] for field in struct.fields
              if field.type == "records"]
    return all(contains(field.nullable, version) for field in fields)


def lines(jar: pathlib.Path) -> Iterator[str]:
    kind = next(name for name in kafka_json.JARS if jar.name.startswith(name + "-"))
    classes, sources = class_names(jar), kafka_json.definitions(jar, kafka_json.JARS[kind])
    for stem, source in sorted(sources.items()):
        if source["validVersions"] == "none" or stem in kafka_json.NOT_MESSAGES:
            continue
        versions = (Versions.parse(source["validVersions"]) if "--all" in sys.argv
                    else kafka_json.stable_versions(sources, stem))
        if versions is None:
            continue
        made = kafka_json.message(source)
        suffix = "Data" if made.kind in ("request", "response", "header") else ""
        for version in range(versions.low, versions.high + 1):
            nullable = int(records_nullable(made, version))
            yield f"{classes[made.name + suffix]} {present_name(made.name)} {version} {nullable}"


for argument in sys.argv[1:]:
    if argument != "--all":
        print("\n".join(lines(pathlib.Path(argument))))
