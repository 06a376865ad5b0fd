import pytest

from verifier.stage import VARIANTS, Faults


def pytest_configure(config):
    given = config.option
    if unknown := set(given.faults or ()) - {*Faults.KINDS, "partition"}:
        raise pytest.UsageError(f"there is no fault {', '.join(sorted(unknown))}")
    if "partition" in (given.faults or ()) and (given.nodes != 3 or given.peer):
        raise pytest.UsageError("the fault partition needs --nodes 3, and does not work with --peer")
    if given.variant not in (None, *VARIANTS):
        raise pytest.UsageError(f"the variants are {', '.join(VARIANTS)}")
    if not given.keep_going:
        given.maxfail = given.maxfail or 1
    if given.quick_part and given.rounds is None:
        given.rounds = 1


def pytest_generate_tests(metafunc):
    given = metafunc.config.option
    if "nodes" in metafunc.fixturenames:
        counts = sorted({given.nodes, 3}) if given.quick_part else [given.nodes]
        metafunc.parametrize("nodes", counts, ids=lambda count: f"{count}-nodes", scope="module")
