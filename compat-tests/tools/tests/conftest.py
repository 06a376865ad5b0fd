"""The options choose the files: --native, --dump DIR, or the tests of Kafka's tools."""
import pytest


def pytest_ignore_collect(collection_path, config):
    given = config.option
    chosen = ("native", "built_in") if given.native else ("directory",) if given.dump else ("checks",)
    name = collection_path.stem.removesuffix("_test")
    return name not in chosen if collection_path.suffix == ".py" else None


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(items):
    """One process runs the tests of a layout in the file's order, because the last ones stop the service."""
    for item in items:
        if "service" in item.fixturenames:
            item.add_marker(pytest.mark.xdist_group(f"{item.path.stem}-{item.callspec.params['layout']}"))
    yield
    if items and "service" in items[0].fixturenames:
        items.sort(key=lambda item: (item.callspec.params["layout"], item.location[1]))
