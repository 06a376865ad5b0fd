"""Members of the classic protocol are replaced one by one by members of the consumer protocol, and back.

Meanwhile records are written, and brokers are killed. Every record must be read. No partition may be read
again from before the offset that was committed when it was assigned.
"""
import pytest

from harness.waiting import wait
from migration.group import PATIENCE_SECONDS, Group, Source, wait_for, wrong_reads

SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    # Members of the consumer protocol learn of changes with their next heartbeat, so it comes sooner.
    "group.consumer.min.heartbeat.interval.ms": 500,
    "group.consumer.heartbeat.interval.ms": 500,
}


def pytest_generate_tests(metafunc):
    first, *others = metafunc.config.option.assignors.split(",")
    metafunc.parametrize("assignor", [pytest.param(first, marks=pytest.mark.quick), *others])


def replace(group, client, before, after):
    group.add(client, after)
    group.settle(f"after {client} of the {after} protocol has joined")
    group.remove(client, before)
    group.settle(f"after {client} of the {before} protocol has left")


def kill_coordinator(group, when):
    found = group.ask(lambda admin: admin.describe_consumer_groups([group.name])[group.name])
    broker = group.service.brokers[found.coordinator.id - 1]
    broker.kill()
    broker.start()
    group.settle(f"after kill -9 {when}")


@pytest.mark.not_on(against="kills brokers")
def test_a_group_changes_its_protocol_and_back(new_service, assignor, stack, note):
    group = Group(new_service(SETTINGS), assignor)
    stack.callback(group.close)
    for client in ("librdkafka", "franz-go", "java"):
        group.add(client, "classic")
    source = Source(group)
    stack.callback(source.stop)
    group.settle("at first")
    replace(group, "java", "classic", "consumer")
    kill_coordinator(group, "while two are classic")
    replace(group, "librdkafka", "classic", "consumer")
    replace(group, "franz-go", "classic", "consumer")
    replace(group, "franz-go", "consumer", "classic")
    kill_coordinator(group, "while one is classic")
    replace(group, "librdkafka", "consumer", "classic")
    replace(group, "java", "consumer", "classic")

    written = source.stop()
    wait(f"{written} records are read", lambda: len(group.values) >= written, PATIENCE_SECONDS)
    wait_for("all is committed", group.committed, dict(enumerate(source.ends)))
    for member in list(group.members):
        group.remove(*member)
    wrong, repeated = wrong_reads(group.events)
    assert not wrong
    refused = sum(what == "refused" for _, _, what, _ in group.events)
    note(f"{written} records, {repeated} of them read again, {refused} commits refused")
