"""The checks in src/, with Kafka's own Java clients. A program is a class; a check is one of its methods."""
import contextlib
import itertools
import re

import pytest

from harness import jvm
from harness.layouts import TOPOLOGY_PLUGIN

SETTINGS = {
    **TOPOLOGY_PLUGIN,
    "group.initial.rebalance.delay.ms": 0,
    # The broker checks for timed-out transactions twice a second instead of every ten seconds.
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 500,
    # Members of the newer protocols learn of changes with their next heartbeat, so it comes sooner.
    "group.consumer.min.heartbeat.interval.ms": 300,
    "group.consumer.heartbeat.interval.ms": 300,
    "group.streams.initial.rebalance.delay.ms": 300,
    "group.streams.min.heartbeat.interval.ms": 300,
    "group.streams.heartbeat.interval.ms": 300,
    "group.share.min.heartbeat.interval.ms": 300,
    "group.share.heartbeat.interval.ms": 300,
    "group.share.min.record.lock.duration.ms": 1000,
    "group.share.record.lock.duration.ms": 2000,
}
SHARE_STATE_ON_ONE_NODE = {"share.coordinator.state.topic.replication.factor": 1,
                           "share.coordinator.state.topic.min.isr": 1}
# A program whose name starts with "old" has the client of the old transaction protocol.
PROGRAMS = {"transactions": "Transactions", "old-transactions": "Transactions",
            "administration": "Administration", "refusals": "Refusals", "groups": "Groups",
            "share-groups": "ShareGroups", "pipeline": "Pipeline", "streams": "StreamsChecks",
            "streams-groups": "StreamsGroups"}
KILLING = "Kill|twoInstancesShare"
INTERNAL = "stateTopicIsKafkas"
QUICK = "^(transactions|administration|refusals|groups-consumer)"
SLOW = "TimesOut|newInstanceAfterKill"
NO_ROUTING = "Wire.java sends all requests to one broker, without a login"


def checks(*programs, only="", without="$^"):
    """Parametrizes a test with the programs' checks. `only` and `without` are patterns of their names."""
    rows = []
    for program in programs:
        source = (jvm.HERE / f"java/src/{PROGRAMS[program]}.java").read_text()
        for check in sorted(re.findall(r"public static void (\w+)\(Clients clients\)", source)):
            quick = re.search(QUICK, f"{program}-{check}") and not re.search(SLOW, check)
            if re.search(only, check) and not re.search(without, check):
                rows.append(pytest.param(program, check, marks=[pytest.mark.quick] if quick else []))
    return pytest.mark.parametrize(("program", "check"), rows)


def pytest_generate_tests(metafunc):
    if metafunc.function is test_atomicity_with_kills and not metafunc.config.option.peer:
        metafunc.definition.add_marker(pytest.mark.not_on(kafka="can lose the markers of a transaction"))


class Checks(contextlib.ExitStack):
    """Runs checks against a service. The checks with the same client share a process."""

    def __init__(self, service):
        super().__init__()
        self.service = service
        self.processes = {}
        self.victims = itertools.cycle(service.brokers)

    def process(self, old):
        if old not in self.processes or self.processes[old].process.poll() is not None:
            seconds = max((broker.restart_seconds for broker in self.service.brokers), default=1)
            properties = [f"restart.seconds={seconds}", f"client.settings={self.service.client_file()}"]
            command = jvm.command("Checks", ",".join(self.service.addresses), old=old, properties=properties)
            self.processes[old] = self.enter_context(jvm.Program(command, self.service.folder / "client.log"))
        return self.processes[old]

    def run(self, program, check, note):
        java = self.process(program.startswith("old"))
        java.send(f"{PROGRAMS[program]} {check}")
        for line in java.lines():
            assert not line.startswith("FAILED"), f"{line}; see {java.log}"
            if line == "PASSED":
                return
            if line == "@restart":
                broker = next(self.victims)
                assert broker.runs(), f"the broker has ended by itself; see {broker.folder}"
                broker.kill()
                broker.start()
                java.send("done")
            else:
                note(line)
        pytest.fail(f"the program has ended with {java.stop()}; see {java.log}")


@pytest.fixture(scope="module")
def shared(service):
    with Checks(service) as made:
        yield made


@pytest.fixture
def own(layout, new_service):
    """With a service whose brokers are killed in turn."""
    more = SHARE_STATE_ON_ONE_NODE if layout.startswith("kafka") else {}
    with Checks(new_service(SETTINGS | more)) as made:
        yield made


@checks("transactions", "old-transactions", "administration", "streams-groups",
        without=f"{KILLING}|{INTERNAL}")
def test_api(shared, program, check, note):
    shared.run(program, check, note)


@pytest.mark.not_on(tenant="does not see internal topics")
@checks("administration", only=INTERNAL)
def test_internal_topic(shared, program, check, note):
    shared.run(program, check, note)


@pytest.mark.not_on(three=NO_ROUTING, separate=NO_ROUTING, proxy=NO_ROUTING, secured=NO_ROUTING)
@checks("refusals")
def test_requests(shared, program, check, note):
    shared.run(program, check, note)


@pytest.mark.not_on(against="kills brokers")
@checks("groups", "share-groups")
def test_members_with_kills(own, program, check, note):
    own.run(program, check, note)


@pytest.mark.not_on(against="kills brokers")
@checks("transactions", "old-transactions", "pipeline", "streams", "streams-groups", only=KILLING)
def test_atomicity_with_kills(own, program, check, note):
    own.run(program, check, note)
