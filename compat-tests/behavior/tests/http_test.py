"""Every HTTP endpoint of a layout tells the truth about the whole cluster."""
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from harness import calls
from harness.rest import ask, call, cluster_url
from harness.waiting import wait

pytestmark = [pytest.mark.quick,
              pytest.mark.not_on(kafka="has no HTTP endpoint", against="its address is unknown")]
GROUPS = [f"group-{number}" for number in range(9)]


@pytest.fixture(scope="module")
def urls(service):
    """Of the cluster, at each endpoint."""
    return [cluster_url(endpoint) for endpoint in service.endpoints]


@pytest.fixture(scope="module")
def answers(service, urls):
    """Topic `orders` has one replica and 10 records in each of 3 partitions. Each group has read 4 of each.
    Takes a path below the cluster, and returns the answer of each endpoint."""
    admin, producer = AdminClient(service.of_librdkafka()), Producer(service.of_librdkafka())
    admin.create_topics([NewTopic("orders", 3, 1)])["orders"].result(30)
    for number in range(30):
        producer.produce("orders", "x", partition=number % 3)
    assert producer.flush(30) == 0
    for group in GROUPS:
        consumer = Consumer(service.of_librdkafka(group_id=group))
        offsets = [TopicPartition("orders", number, 4) for number in range(3)]
        consumer.commit(offsets=offsets, asynchronous=False)
        consumer.close()
    return lambda path: [call("GET", url + path) for url in urls]


def test_brokers(service, answers):
    assert {len(answer["data"]) for answer in answers("/brokers")} == {len(service.brokers)}


def test_topics(answers):
    for answer in answers("/topics"):
        assert [(topic["topic_name"], topic["partitions_count"]) for topic in answer["data"]
                if not topic["topic_name"].startswith(("__", "test-"))] == [("orders", 3)]


def test_groups(answers):
    for answer in answers("/consumer-groups"):
        assert sorted(group["consumer_group_id"] for group in answer["data"]) == GROUPS


def test_lag(answers):
    assert {answer["total_lag"] for answer in answers("/consumer-groups/group-0/lag-summary")} == {18}


def test_offsets_of_every_leader(answers):
    for number in range(3):
        found = answers(f"/topics/orders/partitions/{number}/offset")
        assert {answer["latest_offset"] for answer in found} == {10}


def test_settings_of_every_broker(service, answers):
    for node in range(1, len(service.brokers) + 1):
        assert {answer["value"] for answer in answers(f"/brokers/{node}/configs/node.id")} == {str(node)}


def test_records_are_written_and_read_at_every_endpoint(service, urls, name):
    call("POST", f"{urls[0]}/topics", {"topic_name": name, "partitions_count": 3, "replication_factor": 1})
    written = [(number, url) for number in range(3) for url in urls]
    for number, url in written:
        record = {"partition_id": number, "value": {"type": "STRING", "data": url}}
        assert call("POST", f"{url}/topics/{name}/records", record)["error_code"] == 200
    for endpoint in service.endpoints:
        page = call("GET", f"{endpoint}/barnabas/v1/topics/{name}/records?tail=100")["data"]
        assert sorted((record["partition_id"], record["value"]) for record in page) == sorted(written)


def test_a_change_shows_at_every_endpoint_when_it_is_answered(urls, name):
    for turn, url in enumerate(urls * 3):
        topic = f"/topics/{name}-{turn}"
        call("POST", f"{url}/topics", {"topic_name": f"{name}-{turn}"})
        assert {ask("GET", other + topic)[0] for other in urls} == {200}
        call("PATCH", url + topic, {"partitions_count": 5})
        assert {call("GET", other + topic)["partitions_count"] for other in urls} == {5}
        call("PUT", f"{url}{topic}/configs/retention.ms", {"value": "7"})
        assert {call("GET", f"{other}{topic}/configs/retention.ms")["value"] for other in urls} == {"7"}
        call("DELETE", url + topic)
        assert {ask("GET", other + topic)[0] for other in urls} == {404}


def test_readiness_of_topics_and_groups(service, urls, name):
    call("POST", f"{urls[0]}/topics", {"topic_name": name, "partitions_count": 3, "replication_factor": 1})
    query = f"topic={name}" + "".join(f"&group={group}" for group in GROUPS)
    for endpoint in service.endpoints:
        wait("it is ready", lambda endpoint=endpoint: ask("GET", f"{endpoint}/readyz?{query}")[0] == 200, 20)
        assert ask("GET", f"{endpoint}/readyz?topic=missing") == (
            503, {"ready": False, "reason": "Topic missing does not exist."})


@pytest.mark.parametrize("layout", ["three"])
@pytest.mark.parametrize("lost", ["leader", "coordinator"])
def test_what_a_stopped_broker_has_is_unknown(new_service, lost):
    """Everything has one replica. The group has read 1 of 3 records."""
    made = new_service({"offsets.topic.replication.factor": 1, "min.insync.replicas": 1})
    wait("the group has a coordinator", lambda: calls.coordinator(made.address, "g"), despite=(OSError,))
    coordinator = made.addresses.index(calls.coordinator(made.address, "g"))
    leader, witness = (node for node in range(3) if node != coordinator)
    url = cluster_url(made.endpoints[witness])
    assert calls.create(made.address, "t", [leader + 1]) == 0
    for _ in range(3):
        wait("a record is written", lambda: calls.produce(made.addresses[leader], "t") == 0)
    wait("the offset is stored", lambda: calls.commit(made.addresses[coordinator], "g", "t", 1) == 0)
    assert call("GET", f"{url}/consumer-groups/g/lag-summary")["total_lag"] == 2

    made.brokers[leader if lost == "leader" else coordinator].stop()
    wait("the broker is gone", lambda: len(call("GET", f"{url}/brokers")["data"]) == 2)
    assert ask("GET", f"{url}/consumer-groups/g/lag-summary")[0] == 503
    if lost == "leader":
        [lag] = call("GET", f"{url}/consumer-groups/g/lags")["data"]
        assert (lag["current_offset"], lag["log_end_offset"], lag["lag"]) == (1, None, None)
    else:
        assert ask("GET", f"{url}/consumer-groups")[0] == 503


@pytest.mark.parametrize("layout", ["separate"])
def test_a_frozen_broker_holds_up_only_the_requests_that_need_it(new_service):
    made = new_service({"broker.session.timeout.ms": 60_000})
    url = cluster_url(made.endpoints[0])
    for topic, broker in ("near", 1), ("far", 3):
        call("POST", f"{url}/topics", {"topic_name": topic, "replicas_assignments": {"0": [broker]}})
    with ThreadPoolExecutor(40) as pool:
        made.brokers[2].pause()
        try:
            stuck = [pool.submit(ask, "GET", f"{url}/topics/far/partitions/0/offset") for _ in range(40)]
            end = time.monotonic() + 2
            while time.monotonic() < end:
                call("GET", f"{url}/topics/near/partitions/0/offset")
                call("GET", f"{url}/topics")
            assert not any(request.done() for request in stuck), "the other requests have waited for these"
        finally:
            made.brokers[2].resume()
    assert {request.result()[0] for request in stuck} == {200}


@pytest.mark.parametrize("layout", ["separate"], scope="module")
def test_controllers_show_the_topics_of_the_brokers(service, urls, name):
    call("POST", f"{urls[0]}/topics", {"topic_name": name})
    for controller in service.controllers:
        url = cluster_url(f"http://127.0.0.1:{controller.admin_port}")
        wait("it knows the topic", lambda url=url: ask("GET", f"{url}/topics/{name}")[0] == 200)
        assert "leader" in call("GET", f"{url}/topics/{name}/partitions/0")
        assert len(call("GET", f"{url}/brokers")["data"]) == 3
