"""Runs a user's tests with the sources of the Python package."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from harness.broker import PROGRAM, ROOT

# Passes with the program and with the image.
RECORDS = """
import json, urllib.request
import barnabas, pytest
from confluent_kafka import Producer

@pytest.mark.kafka(nodes=2, registry=True, seed="seed.json")
@pytest.mark.parametrize("field", ["id", "after_a_reset"])
def test_records(kafka, field):
    kafka.move_leader("seeded", 0, 2)
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("seeded", "b")
    assert producer.flush(30) == 0
    unfinished = Producer({"bootstrap.servers": kafka.bootstrap_servers, "transactional.id": field})
    unfinished.init_transactions(30)
    unfinished.begin_transaction()
    unfinished.produce("seeded", "c")
    assert unfinished.flush(30) == 0
    assert [one.value for one in kafka.records("seeded", value="text")] == ["a", "b"]

    kafka.create_topic("raw", 2)
    assert kafka.records("raw") == []
    assert kafka.produce("raw", None, "k", partition=1, headers={"a": b"\\xff", "b": None}) == (1, 0)
    large = [bytes([number]) * 600_000 for number in (253, 254, 255)]
    for value in ({"a": 1}, "", *large):
        kafka.produce("raw", value, partition=0)
    records = kafka.records("raw")
    assert [one.value for one in records] == [b'{"a":1}', b"", *large, None]
    assert (records[-1].key, records[-1].headers) == (b"k", [("a", b"\\xff"), ("b", None)])
    with pytest.raises(ValueError, match="offset 1 of partition 0"):
        kafka.records("raw", value="json")

    kafka.create_topic("typed")
    schema = {"type": "record", "name": "R", "fields": [{"name": field, "type": ["null", "int"]}]}
    assert kafka.register_schema("typed-value", schema) == 1
    assert json.load(urllib.request.urlopen(kafka.schema_registry + "/subjects")) == ["typed-value"]
    kafka.produce("typed", {field: 7}, subject="typed-value")
    assert kafka.records("typed")[0].value == bytes([0, 0, 0, 0, 1, 2, 14])
    assert kafka.records("typed", value="plain")[0].value == {field: 7}
    for refused in (lambda: kafka.produce("typed", {field: "x"}, subject="typed-value"),
                    lambda: kafka.register_schema("typed-value", '"int"'), lambda: kafka.produce("none", "")):
        with pytest.raises(barnabas.KafkaError):
            refused()
"""


def example(name: str, page: str) -> str:
    """The block of the page whose first line names this file."""
    return str(re.findall(rf"```\w+\n((?:#|//) {name}\n.*?)```", (ROOT / page).read_text(), re.DOTALL)[0])


def pytest_output(folder: Path, tests: str, image: str = "") -> str:
    """With an image, the package has no program."""
    shutil.copytree(ROOT / "kits/python/barnabas", folder / "barnabas")
    if not image:
        (folder / "barnabas/bin").mkdir()
        (folder / "barnabas/bin/barnabas").symlink_to(PROGRAM.resolve())
    (folder / "test_user.py").write_text(tests)
    (folder / "seed.json").write_text('{"topics": {"seeded": {"records": ["a"]}}}')
    (folder / "pytest.ini").touch()
    return subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "barnabas.pytest_plugin"], cwd=folder,
                          env={**os.environ, "BARNABAS_IMAGE": image}, stdout=subprocess.PIPE, text=True,
                          timeout=300, check=False).stdout
