"""Our tools do what Kafka's do, in the cases of the files *_cases.py.

Both call the same single node: Barnabas, or Apache Kafka with --peer. Kafka's tools take one to two seconds
each; --reuse takes their output from an earlier run where there is one.
"""
import dataclasses
import hashlib
import importlib
import json
import os
import statistics
import subprocess
import timeit

import pytest

from harness import calls
from harness.broker import ROOT, Broker, Kafka, broker_kind, write_properties
from harness.layouts import AUTHORIZER
from harness.waiting import throughout, wait
from tools.compare_tools import Output, Runner, lines_of, message_of
from tools.kafka_tools import archive_classes

SETTINGS = {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true", "super.users": "User:ANONYMOUS",
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1}
QUICK = {"topics --describe --topic orders", "topics --foo", "consumer-groups --describe --group workers",
         "configs --describe --topic orders", "topics --create --topic {t} --replica-assignment 1,1,1",
         "console-producer --topic {t} --sync --compression-codec lz4"}


def cases(phase, first):
    files = sorted((ROOT / "compat-tests/tools").glob("*_cases.py"))
    found = [case for file in files for case in getattr(importlib.import_module(f"tools.{file.stem}"), phase)]
    return [pytest.param(number, case, id=f"{number} {case.call}",
                         marks=[pytest.mark.quick] if case.call in QUICK else [])
            for number, case in enumerate(found, first)]


@pytest.fixture(scope="module")
def runner(options, tmp_path_factory):
    """With the topics and groups that the reading cases use."""
    os.environ.pop("BARNABAS_TOOLS_BOOTSTRAP", None)
    folder = tmp_path_factory.mktemp("native")
    with broker_kind(options.peer)(folder / "broker", SETTINGS, binary=options.binary) as broker:
        made = Runner(broker, folder)
        made.native("topics --create --topic orders --partitions 3 --config retention.ms=86400000")
        made.native("topics --create --topic events.v1 --partitions 1")
        for key in "fgfac":  # three records for partition 0, two for 1, each in a batch of its own
            made.native("console-producer --topic orders --property parse.key=true", f"{key}\tx\n")
        made.native("consumer-groups --reset-offsets --execute --group readers --topic orders --to-offset 1")
        made.names["orders_id"] = made.native("topics --describe --topic orders").split("TopicId: ")[1][:22]
        archive_classes(broker.address, write_properties(folder / "empty.properties", {}))
        with subprocess.Popen([Kafka.home / "bin/kafka-console-consumer.sh", "--bootstrap-server",
                               broker.address, "--topic", "orders", "--group", "workers", "--from-beginning"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as member:
            try:
                wait("it commits", lambda: calls.committed(broker.address, "workers", "orders") == 3, 90)
                yield made
            finally:
                member.terminate()


def kafkas_output(runner, number, case, reuse):
    key = hashlib.sha256(f"{number} {case}".encode()).hexdigest()[:20]
    file = ROOT / f"build/compat/tools-output-{runner.broker.name}/{key}.json"
    if not (reuse and file.exists()):
        file.parent.mkdir(exist_ok=True)
        file.write_text(json.dumps(dataclasses.astuple(runner.observe(case, number, native=False))))
    return Output(*json.loads(file.read_text()))


@pytest.mark.parametrize(("number", "case"), [*cases("READING", 0), *cases("WRITING", 500)])
def test_call(runner, options, number, case):
    kafka = kafkas_output(runner, number, case, options.reuse)
    ours = runner.observe(case, number, native=True)
    assert ours.code == kafka.code, f"{ours}\n{kafka}"
    if "--help" not in case.call and " " in case.call:  # help is in our own words
        assert lines_of(ours.stdout) == lines_of(kafka.stdout)
        assert message_of(ours.stderr) == message_of(kafka.stderr)
        assert lines_of(ours.state) == lines_of(kafka.state)


@pytest.mark.quick
def test_removed_options(runner, tmp_path, note):
    """--zookeeper stands for the broker in the environment, and a link's name chooses the tool."""
    link = tmp_path / "kafka-topics.sh"
    link.symlink_to(runner.broker.binary.resolve())
    done = subprocess.run([link, "--zookeeper", "zookeeper:2181", "--list"], check=True, capture_output=True,
                          text=True, env={**os.environ, "BARNABAS_TOOLS_BOOTSTRAP": runner.broker.address})
    assert "orders\n" in done.stdout
    assert done.stderr.count("\n") == 1
    seconds = statistics.median(timeit.repeat(lambda: runner.native("topics --list"), number=1, repeat=11))
    note(f"time of a call of our tools: median {seconds * 1000:.0f} ms")


@pytest.mark.quick
def test_a_tool_waits_for_its_broker(options, tmp_path, stack):
    late = Broker(tmp_path, binary=options.binary)
    tool = stack.enter_context(
        subprocess.Popen([late.binary, "topics", "--list", "--bootstrap-server", late.address]))
    stack.callback(tool.kill)
    throughout("the tool waits", lambda: tool.poll() is None, 1)
    with late:
        assert tool.wait(timeout=20) == 0
