"""The fixtures `kafka`, `module_kafka` and `session_kafka`."""
from collections.abc import Generator, Iterator
from typing import Any

import pytest

from barnabas.kafka import Kafka


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "kafka(nodes=1, settings={}, seed=None, registry=False, image=None): "
                                       "options of the fixture kafka")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any]:
    """Adds to a failure what the clients have done since the test's setup began."""
    report = (yield).get_result()
    began = vars(item).setdefault("barnabas_began", call.start)
    if not report.failed:
        return
    fixtures = getattr(item, "funcargs", None) or {}
    running = {one: name for name, one in fixtures.items() if isinstance(one, Kafka) and not one.closed}
    for brokers, name in running.items():
        try:
            text = brokers.timeline_text(began)
        except Exception as error:  # noqa: BLE001 (the test may have patched sockets; pytest would abort)
            text = f"The timeline is not available: {error}"
        report.sections.append((f"Clients of {name}", text))


@pytest.fixture(scope="session")
def running_kafkas() -> Iterator[dict[str, Kafka]]:
    """The brokers that the fixtures have started, by their options."""
    running: dict[str, Kafka] = {}
    yield running
    for one in running.values():
        one.close()


def clean_kafka(request: pytest.FixtureRequest, running: dict[str, Kafka]) -> Kafka:
    """Fixtures with the same scope and options share a process."""
    mark = request.node.get_closest_marker("kafka")
    arguments, options = (mark.args, mark.kwargs) if mark else ((), {})
    key = repr((request.scope, arguments, sorted(options.items())))
    if key in running and not running[key].closed:
        running[key].reset()
    else:
        running[key] = Kafka(*arguments, **options)
    return running[key]


@pytest.fixture
def kafka(request: pytest.FixtureRequest, running_kafkas: dict[str, Kafka]) -> Iterator[Kafka]:
    """Brokers in their empty or seeded state."""
    brokers = clean_kafka(request, running_kafkas)
    start = brokers.log_size()
    yield brokers
    request.node.add_report_section("teardown", "barnabas", brokers.log(start))


@pytest.fixture(scope="module")
def module_kafka(request: pytest.FixtureRequest, running_kafkas: dict[str, Kafka]) -> Kafka:
    """Brokers that are reset once for a module. Their options are those of the module's `pytestmark`."""
    return clean_kafka(request, running_kafkas)


@pytest.fixture(scope="session")
def session_kafka(request: pytest.FixtureRequest, running_kafkas: dict[str, Kafka]) -> Kafka:
    """One broker that is never reset."""
    return clean_kafka(request, running_kafkas)
