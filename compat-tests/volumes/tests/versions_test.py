"""Moves log directories of older versions of Apache Kafka to Barnabas and back. Words name the versions.

Each version of Kafka writes topics, records, configurations and offsets of a group. Barnabas must show the
same and continue, and so must Kafka afterwards. Barnabas is killed once and stopped once.
"""
import contextlib
import subprocess
from functools import partial

import pytest

from harness.broker import PROGRAM, Broker, Kafka, install_kafka
from harness.steps import Steps
from harness.waiting import wait

VERSIONS = ("3.3.2", "3.5.2", "3.7.2", "3.9.1", "4.2.0", "4.3.1")
SETTINGS = {"offsets.topic.num.partitions": 2}
# What a broker shows. Leader epochs rise with each start, and each version has defaults of its own.
VIEWS = (
    "topics --list",
    "get-offsets",
    "configs --describe --entity-type topics",
    "console-consumer --topic orders --from-beginning --timeout-ms 1500 --property print.key=true",
    "console-consumer --topic states --from-beginning --timeout-ms 1500 --property print.key=true",
)


class Journey:
    """One directory, with a version of Kafka and Barnabas in turn."""

    def __init__(self, version, folder):
        self.kafka = type("OldKafka", (Kafka,), {"home": install_kafka(version)})
        self.broker = self.kafka(folder, SETTINGS)
        self.known = []  # what the last broker has shown

    def view(self):
        """Of the group, only the offsets: its members and lags depend on the moment."""
        tool = self.broker.tool
        group = tool("consumer-groups --describe --group readers").splitlines()
        return [*(f"{view}: {line}" for view in VIEWS for line in sorted(tool(view).splitlines())),
                *(" ".join(line.split()[:4]) for line in sorted(group))]

    def begin(self):
        tool = self.broker.start().tool
        tool("topics --create --topic orders --partitions 3 --config max.message.bytes=2000000")
        tool("topics --create --topic states --partitions 1 --config cleanup.policy=compact")

    def arrive(self):
        """Starts the next broker; it must show what the one before has shown."""
        kind = Broker if isinstance(self.broker, Kafka) else self.kafka
        self.broker = kind(self.broker.folder, SETTINGS, like=self.broker).start()
        views = []
        with contextlib.suppress(AssertionError):  # Kafka 3.3 needs 20 s until it leads its partitions
            wait("the same", lambda: views.append(self.view()) or views[-1] == self.known, pause=0.5)
        assert (views[-1] if views else self.view()) == self.known

    def write(self, mark):
        tool = self.broker.tool
        pairs = "".join(f"key-{number}:{mark}-{number}\n" for number in range(50))
        for topic in ("orders", "states"):
            tool(f"console-producer --topic {topic} --property parse.key=true --property key.separator=:",
                 pairs)
        tool("consumer-groups --reset-offsets --execute --group readers --topic orders --to-latest")
        tool(f"topics --create --topic by-{mark} --partitions 2 --config retention.ms=7200000")
        if not isinstance(self.broker, Kafka):  # Kafka must accept the balancer's notes in the metadata log.
            subprocess.run([PROGRAM, "nodes", "rebalance", "-b", self.broker.address], check=True, timeout=60)
        self.known = self.view()
        assert f"by-{mark}" in "".join(self.known)

    def stop(self):
        assert self.broker.stop() in (0, 143)

    def kill(self):
        self.broker.kill()


STEPS = {f"{stop} {what}": action
         for stop in ("1-kafka", "2-barnabas", "3-kafka", "4-barnabas", "5-kafka")
         for what, action in (
             ("begins", Journey.begin) if stop == "1-kafka" else ("shows the same", Journey.arrive),
             ("continues", partial(Journey.write, mark=stop)),
             ("is killed", Journey.kill) if stop == "2-barnabas" else ("stops", Journey.stop))}
QUICK = "2-barnabas shows the same"


def pytest_generate_tests(metafunc):
    given = metafunc.config.option
    metafunc.parametrize("version", scope="module", argvalues=[
        pytest.param(version, marks=pytest.mark.xdist_group(version))
        for version in given.word or (["3.9.1", "4.3.1"] if given.quick_part else VERSIONS)])


@pytest.fixture(scope="module")
def steps(version, tmp_path_factory):
    journey = Journey(version, tmp_path_factory.mktemp(f"{version}-"))
    yield Steps(journey, STEPS)
    if journey.broker.runs():
        journey.broker.stop()


@pytest.mark.reads_words
@pytest.mark.parametrize("step", [pytest.param(step, marks=[pytest.mark.quick] * (step == QUICK))
                                  for step in STEPS])
def test_step(steps, step):
    steps.run_to(step)
