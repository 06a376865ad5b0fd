"""--dump DIR: kafka-dump-log reads the log directory of a stopped broker."""
import pytest

from harness.broker import Kafka
from tools.dump_log import check_directory
from tools.kafka_tools import Tools


def pytest_generate_tests(metafunc):
    data = metafunc.config.option.dump
    assert data.is_dir(), f"{data} is no directory"
    dumps = check_directory(Tools(Kafka.home, "", data), data)
    metafunc.parametrize("dump", [pytest.param(dump, id=name) for name, dump in dumps])


@pytest.mark.quick
def test_files(dump):
    dump()
