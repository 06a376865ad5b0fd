"""A device that fails while the kernel writes back records which only the journal has made durable."""
import random

import pytest

from faults.batches import stored
from faults.disks import ImageDisk
from harness.waiting import wait

TOPICS = [f"orders-{number}" for number in range(12)]  # enough for one sync of the file system


@pytest.mark.skipif(not ImageDisk.is_possible(), reason="there are no loop devices")
def test_a_checkpoint_keeps_the_journal_after_an_error_that_another_program_has_seen(new_cluster):
    settings = {"barnabas.flush": "group", "log.flush.offset.checkpoint.interval.ms": 8000}
    cluster = new_cluster("fixed", [1], settings, "ext4").start()
    node = cluster[1]
    for topic in TOPICS:
        cluster.create(topic, [1])
    node.disk.sync()
    for topic in TOPICS:
        cluster.write(topic, 1, size=20_000)
    node.disk.fail_write_back()
    wait("the node gives up its directory", lambda: not node.runs(), 20)
    cluster.launch()  # The page cache still has the records.
    wait("the node is ready, or refuses the disk again", lambda: node.is_ready() or not node.runs())
    if node.runs():
        node.stop()
    node.disk.lose_power(random.Random(1))
    cluster.start()
    assert [cluster.count(topic) for topic in TOPICS] == [1] * len(TOPICS)
    assert [len(stored(node.data / f"{topic}-0")) for topic in TOPICS] == [1] * len(TOPICS)
