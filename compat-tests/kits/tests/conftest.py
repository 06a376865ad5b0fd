"""The projects, which each process installs once."""
import functools
import tempfile
from pathlib import Path

import pytest

from kits.projects import KITS, install


@pytest.fixture(scope="session")
def installed():
    """Returns the project of a kit."""
    with tempfile.TemporaryDirectory(prefix="kits-") as folder:
        yield functools.cache(lambda kit: install(kit, Path(folder).resolve() / kit))


@pytest.fixture(scope="session",
                params=[pytest.param(kit, marks=pytest.mark.xdist_group(kit)) for kit in KITS])
def project(request, installed):
    return installed(request.param)
