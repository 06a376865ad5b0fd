"""Installs programs of conda-forge that Debian does not have."""
import fcntl
import shutil
from pathlib import Path

from harness.broker import ROOT, run


def install(package: str, version: str) -> Path:
    """Returns the folder with the package's programs, below build/conda. Needs micromamba the first time."""
    home = ROOT / f"build/conda/{package}-{version}"
    home.parent.mkdir(parents=True, exist_ok=True)
    with (home.parent / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests can run side by side
        if not (home / "stamp").exists():
            assert shutil.which("micromamba"), f"micromamba is missing; it is needed to install {package}"
            shutil.rmtree(home, ignore_errors=True)
            run("micromamba", "create", "--yes", "--quiet", "--prefix", home, "--override-channels",
                "--channel", "conda-forge", f"{package}={version}", seconds=900)
            (home / "stamp").touch()
    return home / "bin"
