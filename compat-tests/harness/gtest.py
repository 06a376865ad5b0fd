"""Lists and runs the tests of a GoogleTest program."""
import os
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path


def names(program: Path, arguments: Sequence[str]) -> list[str]:
    """Returns SUITE.TEST for each test that the arguments select."""
    text = subprocess.run([program, *arguments, "--gtest_list_tests"], stdout=subprocess.PIPE, text=True,
                          check=True).stdout
    return [suite + test for suite, tests in re.findall(r"^(\S+\.).*\n((?:  .*\n)+)", text, re.MULTILINE)
            for test in re.findall(r"^  (\S+)", tests, re.MULTILINE)]


def run(program: Path, name: str, arguments: Sequence[str] = (), **variables: str) -> None:
    """Runs one test in its own process. A failure, a crash and a skip are errors."""
    done = subprocess.run([program, *arguments, f"--gtest_filter={name}"], env=os.environ | variables,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", check=False)
    passed = "[  PASSED  ] 1 test." in done.stdout and "[  SKIPPED ]" not in done.stdout
    assert passed and not done.returncode, f"{name}: exit code {done.returncode}\n{done.stdout[-8000:]}"
