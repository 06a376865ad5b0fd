"""Moves a log directory from Apache Kafka to Barnabas and back; all readers must see the same on each broker.

The directory has open, committed and aborted transactions, compacted topics with tombstones, groups with
offsets, some of them committed in transactions, and groups of all kinds whose members stay connected while
the brokers change. On each broker a Java program records what all readers see (see src/Observer.java), lets
the groups continue, ends transactions that began on another broker, and begins new ones. The brokers are
stopped cleanly in one run and killed in another (--moves).
"""
import pytest

from harness import jvm
from harness.broker import Kafka, broker_kind
from harness.steps import Steps
from tools import dump_log
from tools.kafka_tools import Tools

SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "share.coordinator.state.topic.num.partitions": 3,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
}
ADVANCE = ("advance", "advance-share", "advance-streams")


class Journey:
    """One directory and its brokers. The Java program, with its open transactions, outlives the brokers."""

    def __init__(self, folder, killed, ours):
        self.folder = folder
        self.killed = killed
        self.kinds = iter((ours, Kafka, ours))
        self.broker = Kafka(folder, SETTINGS).start()
        self.program = jvm.Program(jvm.command("Volume", self.broker.address), folder / "volume.log")
        self.seen = []  # the result of each observation

    def observe(self):
        path = self.folder / f"seen-{len(self.seen)}-{self.broker.name}.txt"
        self.program.tell(f"observe {path}")
        self.seen.append(path.read_text().splitlines())
        return self.seen[-1]

    def arrive(self):
        """Starts the next broker; it must show the same as the previous one."""
        self.broker = next(self.kinds)(self.folder, SETTINGS, like=self.broker).start()
        before = self.seen[-1]
        assert self.observe() == before

    def leave(self):
        """After a clean stop, kafka-dump-log reads every file that Barnabas has left."""
        if self.killed:
            self.broker.kill()
            return
        assert self.broker.stop() in (0, 143)
        if isinstance(self.broker, Kafka):  # The tool refuses the untrimmed metadata indexes of 4.4.
            return
        tools = Tools(Kafka.home, "", self.folder / "tools")
        for _, check in dump_log.check_directory(tools, self.broker.data):
            check()


def tell(*lines):
    return lambda journey: [journey.program.tell(line) for line in lines]


def shows(values, hidden):
    """Checks what read_committed shows of the topic `mixed`."""
    def check(journey):
        shown = [line for line in journey.observe() if line.startswith("read_committed mixed-")]
        counts = {value: sum(f"={value}-" in line for line in shown) for value in (*values, *hidden)}
        assert counts == dict.fromkeys(values, 4) | dict.fromkeys(hidden, 0)
    return check


ARRIVE = {"every reader sees the same": Journey.arrive, **{order: tell(order) for order in ADVANCE}}
STOPS = {
    "1-kafka": {
        "filled": tell("fill", "open k1 kafka-one", "open k2 kafka-two", "open k3 kafka-three", "append one"),
        "groups of all protocols begin": tell("join", *ADVANCE),
        "open transactions are hidden": shows([], ["kafka-one", "kafka-two", "kafka-three"])},
    "2-barnabas": {
        **ARRIVE,
        "transactions of the broker before end": tell("commit k1", "abort k2"),
        "new transactions begin": tell("open b1 barnabas-one", "open b2 barnabas-two", "append two"),
        "their ends are seen": shows(["kafka-one"], ["kafka-two", "barnabas-one", "barnabas-two"])},
    "3-kafka": {
        **ARRIVE,
        "transactions of the brokers before end": tell("commit k3", "commit b1", "abort b2", "append three"),
        "their ends are seen":
            shows(["kafka-one", "kafka-three", "barnabas-one"], ["kafka-two", "barnabas-two"])},
    "4-barnabas": {**ARRIVE, "every record was accepted once": tell("finish-share")},
}
STEPS = {f"{stop} {what}": action for stop, actions in STOPS.items()
         for what, action in {**actions, "ends": Journey.leave}.items()}
QUICK = "2-barnabas every reader sees the same"


def pytest_generate_tests(metafunc):
    metafunc.parametrize("move", scope="module", argvalues=[
        pytest.param(move, marks=pytest.mark.xdist_group(move))
        for move in (["killed"] if metafunc.config.option.quick_part else
                     metafunc.config.option.moves.split(","))])


@pytest.fixture(scope="module")
def steps(move, options, tmp_path_factory):
    journey = Journey(tmp_path_factory.mktemp(move), move == "killed", broker_kind(options.kafka_only))
    yield Steps(journey, STEPS)
    journey.program.stop()
    journey.broker.stop()


@pytest.mark.parametrize("step", [pytest.param(step, marks=[pytest.mark.quick] * (step == QUICK))
                                  for step in STEPS])
def test_step(steps, step):
    steps.run_to(step)
