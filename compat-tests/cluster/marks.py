"""Marks for tests that share a cluster."""
import pytest


def on(*layouts: str, quick: str = "") -> pytest.MarkDecorator:
    """Runs a test on the file's cluster of each layout. `quick` is the layout for --quick-part."""
    return pytest.mark.parametrize("layout", scope="module", argvalues=[
        pytest.param(name, marks=[pytest.mark.xdist_group(name), *[pytest.mark.quick] * (name == quick)])
        for name in layouts])
