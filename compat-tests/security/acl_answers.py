"""The broker that the requests of acl_cases.py are sent to, and what is compared of its answers."""
import json
import uuid
from typing import Any

from harness.codec import Values, parse
from harness.layouts import AUTHORIZER
from harness.waiting import wait
from harness.wire import User
from security.acl_cases import KNOWN, MEMBER, PREFIX, Case, Rule, creations

Ids = dict[uuid.UUID, str]  # the names of topics
AUTHORIZATION = {29, 30, 31, 53, 65}  # topics, groups, the cluster, transactions, tokens
NAMES = {"Name", "Topic", "TopicName", "GroupId", "TransactionalId", "Key", "ResourceName", "User", "TopicId",
         "ResourceType"}
SETTINGS: dict[str, object] = {
    **AUTHORIZER, "super.users": "User:admin", "log.retention.ms": -1, "group.initial.rebalance.delay.ms": 0,
    **{f"group.{kind}.{limit}session.timeout.ms": 900000
       for kind in ("consumer", "share") for limit in ("", "max.")},
    "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
    **{f"share.coordinator.state.topic.{key}": 1
       for key in ("num.partitions", "replication.factor", "min.isr")},
}


def is_left_over(name: object, user: str) -> bool:
    """Whether earlier requests, of this user or another one, have created the topic or group."""
    parts = str(name).removeprefix(PREFIX).split("-", 1)
    of_one = parts[0] in ("auto", "doomed", "offsets", "repartition")
    return parts[0] == "classic" or (of_one and parts[-1] != user)


def kept(value: Any, ids: Ids, loose: bool, user: str = "") -> Any:
    """What is compared of a response."""
    if isinstance(value, list):
        items = [kept(one, ids, loose, user) for one in value if not isinstance(one, dict) or not any(
            is_left_over(one.get(name), user) for name in ("Name", "GroupId"))]
        return sorted((one for one in items if one not in ({}, [])), key=json.dumps)
    if not isinstance(value, dict):
        return {}
    out: Values = {}
    for name, one in value.items():
        if name.endswith("ErrorCode"):
            out[name] = one if one in AUTHORIZATION or not loose else 0
        elif name.endswith("AuthorizedOperations"):
            out[name] = one
        elif name in NAMES:
            out[name] = ids.get(one, "unknown") if isinstance(one, uuid.UUID) else one
        elif (rest := kept(one, ids, loose, user)) not in ({}, []):
            out[name] = rest
    return out


def text_of(case: Case, answer: Values | None, ids: Ids, user: str) -> str:
    if answer is None:
        return "closed"
    if case.api == "Envelope" and answer["ResponseData"]:
        answer = {**answer, "Inner": parse("UnregisterBroker", 0, answer["ResponseData"])}
    text = json.dumps(kept(answer, ids, case.loose, user), sort_keys=True).replace(f'-{user}"', '-*"')
    refused = any(f'ErrorCode": {code}' in text for code in AUTHORIZATION)
    return text if refused or not case.refusals else "allowed"


def prepare(admin: User, rules: dict[str, list[Rule]]) -> Ids:
    """Makes the topics, groups and ACLs that the requests are about. Returns the topics' names by id."""
    def succeeds(api: str, values: Values, version: int | None = None) -> None:
        """The coordinators may be loading."""
        def has_no_error() -> bool:
            text = json.dumps(kept(admin.ask(api, values, version), {}, False))
            return 0 < text.count("ErrorCode") == text.count('ErrorCode": 0')
        wait(f"{api} succeeds", has_no_error)

    answer = admin.call("CreateAcls", creations(rules))
    assert all(one["ErrorCode"] == 0 for one in answer["Results"]), answer
    topics = admin.call("CreateTopics", {"TimeoutMs": 30000, "Topics": [
        {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}
        for name in (KNOWN, "other", *(f"{PREFIX}doomed-{name}" for name in rules))]})["Topics"]
    assert all(one["ErrorCode"] in (0, 36) for one in topics), topics
    for kind, key in enumerate(("group", "transaction", f"group:{MEMBER}:0")):
        succeeds("FindCoordinator", {"KeyType": kind, "CoordinatorKeys": [key]})
    for group in ("acl-admin", "other"):
        succeeds("OffsetCommit", {"GroupId": group, "GenerationIdOrMemberEpoch": -1, "Topics": [
            {"Name": name, "Partitions": [{"PartitionIndex": 0, "CommittedMetadata": ""}]}
            for name in (KNOWN, "other")]}, 9)
    succeeds("InitProducerId", {"TransactionalId": "acl-admin", "TransactionTimeoutMs": 10000})
    member = {"MemberId": MEMBER, "SubscribedTopicNames": [KNOWN, "other"]}
    succeeds("ConsumerGroupHeartbeat", {"GroupId": "acl-admin-consumer", "RebalanceTimeoutMs": 10000,
                                        "TopicPartitions": [], **member})
    succeeds("ShareGroupHeartbeat", {"GroupId": "acl-admin-share", **member})
    return {uuid.UUID(int=0): "", **{one["TopicId"]: one["Name"] for one in topics}}
