"""Kafka's own tools, by their output. At the end, kafka-dump-log reads all files that the brokers wrote."""
import datetime
import json
import re
import time
import uuid

import pytest
from confluent_kafka import Producer

from harness.broker import Kafka
from tools import dump_log
from tools.kafka_tools import Tools, archive_classes, expect, expect_not, found_in

SETTINGS = {"log.index.interval.bytes": 256, "share.coordinator.state.topic.replication.factor": 1,
            "share.coordinator.state.topic.min.isr": 1}


@pytest.fixture
def tools(service, tmp_path):
    archive_classes(service.address, service.client_file())
    return Tools(Kafka.home, service.address, tmp_path, service.client_file() if service.security else None)


@pytest.fixture
def ids(service):
    """Of the brokers. Each has a replica of every partition."""
    return [broker.settings["node.id"] for broker in service.brokers] or [1]


def rack(number, ids):
    return f"RACK{number}" if len(ids) > 1 else "null"


def one_of(ids):
    return f"(?:{'|'.join(map(str, ids))})"


def test_topics_life(tools, ids):
    name = tools.topic(3, retention_ms=100000)
    described = tools.call("topics", "--describe", "--topic", name)
    expect(described, "PartitionCount: 3", f"ReplicationFactor: {len(ids)}",
           "~Configs: .*retention.ms=100000", "~TopicId: \\S{22}")
    rows = re.findall(rf"Leader: {one_of(ids)}\s+Replicas: (\S+)\s+Isr: (\S+)", described)
    assert [sorted(map(int, column.split(","))) for row in rows for column in row] == [ids] * 6
    expect(tools.call("topics", "--create", "--topic", name, fails=True), f"Topic '{name}' already exists.")
    tools.call("topics", "--create", "--if-not-exists", "--topic", name)
    tools.call("topics", "--alter", "--topic", name, "--partitions", 5)
    expect(tools.call("topics", "--describe", "--topic", name), "PartitionCount: 5")
    expect(tools.call("topics", "--alter", "--topic", name, "--partitions", 2, fails=True),
           "~InvalidPartitionsException.*currently has 5 partition")
    identity = found_in(described, r"TopicId: (\S+)")[1]
    expect(tools.call("topics", "--describe", "--topic-id", identity), f"Topic: {name}")
    tools.call("topics", "--delete", "--topic", name)
    expect_not(tools.call("topics", "--list"), f"^{name}$")
    expect(tools.call("topics", "--describe", "--topic", name, fails=True), "does not exist")


def test_topics_refusals(tools, ids, name):
    expect(tools.call("topics", "--create", "--topic", "a b", fails=True), "InvalidTopicException")
    refused = tools.call("topics", "--create", "--topic", name, "--replication-factor", len(ids) + 1,
                         fails=True)
    expect(refused, "InvalidReplicationFactorException")
    expect(tools.call("topics", "--create", "--topic", name, "--config", "retention.ms=soon", fails=True),
           "~InvalidConfigurationException|ConfigException")
    expect_not(tools.call("topics", "--list"), f"^{name}$")


def test_topics_with_overrides(tools):
    name = tools.topic(1, cleanup_policy="compact")
    expect(tools.call("topics", "--describe", "--topics-with-overrides"),
           f"~Topic: {name}\\s.*cleanup.policy=compact")
    expect_not(tools.call("topics", "--describe", "--unavailable-partitions"), name)
    expect_not(tools.call("topics", "--describe", "--under-replicated-partitions"), name)


def test_configs_of_topics(tools):
    name = tools.topic()
    topic = ("--entity-type", "topics", "--entity-name", name)
    tools.call("configs", "--alter", *topic, "--add-config",
               "max.message.bytes=5000,cleanup.policy=[compact,delete]")
    described = tools.call("configs", "--describe", *topic)
    expect(described, "cleanup.policy=compact,delete sensitive=false",
           "synonyms={DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete, "
           "DEFAULT_CONFIG:log.cleanup.policy=delete}",
           "DYNAMIC_TOPIC_CONFIG:max.message.bytes=5000, DEFAULT_CONFIG:message.max.bytes=1048588")
    refused = tools.call("configs", "--alter", *topic, "--add-config", "max.message.bytes=-5", fails=True)
    expect(refused, "InvalidConfigurationException", "-5")
    refused = tools.call("configs", "--alter", *topic, "--add-config", "no.such.thing=1", fails=True)
    expect(refused, "~InvalidConfigurationException.*no.such.thing")
    tools.call("configs", "--alter", *topic, "--delete-config", "max.message.bytes")
    expect_not(tools.call("configs", "--describe", *topic), "max.message.bytes")
    expect(tools.call("configs", "--describe", "--all", *topic), "max.message.bytes=1048588",
           "segment.bytes=1073741824")


def test_configs_of_brokers(tools, ids):
    default = ("--entity-type", "brokers", "--entity-default")
    brokers = [("--entity-type", "brokers", "--entity-name", number) for number in ids]
    broker = brokers[0]
    tools.call("configs", "--alter", *default, "--add-config", "log.retention.ms=700000000")
    expect(tools.call("configs", "--describe", *default),
           "log.retention.ms=700000000 sensitive=false "
           "synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:log.retention.ms=700000000")
    for each in brokers:  # any of them describes the topic
        tools.call("configs", "--alter", *each, "--add-config", "log.retention.ms=800000000")
    expect(tools.call("configs", "--describe", *broker),
           "{DYNAMIC_BROKER_CONFIG:log.retention.ms=800000000, "
           "DYNAMIC_DEFAULT_BROKER_CONFIG:log.retention.ms=700000000")
    name = tools.topic()
    expect(tools.call("configs", "--describe", "--all", "--entity-type", "topics", "--entity-name", name),
           "~^ *retention.ms=800000000 .*DYNAMIC_BROKER_CONFIG:log.retention.ms=800000000")
    for each in brokers:
        tools.call("configs", "--alter", *each, "--delete-config", "log.retention.ms")
    tools.call("configs", "--alter", *default, "--delete-config", "log.retention.ms")
    expect_not(tools.call("configs", "--describe", *default), "log.retention.ms")
    everything = tools.call("configs", "--describe", "--all", *broker)
    expect(everything, "num.partitions=", "log.segment.bytes=1073741824", "STATIC_BROKER_CONFIG:node.id=1",
           "auto.create.topics.enable=true")
    refused = tools.call("configs", "--alter", *broker, "--add-config", "log.dirs=/elsewhere", fails=True)
    expect(refused, "~InvalidRequestException|InvalidConfigurationException")


def test_configs_of_users(tools, name):
    user = ("--entity-type", "users", "--entity-name", name)
    credential = f"SCRAM credential configs for user-principal '{name}' are SCRAM-SHA-256=iterations=8192"
    tools.call("configs", "--alter", *user, "--add-config", "SCRAM-SHA-256=[iterations=8192,password=secret]")
    expect(tools.call("configs", "--describe", "--entity-type", "users"), credential)
    expect(tools.call("configs", "--describe", *user), credential)
    tools.call("configs", "--alter", *user, "--delete-config", "SCRAM-SHA-256")
    expect_not(tools.call("configs", "--describe", "--entity-type", "users"), name)


@pytest.mark.quick
def test_console_round_trip(tools):
    name = tools.topic(3)
    tools.produce(name, ["h:1\tk1:v1", "h:2\tk2:v2", "h:3\tk3:v3"], "--reader-property", "parse.key=true",
                  "--reader-property", "key.separator=:", "--reader-property", "parse.headers=true",
                  "--reader-property", "headers.delimiter=\t")
    lines = tools.consume(name, 3, "--from-beginning", *(f"--formatter-property=print.{what}=true"
                                                         for what in ("key", "headers", "offset")))
    assert lines == ["Offset:0\th:1\tk1\tv1", "Offset:0\th:2\tk2\tv2", "Offset:0\th:3\tk3\tv3"]


def test_console_codecs(tools):
    name = tools.topic()
    payload = ["x" * 500 + str(number) for number in range(20)]
    for codec in ("gzip", "snappy", "lz4", "zstd"):
        tools.produce(name, payload, "--compression-codec", codec)
    assert len(tools.consume(name, 80, "--from-beginning")) == 80
    assert tools.consume(name, 1, "--partition", 0, "--offset", 41) == [payload[1]]


def test_console_transactions_of_isolation(tools):
    name = tools.topic()
    tools.produce(name, ["a", "b"], "--command-property", "acks=1")
    tools.produce(name, ["c"], "--command-property", "enable.idempotence=false", "--command-property",
                  "acks=0")
    assert tools.consume(name, 3, "--from-beginning", "--isolation-level", "read_committed") == list("abc")


def new_group():
    return "group-" + uuid.uuid4().hex[:8]


def group_of_ten(tools):
    """Creates a topic with ten records on partition 0 and a group that has read all of them and left."""
    name, group = tools.topic(), new_group()
    tools.produce(name, [f"r{number}" for number in range(10)])
    tools.consume(name, 10, "--from-beginning", "--group", group)
    return name, group


@pytest.mark.quick
def test_groups_list_and_describe(tools, ids):
    name, group = group_of_ten(tools)
    expect(tools.call("consumer-groups", "--list"), group)
    expect(tools.call("consumer-groups", "--list", "--state", "Empty"), f"~{group}\\s+Empty")
    expect(tools.call("consumer-groups", "--describe", "--group", group),
           f"~{group}\\s+{name}\\s+0\\s+10\\s+10\\s+0\\s+-")
    expect(tools.call("consumer-groups", "--describe", "--group", group, "--state"),
           f"~{group}\\s.*\\({one_of(ids)}\\).*Empty\\s+0")
    expect(tools.call("consumer-groups", "--describe", "--group", group, "--members"),
           "has no active members")
    missing = tools.call("consumer-groups", "--describe", "--group", "no-such-group")
    expect(missing, "GroupIdNotFoundException: Group no-such-group not found.")
    expect(tools.call("groups", "--list"), f"~{group}\\s+Classic\\s+consumer")


def reset(tools, group, topic, *how):
    """Resets offsets; returns the new offset that the tool reports for partition 0."""
    text = tools.call("consumer-groups", "--group", group, "--topic", topic, "--reset-offsets", "--execute",
                      *how)
    expect(text, f"~{group}\\s+{topic}\\s+0\\s+\\d+")
    return int(found_in(text, rf"{group}\s+{topic}\s+0\s+(\d+)")[1])


def test_groups_reset_by_offset(tools):
    name, group = group_of_ten(tools)
    assert reset(tools, group, name, "--to-earliest") == 0
    assert reset(tools, group, name, "--to-latest") == 10
    assert reset(tools, group, name, "--to-offset", 4) == 4
    assert reset(tools, group, name, "--shift-by", 3) == 7
    assert reset(tools, group, name, "--shift-by", -20) == 0
    assert reset(tools, group, name, "--to-offset", 99) == 10
    assert reset(tools, group, name, "--to-current") == 10
    assert reset(tools, group, name, "--to-offset", 6) == 6
    expect(tools.call("consumer-groups", "--describe", "--group", group),
           f"~{group}\\s+{name}\\s+0\\s+6\\s+10\\s+4")
    assert tools.consume(name, 1, "--group", group) == ["r6"]


def test_groups_reset_by_time(tools):
    name, group = group_of_ten(tools)
    time.sleep(1.1)  # the timestamps of the records lie on both sides of `between`
    between = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3]
    time.sleep(0.1)
    tools.produce(name, ["later1", "later2"])
    assert reset(tools, group, name, "--to-datetime", between) == 10
    assert reset(tools, group, name, "--by-duration", "PT1H") == 0
    assert reset(tools, group, name, "--by-duration", "PT0S") == 12


def test_groups_reset_from_file(tools):
    name, group = group_of_ten(tools)
    exported = tools.call("consumer-groups", "--group", group, "--topic", f"{name}:0", "--reset-offsets",
                          "--to-offset", 2, "--export", "--dry-run")
    expect(exported, f"{name},0,2")
    file = tools.file("reset.csv", f"{name},0,2\n")
    text = tools.call("consumer-groups", "--group", group, "--reset-offsets", "--from-file", file,
                      "--execute")
    expect(text, f"~{group}\\s+{name}\\s+0\\s+2")
    dry = tools.call("consumer-groups", "--group", group, "--all-topics", "--reset-offsets", "--to-earliest",
                     "--dry-run")
    expect(dry, f"~{group}\\s+{name}\\s+0\\s+0")
    expect(tools.call("consumer-groups", "--describe", "--group", group), f"~{name}\\s+0\\s+2\\s+10\\s+8")


def test_groups_delete(tools):
    name, group = group_of_ten(tools)
    expect(tools.call("consumer-groups", "--group", group, "--topic", name, "--delete-offsets"),
           f"~{name}\\s+0\\s+Successful")
    expect_not(tools.call("consumer-groups", "--describe", "--group", group), name)
    expect(tools.call("consumer-groups", "--group", group, "--delete"), "was successful")
    expect_not(tools.call("consumer-groups", "--list"), f"^{group}$")


def share_offsets(tools, group):
    """Returns (partition, start offset, lag) as printed by the tool."""
    text = tools.call("share-groups", "--describe", "--group", group, "--offsets")
    return sorted(re.findall(rf"^{group}\s+\S+\s+(\d)\s+(\S+)\s+(\S+)", text, re.MULTILINE))


def test_share_groups(tools, ids):
    name, group = tools.topic(2), new_group()
    tools.call("configs", "--alter", "--group", group, "--add-config", "share.auto.offset.reset=earliest")
    tools.produce(name, [f"r{number}" for number in range(10)])
    read = tools.call("console-share-consumer", "--topic", name, "--group", group, "--max-messages", 10,
                      "--timeout-ms", 30000)
    assert sorted(re.findall(r"^r\d$", read, re.MULTILINE)) == [f"r{number}" for number in range(10)]
    expect(tools.call("share-groups", "--list"), f"~^{group}$")
    expect(tools.call("groups", "--list"), f"~{group}\\s+Share\\s+share")
    expect(tools.call("share-groups", "--describe", "--group", group, "--state"),
           f"~{group}\\s.*\\({one_of(ids)}\\)\\s+Empty\\s+0")
    expect(tools.call("share-groups", "--describe", "--group", group, "--members"), "has no active members")
    # "-": never read, because the partition was empty.
    assert {lag for _, _, lag in share_offsets(tools, group)} - {"-"} == {"0"}
    dry = tools.call("share-groups", "--reset-offsets", "--group", group, "--topic", name, "--to-earliest",
                     "--dry-run")
    expect(dry, f"~{group}\\s+{name}\\s+0\\s+0", f"~{group}\\s+{name}\\s+1\\s+0")
    tools.call("share-groups", "--reset-offsets", "--group", group, "--topic", name, "--to-earliest",
               "--execute")
    again = share_offsets(tools, group)
    assert [start for _, start, _ in again] == ["0", "0"]
    assert sum(int(lag) for _, _, lag in again) == 10
    expect(tools.call("share-groups", "--delete-offsets", "--group", group, "--topic", name),
           f"~{name}\\s+Successful")
    expect(tools.call("share-groups", "--describe", "--group", group, "--offsets"),
           "has no offset information")
    expect(tools.call("share-groups", "--delete", "--group", group), "was successful")
    expect_not(tools.call("share-groups", "--list"), f"^{group}$")


def test_get_offsets(tools):
    name = tools.topic(2)
    before = int(time.time() * 1000) - 1000
    tools.produce(name, ["a", "b", "c"], "--reader-property", "parse.key=false")
    def offsets(when):
        text = tools.call("get-offsets", "--topic", name, "--time", when)
        return [int(count) for _, count in sorted(re.findall(rf"^{name}:(\d):(-?\d*)$", text, re.MULTILINE))
                if count]
    assert sum(offsets("latest")) == 3
    assert offsets("earliest") == [0, 0]
    assert sum(offsets("-1")) == 3
    assert max(offsets("max-timestamp")) >= 0
    assert max(offsets(str(before))) == 0
    expect(tools.call("get-offsets", "--topic-partitions", f"{name}:1"), f"~^{name}:1:\\d$")


def test_delete_records(tools):
    name = tools.topic()
    tools.produce(name, [f"r{number}" for number in range(10)])
    plan = {"partitions": [{"topic": name, "partition": 0, "offset": 4}], "version": 1}
    text = tools.call("delete-records", "--offset-json-file", tools.file("delete.json", json.dumps(plan)))
    expect(text, f"~partition: {name}-0\\s+low_watermark: 4")
    assert tools.consume(name, 6, "--from-beginning") == [f"r{number}" for number in range(4, 10)]
    plan["partitions"][0]["offset"] = 99
    text = tools.call("delete-records", "--offset-json-file", tools.file("delete.json", json.dumps(plan)))
    expect(text, "~error: .*OffsetOutOfRangeException")
    plan["partitions"][0]["offset"] = -1
    tools.call("delete-records", "--offset-json-file", tools.file("delete.json", json.dumps(plan)))
    expect(tools.call("get-offsets", "--topic", name, "--time", "earliest"), f"{name}:0:10")


@pytest.mark.quick
def test_log_dirs(tools, ids):
    name = tools.topic(2)
    tools.produce(name, ["x" * 100])
    text = tools.call("log-dirs", "--describe", "--topic-list", name)
    brokers = json.loads(found_in(text, r"^\{.*\}$")[0])["brokers"]
    assert sorted(broker["broker"] for broker in brokers) == ids
    for directory in (broker["logDirs"][0] for broker in brokers):
        assert directory["error"] is None
        partitions = {one["partition"]: one for one in directory["partitions"]}
        assert sorted(partitions) == [f"{name}-0", f"{name}-1"]
        assert sum(one["size"] for one in partitions.values()) > 160
        assert {(one["offsetLag"], one["isFuture"]) for one in partitions.values()} == {(0, False)}


def test_performance_tests(tools):
    name = tools.topic(2)
    text = tools.call("producer-perf-test", "--topic", name, "--num-records", 20000, "--record-size", 500,
                      "--throughput", -1, "--command-property", "acks=all", "compression.type=lz4")
    expect(text, "20000 records sent")
    text = tools.call("consumer-perf-test", "--topic", name, "--num-records", 20000, "--timeout", 30000)
    expect(text, "~, 9\\.\\d+, [0-9.]+, 20000, ")


def test_end_to_end_latency(tools):
    name = tools.topic()
    text = tools.call("e2e-latency", "--topic", name, "--num-records", 100, "--producer-acks", "all",
                      "--record-size", 100)
    expect(text, "~Avg latency: [0-9.]+ ms", "Percentiles: 50th")


@pytest.mark.quick
def test_api_versions(tools, ids):
    text = tools.call("broker-api-versions")
    # Barnabas also serves the low versions that Kafka 4 removed.
    expect(text, *(f"(id: {number} rack: {rack(number, ids)} isFenced: false)" for number in ids),
           "~Produce\\(0\\): 0 to 1\\d \\[usable: 1\\d\\]",
           "~Fetch\\(1\\): [04] to 1\\d", "~ApiVersions\\(18\\): 0 to \\d", "~Metadata\\(3\\): 0 to 13")
    expect_not(text, "ERROR")


def test_cluster_and_quorum_endpoints(tools, ids):
    expect(tools.run("cluster", "cluster-id", *tools.connection), "~Cluster ID: \\S{22}$")
    expect(tools.run("cluster", "list-endpoints", *tools.connection),
           *(f"~{number} +127\\.0\\.0\\.1 +\\d+ +{rack(number, ids)}" for number in ids))


def test_cluster_and_quorum_status(tools, service, ids):
    voters = [controller.settings["node.id"] for controller in service.controllers] or ids
    status = tools.call("metadata-quorum", "describe", "--status")
    expect(status, f"~LeaderId: +{one_of(voters)}$", "~LeaderEpoch: +\\d+", "~HighWatermark: +\\d+")
    for role, nodes in (("Voters", voters), ("Observers", ids if service.controllers else [])):
        assert sorted(one["id"] for one in json.loads(found_in(status, f"Current{role}: +(.*)")[1])) == nodes
    expect(tools.call("metadata-quorum", "describe", "--replication"),
           f"~^{one_of(voters)}\\s+\\S+\\s+\\d+\\s+0\\s+\\d+\\s+\\d+\\s+Leader")


def test_features(tools):
    text = tools.call("features", "describe")
    expect(text, "~Feature: metadata.version.*FinalizedVersionLevel: 4\\.[0-9]-IV",
           "Feature: transaction.version")
    # The quorum is a static one, and other tests follow: nothing is changed.
    text = tools.call("features", "upgrade", "--release-version", "4.4", "--dry-run")
    expect(text, "metadata.version can be upgraded to 33.", "kraft.version can be upgraded to 1.")


def test_verifiable_clients(tools):
    name, group = tools.topic(2), new_group()
    sent = tools.call("verifiable-producer", "--topic", name, "--max-messages", 200)
    assert sent.count('"name":"producer_send_success"') == 200
    got = tools.call("verifiable-consumer", "--topic", name, "--group-id", group, "--max-messages", 200,
                     "--reset-policy", "earliest")
    expect(got, '"name":"partitions_assigned"', '"name":"offsets_committed"', '"success":true')
    expect(tools.call("consumer-groups", "--describe", "--group", group),
           f"~{group}\\s+{name}\\s+\\d\\s+\\d+\\s+\\d+\\s+0\\s")


@pytest.fixture(scope="module")
def stopped(service):
    """Adds records of every kind to those of the tests above. Fails unless all nodes shut down cleanly."""
    service.tool("topics", "--create", "--topic", "last")
    service.tool("configs", "--alter", "--group", "sharing", "--add-config",
                 "share.auto.offset.reset=earliest")
    producer = Producer(service.of_librdkafka(transactional_id="last"))
    producer.init_transactions(60)
    for end in (producer.abort_transaction, producer.commit_transaction) * 2:
        producer.begin_transaction()
        producer.produce("last", "x" * 300)
        assert producer.flush(60) == 0
        end(60)
    del producer, end
    reading = ("--topic", "last", "--max-messages", 2)
    service.tool("console-consumer", *reading, "--group", "reading", "--from-beginning")
    service.tool("console-share-consumer", *reading, "--group", "sharing")
    service.stop()
    # Apache Kafka 4.4 does not trim the time index of its metadata log, and its own tool rejects the zeros.
    for node in service.brokers:
        if isinstance(node, Kafka):
            for index in node.data.glob("__cluster_metadata-0/*.timeindex"):
                index.unlink()
    return service


@pytest.mark.not_on(against="needs the files of a stopped broker")
@pytest.mark.parametrize("kind", [pytest.param(kind, marks=[pytest.mark.quick] if kind == "logs" else [])
                                  for kind in dump_log.KINDS])
def test_clean_shutdown_and_dump_log(stopped, tmp_path, kind):
    nodes = stopped.controllers if kind == "metadata" and stopped.controllers else stopped.brokers
    dumps = [dump for node in nodes
             for name, dump in dump_log.check_directory(Tools(Kafka.home, "", tmp_path), node.data)
             if name == f"dump_log_{kind}"]
    assert dumps, "no node has such files"
    for dump in dumps:
        dump()
