"""Confluent's serializers and our console tools read each other's records."""
import json

import pytest

from harness.broker import run
from harness.rest import call
from registry.stage import HOME, PEERS, Registry, framed, install, read, register, write

PROGRAMS = {"python": [HOME / "python/bin/python", PEERS / "orders.py"],
            "node": ["env", f"NODE_PATH={HOME}/node_modules", "node", PEERS / "orders.cjs"],
            "go": [HOME / "orders"]}
TOOLS = {"avro": "avro", "json": "json-schema", "protobuf": "protobuf"}


@pytest.fixture(scope="module")
def url(service):
    with Registry(service.folder / "registry", service) as registry:
        yield registry.url
    assert registry.process.returncode == 0


def exchange(language, url, prefix, lines):
    """Returns the program's own records, and the names that it has read."""
    install(language)
    printed = run(*PROGRAMS[language], url, prefix, PEERS / "orders.json",
                  stdin="".join(f"{line}\n" for line in lines)).splitlines()
    return printed[:3], printed[3:]


def consume(service, url, kind, topic, *properties):
    options = [word for one in (f"schema.registry.url={url}", *properties) for word in ("--property", one)]
    return service.tool(f"{TOOLS[kind]}-console-consumer", "--topic", topic, "--from-beginning",
                        "--max-messages", 1,
                        *options)


def produce(service, url, kind, topic, line, *properties):
    options = [word for one in (f"schema.registry.url={url}", *properties) for word in ("--property", one)]
    service.tool(f"{TOOLS[kind]}-console-producer", "--topic", topic, "--sync", *options, stdin=line + "\n")


@pytest.mark.parametrize("language", [pytest.param("python", marks=pytest.mark.quick), "node", "go"])
def test_serializer_and_console_tools_agree(service, url, name, language):
    ours = []
    for line in exchange(language, url, name, [])[0]:
        kind, digits = line.split()
        topic = f"{name}-{kind}"
        assert call("GET", f"{url}/subjects/{topic}-value/versions/1")["references"]
        write(service, topic, [(None, bytes.fromhex(digits))])
        assert json.loads(consume(service, url, kind, topic)) == {"id": "1", "customer": {"name": language}}
        produce(service, url, kind, topic, '{"id": "2", "customer": {"name": "tool"}}',
                "value.schema.full.name=shop.Order")
        ours.append(f"{kind} {read(service, topic)[1][1].hex()}")
    assert exchange(language, url, name, ours)[1] == ["tool"] * 3
    for kind in TOOLS:
        assert call("GET", f"{url}/subjects/{name}-{kind}-value/versions") == [1]


def test_languages_read_each_other(url, name):
    lines = [line for language in PROGRAMS for line in exchange(language, url, name, [])[0]]
    for language in PROGRAMS:
        assert exchange(language, url, name, lines)[1] == [one for one in PROGRAMS for _ in TOOLS]


@pytest.mark.quick
def test_console_tools_take_schemas_keys_and_references(service, url, name):
    register(url, f"{name}-color", {"type": "enum", "name": "Color", "symbols": ["RED"]})
    references = json.dumps([{"name": "Color", "subject": f"{name}-color", "version": 1}])
    produce(service, url, "avro", name, '7:{"Color": "RED"}', "parse.key=true", "key.separator=:",
            'key.schema="int"', 'value.schema=["null", "Color"]', f"value.refs={references}")
    key, value = (call("GET", f"{url}/subjects/{name}-{part}/versions/1")["id"] for part in ("key", "value"))
    assert read(service, name) == [(framed(key, b"\x0e"), framed(value, b"\2\0"))]
    assert consume(service, url, "avro", name, "print.key=true", "print.schema.ids=true") == (
        f'7\t{key}\t{{"Color":"RED"}}\t{value}\n')
    with pytest.raises(AssertionError, match="'BLUE' is no symbol of 'Color'"):
        produce(service, url, "avro", name, '{"Color": "BLUE"}')
