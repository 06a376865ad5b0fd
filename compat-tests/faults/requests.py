"""Requests that the tests of replicas need in addition to those of harness/calls.py."""
import itertools
from collections.abc import Callable, Mapping, Sequence

from faults.batches import Batch, split, visible
from harness import calls
from harness.broker import Settings
from harness.codec import Values
from harness.waiting import eventually

TOPIC, BROKER = 2, 4  # These are the types of resources that have settings.
TOPIC_ALREADY_EXISTS = 36


def retried[Result](what: str, call: Callable[[], Result], seconds: float = 40) -> Result:
    """Returns the result of the first call that raises neither OSError nor KeyError."""
    results: list[Result] = []
    errors: list[Exception] = []

    def succeeds() -> bool:
        try:
            results.append(call())
        except (OSError, KeyError) as error:
            errors.append(error)
        return bool(results)

    try:
        eventually(what, succeeds, seconds)
    except AssertionError as failure:
        if not errors:
            raise
        raise AssertionError(f"{failure}: {errors[-1]!r}") from None
    return results[0]


def accepted(answer: Values, *harmless: int) -> Values:
    """Raises OSError if this part of a response has an error code."""
    if answer["ErrorCode"] not in (0, *harmless):
        raise OSError(f"the response is {answer}")
    return answer


def create(address: str, topic: str, replicas: Sequence[Sequence[int]], settings: Settings) -> None:
    """Creates a topic with one partition for each list of replicas."""
    wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1,
              "Assignments": [{"PartitionIndex": index, "BrokerIds": ids}
                              for index, ids in enumerate(replicas)],
              "Configs": [{"Name": key, "Value": str(value)} for key, value in settings.items()]}
    retried(f"{topic} is created", lambda: accepted(
        calls.ask(address, "CreateTopics", {"Topics": [wanted]})["Topics"][0], TOPIC_ALREADY_EXISTS))


def configure(address: str, kind: int, name: object, settings: Settings) -> None:
    """Changes settings of a topic or a broker. The value None removes a setting."""
    configs = [{"Name": key, "ConfigOperation": value is None, "Value": None if value is None else str(value)}
               for key, value in settings.items()]
    resources = [{"ResourceType": kind, "ResourceName": str(name), "Configs": configs}]
    retried(f"{name} has {settings}", lambda: accepted(
        calls.ask(address, "IncrementalAlterConfigs", {"Resources": resources})["Responses"][0]))


def produce(address: str, topic: str, batches: Mapping[int, bytes], transaction: str | None = None,
            seconds: int = 10) -> dict[int, Values]:
    """Sends a batch to each of these partitions with acks=all, and returns the result of each."""
    data = [{"Index": index, "Records": batch} for index, batch in batches.items()]
    request = {"TransactionalId": transaction, "Acks": -1, "TimeoutMs": seconds * 1000,
               "TopicData": [{"Name": topic, "PartitionData": data}]}
    answer = calls.ask(address, "Produce", request, 9, seconds + 7)
    return {one["Index"]: one for one in answer["Responses"][0]["PartitionResponses"]}


def fetch(address: str, topic: str, offsets: Mapping[int, int]) -> dict[int, Values]:
    """Reads these partitions with read_committed. A follower answers, too."""
    wanted = [{"Partition": index, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
              for index, offset in offsets.items()]
    answer = calls.ask(address, "Fetch", {"ReplicaId": -1, "IsolationLevel": 1, "MaxBytes": 50 << 20,
                                          "Topics": [{"Topic": topic, "Partitions": wanted}]}, 11)
    return {one["PartitionIndex"]: {**one, "Batches": split(one["Records"] or b"")}
            for one in accepted(answer)["Responses"][0]["Partitions"]}


def aborted_transactions(answer: Values) -> list[tuple[int, int]]:
    """Returns the first offset and the producer of each one that a fetched partition lists."""
    return [(one["FirstOffset"], one["ProducerId"]) for one in answer["AbortedTransactions"] or []]


def committed_batches(answer: Values) -> list[Batch]:
    """Returns what a consumer with read_committed and check.crcs takes from a fetched partition."""
    return list(visible(itertools.takewhile(Batch.is_sound, answer["Batches"]), aborted_transactions(answer)))


def offsets_at(address: str, topic: str, times: Mapping[int, int]) -> dict[int, int]:
    """Looks up a time in each partition. A follower answers, too. The offset is -1 after an error."""
    wanted = [{"PartitionIndex": index, "Timestamp": time_ms} for index, time_ms in times.items()]
    topics = [{"Name": topic, "Partitions": wanted}]
    answer = calls.ask(address, "ListOffsets", {"ReplicaId": -2, "Topics": topics}, 7)
    return {one["PartitionIndex"]: one["Offset"] for one in answer["Topics"][0]["Partitions"]}


def start_offset(address: str, topic: str, partition: int = 0) -> int:
    """Returns the log start offset of this replica, or -1 after an error."""
    return offsets_at(address, topic, {partition: -2})[partition]


def delete_records(address: str, topic: str, offset: int, partition: int = 0, seconds: int = 10) -> None:
    """Raises OSError unless the deletion is acknowledged."""
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Offset": offset}]}]
    answer = calls.ask(address, "DeleteRecords", {"Topics": topics, "TimeoutMs": seconds * 1000}, 2,
                       seconds + 7)
    accepted(answer["Topics"][0]["Partitions"][0])


def end_of_epoch(address: str, topic: str, epoch: int) -> tuple[int, int]:
    """Returns the newest leader epoch of partition 0 that is not above this one, and its end offset."""
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "LeaderEpoch": epoch}]}]
    answer = calls.ask(address, "OffsetForLeaderEpoch", {"ReplicaId": -1, "Topics": topics}, 4)
    found = accepted(answer["Topics"][0]["Partitions"][0])
    return found["LeaderEpoch"], found["EndOffset"]


def elect_preferred_leaders(address: str) -> None:
    """Returns when the first replica of each partition leads it."""
    def all_lead() -> bool:
        calls.ask(address, "ElectLeaders", {"TopicPartitions": None}, 2)
        return all(one["LeaderId"] == one["ReplicaNodes"][0] for one in calls.partitions(address).values())

    eventually("the preferred replicas lead", all_lead)


def reassign(address: str, topic: str, replicas: Sequence[int]) -> Values:
    """Returns the answer for partition 0."""
    wanted = {"Name": topic, "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}
    answer = accepted(calls.ask(address, "AlterPartitionReassignments", {"Topics": [wanted]}))
    partition: Values = answer["Responses"][0]["Partitions"][0]
    return partition


def throttle(address: str, broker: int, bytes_per_second: int | None) -> None:
    """Limits what this broker copies of throttled topics. None removes the limit."""
    configure(address, BROKER, broker, {"follower.replication.throttled.rate": bytes_per_second})
