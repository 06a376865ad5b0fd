"""The messages of errors, which applications and scripts match on."""
import time

import pytest

from harness import calls
from harness.records import batch_of
from harness.waiting import wait
from harness.wire import Connection

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("layout", ["one", "kafka"], scope="module")]
SETTINGS = {"message.max.bytes": 2000, "auto.create.topics.enable": "false",
            "group.initial.rebalance.delay.ms": 0}
INCONSISTENT_GROUP_PROTOCOL = 23


def test_default_messages(service, name):
    request = {"Topics": [{"Name": name}], "TimeoutMs": 10_000}
    [result] = calls.ask(service.address, "DeleteTopics", request)["Responses"]
    assert result["ErrorMessage"] == "This server does not host this topic-partition."


def test_refused_batches(service, name):
    def message(size=10, ahead_ms=0):
        batch = batch_of(size, int(time.time() * 1000) + ahead_ms, -1, -1)
        topics = [{"Name": name, "PartitionData": [{"Index": 0, "Records": batch}]}]
        response = calls.ask(service.address, "Produce", {"Acks": 1, "TopicData": topics}, 9)
        [answer] = response["Responses"][0]["PartitionResponses"]
        assert answer["ErrorCode"]
        return answer["ErrorMessage"]

    assert calls.create(service.address, name, [1]) == 0
    wait("the partition has a leader", lambda: calls.produce(service.address, name) == 0)
    assert message(ahead_ms=10**9) == "One or more records have been rejected due to invalid timestamp"
    too_large = message(size=3000)  # without a message, Java's producer shows this one
    assert too_large is None or too_large.startswith(
        "The request included a message larger than the max message size the server will accept.")
    service.tool("configs", "--alter", "--topic", name, "--add-config", "cleanup.policy=compact")
    wait("the topic is compacted", lambda: calls.produce(service.address, name) != 0)
    assert message() == (
        "One or more records have been rejected due to 1 record errors in total, and only showing the first "
        "three errors at most: [RecordError(batchIndex=0, message='Compacted topic cannot accept message "
        f"without key in topic partition {name}-0')]")


def test_too_many_replicas(service, name):
    request = {"Topics": [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 2}], "TimeoutMs": 10_000}
    assert calls.ask(service.address, "CreateTopics", request)["Topics"][0]["ErrorMessage"].endswith(
        "only 1 broker(s) are registered or some brokers have all their log directories cordoned.")


def test_refusals_between_the_two_group_protocols(service, name):
    def join(group, kind="consumer", member=""):
        no_topics = bytes(10)  # version 0 of a subscription
        return broker.call("JoinGroup", {
            "GroupId": group, "SessionTimeoutMs": 30_000, "RebalanceTimeoutMs": 30_000, "MemberId": member,
            "ProtocolType": kind, "Protocols": [{"Name": "custom", "Metadata": no_topics}]}, 3)

    def heartbeat(group):
        return broker.call("ConsumerGroupHeartbeat", {
            "GroupId": group, "MemberId": "new", "MemberEpoch": 0, "RebalanceTimeoutMs": 30_000,
            "SubscribedTopicNames": [name], "TopicPartitions": []})

    wait("the group has a coordinator", lambda: calls.coordinator(service.address, name), despite=(OSError,))
    with Connection(calls.coordinator(service.address, name)) as broker:
        wait("the coordinator has loaded", lambda: heartbeat(f"{name}-new")["ErrorCode"] == 0)
        refused = join(f"{name}-new", "connect", "somebody")
        assert (refused["ErrorCode"], refused["MemberId"]) == (INCONSISTENT_GROUP_PROTOCOL, "")

        joined = {}
        wait("the classic member joins", lambda: joined.update(join(name)) or joined["ErrorCode"] == 0)
        member = {"MemberId": joined["MemberId"]}
        with_user_data = bytes(6) + b"\0\0\0\1x"
        broker.call("SyncGroup", {"GroupId": name, "GenerationId": joined["GenerationId"], **member,
                                  "Assignments": [{**member, "Assignment": with_user_data}]}, 2)
        assert heartbeat(name)["ErrorMessage"].startswith(
            f"Cannot upgrade classic group {name} to consumer group because an unsupported custom assignor")
