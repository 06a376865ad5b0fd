"""Every HTTP endpoint of a layout tells the truth about the whole cluster."""
import json
import urllib.error
import urllib.request

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from harness.layouts import TOKEN

pytestmark = [pytest.mark.quick,
              pytest.mark.not_on(kafka="has no HTTP endpoint", against="its address is unknown")]
GROUPS = [f"group-{number}" for number in range(9)]
LOCAL = "a node knows only its own groups and partitions"
UNPREFIXED = "HTTP ignores name_prefix"


def get(endpoint, path):
    request = urllib.request.Request(endpoint + path, headers={"Authorization": f"Bearer {TOKEN}"})
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{path}: {error.code} {error.read()}") from None


@pytest.fixture(scope="module")
def answers(service):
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
    cluster = get(service.endpoints[0], "/v3/clusters")["data"][0]["cluster_id"]
    return lambda path: [get(endpoint, f"/v3/clusters/{cluster}{path}") for endpoint in service.endpoints]


def test_brokers(service, answers):
    assert {len(answer["data"]) for answer in answers("/brokers")} == {len(service.brokers)}


@pytest.mark.fails_on(tenant=UNPREFIXED)
def test_topics(answers):
    for answer in answers("/topics"):
        assert [(topic["topic_name"], topic["partitions_count"]) for topic in answer["data"]
                if not topic["is_internal"]] == [("orders", 3)]


@pytest.mark.fails_on(three=LOCAL, separate=LOCAL, secured=LOCAL, tenant=UNPREFIXED)
def test_groups(answers):
    for answer in answers("/consumer-groups"):
        assert sorted(group["consumer_group_id"] for group in answer["data"]) == GROUPS


@pytest.mark.fails_on(three=LOCAL, separate=LOCAL, secured=LOCAL, tenant=UNPREFIXED)
def test_lag(answers):
    assert {answer["total_lag"] for answer in answers("/consumer-groups/group-0/lag-summary")} == {18}
