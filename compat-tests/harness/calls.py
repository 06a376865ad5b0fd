"""Common requests, each on a new connection without a login."""
import time

from harness.codec import Values
from harness.records import batch_of
from harness.wire import Connection


def ask(address: str, api: str, values: Values, version: int | None = None, seconds: float = 10) -> Values:
    """Raises OSError without a response."""
    with Connection(address, seconds=seconds) as connection:
        return connection.call(api, values, version)


def metadata(address: str) -> Values:
    return ask(address, "Metadata", {"Topics": None}, seconds=3)


def partitions(address: str) -> dict[tuple[str, int], Values]:
    return {(topic["Name"], partition["PartitionIndex"]): partition
            for topic in metadata(address)["Topics"] for partition in topic["Partitions"]}


def quorum(address: str) -> Values:
    topics = [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]
    answer = ask(address, "DescribeQuorum", {"Topics": topics}, seconds=3)["Topics"]
    return dict(answer[0]["Partitions"][0]) if answer else {"LeaderId": -1, "CurrentVoters": []}


def create(address: str, topic: str, *replicas: list[int], seconds: float = 10) -> int:
    """Creates a topic with one partition for each list of replicas. Returns the error code."""
    assignments = [{"PartitionIndex": number, "BrokerIds": ids} for number, ids in enumerate(replicas)]
    wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
    return int(ask(address, "CreateTopics", {"Topics": [wanted]}, seconds=seconds)["Topics"][0]["ErrorCode"])


def produce(address: str, topic: str, partition: int = 0, size: int = 100, producer: int = -1,
            sequence: int = -1, seconds: float = 3) -> int:
    """Sends one record with acks=all. Returns the error code."""
    batch = batch_of(size, int(time.time() * 1000), producer, sequence)
    topics = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
    answer = ask(address, "Produce", {"Acks": -1, "TimeoutMs": seconds * 1000, "TopicData": topics}, 9,
                 seconds + 7)
    return int(answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"])


def end_offset(address: str, topic: str, seconds: float = 10) -> int:
    """Of partition 0; -1 after an error."""
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Timestamp": -1}]}]
    answer = ask(address, "ListOffsets", {"ReplicaId": -1, "Topics": topics}, seconds=seconds)
    return int(answer["Topics"][0]["Partitions"][0]["Offset"])


def coordinator(address: str, group: str) -> str:
    """Returns the address of the group's coordinator; raises OSError if there is none."""
    found = ask(address, "FindCoordinator", {"Key": group}, 3, seconds=3)
    if found["ErrorCode"]:
        raise ConnectionError(f"{group} has no coordinator")
    return f"{found['Host']}:{found['Port']}"


def commit(address: str, group: str, topic: str, offset: int) -> int:
    """Commits an offset of partition 0. Returns the error code."""
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]
    answer = ask(address, "OffsetCommit", {"GroupId": group, "Topics": topics}, 8)
    return int(answer["Topics"][0]["Partitions"][0]["ErrorCode"])


def committed(address: str, group: str, topic: str) -> int | None:
    """The committed offset of partition 0: -1 if there is none, None after an error."""
    topics = [{"Name": topic, "PartitionIndexes": [0]}]
    answer = ask(address, "OffsetFetch", {"GroupId": group, "Topics": topics}, 7)
    return None if answer["ErrorCode"] else int(answer["Topics"][0]["Partitions"][0]["CommittedOffset"])
