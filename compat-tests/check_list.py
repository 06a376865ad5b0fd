"""Runs a list of checks and reports each on a line."""
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import TypeVar

Subject = TypeVar("Subject")


def expect(value: object, wanted: object, what: str) -> None:
    if value != wanted:
        raise AssertionError(f"{what}: {value!r} instead of {wanted!r}")


def run_checks(checks: Sequence[Callable[[Subject], str | None]], subject: Subject) -> int:
    """A check raises an error or returns an optional note. Returns the exit code."""
    passed = 0
    for check in checks:
        began = time.monotonic()
        try:
            word, note = "PASSED", check(subject) or ""
            passed += 1
        except (AssertionError, OSError, subprocess.SubprocessError) as error:
            word, note = "FAILED", str(error)
        print(f"{check.__name__:36} {word} {time.monotonic() - began:5.1f} s  {note}", flush=True)
    print(f"{passed} passed, {len(checks) - passed} failed, 0 skipped")
    return 0 if checks and passed == len(checks) else 1
