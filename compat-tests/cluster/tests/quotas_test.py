"""Client quotas through brokers whose controller is another node."""
import pytest

from cluster.layouts import LAYOUTS, Cluster
from cluster.marks import on
from harness.waiting import wait


@on(*LAYOUTS, quick="barnabas")
def test_quotas_of_one_broker_are_described_by_all(layout, tmp_path, stack):
    cluster = stack.enter_context(Cluster(tmp_path, LAYOUTS[layout]))
    cluster.start()
    for node, broker in cluster.brokers.items():
        alter = f"configs --alter --entity-type users --entity-name user-{node} --add-config"
        assert "Completed updating config" in broker.tool(f"{alter} producer_byte_rate={node}000")
        with pytest.raises(AssertionError, match="Quota producer_byte_rate must be greater than 0"):
            broker.tool(f"{alter} producer_byte_rate=-1")
    for node, broker in cluster.brokers.items():
        def described(broker=broker):
            text = broker.tool("configs --describe --entity-type users")
            return all(f"'user-{one}' are producer_byte_rate={one}000.0" in text for one in cluster.brokers)
        wait(f"all quotas at broker {node}", described)
