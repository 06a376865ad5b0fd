"""Seeded faults of whole nodes under load."""
import pytest

from faults.load import ROUND_SETTINGS, under_load
from faults.mishaps import Mishaps


@pytest.mark.quick
@pytest.mark.rounds(3)
def test_round(new_cluster, seed, note):
    cluster = new_cluster(("fixed", "changing", "zookeeper")[seed % 3], settings=ROUND_SETTINGS).start()

    def disturb():
        mishaps = Mishaps(cluster, seed)
        note(" ".join([cluster.layout, *mishaps.done]))
        cluster.create("after-backup", [1, 2, 3])
        cluster.write("after-backup", 1)
        mishaps.run()

    anomalies, counts = under_load(cluster, seed, disturb)
    note(counts)
    assert not anomalies, "\n".join(anomalies[:20])
    assert cluster.count("after-backup") >= 1
    assert not [stray for node in cluster.nodes for stray in node.strays()]
