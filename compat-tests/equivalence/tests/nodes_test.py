"""Each of three nodes responds as the same node of Apache Kafka does.

Every partition, also of the internal topics, is placed by hand, so that a node has the same role in both
clusters: leader, follower, coordinator, or none of these. Each request goes to nodes 1, 2 and 3 in turn.
"""
import base64
import contextlib
import pprint
import uuid

import pytest

from harness import calls
from harness.broker import Broker, Kafka
from harness.codec import APIS
from harness.layouts import TOPOLOGY_PLUGIN, Service, start_brokers
from harness.nodes import new_nodes
from harness.records import batch_of
from harness.waiting import wait
from harness.wire import Connection

INTERNAL = ["__consumer_offsets", "__transaction_state", "__share_group_state"]
SETTINGS = {**TOPOLOGY_PLUGIN,
            "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
            "share.coordinator.state.topic.num.partitions": 3, "min.insync.replicas": 1,
            "group.initial.rebalance.delay.ms": 0, "group.streams.initial.rebalance.delay.ms": 0,
            "auto.create.topics.enable": "false", "log.retention.ms": -1}
# Topic `t` has one replica of each partition. Node 1 leads `r`, node 2 follows, and node 3 does not have it.
PLACES = {"t": [[1], [2], [3]], "r": [[1, 2]]}
# These depend on time, chance or the machine. Our error messages may add advice.
VARYING = {"ThrottleTimeMs", "Port", "ControllerId", "ProducerId", "TransactionStartTimeMs", "LastTimestamp",
           "LogDir", "TotalBytes", "UsableBytes", "HeartbeatIntervalMs", "ErrorMessage"}
OF_BROKERS = {name for name, api in APIS.items() if api.kafka and "broker" in api.listeners}
# These need logins, ACLs, subscriptions or a dynamic quorum, and involve no partition or coordinator.
NOT_COMPARED = {
    "ApiVersions", "SaslHandshake", "SaslAuthenticate", "GetTelemetrySubscriptions", "PushTelemetry",
    "CreateAcls", "DescribeAcls", "DeleteAcls", "CreateDelegationToken", "RenewDelegationToken",
    "ExpireDelegationToken", "DescribeDelegationToken", "AddRaftVoter", "RemoveRaftVoter"}


class Cluster:
    def __init__(self, addresses, stack):
        self.addresses = addresses
        # A share session ends with its connection.
        self.connections = [stack.enter_context(Connection(address, seconds=40)) for address in addresses]
        self.ids = {}  # of topics, by name
        self.responses = {}  # by API, step and node

    def at(self, node, api, values, version=None):
        answer = self.connections[node - 1].call(api, values, version)
        if values.get("RequireStable") and answer.get("ErrorCode"):
            answer["Topics"] = []  # see docs/differences.md
        return answer

    def plain(self, value, ignored):
        if isinstance(value, dict):
            return {key: self.plain(one, ignored) for key, one in value.items() if key not in ignored}
        if isinstance(value, list):
            items = [self.plain(one, ignored) for one in value]
            return sorted(items, key=repr)
        if isinstance(value, uuid.UUID):
            return next((name for name, known in self.ids.items() if known == value), bool(value.int))
        return value

    def each(self, api, values, version=None, ignore=""):
        """Returns the responses. `values` may be a function of the node."""
        answers = [self.at(node, api, values(node) if callable(values) else values, version)
                   for node in (1, 2, 3)]
        step = len({key[1] for key in self.responses if key[0] == api}) + 1
        for node, answer in enumerate(answers, 1):
            self.responses[api, step, node] = self.plain(answer, VARYING | set(ignore.split()))
        return answers

    def until(self, node, api, values, holds, version=None):
        wait(f"{api} at node {node}", lambda: holds(self.at(node, api, values, version)), 60)

    def coordinator(self, key, kind=0):
        return self.at(1, "FindCoordinator", {"Key": key, "KeyType": kind}, 3)["NodeId"]

    def topics(self, partition, name="Name", partitions="Partitions", only="tr"):
        """The field Topics, with `partition(number)` for each partition."""
        return [{name: self.ids[topic] if name == "TopicId" else topic,
                 partitions: [partition(number) for number in range(len(PLACES[topic]))]} for topic in only]


def set_up(c):
    for topic, places in {**dict.fromkeys(INTERNAL, ([1, 2], [2, 3], [3, 1])), **PLACES}.items():
        assert calls.create(c.addresses[0], topic, *places, seconds=40) == 0
    for node in (1, 2, 3):
        c.until(node, "Metadata", {"Topics": None}, lambda answer: len(answer["Topics"]) == 5)
        for api in ("ListGroups", "ListTransactions"):
            c.until(node, api, {}, lambda answer: answer["ErrorCode"] == 0)
        wait("it leads", lambda node=node: c.at(node, "ListOffsets", {"ReplicaId": -1, "Topics": [
            {"Name": "t", "Partitions": [{"PartitionIndex": node - 1, "Timestamp": -1}]}]})[
                "Topics"][0]["Partitions"][0]["ErrorCode"] == 0)
    wait("r has a leader", lambda: calls.end_offset(c.addresses[0], "r") == 0)
    c.ids = {topic["Name"]: topic["TopicId"] for topic in calls.metadata(c.addresses[0])["Topics"]}


def produce(c, batch, version=None, **more):
    by = "TopicId" if version is None else "Name"
    c.each("Produce", {"Acks": -1, "TimeoutMs": 30_000, **more, "TopicData": c.topics(
        lambda number: {"Index": number, "Records": batch}, by, "PartitionData")}, version)


def list_offsets(c, timestamp, replica=-1, isolation=0):
    c.each("ListOffsets", {"ReplicaId": replica, "IsolationLevel": isolation, "TimeoutMs": 30_000, "Topics":
                           c.topics(lambda number: {"PartitionIndex": number, "Timestamp": timestamp})})


def replicated(c, end):
    """Waits until the follower has the leader's high watermark."""
    wanted = [{"Topic": "r", "Partitions": [{"FetchOffset": end - 1, "PartitionMaxBytes": 999}]}]
    c.until(2, "Fetch", {"ReplicaId": -1, "Topics": wanted},
            lambda answer: answer["Responses"][0]["Partitions"][0]["HighWatermark"] == end, 12)


def records(c):
    for number, version in enumerate((9, 12, None)):
        produce(c, batch_of(10, 1000 * (number + 1), 4711, number), version)
    replicated(c, 3)
    for replica in (-1, -2, 2):
        for timestamp in (-1, -2, -3, 1500):
            list_offsets(c, timestamp, replica)
    wanted = {"FetchOffset": 1, "PartitionMaxBytes": 9999}
    by_name = c.topics(lambda number: {"Partition": number, **wanted}, "Topic")
    for replica, version in ((-1, 10), (-1, 12), (-2, 12)):
        c.each("Fetch", {"ReplicaId": replica, "Topics": by_name}, version)
    c.each("Fetch", {"Topics": c.topics(lambda number: {"Partition": number, **wanted}, "TopicId")})
    for replica in (-1, -2):
        c.each("OffsetForLeaderEpoch",
               {"ReplicaId": replica, "Topics": c.topics(lambda number: {"Partition": number}, "Topic")})
    c.each("DescribeProducers", {"Topics": c.topics(int, partitions="PartitionIndexes")})
    c.each("DescribeLogDirs", {"Topics": c.topics(int, "Topic")})
    c.each("AlterReplicaLogDirs", lambda node: {"Dirs": [{
        "Path": c.at(node, "DescribeLogDirs", {})["Results"][0]["LogDir"], "Topics": c.topics(int)}]})
    c.each("DeleteRecords", {"TimeoutMs": 30_000,
                             "Topics": c.topics(lambda number: {"PartitionIndex": number, "Offset": 1})})
    list_offsets(c, -2)


def fetch_offsets(c, group, **more):
    c.each("OffsetFetch", {"Groups": [{"GroupId": group, "Topics": None}], **more})
    topics = c.topics(int, partitions="PartitionIndexes")
    c.each("OffsetFetch", {"GroupId": group, "Topics": topics, **more}, 7)


def classic_groups(c):
    c.each("FindCoordinator", {"CoordinatorKeys": ["a", "b", "c"]})
    offsets = c.topics(lambda number: {"PartitionIndex": number, "CommittedOffset": 2})
    for group in "abc":
        c.each("OffsetCommit", {"GroupId": group, "Topics": offsets}, 9)
    fetch_offsets(c, "a")
    c.each("OffsetDelete", {"GroupId": "a", "Topics": c.topics(lambda number: {"PartitionIndex": number})})
    joined = c.each("JoinGroup", {"GroupId": "b", "SessionTimeoutMs": 60_000, "RebalanceTimeoutMs": 60_000,
                                  "ProtocolType": "p", "Protocols": [{"Name": "n"}]}, 3, "MemberId Leader")
    member = {"GroupId": "b", "MemberId": joined[c.coordinator("b") - 1]["MemberId"]}
    c.each("SyncGroup", {**member, "GenerationId": 1}, 3)
    c.each("Heartbeat", {**member, "GenerationId": 1})
    c.each("DescribeGroups", {"Groups": ["a", "b", "c", "missing"]}, ignore="MemberId")
    c.each("ListGroups", {})
    c.each("LeaveGroup", member, 2)
    c.each("DeleteGroups", {"GroupsNames": ["a", "b", "missing"]})


def assigned(c, api, joining, has_partitions):
    """Joins a group at each node, and waits for the assignment."""
    epoch = max(answer["MemberEpoch"] for answer in c.each(
        api, joining, ignore="Assignment ActiveTasks StandbyTasks WarmupTasks MemberEpoch Status"))
    again = {"GroupId": joining["GroupId"], "MemberId": joining["MemberId"], "MemberEpoch": epoch}

    def beat():
        answer = c.at(c.coordinator(joining["GroupId"]), api, again)
        again["MemberEpoch"] = answer["MemberEpoch"]
        return has_partitions()
    wait(f"{api} assigns partitions", beat)
    return {**again, "MemberEpoch": -1}


def described(c, api, group):
    return c.at(c.coordinator(group), api, {"GroupIds": [group]})["Groups"][0]


EPOCHS = "MemberEpoch GroupEpoch AssignmentEpoch"  # depend on when the coordinator assigns


def newer_groups(c):
    topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["t"]}]}
    for kind, more in (("Consumer", {"SubscribedTopicNames": ["t"], "TopicPartitions": []}),
                       ("Streams", {"Topology": topology, "ProcessId": "p", "ActiveTasks": [],
                                    "StandbyTasks": [], "WarmupTasks": []})):
        leave = assigned(c, f"{kind}GroupHeartbeat",
                         {"GroupId": kind, "MemberId": "m", "RebalanceTimeoutMs": 60_000, **more},
                         lambda kind=kind: any(described(c, f"{kind}GroupDescribe", kind)[
                             "Members"][0]["Assignment"].values()))
        c.each(f"{kind}GroupDescribe", {"GroupIds": [kind, "a", "b", "c"]}, ignore=EPOCHS)
        c.each(f"{kind}GroupHeartbeat", leave)


def streams_members(c):
    """A static member with task offsets, which sends the description of its topology."""
    member = {"GroupId": "static", "MemberId": "m"}
    joining = {**member, "InstanceId": "i", "RebalanceTimeoutMs": 60_000, "ProcessId": "p",
               "Topology": {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["t"]}]},
               "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": [],
               "UserEndpoint": {"Host": "h", "Port": 1}}
    offsets = {"TaskOffsets": [{"SubtopologyId": "0", "Partition": 1, "Offset": 7}]}
    source = {"Name": "in", "NodeType": 1, "SourceTopics": ["t", "t"], "Stores": ["s"], "Successors": ["out"]}
    sink = {"Name": "out", "NodeType": 3, "SinkTopic": "r"}
    store = {"Source": source, "Processor": {"Name": "keeps", "NodeType": 2, "Stores": ["s"]}}
    describe = {"GroupIds": ["static", "missing"], "IncludeTopologyDescription": True}
    c.each("StreamsGroupHeartbeat", joining)
    c.each("StreamsGroupHeartbeat", {**member, **offsets, "MemberEpoch": 2})
    c.each("StreamsGroupDescribe", describe)
    for wrong in ({"GroupId": "missing"}, {"GroupId": "Consumer"}, {"MemberId": "n"}, {"MemberId": ""},
                  {"TopologyEpoch": 1}, {"TopologyDescription": {"Subtopologies": [{"Nodes": [{}]}]}},
                  {"TopologyDescription": {"GlobalStores": [{**store, "Processor": sink}]}}, {}):
        c.each("StreamsGroupTopologyDescriptionUpdate", {**member, "TopologyDescription": {
            "Subtopologies": [{"SubtopologyId": "0", "Nodes": [source, sink]}], "GlobalStores": [store]},
            **wrong})
    c.each("StreamsGroupDescribe", describe)
    successor = {**joining, **offsets, "MemberId": "n"}
    for beat in (successor, {**member, "InstanceId": "i", "MemberEpoch": -2}, successor,
                 {**member, "InstanceId": "i", "MemberEpoch": 2},
                 {**member, "MemberId": "n", "InstanceId": "i", "MemberEpoch": -1}):
        c.each("StreamsGroupHeartbeat", beat)
        c.each("StreamsGroupDescribe", describe)
    c.each("DeleteGroups", {"GroupsNames": ["static"]})


def share_groups(c):
    group, member = {"GroupId": "share"}, "AAAAAAAAAAAAAAAAAAAAAQ"
    starts = c.topics(lambda number: {"PartitionIndex": number, "StartOffset": 1}, "TopicName")
    c.each("AlterShareGroupOffsets", {**group, "Topics": starts})
    session = {**group, "MemberId": member}
    leave = assigned(c, "ShareGroupHeartbeat", {**session, "SubscribedTopicNames": ["t", "r"]},
                     lambda: described(c, "ShareGroupDescribe", "share")["Members"][0]["Assignment"][
                         "TopicPartitions"])
    c.each("ShareGroupDescribe", {"GroupIds": ["share", "a", "b", "c"]}, ignore=EPOCHS)
    for epoch, topics in enumerate("tr"):  # Kafka would respond with the first partition that is loaded
        c.each("ShareFetch", {**session, "ShareSessionEpoch": epoch, "MaxWaitMs": 5000, "MinBytes": 1,
                              "MaxBytes": 9999, "MaxRecords": 9, "BatchSize": 9, "Topics": c.topics(
                                  lambda number: {"PartitionIndex": number}, "TopicId", only=topics)})
    accepted = [{"FirstOffset": 1, "LastOffset": 1, "AcknowledgeTypes": [1]}]
    c.each("ShareAcknowledge", {**session, "ShareSessionEpoch": 2, "Topics": c.topics(
        lambda number: {"PartitionIndex": number, "AcknowledgementBatches": accepted}, "TopicId")})
    for topics in (None, c.topics(int, "TopicName")):
        c.each("DescribeShareGroupOffsets", {"Groups": [{**group, "Topics": topics}]})
    c.each("ShareAcknowledge", {**session, "ShareSessionEpoch": -1})
    c.each("ShareGroupHeartbeat", leave)
    c.each("DeleteShareGroupOffsets", {**group, "Topics": [{"TopicName": "t"}]})
    c.each("DeleteGroups", {"GroupsNames": ["share"]})


def share_state(c):
    """The coordinator depends on the topic's id, so each cluster has its own group for node 1."""
    topic = base64.urlsafe_b64encode(c.ids["t"].bytes).decode().rstrip("=")
    group = next(f"s{number}" for number in range(99) if c.at(2, "FindCoordinator", {
        "KeyType": 2, "CoordinatorKeys": [f"s{number}:{topic}:2"]})["Coordinators"][0]["NodeId"] == 1)
    for api in ("InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState",
                "ReadShareGroupStateSummary", "DeleteShareGroupState"):
        c.each(api, {"GroupId": group, "Topics": [{"TopicId": c.ids["t"], "Partitions": [{"Partition": 2}]}]})


def transactions(c):
    c.each("FindCoordinator", {"KeyType": 1, "CoordinatorKeys": ["old", "new"]})
    for name, end in (("old", 5), ("new", 7)):
        is_old, node = name == "old", c.coordinator(name, 1)
        c.until(node, "InitProducerId", {"TransactionalId": None}, lambda answer: answer["ErrorCode"] == 0)
        found = c.each("InitProducerId", {"TransactionalId": name, "TransactionTimeoutMs": 60_000})[node - 1]
        producer = {"TransactionalId": name, "ProducerId": found["ProducerId"], "ProducerEpoch": 0}
        if is_old:
            c.each("AddPartitionsToTxn", {f"V3AndBelow{key}": value
                                          for key, value in {**producer, "Topics": c.topics(int)}.items()}, 3)
            c.each("AddOffsetsToTxn", {**producer, "GroupId": "c"}, 3)
        produce(c, batch_of(10, 5000, found["ProducerId"], 0, 0), 11 if is_old else 12, TransactionalId=name)
        c.each("AddPartitionsToTxn",
               {"Transactions": [{**producer, "VerifyOnly": True, "Topics": c.topics(int)}]})
        offsets = c.topics(lambda number, end=end: {"PartitionIndex": number, "CommittedOffset": end},
                           "Name" if is_old else "TopicId")
        c.each("TxnOffsetCommit", {**producer, "GroupId": "c", "Topics": offsets}, 4 if is_old else 6)
        fetch_offsets(c, "c", RequireStable=True)
        list_offsets(c, -1, isolation=1)
        c.each("DescribeTransactions", {"TransactionalIds": [name, "missing"]})
        c.each("ListTransactions", {})
        c.each("EndTxn", {**producer, "Committed": True}, 4 if is_old else 5)
        c.until(node, "DescribeTransactions", {"TransactionalIds": [name]},
                lambda answer: answer["TransactionStates"][0]["TransactionState"] == "CompleteCommit")
        replicated(c, end)
        fetch_offsets(c, "c", RequireStable=True)
        list_offsets(c, -1, isolation=1)
    # Only to replicas: docs/differences.md has the response of other nodes.
    c.each("WriteTxnMarkers", lambda node: {"Markers": [{"ProducerId": 4711, "Topics": [
        {"Name": topic, "PartitionIndexes": [number]} for topic, places in PLACES.items()
        for number, replicas in enumerate(places) if node in replicas]}]})


def metadata(c):
    c.each("Metadata", {"Topics": [{"Name": name} for name in (*PLACES, "missing")]})
    c.each("DescribeTopicPartitions", {"Topics": [{"Name": name} for name in PLACES]})
    c.each("DescribeCluster", {"IncludeFencedBrokers": True})
    c.each("DescribeQuorum", {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]},
           ignore="LeaderId LeaderEpoch HighWatermark LogEndOffset LastFetchTimestamp LastCaughtUpTimestamp")
    c.each("ListConfigResources", {"ResourceTypes": [2, 4, 8]})
    resources = [(2, "t", "retention.ms"), (2, "r", "retention.ms"), (4, "2", "num.io.threads"),
                 (8, "2", "root")]
    c.each("DescribeConfigs", {"Resources": [
        {"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": [key]}
        for kind, name, key in resources]}, ignore="Value ConfigSource")
    for api in ("IncrementalAlterConfigs", "AlterConfigs"):
        c.each(api, {"ValidateOnly": True, "Resources": [
            {"ResourceType": kind, "ResourceName": name, "Configs": [{"Name": key, "Value": "9"}]}
            for kind, name, key in resources[:3]]})
    c.each("ElectLeaders", {"TopicPartitions": c.topics(int, "Topic")})
    c.each("AlterPartitionReassignments", {"Topics": c.topics(lambda number: {"PartitionIndex": number})})
    c.each("ListPartitionReassignments", {})
    c.each("UpdateFeatures", {"ValidateOnly": True,
                              "FeatureUpdates": [{"Feature": "group.version", "MaxVersionLevel": 1}]})
    c.each("UnregisterBroker", {"BrokerId": 9})
    c.at(1, "UpdateFeatures", {"FeatureUpdates": [{"Feature": "metadata.version", "MaxVersionLevel": 33}]})
    c.each("UnregisterController", {"ControllerId": 9})
    c.each("AlterClientQuotas", {"Entries": [{"Entity": [{"EntityType": "user", "EntityName": "u"}],
                                              "Ops": [{"Key": "producer_byte_rate", "Value": 9}]}]})
    c.each("AlterUserScramCredentials", {"Upsertions": [
        {"Name": "u", "Mechanism": 1, "Iterations": 4096, "Salt": b"s", "SaltedPassword": b"p" * 32}]})
    for node in (1, 2, 3):
        c.until(node, "DescribeUserScramCredentials", {"Users": None}, lambda answer: answer["Results"])
    c.each("DescribeUserScramCredentials", {"Users": None})
    c.each("DescribeClientQuotas", {})
    c.each("CreateTopics", {"Topics": [{"Name": "n", "NumPartitions": 1, "ReplicationFactor": 1}]},
           ignore="Configs")
    c.each("CreatePartitions",
           {"TimeoutMs": 30_000, "Topics": [{"Name": "n", "Count": 2, "Assignments": None}]})
    # Group c forgets the offsets of a deleted topic, although its coordinator has no replica of it.
    node = c.coordinator("c")
    assert calls.create(c.addresses[0], "gone", [node % 3 + 1]) == 0
    wait("it has an offset", lambda: calls.commit(c.addresses[node - 1], "c", "gone", 0) == 0)
    c.each("DeleteTopics", {"TimeoutMs": 30_000, "Topics": [{"Name": "gone"}]})
    wait("it has none", lambda: calls.committed(c.addresses[node - 1], "c", "gone") == -1)


@pytest.fixture(scope="module")
def responses(tmp_path_factory):
    """Those of Apache Kafka, and ours."""
    both = []
    for kind in (Kafka, Broker):
        service = Service(kind.name, tmp_path_factory.mktemp(kind.name), [])
        with contextlib.ExitStack() as stack:
            nodes = new_nodes([kind] * 3, service.folder, SETTINGS)
            # The last node of Apache Kafka would wait for a quorum before it stops.
            for end in [node.kill for node in nodes] if kind is Kafka else [service.stop]:
                stack.callback(end)
            start_brokers(service, nodes)
            cluster = Cluster(service.addresses, stack)
            for steps in (set_up, records, classic_groups, newer_groups, streams_members, share_groups,
                          share_state, transactions, metadata):
                steps(cluster)
        (service.folder / "responses.txt").write_text(pprint.pformat(cluster.responses, width=110))
        both.append(cluster.responses)
    return both


@pytest.mark.quick
@pytest.mark.parametrize("api", sorted(OF_BROKERS - NOT_COMPARED))
def test_each_node_responds_as_in_kafka(responses, api):
    theirs, ours = ({key: response for key, response in of.items() if key[0] == api} for of in responses)
    assert theirs, "no step sends this request"
    assert ours == theirs
