import itertools
import random
from pathlib import Path

import pytest

from access.gate import Gate
from access.oracle import Oracle
from harness.broker import Proxy, broker_kind, write_properties
from harness.certificates import Certificates


def pytest_collection_modifyitems(config, items):
    if config.option.peer:
        items[:] = [item for item in items
                    if item.get_closest_marker("kafka") or item.path.parent != Path(__file__).parent]


@pytest.fixture
def new_gate(tmp_path, options, stack):
    """Takes the protocol, the settings, and variables as keywords."""
    numbers = itertools.count(1)

    def make(protocol, settings, **variables):
        folder = tmp_path / f"gate-{next(numbers)}"
        gate = Gate(broker_kind(options.peer), folder, protocol, settings, variables)
        stack.callback(gate.close)
        return gate

    return make


@pytest.fixture
def pki(tmp_path):
    """The authority `ca` has signed `broker` and `alice`; `stranger` has signed itself."""
    made = Certificates(tmp_path / "pki", bits=0)
    made.issue("alice")
    made.issue("stranger", None)
    return made


@pytest.fixture
def oracle(tmp_path):
    made = Oracle(tmp_path / "oracle.log", {"the.password": "real"})
    yield made
    made.program.stop()


@pytest.fixture
def cases(options):
    """One source of randomness for each generated input. --quick-part takes a quarter of them."""
    count = options.cases // 4 if options.quick_part else options.cases
    return [random.Random(f"{options.seed or 1}-{number}") for number in range(count)]


@pytest.fixture
def new_proxy(tmp_path, stack):
    """Starts a proxy before the secured listener of a gate. The arguments are settings of TLS."""
    def file(name, settings):
        return write_properties(tmp_path / f"{name}.properties", settings)

    def make(gate, client=None, upstream=None, identities=None):
        tls = {"security.protocol": "SSL"}
        words = ["--upstream-security", file("upstream", {**tls, **(upstream or client)})]
        if client:
            words += ["--client-security", file("client", client)]
        if identities:
            words += ["--upstream-identities", ",".join(
                f"{name}={file(number, {**tls, **one})}"
                for number, (name, one) in enumerate(identities.items()))]
        return stack.enter_context(Proxy(tmp_path / "proxy", f"127.0.0.1:{gate.port}", options=words))

    return make
