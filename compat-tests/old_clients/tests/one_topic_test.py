"""Clients of every age write one topic. Each reads what it and the clients before it have written."""
import subprocess

import pytest

from old_clients.clients import CLIENTS, HOME, RECORDS

SETTINGS = {"group.initial.rebalance.delay.ms": 0}
QUICK = {"librdkafka-current", "librdkafka-0.9.0.1", "kafka-python-0.10", "confluent-kafka-0.11.4",
         "java-0.9.0.1"}


def pytest_generate_tests(metafunc):
    if not metafunc.config.option.peer:
        metafunc.definition.add_marker(pytest.mark.not_on(kafka="refuses most of them without a proxy"))


def test_install():
    assert (HOME / "stamp").exists()


@pytest.fixture(scope="module")
def written():
    """The records in each service's topic. None after a failure, because the next client would wait."""
    return {}


@pytest.mark.not_on(secured="the clients of 0.9 have no SASL/PLAIN")
@pytest.mark.parametrize("client", [
    pytest.param(client, id=f"{client.name}-{number}",
                 marks=[pytest.mark.quick] if client.name in QUICK else [])
    for number, client in enumerate(CLIENTS)])
def test_writes_and_reads(service, written, client, name):
    before, written[service.folder] = written.get(service.folder, []), None
    assert before is not None, "an earlier client has failed"
    records = [*before, *(f"read {name}-{codec} {i}" for codec in client.codecs for i in range(RECORDS))]
    done = subprocess.run([*client.command(), service.address, "records", name, str(len(records)),
                           *client.codecs], stdout=subprocess.PIPE, text=True, timeout=120, check=True)
    *read, last = done.stdout.splitlines()
    assert sorted(read) == sorted(records)
    assert last == f"committed {len(records)}"
    written[service.folder] = records
