"""The requests and bytes that reads and searches cost in a store with latency."""
import time

import pytest

from harness.waiting import wait
from tiered.bulk import BulkTopic
from tiered.distant import DistantStore


@pytest.fixture
def distant(tmp_path, stack):
    return stack.enter_context(DistantStore(tmp_path / "store"))


@pytest.fixture
def bucket(distant):
    return distant.folder


@pytest.fixture
def offloaded(start, distant):
    def made(partitions, batches, aborts=False, settings=None):
        topic = BulkTopic(start(settings=settings).address, "old", partitions, 20_000_000)
        topic.write(batches, aborts)
        topic.offload()
        distant.measure()
        return topic
    return made


@pytest.mark.quick
def test_a_fast_reader_gets_parallel_downloads_and_each_index_once(offloaded, distant):
    topic = offloaded(1, 160, aborts=True)
    topic.read()
    assert topic.aborted == {0}
    assert sum(not line.endswith(".log") for line in distant.requests) <= 4
    assert distant.most_at_once >= 3
    assert distant.sent_bytes < 1.05 * topic.written_bytes


def test_a_slow_consumer_of_many_partitions_downloads_each_byte_once(offloaded, distant):
    topic = offloaded(70, 4)
    pauses = iter([5, 3])  # The pauses are the input.
    topic.read(lambda _: time.sleep(next(pauses, 0)))
    assert distant.sent_bytes < 1.05 * topic.written_bytes


@pytest.mark.quick
def test_partitions_are_searched_side_by_side_and_once(offloaded, distant):
    topic = offloaded(12, 4)
    assert [topic.search_middle(), topic.search_middle()] == [12, 12]
    assert distant.most_at_once >= 4
    assert len(distant.requests) <= 4 * 12


def test_a_repeated_search_goes_on_after_its_time_out(offloaded, distant):
    topic = offloaded(12, 4, settings={"remote.log.reader.threads": 1})
    assert topic.search_middle(timeout_ms=500) < 12
    wait("all partitions have their answer", lambda: topic.search_middle(timeout_ms=500) == 12, 20)
    assert len(distant.requests) <= 4 * 12
