"""The required numbers of librdkafka's suite. They take too long for all layouts, so the default is `one`."""
import pytest

from librdkafka.selection import parametrize

pytestmark = pytest.mark.reads_words


def pytest_generate_tests(metafunc):
    parametrize(metafunc, ["classic"])


def test_number(must_pass, chosen, protocol, number):
    # The suite itself leaves out the tests that cannot work with TLS or a login.
    must_pass(chosen, number, protocol, may_skip=chosen.protocol or chosen.layout == "secured")
