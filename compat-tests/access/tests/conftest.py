import itertools
import random

import jvm
import pytest
import server
from gate import Gate
from oracle import Oracle
from pki import AUTHORITY, Pki

from broker import Proxy, broker_kind


def pytest_addoption(parser):
    parser.addoption("--peer", action="store_true", help="run the tests marked `kafka` on Apache Kafka")
    parser.addoption("--cases", type=int, default=40, help="number of generated inputs of each kind")
    parser.addoption("--seed", type=int, default=1, help="of the generated inputs")


def pytest_collection_modifyitems(config, items):
    if config.getoption("peer"):
        items[:] = [item for item in items if item.get_closest_marker("kafka")]


def pytest_sessionstart():
    jvm.prepare()
    server.install()


@pytest.fixture
def new_gate(tmp_path, request):
    """Takes the protocol, the settings, and variables as keywords."""
    made, numbers = [], itertools.count(1)

    def make(protocol, settings, **variables):
        kind = broker_kind(request.config.getoption("peer"))
        made.append(Gate(kind, tmp_path / f"gate-{next(numbers)}", protocol, settings, variables))
        return made[-1]

    yield make
    for gate in made:
        gate.close()


@pytest.fixture
def pki(tmp_path):
    """The authority `ca` has signed `broker` and `alice`; `stranger` has signed itself."""
    made = Pki(tmp_path / "pki")
    made.issue("ca", None, extensions=AUTHORITY)
    for name, issuer in (("broker", "ca"), ("alice", "ca"), ("stranger", None)):
        made.issue(name, issuer)
    return made


@pytest.fixture
def oracle(tmp_path):
    made = Oracle(tmp_path / "oracle.log", {"the.password": "real"})
    yield made
    made.program.stop()


@pytest.fixture
def cases(request):
    """One source of randomness for each generated input."""
    seed = request.config.getoption("seed")
    return [random.Random(f"{seed}-{number}") for number in range(request.config.getoption("cases"))]


@pytest.fixture
def new_proxy(tmp_path):
    """Starts a proxy before the secured listener of a gate. The arguments are settings of TLS."""
    made = []

    def make(gate, client=None, upstream=None, identities=None):
        proxy = Proxy(tmp_path / "proxy", f"127.0.0.1:{gate.port}")
        made.append(proxy)

        def file(name, settings):
            path = proxy.folder / f"{name}.properties"
            path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
            return path

        tls = {"security.protocol": "SSL"}
        words = [*proxy.command(), "--upstream-security", file("upstream", {**tls, **(upstream or client)})]
        if client:
            words += ["--client-security", file("client", client)]
        if identities:
            words += ["--upstream-identities", ",".join(
                f"{name}={file(number, {**tls, **one})}"
                for number, (name, one) in enumerate(identities.items()))]
        proxy.command = lambda: words
        return proxy.start()

    yield make
    for proxy in made:
        proxy.stop()
