"""The GoogleTests of this folder. They start their own brokers and proxies."""
import pytest

from harness import gtest
from harness.broker import ROOT

PROGRAM = ROOT / "build/release/compat_tests"
pytestmark = [pytest.mark.reads_words, pytest.mark.quick]


def gtest_arguments(options):
    return [word for word in options.word if word.startswith("--gtest_")]


def pytest_generate_tests(metafunc):
    arguments = gtest_arguments(metafunc.config.option)
    words = [word.lower() for word in metafunc.config.option.word if word not in arguments]
    metafunc.parametrize("case", [case for case in gtest.names(PROGRAM, arguments)
                                  if not words or any(word in case.lower() for word in words)])


def test_case(case, options):
    gtest.run(PROGRAM, case, gtest_arguments(options))
