import pytest

from old_clients import clients


def pytest_addoption(parser):
    parser.addoption("--install", action="store_true", help="only fetches the old clients")


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """One process runs the clients of a layout, in their order."""
    if config.option.install:
        items[:] = [item for item in items if item.name == "test_install"]
    for item in items:
        if "service" in item.fixturenames:
            item.add_marker(pytest.mark.xdist_group(f"{item.path.stem}-{item.callspec.params['layout']}"))
    yield


@pytest.fixture(scope="session", autouse=True)
def installed():
    clients.install()
