"""See ../../tests/runners_test.py."""
import os
import subprocess

import pytest

from barnabas import Kafka


def ask_for(kafka: Kafka, topic: str) -> int:
    return subprocess.run([os.environ["CLIENT"], "topic", "consume", topic, "-b", kafka.bootstrap_servers],
                          capture_output=True, check=False).returncode


@pytest.mark.parametrize("number", [1, 2])
def test_own(kafka: Kafka, number: int) -> None:
    kafka.create_topic("orders")
    assert kafka.produce("orders", number) == (0, 0) and ask_for(kafka, "passing") != 0


@pytest.mark.parametrize("offset", [0, 1])
def test_shared(module_kafka: Kafka, offset: int) -> None:
    if offset == 0:
        module_kafka.create_topic("orders")
    assert module_kafka.produce("orders", "v") == (0, offset)


@pytest.mark.kafka(seed="wrong.json")
def test_wrong_seed(kafka: Kafka) -> None:
    kafka.wait_records("orders")


def test_fails(kafka: Kafka) -> None:
    assert ask_for(kafka, "ordres") == 0
