"""The image finds the directories in which other images have left data."""
import pytest

from drop_in.chroot import Chroot


@pytest.fixture
def container(tmp_path, tmp_path_factory):
    with Chroot(tmp_path, tmp_path_factory.getbasetemp()) as made:
        yield made


def log_of_start(container, variables):
    container.start({"KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092", **variables})
    container.stop()
    return container.log()


def test_the_directory_of_wurstmeister_has_the_name_of_the_host(container):
    container.volume = "/kafka"
    log_of_start(container, {"KAFKA_LOG_DIRS": "/kafka/kafka-logs-one"})
    assert "Log directories: /kafka/kafka-logs-one" in log_of_start(container, {"HOSTNAME": "one"})
    assert "set KAFKA_LOG_DIRS=/kafka/kafka-logs-one" in log_of_start(container, {"HOSTNAME": "other"})
    assert "Log directories: /kafka/data" in log_of_start(container, {"HOSTNAME": "one"})


@pytest.mark.parametrize("variable", ["BROKER_ID", "NODE_ID"])
def test_the_directory_of_debezium_has_the_id(container, variable):
    container.volume = "/kafka/data"
    assert "Log directories: /kafka/data/2" in log_of_start(container, {variable: 2})
    # As earlier versions have done.
    log_of_start(container, {variable: 3, "KAFKA_LOG_DIRS": "/kafka/data/1"})
    assert "Log directories: /kafka/data/1" in log_of_start(container, {variable: 3})
    assert "Log directories: /kafka/data/2" in log_of_start(container, {variable: 2})
