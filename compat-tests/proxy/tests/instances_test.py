"""Two instances of the proxy: side by side behind a load balancer, or one in front of the other."""
import pytest

from harness import calls, rest
from harness.broker import Broker, Proxy
from harness.layouts import Service, add_proxy
from harness.records import batch_of
from harness.waiting import eventually


def produce(address, topic_id):
    topics = [{"TopicId": topic_id, "PartitionData": [{"Index": 0, "Records": batch_of(10)}]}]
    answer = calls.ask(address, "Produce", {"Acks": -1, "TimeoutMs": 30_000, "TopicData": topics}, 13, 60)
    return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


def fetch(address, topic_id):
    topics = [{"TopicId": topic_id, "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}]
    answer = calls.ask(address, "Fetch", {"Topics": topics}, 13, 60)
    return answer["Responses"][0]["Partitions"][0]["ErrorCode"]


@pytest.mark.quick
@pytest.mark.parametrize("use", [produce, fetch])
def test_a_topic_id_of_the_other_instance(use, tmp_path, stack):
    broker = stack.enter_context(Broker(tmp_path / "broker"))
    first, second, blue = (
        stack.enter_context(Proxy(tmp_path / name, broker.address, options=["--name-prefix", prefix]))
        for name, prefix in (("first", "red."), ("second", "red."), ("blue", "blue.")))
    assert calls.create(first.address, "orders", [1], seconds=60) == 0
    eventually("the topic has a leader", lambda: calls.produce(first.address, "orders") == 0)
    topic_id = calls.metadata(first.address)["Topics"][0]["TopicId"]
    assert use(second.address, topic_id) == 0
    assert use(blue.address, topic_id) == 100, "UNKNOWN_TOPIC_ID for another tenant"


@pytest.mark.quick
def test_http_of_a_proxy_in_front_of_another(tmp_path, stack):
    broker = stack.enter_context(Broker(tmp_path / "broker"))
    inner = Proxy(tmp_path / "inner", broker.address, options=["--accept-proxy-header=true"])
    stack.enter_context(inner)
    outer = Service("proxy", tmp_path, [inner.address])
    stack.callback(outer.stop)
    add_proxy(outer, "--send-proxy-header=v2")
    assert rest.call("GET", f"{rest.cluster_url(outer.endpoints[0])}/topics")["data"] == []
