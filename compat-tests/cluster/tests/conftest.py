"""The subject of these tests is a topology, so they build their own nodes."""
import pytest


def layout_of(item):
    return item.callspec.params.get("layout", "") if hasattr(item, "callspec") else ""


def is_wanted(item, given):
    if item.originalname == "test_failures" and not given.rounds:
        return False
    if item.originalname == "test_kafka_alone":
        return given.peer
    return {
        "cluster_test": given.layout or not (given.partitions or given.bad_input),
        "cluster_partitions_test": given.partitions or given.quick_part,
        "cluster_bad_input_test": given.bad_input,
        "cluster_foreign_requests_test": given.bad_input or given.quick_part,
        "quotas_test": given.layout or layout_of(item) in ("barnabas", "mixed", "kafka-brokers"),
    }.get(item.path.stem, True)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    """The tests of one cluster follow each other, in the order of their file."""
    yield
    items[:] = sorted((item for item in items if is_wanted(item, config.option)),
                      key=lambda item: (item.path, layout_of(item), item.location[1]))
