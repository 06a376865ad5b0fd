"""Clusters that the last release has formatted. The variable RELEASED names another program."""
import os
import random
import time
from pathlib import Path

import pytest

from faults.load import ROUND_SETTINGS, under_load
from harness.broker import ROOT

RELEASED = Path(os.environ.get("RELEASED", ROOT / "build/released/3e80f9a5/build/release/barnabas"))


@pytest.fixture(params=["fixed", "changing", "zookeeper"])
def released(request, new_cluster):
    """Three nodes that run the release. Their next start is that of this version."""
    cluster = new_cluster(request.param, settings=ROUND_SETTINGS)
    current = cluster[1].binary
    for node in cluster.nodes:
        node.binary = RELEASED
    cluster.start()
    for node in cluster.nodes:
        node.binary = current
    cluster.create("orders", [1, 2, 3])
    cluster.write("orders", 100)
    return cluster


def test_a_rolling_upgrade_under_load_loses_nothing(released, note):
    def upgrade():
        for node in released.nodes:
            assert node.stop() == 0
            released.start()
            time.sleep(1)  # how long the load runs on each mix of versions

    anomalies, counts = under_load(released, 1, upgrade)
    note(counts)
    assert not anomalies, "\n".join(anomalies[:20])
    # It has eligible leader replicas now.
    for node in released.nodes:
        node.stop()
    released.launch(1, 2)
    assert released.count("orders") == 100


@pytest.mark.parametrize("loss", ["disk", "tail"])
def test_the_logs_decide_at_the_first_start_after_an_upgrade(released, loss):
    released[1].stop()
    released.write("orders", 900)
    records = released.count("orders")
    released[2].stop()
    released[3].kill()
    if loss == "disk":
        released[3].disk.wipe()
    else:
        released[3].disk.lose_tails(random.Random(1))
    released.launch(1, 3)
    released.check_no_shorter_log_leads("orders", records, 3)
    assert released.start().count("orders") == records


def test_the_first_node_loses_its_disk_during_an_upgrade(released):
    for node in released.nodes:
        node.kill()
    released[1].disk.wipe()
    released.launch(1)
    time.sleep(12)  # a head start that outlasts the node's search for other controllers
    assert released.start().count("orders") == 100
