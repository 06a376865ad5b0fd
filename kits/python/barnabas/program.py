"""Finds and starts the program."""
import ctypes
import fcntl
import os
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path

PROGRAM = Path(__file__).parent / "bin/barnabas"
PR_SET_PDEATHSIG = 1


def main() -> None:
    """The command `barnabas`."""
    if not PROGRAM.exists():
        sys.exit("This package has only the fixture, because the program needs Linux. Use the image.")
    os.execv(PROGRAM, ["barnabas", *sys.argv[1:]])


def find_program() -> str | None:
    """The program that BARNABAS_PROGRAM names, the one in this package, or the one on the PATH."""
    if named := os.environ.get("BARNABAS_PROGRAM"):
        return named
    if PROGRAM.exists():
        return str(PROGRAM)
    # On other systems, the PATH has only this package's command, which has no program to run.
    return shutil.which("barnabas") if sys.platform == "linux" else None


def launch(command: list[str], environment: dict[str, str], log: int) -> subprocess.Popen[bytes]:
    """`log` is a file descriptor. On Linux, a child of the main thread ends with this process."""
    fcntl.fcntl(log, fcntl.F_SETFL, os.O_APPEND)
    # Linux sends the signal when the calling thread ends.
    is_main = threading.current_thread() is threading.main_thread()
    prctl = getattr(ctypes.CDLL(None), "prctl", None) if is_main else None
    return subprocess.Popen(
        command, env=environment, stdin=subprocess.PIPE, stdout=log, stderr=log,
        preexec_fn=(lambda: prctl(PR_SET_PDEATHSIG, signal.SIGTERM)) if prctl else None)  # noqa: PLW1509
