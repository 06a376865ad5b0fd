from pathlib import Path


def pytest_collection_modifyitems(config, items):
    given = config.option

    def is_chosen(item):
        if item.path == Path(__file__).with_name("admissions_test.py"):
            return not given.peer or item.get_closest_marker("kafka")
        if item.path == Path(__file__).with_name("tokens_test.py"):  # --layout replaces the comparison
            layout = item.callspec.params.get("layout")
            return layout in (given.layout or (None, "barnabas"))
        return True

    items[:] = filter(is_chosen, items)
