"""Users with every kind of ACL send every request of acl_cases.py to Apache Kafka and to Barnabas.

Compared are the error codes, the names that are shown or hidden, and the authorized operations. --quick-part
has only the users with one rule.
"""
import contextlib
import json
import uuid
from collections import defaultdict

import pytest

from harness.broker import Broker, Kafka
from harness.codec import parse
from harness.layouts import AUTHORIZER
from harness.waiting import wait
from harness.wire import User
from security.acl_cases import CASES, KNOWN, MEMBER, PREFIX, Place, creations, users
from security.guarded_broker import listen

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("acls")]
AUTHORIZATION = {29, 30, 31, 53, 65}  # topics, groups, the cluster, transactions, tokens
NAMES = {"Name", "Topic", "TopicName", "GroupId", "TransactionalId", "Key", "ResourceName", "User", "TopicId",
         "ResourceType"}
SETTINGS = {
    **AUTHORIZER, "super.users": "User:admin", "log.retention.ms": -1, "group.initial.rebalance.delay.ms": 0,
    **{f"group.{kind}.{limit}session.timeout.ms": 900000
       for kind in ("consumer", "share") for limit in ("", "max.")},
    "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
    **{f"share.coordinator.state.topic.{key}": 1
       for key in ("num.partitions", "replication.factor", "min.isr")},
}


def is_left_over(name, user):
    """Whether earlier requests, of this user or another one, have created the topic or group."""
    parts = str(name).removeprefix(PREFIX).split("-", 1)
    of_one = parts[0] in ("auto", "doomed", "offsets", "repartition")
    return parts[0] == "classic" or (of_one and parts[-1] != user)


def kept(value, ids, loose, user=""):
    """What is compared of a response."""
    if isinstance(value, list):
        items = [kept(one, ids, loose, user) for one in value if not isinstance(one, dict) or not any(
            is_left_over(one.get(name), user) for name in ("Name", "GroupId"))]
        return sorted((one for one in items if one not in ({}, [])), key=json.dumps)
    if not isinstance(value, dict):
        return {}
    out = {}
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


def text_of(case, answer, ids, user):
    if answer is None:
        return "closed"
    if case.api == "Envelope" and answer["ResponseData"]:
        answer = {**answer, "Inner": parse("UnregisterBroker", 0, answer["ResponseData"])}
    text = json.dumps(kept(answer, ids, case.loose, user), sort_keys=True).replace(f'-{user}"', '-*"')
    refused = any(f'ErrorCode": {code}' in text for code in AUTHORIZATION)
    return text if refused or not case.refusals else "allowed"


def prepare(admin, names):
    """Makes the topics, groups and ACLs that the requests are about. Returns the topics' names by id."""
    def succeeds(api, values, version=None):
        """The coordinators may be loading."""
        def has_no_error():
            text = json.dumps(kept(admin.ask(api, values, version), {}, False))
            return 0 < text.count("ErrorCode") == text.count('ErrorCode": 0')
        wait(f"{api} succeeds", has_no_error)

    answer = admin.call("CreateAcls", creations({name: users()[name] for name in names}))
    assert all(one["ErrorCode"] == 0 for one in answer["Results"]), answer
    topics = admin.call("CreateTopics", {"TimeoutMs": 30000, "Topics": [
        {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}
        for name in (KNOWN, "other", *(f"{PREFIX}doomed-{name}" for name in names))]})["Topics"]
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


def table_of(broker, names, cases):
    """For each case, the users who have got each answer."""
    broker.wait_open()
    with User(broker.port, "admin") as admin:
        topics = prepare(admin, names)
    ids = {name: id_ for id_, name in topics.items()}
    table = {case.name: defaultdict(list) for case in cases}
    for name in names:
        place = Place(name, ids[KNOWN], ids[f"{PREFIX}doomed-{name}"])
        with User(broker.port, name) as at_broker, User(broker.controller_port, name) as at_controller:
            for case in cases:
                client = at_controller if case.controller else at_broker
                try:
                    answer = client.ask(case.api, case.values(place), case.version)
                except TimeoutError:
                    pytest.fail(f"{name} gets no answer from {broker.name} to: {case.name}")
                table[case.name][text_of(case, answer, topics, name)].append(name)
    return table


@pytest.fixture(scope="module")
def tables(request, options, tmp_path_factory):
    """Requests change what later ones see, so each user sends all chosen ones in their order."""
    names = [name for name in users() if not options.quick_part or "-" not in name]
    cases = [item.callspec.params["case"] for item in request.session.items if item.path == request.path]
    brokers = [kind(tmp_path_factory.mktemp(kind.name), SETTINGS)
               for kind in (Kafka, Broker) if options.side in (None, kind.name)]
    with contextlib.ExitStack() as stack:
        for broker in brokers:
            listen(broker, {"SASL_PLAINTEXT": "SASL_PLAINTEXT"}, {name: name for name in names},
                   controller="SASL_PLAINTEXT")
            broker.launch()
            stack.callback(broker.stop)
        return [table_of(broker, names, cases) for broker in brokers]


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_same(tables, case, options, note):
    kafka, barnabas = tables[0][case.name], tables[-1][case.name]
    if options.show:
        note("".join(f"\n  {answer}\n      {' '.join(names)}" for answer, names in kafka.items()))
    assert barnabas == kafka
