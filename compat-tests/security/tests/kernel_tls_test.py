"""TLS in the kernel of an emulated machine. kernel_tls_guest.sh has the checks."""
import os
import subprocess

import pytest

from harness.broker import PROGRAM, ROOT

pytestmark = pytest.mark.xdist_group("kernel-tls")
FOLDER = ROOT / "build/kernel-tls"  # keeps the kernel for the next run


@pytest.fixture(scope="module")
def console():
    script = ROOT / "compat-tests/security/kernel_tls.sh"
    subprocess.run([*(["sudo"] if os.getuid() else []), script, PROGRAM, FOLDER], check=True)
    return (FOLDER / "console.log").read_text(errors="replace")


@pytest.mark.parametrize(("version", "enabled"),
                         [("TLSv1.3", "true"), ("TLSv1.2", "true"), ("TLSv1.3", "false")])
def test_records_come_back_unchanged(console, version, enabled):
    assert f"{version}, enabled: {enabled}, unchanged: true, encrypted by the kernel: {enabled}" in console
