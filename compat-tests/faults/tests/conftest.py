import jvm
import pytest
import server
from machines import Cluster, isolate


def pytest_addoption(parser):
    parser.addoption("--rounds", type=int, default=3, help="number of fault rounds")
    parser.addoption("--seed", type=int, default=1, help="of the first round; the next ones count up")


def pytest_generate_tests(metafunc):
    if "seed" in metafunc.fixturenames:
        first = metafunc.config.getoption("seed")
        metafunc.parametrize("seed", range(first, first + metafunc.config.getoption("rounds")))


def pytest_sessionstart():
    # Both may download, which the private networks cannot.
    jvm.prepare()
    server.install()


@pytest.fixture
def new_cluster(tmp_path):
    """Makes the test's cluster; takes the arguments of Cluster after its folder."""
    isolate()
    made = []

    def make(*arguments, **options):
        made.append(Cluster(tmp_path, *arguments, **options))
        return made[0]

    yield make
    for one in made:
        one.close()


@pytest.fixture(params=["fixed", "changing", "zookeeper"])
def cluster(request, new_cluster):
    """Three running nodes in each layout. Topic `orders` has 100 records; its leader is node 1."""
    made = new_cluster(request.param).start()
    made.create("orders", [1, 2, 3])
    made.write("orders", 100)
    return made
