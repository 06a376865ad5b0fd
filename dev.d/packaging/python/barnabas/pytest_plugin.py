"""The fixture `kafka`."""
from collections.abc import Iterator

import pytest

from barnabas.kafka import Kafka


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "kafka(nodes=1, settings={}, seed=None): options of the fixture kafka")


@pytest.fixture(scope="session")
def running_kafkas() -> Iterator[dict[str, Kafka]]:
    """The brokers that the fixture `kafka` has started, by their options."""
    running: dict[str, Kafka] = {}
    yield running
    for one in running.values():
        one.close()


@pytest.fixture
def kafka(request: pytest.FixtureRequest, running_kafkas: dict[str, Kafka]) -> Iterator[Kafka]:
    """Brokers in their empty or seeded state. Tests with the same options share a process."""
    mark = request.node.get_closest_marker("kafka")
    arguments, options = (mark.args, mark.kwargs) if mark else ((), {})
    key = repr((arguments, sorted(options.items())))
    if key in running_kafkas:
        running_kafkas[key].reset()
    else:
        running_kafkas[key] = Kafka(*arguments, **options)
    brokers = running_kafkas[key]
    start = brokers.log_size()
    yield brokers
    request.node.add_report_section("teardown", "barnabas", brokers.log(start))
