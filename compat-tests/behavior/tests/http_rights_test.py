"""With admin.authentication=basic, the routes of operations need the ACLs of their Kafka requests."""
import re

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("layout", ["secured"], scope="module")]
SETTINGS = {"admin.authentication": "basic", "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3}
NAMES = {"CLUSTER": "kafka-cluster", "TOPIC": "t", "GROUP": "g", "TRANSACTIONAL_ID": "x"}
TOPICS = {"topics": [{"topic_name": "t"}]}
# Method, path, body, the rights that it needs, and its status with them.
ROUTES = [
    ("GET", "/brokers", None, [], 200),
    ("GET", "/features", None, [], 200),
    ("PUT", "/features/group.version", {"level": 1}, ["ALTER CLUSTER"], 200),
    ("GET", "/quorum", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/log-dirs", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/connections", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/replicas?topic=t", None, ["DESCRIBE TOPIC"], 200),
    ("DELETE", "/topics/t/records", None, ["DELETE TOPIC"], 200),
    ("POST", "/leaders:elect", TOPICS, ["ALTER CLUSTER"], 200),
    ("GET", "/reassignments", None, ["DESCRIBE CLUSTER"], 200),
    ("POST", "/reassignments", {"partitions": [{"topic_name": "t", "partition_id": 0, "replicas": [1]}]},
     ["ALTER CLUSTER"], 200),
    ("POST", "/reassignments:cancel", {}, ["ALTER CLUSTER"], 200),
    ("GET", "/nodes", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/nodes/2", None, ["DESCRIBE CLUSTER"], 200),
    ("POST", "/nodes:rebalance", {"dry_run": True}, ["ALTER CLUSTER"], 200),
    ("POST", "/nodes:remove", {"node_id": 9}, ["ALTER CLUSTER"], 400),
    ("POST", "/nodes:throttle", {"throttle": 0}, ["ALTER CLUSTER"], 400),
    ("POST", "/nodes:cancel", {}, ["ALTER CLUSTER"], 200),
    ("POST", "/topics/t/replicas:set", {"replication_factor": 2, "dry_run": True}, ["ALTER CLUSTER"], 200),
    ("POST", "/groups/g/offsets:reset", {**TOPICS, "to": "latest"}, ["READ GROUP", "READ TOPIC"], 200),
    ("POST", "/groups/g/offsets:reset", {"to": "latest", "dry_run": True}, ["READ GROUP", "READ TOPIC"], 200),
    ("POST", "/groups/g/offsets:delete", {"dry_run": True}, ["DELETE GROUP", "READ TOPIC"], 200),
    ("GET", "/topics", None, [], 200),
    ("GET", "/topics/t", None, ["DESCRIBE TOPIC"], 200),
    ("GET", "/groups", None, [], 200),
    ("GET", "/groups/g", None, ["DESCRIBE GROUP"], 200),
    ("GET", "/history", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/history?topic=t", None, ["DESCRIBE TOPIC"], 200),
    ("GET", "/history?group=g", None, ["DESCRIBE GROUP"], 200),
    ("GET", "/findings", None, ["DESCRIBE CLUSTER"], 200),
    ("GET", "/timeline", None, ["DESCRIBE CLUSTER"], 200),
    ("DELETE", "/groups/g", None, ["DELETE GROUP"], 204),
    ("GET", "/groups/g/configs", None, ["DESCRIBE_CONFIGS GROUP"], 200),
    ("PATCH", "/groups/g/configs", {"configs": {"share.auto.offset.reset": None}},
     ["ALTER_CONFIGS GROUP"], 200),
    ("GET", "/transactions", None, [], 200),
    ("GET", "/held-partitions", None, [], 200),
    ("GET", "/transactions/x", None, ["DESCRIBE TRANSACTIONAL_ID"], 404),
    ("POST", "/transactions:abort", {"transactional_id": "x"}, ["WRITE TRANSACTIONAL_ID"], 404),
    ("POST", "/transactions:abort-hanging", {"topic_name": "t", "partition_id": 0, "producer_id": 7},
     ["ALTER CLUSTER", "READ TOPIC"], 404),
    ("POST", "/transactions:commit-hanging", {"topic_name": "t", "partition_id": 0, "producer_id": 7},
     ["ALTER CLUSTER", "READ TOPIC"], 404),
    ("GET", "/topics/t/producers", None, ["READ TOPIC"], 200),
    ("GET", "/subjects", None, [], 501),
    ("GET", "/subjects/t-value", None, ["DESCRIBE TOPIC"], 501),
    ("GET", "/subjects/t-value/versions/1", None, ["DESCRIBE TOPIC"], 501),
    ("POST", "/subjects/t-value/versions", {"schema": '"long"'}, ["WRITE TOPIC"], 501),
    ("GET", "/quotas", None, ["DESCRIBE_CONFIGS CLUSTER"], 200),
    ("PATCH", "/quotas", {"entity": {"user": "u"}, "values": {"producer_byte_rate": 1}},
     ["ALTER_CONFIGS CLUSTER"], 200),
    ("GET", "/users", None, ["DESCRIBE CLUSTER"], 200),
    ("PUT", "/users/u", {"password": "p"}, ["ALTER CLUSTER"], 200),
    ("DELETE", "/users/nobody", None, ["ALTER CLUSTER"], 404),
    ("GET", "/brokers/2/log-levels", None, ["DESCRIBE_CONFIGS CLUSTER"], 200),
    ("PATCH", "/brokers/2/log-levels", {"levels": {"root": "INFO"}}, ["ALTER_CONFIGS CLUSTER"], 200),
]


@pytest.fixture(scope="module")
def url(service):
    """Topic t and group g exist."""
    own = own_url(service.endpoints[0])
    call("POST", f"{cluster_url(service.endpoints[0])}/topics", {"topic_name": "t", "replication_factor": 1})
    call("POST", f"{own}/groups/g/offsets:reset", {**TOPICS, "to": "earliest"})
    return own


@pytest.fixture(scope="module")
def bob(service, url):
    """Takes his ACLs, as (right, permission), and returns his login."""
    acls = f"{cluster_url(service.endpoints[0])}/acls"
    call("PUT", f"{url}/users/bob", {"password": "secret"})

    def with_acls(entries):
        call("DELETE", f"{acls}?principal=User:bob&resource_type=ANY&pattern_type=ANY&operation=ANY"
                       "&permission=ANY")
        for right, permission in entries:
            operation, kind = right.split()
            call("POST", acls, {"resource_type": kind, "resource_name": NAMES[kind], "operation": operation,
                                "pattern_type": "LITERAL", "principal": "User:bob", "host": "*",
                                "permission": permission})
        return "bob:secret"
    return with_acls


@pytest.mark.parametrize(("method", "path", "body", "rights", "status"), ROUTES,
                         ids=[f"{method} {path}" for method, path, *_ in ROUTES])
def test_rights_of_a_route(url, bob, method, path, body, rights, status):
    everything = [(f"ALL {kind}", "ALLOW") for kind in NAMES]
    for denied in rights:
        answer = ask(method, url + path, body, bob([*everything, (denied, "DENY")]))
        assert answer[0] == 403, (denied, answer)
    answer = ask(method, url + path, body, bob([(right, "ALLOW") for right in rights]))
    assert answer[0] == status, answer


def test_a_writer_who_may_not_describe_learns_that_there_is_no_registry(url, bob):
    login = bob([("WRITE TOPIC", "ALLOW"), ("DESCRIBE TOPIC", "DENY")])
    assert ask("POST", f"{url}/subjects/t-value/versions", {"schema": '"long"'}, login)[0] == 501


def test_rights_of_the_damaged_replicas(service, bob):
    url = f"{service.endpoints[0]}/barnabas/v1/damaged-replicas"
    assert ask("GET", url, None, bob([("ALL TOPIC", "ALLOW")]))[0] == 403
    assert ask("GET", url, None, bob([("DESCRIBE CLUSTER", "ALLOW")]))[0] == 200


@pytest.mark.parametrize(("path", "rights"), [
    ("topics/t/records?count=0", ["READ TOPIC"]),
    ("groups/g/assigned?topic=t", ["DESCRIBE GROUP", "DESCRIBE TOPIC"]),
    ("groups/g/caught-up?topic=t", ["DESCRIBE GROUP", "DESCRIBE TOPIC"])])
def test_rights_of_a_wait(service, bob, path, rights):
    url = f"{service.endpoints[0]}/barnabas/v1/wait/{path}&timeout_ms=0"
    for missing in [*rights, None]:
        status, _ = ask("GET", url, None, bob([(right, "ALLOW") for right in rights if right != missing]))
        assert status in ((403,) if missing else (200, 504))


def test_the_wait_for_all_groups_needs_to_see_them_all(service, url, bob):
    call("POST", f"{url}/groups/waited/offsets:reset", {**TOPICS, "to": "latest"})
    wait_url = f"{service.endpoints[0]}/barnabas/v1/wait/caught-up?timeout_ms=0&quiet_ms=0"
    for rights in ([], ["DESCRIBE CLUSTER"], ["DESCRIBE CLUSTER", "DESCRIBE GROUP", "DESCRIBE TOPIC"]):
        status, answer = ask("GET", wait_url, None, bob([(right, "ALLOW") for right in rights]))
        assert status == 403 and "waited" not in answer["message"]
    assert ask("GET", wait_url)[0] in (200, 504)


def test_every_route_has_its_rights_tested(service):
    root = "/barnabas/v1/clusters/{cluster_id}"
    for pattern, methods in call("GET", f"{service.endpoints[0]}/openapi.json")["paths"].items():
        if pattern.startswith(root) and not re.search("/(share|streams)-groups/", pattern):
            own = re.sub(r"{\w+}", "[^/]+", pattern.removeprefix(root)) + r"(\?.*)?"
            assert set(methods) == {method.lower() for method, path, *_ in ROUTES if re.fullmatch(own, path)}


def test_openapi_names_the_acl_of_each_route(service):
    root = "/barnabas/v1/clusters/{cluster_id}"
    said = {(method.upper(), pattern.removeprefix(root)): operation.get("description")
            for pattern, methods in call("GET", f"{service.endpoints[0]}/openapi.json")["paths"].items()
            for method, operation in methods.items() if pattern.startswith(("/v3/", "/barnabas/v1/"))}
    assert [route for route, text in said.items() if not text] == []
    assert said["GET", "/features"] == "A user needs no ACL."
    assert said["DELETE", "/v3/clusters/{cluster_id}/topics/{topic_name}"] == (
        "A user needs the ACL DELETE on the TOPIC or on the CLUSTER.")
    for method, path, _, rights, _ in ROUTES:
        text = next(text for (verb, pattern), text in said.items() if verb == method
                    and re.fullmatch(re.sub(r"{\w+}", "[^/]+", pattern) + r"(\?.*)?", path))
        if "for each resource" not in text:
            assert [" ".join(one) for one in re.findall(r"ACL (\w+) on the (\w+)", text)] == rights[:1], path


def test_a_refused_request_changes_nothing(service, url, bob, name):
    call("POST", f"{cluster_url(service.endpoints[0])}/topics", {"topic_name": name})
    body = {"topics": [{"topic_name": "t"}, {"topic_name": name}], "to": "latest"}
    before = ask("POST", f"{url}/groups/g/offsets:reset", {**body, "dry_run": True})
    user = bob([("READ GROUP", "ALLOW"), ("READ TOPIC", "ALLOW")])
    assert ask("POST", f"{url}/groups/g/offsets:reset", body, user)[0] == 403
    assert ask("POST", f"{url}/groups/g/offsets:reset", {**body, "dry_run": True}) == before


def test_lists_have_only_what_the_user_may_describe(service, url, bob, name):
    def names(path, field, user):
        return {row[field] for row in ask("GET", url + path, None, user)[1]["data"]}

    call("POST", f"{cluster_url(service.endpoints[0])}/topics", {"topic_name": name})
    other, producer = (Producer(service.of_librdkafka(transactional_id=one)) for one in (name, "x"))
    other.init_transactions(30)
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(name, "x")
    assert producer.flush(30) == 0
    wait("it is open", lambda: call("GET", f"{url}/transactions/x")["partitions"])
    user = bob([("DESCRIBE TOPIC", "ALLOW"), ("DESCRIBE TRANSACTIONAL_ID", "ALLOW")])
    assert names("/replicas", "topic_name", user) == {"t"}
    assert names("/topics", "topic_name", user) == {"t"}
    assert names("/groups", "group_id", user) == set()
    assert ask("GET", f"{url}/topics/t", None, user)[1]["groups"] == []
    assert names("/transactions", "transactional_id", user) == {"x"}
    assert ask("GET", f"{url}/transactions/x", None, user)[1]["partitions"] == []
    producer.abort_transaction(30)


def test_the_timeline_has_only_what_the_user_may_describe(service, url, bob, name):
    producer = Producer(service.of_librdkafka(transactional_id=f"{name}.id", client_id="watched"))
    producer.init_transactions(30)
    producer.begin_transaction()
    for topic in ("t", f"{name}.topic"):
        producer.produce(topic, "x")
    producer.commit_transaction(30)
    consumer = Consumer(service.of_librdkafka(group_id=f"{name}.group", client_id="watched"))
    consumer.committed([TopicPartition("t", 0)], 30)
    consumer.close()
    path = f"{url}/timeline?client_id=watched"
    assert all(f"{name}.{end}" in str(call("GET", path)) for end in ("id", "topic", "group"))
    user = bob([("DESCRIBE CLUSTER", "ALLOW"), ("DESCRIBE TOPIC", "ALLOW")])
    lines = ask("GET", path, None, user)[1]["data"]
    assert name not in str(lines)
    assert [one["topic_name"] for one in lines if one["kind"] == "sent"] == ["t"]
