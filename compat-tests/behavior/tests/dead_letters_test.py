"""Dead-letter topics of share groups (KIP-1191)."""
import time
import uuid

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness.layouts import add_proxy
from harness.nodes import start_all
from harness.waiting import eventually, throughout

pytestmark = pytest.mark.quick
SETTINGS = {"share.coordinator.state.topic.num.partitions": 1, "offsets.topic.num.partitions": 1,
            "num.partitions": 2, "auto.create.topics.enable": "false",
            "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 300}
ALONE = {"share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1}
TOPIC, BROKER, GROUP = 2, 4, 32
ACCEPT, RELEASE, REJECT = 1, 2, 3
REJECTED, EXCEEDED = "Offset rejected by client.", "Offset delivery count exceeded the threshold."


def call(service, api, values, version=None):
    """Asks node 1, which leads the partitions of "orders"."""
    with service.connect(service.addresses[0], "admin") as node:
        return node.call(api, values, version)


def call_coordinator(service, api, values):
    found = call(service, "FindCoordinator", {"Key": "workers"}, 3)
    if found["ErrorCode"]:
        raise ConnectionError("the group has no coordinator")
    with service.connect(f"{found['Host']}:{found['Port']}") as coordinator:
        return coordinator.call(api, values)


def create(service, topic, replicas, **configs):
    wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1,
              "Assignments": [{"PartitionIndex": at, "BrokerIds": ids} for at, ids in enumerate(replicas)],
              "Configs": [{"Name": key, "Value": value} for key, value in configs.items()]}
    created = call(service, "CreateTopics", {"Topics": [wanted]})["Topics"][0]
    assert not created["ErrorCode"], created
    return created["TopicId"]


def alter(service, kind, name, key, value):
    resource = {"ResourceType": kind, "ResourceName": name, "Configs": [{"Name": key, "Value": value}]}
    return call(service, "IncrementalAlterConfigs", {"Resources": [resource]})["Responses"][0]


def configure(service, kind, name, settings):
    """Returns when node 1 has the settings."""
    for key, value in settings.items():
        assert not alter(service, kind, name, key, value)["ErrorCode"]
    asked = {"Resources": [{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": None}]}
    eventually("the settings apply", lambda: settings.items() <= {
        (one["Name"], one["Value"])
        for one in call(service, "DescribeConfigs", asked)["Results"][0]["Configs"]})


def fetch(node, topic_id, member):
    """Opens a share session for partition 3. Returns the acquired ranges."""
    answer = node.call("ShareFetch", {
        "GroupId": "workers", "MemberId": member, "MaxWaitMs": 100, "MinBytes": 1, "MaxRecords": 100,
        "BatchSize": 100, "Topics": [{"TopicId": topic_id, "Partitions": [{"PartitionIndex": 3}]}]})
    return [(one["FirstOffset"], one["LastOffset"]) for topic in answer["Responses"]
            for partition in topic["Partitions"] for one in partition["AcquiredRecords"]]


def consume(service, topic_id, first, types):
    """A new member acquires the records from `first` on, acknowledges them and disconnects."""
    member, last = uuid.uuid4().hex[:22], first + len(types) - 1
    with service.connect(service.addresses[0]) as node:
        eventually("the records are acquired", lambda: fetch(node, topic_id, member) == [(first, last)])
        batches = [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types}]
        answer = node.call("ShareAcknowledge", {
            "GroupId": "workers", "MemberId": member, "ShareSessionEpoch": 1,
            "Topics": [{"TopicId": topic_id,
                        "Partitions": [{"PartitionIndex": 3, "AcknowledgementBatches": batches}]}]})
    assert [one["ErrorCode"] for one in answer["Responses"][0]["Partitions"]] == [0]


def produce(service, offsets):
    producer = Producer(service.of_librdkafka(compression_type="gzip", linger_ms=5000))
    producer.list_topics("orders", 30)
    for offset in offsets:
        producer.produce("orders", f"value {offset} " * 20, f"key {offset}", 3, timestamp=1000,
                         headers={"own": "header"})
    assert producer.flush(30) == 0


def read(service, topic, partition, count, meanwhile=lambda: None):
    """Returns the first `count` different letters by the offset of their record."""
    consumer = Consumer(service.of_librdkafka(group_id="reader", enable_auto_commit=False,
                                              fetch_wait_max_ms=50))
    letters = {}

    def has_all():
        meanwhile()
        for message in consumer.consume(100, 0.05):
            if not message.error():
                headers = [(key, value.decode()) for key, value in message.headers()]
                assert abs(message.timestamp()[1] / 1000 - time.time()) < 300
                letters[int(headers[2][1])] = (message.key(), message.value(), headers)
        return len(letters) >= count

    try:
        eventually("the topic exists", lambda: consumer.list_topics(topic, 30).topics[topic].partitions)
        consumer.assign([TopicPartition(topic, partition, 0)])
        eventually("the letters arrive", has_all, 60)
    finally:
        consumer.close()
    return letters


def letter(offset, deliveries, message, copied=True):
    headers = {"topic": "orders", "partition": "3", "offset": str(offset), "group": "workers",
               "delivery.count": str(deliveries), "message": message}
    content = (f"key {offset}".encode(), f"value {offset} ".encode() * 20) if copied else (None, None)
    return (*content, [(f"__dlq.errors.{key}", value) for key, value in headers.items()])


def start_offset(service):
    answer = call_coordinator(service, "DescribeShareGroupOffsets",
                              {"Groups": [{"GroupId": "workers", "Topics": None}]})
    return [one["StartOffset"] for topic in answer["Groups"][0]["Topics"] for one in topic["Partitions"]]


def raise_level(service):
    upgrade = [{"Feature": "share.version", "MaxVersionLevel": 2, "UpgradeType": 1}]
    assert not call(service, "UpdateFeatures", {"FeatureUpdates": upgrade})["ErrorCode"]


def create_group(service):
    begin = {"GroupId": "workers", "Topics": [{"TopicName": "orders", "Partitions": [{"PartitionIndex": 3}]}]}
    eventually("the group exists", lambda: start_offset(service) == [0]
               or not call_coordinator(service, "AlterShareGroupOffsets", begin))


def prepare(service):
    """The group writes to dlq.kept on the last broker. Returns the id of "orders"."""
    raise_level(service)
    orders = create(service, "orders", [[1]] * 4)
    create(service, "dlq.kept", [[len(service.brokers)]], **{"errors.deadletterqueue.group.enable": "true"})
    configure(service, GROUP, "workers", {"errors.deadletterqueue.topic.name": "dlq.kept",
                                          "share.delivery.count.limit": "2"})
    create_group(service)
    return orders


@pytest.mark.not_on(against="kills nodes", separate="is the same as three", proxy="is the same as three",
                    tenant="is the same as one")
def test_rejected_and_undeliverable_records_become_dead_letters(new_service, layout):
    service = new_service(SETTINGS | (ALONE if layout in ("one", "kafka") else {}))
    first, last = service.brokers[0], service.brokers[-1]
    raise_level(service)
    refused = alter(service, GROUP, "workers", "errors.deadletterqueue.topic.name", "__mine")
    assert (refused["ErrorCode"], refused["ErrorMessage"]) == (
        40, "errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'")
    orders = create(service, "orders", [[1]] * 4)
    create(service, "dlq.kept", [[len(service.brokers)]], **{"errors.deadletterqueue.group.enable": "true"})
    configure(service, BROKER, "", {"errors.deadletterqueue.auto.create.topics.enable": "true"})
    configure(service, GROUP, "workers", {"errors.deadletterqueue.topic.name": "dlq.new",
                                          "share.delivery.count.limit": "2"})
    create_group(service)

    # The topic is created, and its letters have only headers.
    produce(service, range(4))
    consume(service, orders, 0, [REJECT, ACCEPT, RELEASE, REJECT])
    consume(service, orders, 2, [RELEASE])
    assert read(service, "dlq.new", 1, 3) == {
        0: letter(0, 1, REJECTED, False), 2: letter(2, 2, EXCEEDED, False), 3: letter(3, 1, REJECTED, False)}

    # The leader is killed. In a cluster, the letters cannot have been written by then.
    configure(service, GROUP, "workers", {"errors.deadletterqueue.topic.name": "dlq.kept",
                                          "errors.deadletterqueue.copy.record.enable": "true"})
    produce(service, range(4, 7))
    if last is not first:
        last.stop()
    consume(service, orders, 4, [REJECT, ACCEPT, REJECT])
    first.kill()
    start_all(list({first, last}))
    service.wait_registered()

    def come_back():
        with service.connect(service.addresses[0]) as node:
            assert fetch(node, orders, "later") == []

    assert read(service, "dlq.kept", 0, 2, come_back) == {
        4: letter(4, 1, REJECTED), 6: letter(6, 1, REJECTED)}


@pytest.mark.parametrize("layout", ["one"])
def test_the_broker_names_a_record_that_fits_its_topic_but_not_its_letter(new_service):
    service = new_service(SETTINGS | ALONE)
    orders = prepare(service)
    configure(service, GROUP, "workers", {"errors.deadletterqueue.copy.record.enable": "true"})
    producer = Producer(service.of_librdkafka(message_max_bytes=2_000_000))
    producer.produce("orders", bytes(1_048_400), "key", 3)
    assert producer.flush(30) == 0
    consume(service, orders, 0, [REJECT])
    assert read(service, "dlq.kept", 0, 1) == {0: letter(0, 1, REJECTED, False)}
    eventually("the warning", lambda: "exceed max.message.bytes=1048588" in service.brokers[0].log())


@pytest.mark.parametrize("layout", ["one"])
def test_transaction_markers_get_no_letters(new_service):
    service = new_service(SETTINGS | ALONE)
    orders = prepare(service)
    producer = Producer(service.of_librdkafka(transactional_id="shop"))
    producer.init_transactions(30)
    for _ in range(2):  # the markers get the offsets 1 and 3
        producer.begin_transaction()
        producer.produce("orders", "value", "key", 3)
        producer.commit_transaction(30)
    produce(service, [4])

    def crash():
        """A member acquires the records and disconnects."""
        with service.connect() as node:
            fetch(node, orders, uuid.uuid4().hex[:22])

    eventually("the records are given up", lambda: crash() or start_offset(service) == [5])
    assert read(service, "dlq.kept", 0, 3) == {at: letter(at, 2, EXCEEDED, False) for at in (0, 2, 4)}


@pytest.mark.parametrize("layout", ["secured"])
def test_letters_wait_while_the_login_between_brokers_fails(new_service):
    service = new_service(SETTINGS | {"broker.session.timeout.ms": 9000})
    orders = prepare(service)
    produce(service, range(2))
    last = service.brokers[-1]
    key = "listener.name.sasl_ssl.plain.sasl.jaas.config"
    users = last.settings[key]

    def restart_with(entry):
        last.stop()
        last.change({key: entry})
        last.start()

    restart_with(users.replace('user_admin="admin-secret"', 'user_admin="another"'))
    asked = {"Topics": [{"Name": "dlq.kept"}]}
    eventually("the topic has its leader",
               lambda: call(service, "Metadata", asked)["Topics"][0]["Partitions"][0]["LeaderId"] == 3)
    consume(service, orders, 0, [REJECT, ACCEPT])
    throughout("the record is not archived without its letter", lambda: start_offset(service) == [0], 3)
    restart_with(users)
    assert read(service, "dlq.kept", 0, 1) == {0: letter(0, 1, REJECTED, False)}


@pytest.mark.parametrize("layout", ["tenant"])
def test_a_tenant_can_only_name_its_own_topic(new_service):
    service = new_service({})
    configure(service, GROUP, "workers", {"errors.deadletterqueue.topic.name": "blue.dlq"})
    assert "share.version=2" in service.brokers[0].log(), "the log says how to raise the level"
    assert "topic.name=red.blue.dlq " in service.brokers[0].tool("configs --describe --group red.workers")


@pytest.mark.parametrize("layout", ["one"])
def test_a_client_of_the_proxy_needs_write_on_the_topic(new_service):
    service = new_service({})
    add_proxy(service, "--access", "deny topic=dlq.pay")
    errors = [alter(service, GROUP, "workers", "errors.deadletterqueue.topic.name", topic)["ErrorCode"]
              for topic in ("dlq.pay", " dlq.pay", "dlq.pay\t", "dlq.other", " ")]
    assert errors == [29, 29, 29, 0, 0]  # TOPIC_AUTHORIZATION_FAILED
