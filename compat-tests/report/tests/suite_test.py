"""The rules of the suite itself: what a run selects, what counts as a failure, and what the page says."""
import contextlib
import subprocess
import sys

import pytest

import run
from harness import gtest
from harness.broker import ROOT
from harness.layouts import LAYOUTS
from harness.parts import PARTS, Part
from report import results

pytestmark = pytest.mark.quick

EXAMPLE = """
import pytest

@pytest.mark.quick
def test_everywhere(layout): pass

@pytest.mark.not_on(tenant="a reason")
@pytest.mark.fails_on(three="a fault", proxy="a mended fault")
def test_faulty(layout): assert layout != "three"

def test_required(): pytest.skip("cannot")

@pytest.mark.optional
def test_optional(): pytest.skip("cannot")

@pytest.mark.rounds(2)
def test_round(seed): pass
"""


@pytest.fixture
def outcomes(tmp_path):
    """Runs the example with these arguments of ./dev compat. Returns the outcome of each test."""
    (tmp_path / "example_test.py").write_text(EXAMPLE)

    def of(*arguments):
        done = subprocess.run([sys.executable, "-m", "pytest", "-p", "conftest", "-v", tmp_path,
                               "-c", ROOT / "pyproject.toml", *run.pytest_arguments(list(arguments))],
                              capture_output=True, text=True, check=False)
        lines = [line.split("::test_")[1].split() for line in done.stdout.splitlines() if "%]" in line]
        return {words[0]: words[1] for words in lines}
    return of


def test_a_test_runs_on_every_layout_against_which_it_has_no_reason(outcomes):
    found = outcomes()
    assert {f"everywhere[{layout}]" for layout in LAYOUTS} <= set(found)
    assert {name for name in found if "faulty" in name} == {f"faulty[{layout}]" for layout in LAYOUTS
                                                            if layout != "tenant"}
    assert (found["faulty[three]"], found["faulty[proxy]"]) == ("XFAIL", "FAILED")
    assert (found["required"], found["optional"]) == ("FAILED", "SKIPPED")


@pytest.mark.parametrize(("arguments", "chosen"), [
    ("--layout tenant every faulty", ["everywhere[tenant]"]),
    ("--peer --proxy every", ["everywhere[kafka-proxy]"]),
    ("round --seed 7 --rounds 3", ["round[7]", "round[8]", "round[9]"]),
    ("--quick-part --peer", ["everywhere[kafka]"])])
def test_options_and_words_select(outcomes, arguments, chosen):
    assert list(outcomes(*arguments.split())) == chosen


def test_every_test_belongs_to_a_part_that_the_help_names():
    folder = ROOT / "compat-tests"
    paths = [path for part in PARTS.values() for path in part.paths()]
    assert [file for file in folder.rglob("*_test.py") if not any(map(file.is_relative_to, paths))] == []
    text = (ROOT / "dev.d/verbs/compat").read_text()
    assert [name for name in PARTS if f"./dev compat {name} " not in text] == []


@pytest.mark.parametrize(("output", "code", "passes"), [
    ("[  PASSED  ] 1 test.", 0, True), ("[  PASSED  ] 1 test.", 1, False), ("terminate called", 134, False),
    ("[  PASSED  ] 0 tests.", 0, False), ("[  FAILED  ] Groups.Meet (20 ms)", 1, False)])
def test_a_googletest_must_pass_and_exit_cleanly(tmp_path, output, code, passes):
    program = tmp_path / "program"
    program.write_text(f"#!/bin/sh\necho '{output}'\nexit {code}\n")
    program.chmod(0o755)
    with contextlib.nullcontext() if passes else pytest.raises(AssertionError):
        gtest.run(program, "Groups.Meet")


def test_the_page_has_saved_sums_and_keeps_other_rows(monkeypatch, tmp_path):
    monkeypatch.setattr(results, "RESULTS", tmp_path)
    parts = {"a": Part("", "", "about", whole=("", "--b")), "c": Part("", "", "c")}
    monkeypatch.setattr(results, "PARTS", parts)
    totals = {"passed": 3, "failed": 2, "skipped": 1}
    results.store("a", results.without_jobs(["-j", "4", "--b"]), totals, ["one", "two"])
    old, saved, never = results.result_rows("| `a` | older words | 9 | 0 | 0 | 2026-01-01 |")
    assert old == "| `a` | about | 9 | 0 | 0 | 2026-01-01 |"
    assert saved.startswith("| `a --b` |  | 3 | 2 | 1 | 20")
    assert never == "| `c` | c | | | | not run |"
