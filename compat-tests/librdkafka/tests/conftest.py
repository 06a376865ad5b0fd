"""Brokers for librdkafka's suite. The numbers that one process runs share them while the scenario stays."""
import contextlib
import itertools
import os

import pytest

from librdkafka import run_suite
from librdkafka.scenarios import Setup, scenario_of


@pytest.fixture(scope="session")
def service_for(tmp_path_factory):
    run_suite.build_java_programs()
    current = {}
    with contextlib.ExitStack() as stack:
        def get(setup, number):
            key = setup, scenario_of(number)
            if key not in current:
                current.clear()
                stack.close()
                current[key] = stack.enter_context(setup.running(key[1], tmp_path_factory.mktemp(key[1])))
            return current[key]
        yield get


@pytest.fixture
def chosen(layout, options):
    """The setup that the options describe. With --port, each process takes the next ten ports."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    return Setup(layout, options.nodes, options.mixed, options.protocol, options.mechanism, options.session,
                 options.proxy, options.against, options.port and options.port + 10 * worker, options.encrypt)


@pytest.fixture
def run(options, tmp_path):
    """Runs a number. Returns the entries that pass, and a description of each other one."""
    runs = itertools.count(1)

    def one(service, number, protocol, slow, addresses=()):
        out = tmp_path / f"run-{next(runs)}"
        out.mkdir()
        env = run_suite.environment(",".join(addresses or service.addresses), out / "test.conf", protocol,
                                    options.kafka_version, service.security)
        if addresses:  # a repeated run: some tests expect their topics to be empty
            with (out / "test.conf").open("a") as file:
                file.write(f"test.topic.prefix=rdkafkatest{os.urandom(3).hex()}\n")
        rows = run_suite.run_number(number, out, env | ({"CI": "true"} if slow else {}),
                                    options.limit or 1500, options.runner_option)
        return ({name for name, state, _, _ in rows if state == "PASSED"},
                [f"{state} {name}: {reason}; see {out}" for name, state, _, reason in rows
                 if state != "PASSED"])
    return one


@pytest.fixture
def must_pass(service_for, run, request):
    """Every entry of the number must pass. With `may_skip`, the suite can leave it out."""
    def check(setup, number, protocol="classic", may_skip=False):
        _, others = run(service_for(setup, number), number, protocol, setup.needs_time(scenario_of(number)))
        if may_skip and others and all(line.startswith("SKIPPED") for line in others):
            request.node.add_marker(pytest.mark.optional)
            pytest.skip("\n".join(others))
        assert not others, "\n".join(others)
    return check
