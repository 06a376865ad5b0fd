"""An access rule of the proxy answers as the same ACL does on the broker; with --peer, that is Apache Kafka.

Each user sends the requests of acl_cases.py to the broker, which has the user's ACLs. The same requests go
through a proxy that has them as rules, and that the broker allows everything. Some users send them in every
version, and with empty and null names. --quick-part has fewer users.
"""
import dataclasses
import json
import re

import pytest

from guards.generated import offered, varied
from guards.stage import Guard
from harness.broker import broker_kind, write_properties
from harness.codec import APIS, newest
from harness.secured import PLAIN
from harness.wire import User
from security import acl_cases as acl
from security.acl_answers import SETTINGS, prepare, text_of
from security.guarded_broker import listen

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("rules")]
WORDS = {acl.TOPIC: "topic=acl-*", acl.GROUP: "group=acl-*", acl.CLUSTER: "cluster",
         acl.TRANSACTION: "transactional_id=acl-*"}
OPERATIONS = {**{code: name.replace("_", "") for code, name in acl.OPERATIONS.items()},
              acl.ACTION: "ClusterAction", acl.IDEMPOTENT: "IdempotentWrite"}
IN_EVERY_VERSION = ("nobody", "more-topic_describe", "not-topic_all", "not-cluster_all", "not-topic_create")
VARIANTS = ("as it is", "empty names", "empty lists", "null")
CASES = [case for case in acl.CASES if not case.controller and "ShareGroupState" not in case.api]
# In Kafka, these rights on the cluster replace those on topics and groups. In the proxy they do not.
SHORTCUTS = {acl.CREATE: ("create topics", "metadata creates a topic"),
             acl.DELETE: ("delete topics by name", "delete topics by id"),
             acl.DESCRIBE: ("list groups",), acl.ALTER: ("list groups",),
             acl.ACTION: ("leader epochs", "fetch as a replica", "add partitions as a broker",
                          "write markers")}

# These requests are invalid, too. A broker says that first, and the proxy says that they are denied.
INVALID = {("produce in a transaction", "null"), ("describe producers", "empty names"),
           ("delete topics by name", "empty names"), ("share fetch", "null"), ("share acknowledge", "null")}
# If they are denied, Apache Kafka never answers the first, and Barnabas has another answer to the second.
WITHOUT_ORACLE = {("describe passwords", "null"), ("describe passwords", "empty lists")}


def acls_of_users():
    """Only the users about the cluster have rights on it. No rule can deny Create on the cluster."""
    return {name: [rule for rule in rules if rule[0] != acl.CLUSTER or "cluster" in name]
            for name, rules in acl.users().items() if name != "not-cluster_create"}


def has_shortcut(rules, case):
    def has(operation, permission):
        return any((acl.CLUSTER, one, permission) in rules for one in (operation, acl.ALL))
    return any(case.name in names and has(operation, acl.ALLOW) and not has(operation, acl.DENY)
               for operation, names in SHORTCUTS.items())


def as_rules(users):
    """In Kafka, a denial wins, and what is not allowed is denied."""
    def text(name, kind, operation, permission):
        word = "allow" if permission == acl.ALLOW else "deny"
        return f"{word} {OPERATIONS[operation]} {WORDS[kind]} client={name}"
    return [text(name, *rule) for name, rules in users.items()
            for rule in sorted(rules, key=lambda one: one[2])] + ["deny"]


def in_version(case, place, version):
    """Adds the fields that older versions have in the place of those of the case."""
    values = case.values(place)
    if case.api == "OffsetFetch":
        group = values["Groups"][0]
        named = group["Topics"] and [{"Name": one["Name"], "PartitionIndexes": [0]}
                                     for one in group["Topics"]]
        return {**values, "GroupId": group["GroupId"], "Topics": named or ([] if version < 2 else None)}
    if case.api == "FindCoordinator":
        return {**values, "Key": values["CoordinatorKeys"][0]}
    if case.api == "DeleteTopics":
        return {**values, "TopicNames": [one["Name"] for one in values["Topics"] if one["Name"]]}
    if case.api == "DescribeTopicPartitions":  # pages of the proxy are shorter by the hidden topics
        return {**values, "ResponsePartitionLimit": 1000}
    if case.api == "StreamsGroupHeartbeat":  # recipes_test.py has the creation of internal topics
        return {**values, "Topology": {"Subtopologies": [{"SourceTopics": [acl.KNOWN]}]}}
    if case.api == "JoinGroup":  # old versions wait for the members that have joined before
        return {**values, "SessionTimeoutMs": 1, "RebalanceTimeoutMs": 1}
    if case.api == "Fetch" and "ReplicaState" in values:
        return {**values, **({"ReplicaId": 9} if version < 15 else {})}
    return values


def without_leftovers(value, user):
    """Takes out what other users have made, and the topics that are made in the background."""
    def is_left_over(item):
        named = item if isinstance(item, dict) else {}
        name = named.get("GroupId") or named.get("Name") or named.get("TransactionalId")
        found = re.fullmatch(r"acl-(\w+)-(.*)", name or "")
        return found and found[1] != "admin" and (found[2] != user or found[1] in ("auto", "repartition"))
    if isinstance(value, list):
        return [without_leftovers(one, user) for one in value if not is_left_over(one)]
    if isinstance(value, dict):
        return {key: without_leftovers(one, user) for key, one in value.items()}
    return value


class Sides:
    """The broker, and the proxy in front of it."""

    def __init__(self, broker, proxy, users, ids):
        self.broker, self.proxy, self.users, self.ids = broker, proxy, users, ids
        self.by_name = {topic: id_ for id_, topic in ids.items()}
        self.clients = {}

    def of(self, name):
        if name not in self.clients:
            self.clients[name] = User(self.broker.port, name), User(self.proxy.port, "admin")
            self.clients[name][1].client_id = name
        return self.clients[name]

    def request(self, user, case, version, variant):
        place = acl.Place(user, self.by_name[acl.KNOWN], self.by_name[f"{acl.PREFIX}doomed-{user}"])
        return varied(case.api, version, in_version(case, place, version), variant)

    def answers(self, name, case, version, variant):
        for client, user in zip(self.of(name), (name, f"{name}2"), strict=True):
            answer = client.ask(case.api, self.request(user, case, version, variant), version)
            if case.api == "AlterShareGroupOffsets":  # the proxy does not tell the id of a denied topic
                answer["Responses"] = [{**one, "TopicId": None} for one in answer["Responses"]]
            yield text_of(case, answer if case.refusals else without_leftovers(answer, user), self.ids, user)


@pytest.fixture(scope="module")
def sides(options, tmp_path_factory):
    users = {name: rules for name, rules in acls_of_users().items()
             if not options.quick_part or name in (*IN_EVERY_VERSION[:3], "cluster_all")}
    broker = broker_kind(options.peer)(tmp_path_factory.mktemp("broker"), SETTINGS)
    listen(broker, {"SASL_PLAINTEXT": "SASL_PLAINTEXT"}, {name: name for name in users},
           controller="SASL_PLAINTEXT")
    login = write_properties(broker.folder / "admin.properties", {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": f'{PLAIN} required username="admin" password="admin";'})
    settings = f"upstream_security: {login}\naudit: none\naccess: {json.dumps(as_rules(users))}"
    with broker, Guard(tmp_path_factory.mktemp("proxy"), broker.address, settings) as proxy:
        with User(broker.port, "admin") as admin:
            ids = prepare(admin, {**users, **{f"{name}2": [] for name in users}})
        made = Sides(broker, proxy, users, ids)
        yield made
        for pair in made.clients.values():
            for client in pair:
                client.close()


def versions_of(case):
    low = APIS[case.api].kafka.low
    high = 1 if case.api == "DescribeQuorum" else newest(case.api) if case.version is None else case.version
    if case.api == "Metadata" and case.name != "metadata creates a topic":
        low = 12 if case.name == "metadata by id" else 4 if case.name == "metadata by name" else low
    if case.api == "AddPartitionsToTxn" and case.version is None:
        low = 4
    if case.name == "find a share coordinator":
        low = 6
    return range(high, low - 1, -1)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_a_rule_answers_as_an_acl(sides, case):
    different = {}
    # Variants that change nothing are left out.
    tried = list({(version, str(sides.request("nobody", case, version, variant))): (version, variant)
                  for version in versions_of(case) for variant in reversed(VARIANTS)
                  if (case.name, variant) not in INVALID | WITHOUT_ORACLE}.values())
    for name, rules in sides.users.items():
        if has_shortcut(rules, case):
            continue
        for version, variant in tried if name in IN_EVERY_VERSION else [(versions_of(case)[0], VARIANTS[0])]:
            # A request that is invalid, too, may get either error.
            loose = dataclasses.replace(case, loose=case.loose or variant != "as it is")
            of_acl, of_rule = sides.answers(name, loose, version, variant)
            if of_acl != of_rule:
                different.setdefault((variant, of_acl, of_rule), []).append(f"{name}/{version}")
    assert not different, "".join(f"\n{variant}: {' '.join(who)}\n  ACL:  {of_acl}\n  rule: {of_rule}"
                                  for (variant, of_acl, of_rule), who in different.items())


def test_the_cases_have_every_api_that_needs_a_right(sides):
    missing = {api for api, _ in offered(sides.of("nobody")[1])} - {case.api for case in CASES}
    assert not [api for api in missing if not re.search("ApiVersions|Telemetry|DelegationToken", api)]
