"""Clients that a broker refuses. Every node reports them, to the users who may see them."""
from contextlib import closing

import pytest
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from playwright.sync_api import expect

from console.stage import SMALL, create, doctor, findings, found, member, write
from harness.broker import Broker
from harness.layouts import TOKEN
from harness.rest import ask, call, cluster_url, own_url
from harness.secured import Security
from harness.waiting import wait

SETTINGS = {**SMALL, "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200}
pytestmark = pytest.mark.not_on(separate="the doctor sees no difference to `three`",
                                proxy="only brokers observe clients", tenant="as `proxy`", kafka="as `proxy`")


def error_of(settings, topic, value="x"):
    errors = []
    producer = Producer({"log_level": 0, **settings})
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error and error.name()))
    assert producer.flush(30) == 0
    return errors[0]


def on_every_node(service, check, subject):
    """Returns the only finding about the subject."""
    for endpoint in service.endpoints:
        finding = found([endpoint], check, subject)
        assert len(findings([endpoint], subject)) == 1
    return finding


def connect_in_vain(settings):
    with pytest.raises(KafkaException):
        Producer({"log_level": 0, **settings}).list_topics(timeout=0.5)


@pytest.mark.quick
def test_records_that_are_too_large(service, name):
    create(service, name, max_message_bytes="1000")
    assert error_of(service.of_librdkafka(client_id="bulky"), name, bytes(2000)) == "MSG_SIZE_TOO_LARGE"
    finding = on_every_node(service, "large-records", name)
    assert (finding["client"], finding["severity"]) == ("bulky at 127.0.0.1", "ERROR")
    assert "exceeds the maximum of 1000" in finding["evidence"]
    url = f"{cluster_url(service.endpoints[0])}/topics/{name}/configs/max.message.bytes"
    call("PUT", url, {"value": "3000"})
    wait("it is cured", lambda: not findings(service.endpoints, name))


def test_a_record_without_a_key_in_a_compacted_topic(service, name):
    create(service, name, cleanup_policy="compact")
    assert error_of(service.of_librdkafka(), name) == "INVALID_RECORD"
    assert "key" in on_every_node(service, "invalid-records", name)["evidence"]


def begun(service, name, **settings):
    producer = Producer(service.of_librdkafka(transactional_id=name, **settings))
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(name, "x")
    assert producer.flush(30) == 0
    return producer


def test_two_producers_with_one_transactional_id(service, name):
    create(service, name)
    begun(service, name).commit_transaction(30)
    older = begun(service, name)
    assert findings(service.endpoints, name, 60) == [], "a restart is healthy"
    begun(service, name).commit_transaction(30)
    with pytest.raises(KafkaException, match="FENCED"):
        older.commit_transaction(30)
    assert on_every_node(service, "fenced-producer", name)["transactional_id"] == name


def test_a_transaction_that_times_out_is_not_blamed_on_a_second_producer(service, name):
    create(service, name)
    producer = begun(service, name, transaction_timeout_ms=2000)
    url = f"{own_url(service.endpoints[0])}/transactions/{name}"
    wait("it is aborted", lambda: call("GET", url)["state"] == "COMPLETE_ABORT")
    with pytest.raises(KafkaException):
        producer.commit_transaction(30)
    write(service, name, [{"value": "x"}])  # a topic with only aborted records has a note of its own
    assert "after 2000 ms" in on_every_node(service, "expired-transaction", name)["evidence"]


@pytest.mark.parametrize("first, second, words", [
    ({"partition_assignment_strategy": "range"}, {"partition_assignment_strategy": "roundrobin"},
     "The client offers roundrobin."),
    ({}, {"session_timeout_ms": 1000, "heartbeat_interval_ms": 100}, "The client asks for 1000 ms."),
    ({"group_instance_id": "a", "heartbeat_interval_ms": 100}, {"group_instance_id": "a"}, "instance id a."),
    ({"group_instance_id": "a", "group_protocol": "consumer"},) * 2 + ("instance id a.",)],
    ids=["assignors", "session", "instance-classic", "instance-consumer"])
def test_a_member_that_its_group_refuses(service, name, first, second, words):
    create(service, name)
    with closing(member(service, name, name, **first)), closing(
            Consumer(service.of_librdkafka(group_id=name, **second))) as other:
        assert findings(service.endpoints, name) == []
        other.subscribe([name])
        finding = on_every_node(service, "refused-member", name)
        other.poll(0.5)  # librdkafka can hang if a static member closes before it has taken its assignment
    assert words in finding["summary"] + finding["evidence"]


def test_commits_from_outside_a_group_that_has_members(service, name):
    create(service, name)
    with closing(member(service, name, name)), closing(
            Consumer(service.of_librdkafka(group_id=name, client_id="outsider"))) as outsider:
        for _ in range(3):
            assert findings(service.endpoints, name) == []
            with pytest.raises(KafkaException, match="UNKNOWN_MEMBER_ID"):
                outsider.commit(offsets=[TopicPartition(name, 0, 0)], asynchronous=False)
        assert on_every_node(service, "refused-member", name)["client"] == "outsider at 127.0.0.1"


@pytest.mark.parametrize("layout", [pytest.param("one", marks=pytest.mark.quick), "three"])
def test_tls_on_a_plain_port(new_service):
    service = new_service(SMALL)
    connect_in_vain({"bootstrap.servers": service.addresses[0], "security.protocol": "SSL"})
    finding = on_every_node(service, "wrong-protocol", None)
    assert finding["summary"] == "A client uses TLS on listener PLAINTEXT, which has none."
    assert finding["broker_id"] == 1


@pytest.mark.parametrize("layout", ["one"])
def test_other_mistakes_on_a_plain_port(new_service):
    service = new_service({**SMALL, "socket.request.max.bytes": 100_000})
    with service.connect():  # a check of the port
        pass
    assert findings(service.endpoints) == []
    with pytest.raises(ConnectionError):
        ask("GET", f"http://{service.address}/")
    connect_in_vain(service.of_librdkafka(security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN",
                                          sasl_username="a", sasl_password="b"))
    assert error_of(service.of_librdkafka(message_timeout_ms=2000), "big", bytes(200_000))
    assert sorted(one["summary"] for one in findings(service.endpoints)) == [
        "A client sends HTTP to listener PLAINTEXT.",
        "A client uses SASL on listener PLAINTEXT, which has none.",
        "A client's requests are too large for listener PLAINTEXT."]


@pytest.mark.parametrize("layout", ["three"])
def test_a_coordinator_whose_topic_needs_more_brokers(new_service):
    service = new_service({**SMALL, "transaction.state.log.replication.factor": 5})
    with pytest.raises(KafkaException):
        Producer(service.of_librdkafka(transactional_id="waits")).init_transactions(2)
    finding = found(service.endpoints, "unknown-topic", "__transaction_state")
    assert finding["cure"].endswith("lower transaction.state.log.replication.factor.")


def test_failed_logins_and_other_mistakes_on_a_secured_port(tmp_path, open_tab):
    security, broker = Security(tmp_path, "SASL_SSL"), Broker(tmp_path / "broker", {"admin.token": TOKEN})
    security.secure(broker)
    right = {"bootstrap.servers": broker.address,
             **{key: str(one) for key, one in security.of_librdkafka().items()}}
    endpoints = [f"http://127.0.0.1:{broker.admin_port}"]
    with broker:
        assert error_of(right, "orders") is None
        assert findings(endpoints) == []
        name = "<b>\x1b[2J"
        connect_in_vain({**right, "sasl.password": "not-the-secret", "client.id": name})
        finding = found(endpoints, "failed-login")
        assert finding["client"] == f"{name} at 127.0.0.1"
        assert "Invalid username or password" in finding["evidence"]
        assert "not-the-secret" not in str(finding)
        assert "Client    <b>?[2J at" in doctor("--url", endpoints[0]).stdout
        page = open_tab(endpoints[0])
        page.visit("doctor")
        expect(page.get_by_role("article")).to_contain_text("<b>")
        for protocol in ("PLAINTEXT", "SSL"):
            connect_in_vain({**right, "security.protocol": protocol})
        connect_in_vain({key: value for key, value in right.items() if key != "ssl.ca.location"})
        wait("all are found", lambda: sorted(one["summary"] for one in findings(endpoints)) == [
            "A client connects without TLS to listener SASL_SSL, which needs it.",
            "A client does not log in on listener SASL_SSL, which needs SASL.",
            "A client's TLS handshake fails on listener SASL_SSL.",
            "A client's login fails on listener SASL_SSL."], 10)


@pytest.mark.parametrize("layout", ["secured"])
def test_a_user_sees_only_what_the_acls_allow(new_service, name):
    service = new_service({**SMALL, "admin.authentication": "basic"})

    def deny(kind, resource):
        call("POST", f"{cluster_url(service.endpoints[0])}/acls", {
            "resource_type": kind, "resource_name": resource, "pattern_type": "LITERAL",
            "principal": "User:alice", "host": "*", "operation": "ALL", "permission": "DENY"})

    def told(address):
        with service.connect(address) as alice:
            return alice.call("DescribeCluster", {"IncludeObservations": True})

    create(service, name)
    deny("TOPIC", name)
    assert error_of(service.of_librdkafka(), name) == "TOPIC_AUTHORIZATION_FAILED"
    finding = on_every_node(service, "denied-client", name)
    assert finding["summary"] == f"User:alice may not describe topic {name}."
    for endpoint, address in zip(service.endpoints, service.addresses, strict=True):
        status, answer = ask("GET", f"{own_url(endpoint)}/findings", user="alice:alice-secret")
        assert (status, answer["observing_node_ids"], name in str(answer)) == (200, [1, 2, 3], False)
        assert (told(address)["ObservationsError"], name in str(told(address))) == (0, False)
    deny("CLUSTER", "kafka-cluster")
    wait("she is refused", lambda: told(service.addresses[0])["ObservationsError"] == 31)
    assert not told(service.addresses[0]).get("Events")
    with service.connect(service.addresses[0]) as alice:
        [compared] = alice.call("DescribeCluster", {"RangesToCompare": [{"ToOffset": 1}]})["ComparedRanges"]
    assert compared["ErrorCode"] == 31


@pytest.mark.parametrize("layout", ["tenant"])
def test_a_proxy_passes_on_no_observations(new_service):
    service = new_service(SMALL)
    [broker] = service.brokers
    assert error_of({"bootstrap.servers": broker.address}, "blue.secret") is None
    for address, is_told in ((broker.address, True), (service.address, False)):
        with service.connect(address) as client:
            answer = client.call("DescribeCluster", {"IncludeObservations": True})
            compared = client.call("DescribeCluster", {"RangesToCompare": [{"ToOffset": 1}]})
        assert ("blue.secret" in str(answer)) == bool(compared.get("ComparedRanges")) == is_told
    assert call("GET", f"{own_url(service.endpoints[0])}/findings")["observing_node_ids"] == []
