"""What the proxy takes from a broker for a tenant that does not read."""
import socket
import struct

import pytest

from harness import calls, rest
from harness.codec import frame
from harness.layouts import running
from harness.records import batch_of
from harness.waiting import eventually
from harness.wire import Connection

MIB = 1 << 20


def relayed_for(service, client):
    """The APIs of which the proxy has received a whole response."""
    live = rest.call("GET", f"{service.endpoints[0]}/barnabas/v1/proxy/connections")["data"]
    return next(one["latency"] for one in live if one["client"] == f"127.0.0.1:{client.getsockname()[1]}")


@pytest.mark.quick
def test_a_slow_reader_holds_at_most_4_mib(tmp_path):
    """A response is short, or it passes as it arrives."""
    with running("tenant", tmp_path) as service, Connection(service.address, seconds=60) as producer:
        assert calls.create(service.address, "long", [1], seconds=60) == 0
        eventually("the topic has a leader", lambda: calls.produce(service.address, "long") == 0)
        topics = [{"Name": "long", "PartitionData": [{"Index": 0, "Records": batch_of(MIB // 2)}]}]
        for _ in range(72):
            producer.call("Produce", {"Acks": -1, "TimeoutMs": 30_000, "TopicData": topics}, 9)
        topic = {"Topic": "long", "TopicId": calls.metadata(service.address)["Topics"][0]["TopicId"],
                 "Partitions": [{"Partition": 0, "PartitionMaxBytes": 50 * MIB}]}
        for version, session_epoch in ((4, -1), (12, -1), (13, 0), (13, -1)):
            asked = {"MaxBytes": 50 * MIB, "SessionEpoch": session_epoch, "Topics": [topic]}
            request = frame("Fetch", version, asked, "slow")
            with socket.create_connection(("127.0.0.1", service.proxy.port), timeout=60) as reader:
                reader.sendall(struct.pack(">i", len(request)) + request)
                length = int.from_bytes(reader.recv(4), "big")
                if (version, session_epoch) == (13, -1):
                    assert length > 36 * MIB
                    assert "Fetch" not in relayed_for(service, reader)
                else:
                    assert 3 * MIB < length <= 4 * MIB + 1000
