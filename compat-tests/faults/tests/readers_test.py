"""Clients that abandon their sessions or do not read their responses, on a node with low limits."""
import re
import socket
import struct
import time
import uuid
from pathlib import Path

import pytest

from harness import calls
from harness.broker import ROOT, Broker
from harness.codec import frame
from harness.records import batch_of
from harness.waiting import eventually
from harness.wire import Connection

MIB = 1 << 20
WIDTH = 300  # more partitions than the node may open files
# A response of all partitions does not fit into the buffers of a socket. Retention would delete old records.
BATCH = batch_of(40_000, int(time.time() * 1000))
SHARE_SESSION_LIMIT_REACHED = 133


def fetch(offsets, **fields):
    """Of version 12, for the partitions of topic `wide` that are the keys of `offsets`."""
    partitions = [{"Partition": number, "FetchOffset": offset, "PartitionMaxBytes": MIB}
                  for number, offset in offsets.items()]
    return {"ReplicaId": -1, "MaxBytes": 50 * MIB, "SessionEpoch": -1,
            "Topics": [{"Topic": "wide", "Partitions": partitions}] if partitions else [], **fields}


def create_wide(node, partitions):
    eventually("the topic is created",
               lambda: calls.create(node.address, "wide", *[[1]] * partitions, seconds=60) in (0, 36))
    eventually("the last partition has a leader",
               lambda: not calls.ask(node.address, "Fetch", fetch({partitions - 1: 0}), 12)[
                   "Responses"][0]["Partitions"][0]["ErrorCode"])


def write_all(node):
    """Appends BATCH to each partition. Returns the error codes."""
    topics = [{"Name": "wide", "PartitionData": [{"Index": at, "Records": BATCH} for at in range(WIDTH)]}]
    answer = calls.ask(node.address, "Produce", {"Acks": -1, "TimeoutMs": 60_000, "TopicData": topics}, 9, 60)
    return {one["ErrorCode"] for one in answer["Responses"][0]["PartitionResponses"]}


def stall(node, stack, api, version, request):
    """Sends a request, waits until the response begins, and leaves the response unread."""
    reader = stack.enter_context(socket.socket())
    reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    reader.settimeout(60)
    reader.connect(("127.0.0.1", node.port))
    message = frame(api, version, request)
    reader.sendall(struct.pack(">i", len(message)) + message)
    assert reader.recv(1, socket.MSG_PEEK)


def read_all(node, batches, with_session):
    """Reads every partition to its end, and always names the partitions in the same order."""
    offsets = dict.fromkeys(range(WIDTH), 0)
    changed, session = dict(offsets), {"SessionEpoch": 0 if with_session else -1}
    with Connection(node.address, seconds=60) as connection:
        while min(offsets.values()) < batches:
            answer = connection.call("Fetch", fetch(changed if with_session else offsets, **session), 12)
            changed = {}
            for one in (one for topic in answer["Responses"] for one in topic["Partitions"]):
                assert one["ErrorCode"] == 0
                number, records = one["PartitionIndex"], one["Records"] or b""
                for at in range(0, len(records), len(BATCH)):
                    assert records[at:at + 8] == struct.pack(">q", offsets[number])
                    assert records[at + 16:at + len(BATCH)] == BATCH[16:]
                    changed[number] = offsets[number] = offsets[number] + 1
            assert changed, "each response has records"
            if with_session:
                session = {"SessionId": answer["SessionId"], "SessionEpoch": session["SessionEpoch"] + 1}


@pytest.fixture
def few_files(tmp_path):
    """A node that may open 256 files."""
    node = Broker(tmp_path, {"share.coordinator.state.topic.replication.factor": 1,
                             "share.coordinator.state.topic.min.isr": 1,
                             "share.coordinator.state.topic.num.partitions": 1})
    node.enter = ["prlimit", "--nofile=256:256"]
    with node:
        create_wide(node, WIDTH)
        yield node
    assert "Too many open files" not in node.log()


def test_unread_fetches_stop_neither_writers_nor_readers(few_files, stack):
    for _ in range(2):
        assert write_all(few_files) == {0}
    for first in range(0, WIDTH, 15):
        order = [(first + at) % WIDTH for at in range(WIDTH)]
        stall(few_files, stack, "Fetch", 12, fetch(dict.fromkeys(order, 0)))
    assert write_all(few_files) == {0}
    read_all(few_files, 3, with_session=True)
    read_all(few_files, 3, with_session=False)


def test_many_narrow_unread_fetches_do_not_stop_writers(few_files, stack):
    """Large responses fill the socket, so that each connection keeps its files."""
    for _ in range(12):
        assert write_all(few_files) == {0}
    for first in range(0, WIDTH, 15):
        stall(few_files, stack, "Fetch", 12, fetch(dict.fromkeys(range(first, first + 15), 0)))
    assert write_all(few_files) == {0}
    read_all(few_files, 13, with_session=True)


def share_fetch(node, member, partitions):
    topic = calls.ask(node.address, "Metadata", {"Topics": [{"Name": "wide"}]}, seconds=60)["Topics"][0]
    wanted = [{"PartitionIndex": number} for number in range(partitions)]
    return {"GroupId": "queue", "MemberId": member, "ShareSessionEpoch": 0, "MaxBytes": 50 * MIB,
            "MaxRecords": 10_000, "BatchSize": 1,
            "Topics": [{"TopicId": topic["TopicId"], "Partitions": wanted}]}


def test_unread_share_fetches_do_not_stop_writers(few_files, stack):
    few_files.tool("configs --alter --entity-type groups --entity-name queue "
                   "--add-config share.auto.offset.reset=earliest")
    member = stack.enter_context(Connection(few_files.address, seconds=60))
    beat = {"GroupId": "queue", "MemberId": "first", "MemberEpoch": 0, "SubscribedTopicNames": ["wide"]}
    eventually("the group has a coordinator", lambda: calls.coordinator(few_files.address, "queue"))

    def is_assigned():
        answer = member.call("ShareGroupHeartbeat", beat, 1)
        beat["MemberEpoch"] = answer["MemberEpoch"]
        return answer["Assignment"] and answer["Assignment"]["TopicPartitions"]

    eventually("the member has partitions", is_assigned)
    member.call("ShareFetch", share_fetch(few_files, "first", WIDTH), 1)  # loads the state of the partitions
    for _ in range(3):
        assert write_all(few_files) == {0}
    for reader in range(5):
        stall(few_files, stack, "ShareFetch", 1, share_fetch(few_files, f"reader-{reader}", WIDTH))
    assert write_all(few_files) == {0}


@pytest.fixture
def little_memory(tmp_path):
    """A node that finds a limit of 64 MiB in its control group. The kernel does not enforce that limit."""
    node = Broker(tmp_path)
    node.enter = [ROOT / "dev.d/with-memory-limit", str(64 * MIB)]
    with node:
        create_wide(node, 500)
        yield node


def peak_mib(node):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) // 1024


@pytest.mark.quick
def test_abandoned_fetch_sessions_fit_into_the_container(little_memory, note):
    before = peak_mib(little_memory)
    opening = fetch(dict.fromkeys(range(500), 0), SessionEpoch=0)
    request = frame("Fetch", 12, opening)
    with Connection(little_memory.address, seconds=60) as client:
        follower = client.call("Fetch", {**opening, "ReplicaId": 2}, 12)["SessionId"]
        for _ in range(1000):
            assert client.exchange(request)
        note(f"{before} MiB before the sessions, {peak_mib(little_memory)} MiB with them")
        assert peak_mib(little_memory) - before < 16

        assert calls.produce(little_memory.address, "wide", 499, seconds=60) == 0
        answer = client.call("Fetch", opening, 12)
        assert answer["ErrorCode"] == 0
        assert answer["Responses"][0]["Partitions"][499]["Records"], "with or without a session"
        again = fetch({}, ReplicaId=2, SessionId=follower, SessionEpoch=1)
        assert client.call("Fetch", again, 12)["SessionId"] == follower != 0
        assert client.call("Fetch", {**opening, "ReplicaId": 3}, 12)["SessionId"] != 0


def test_large_requests_fit_into_the_container(little_memory):
    before = peak_mib(little_memory)
    for _ in range(8):
        assert write_all(little_memory) == {0}  # 12 MB
    assert peak_mib(little_memory) - before < 26


def test_a_request_that_would_fill_the_container_is_refused(little_memory):
    with socket.create_connection(("127.0.0.1", little_memory.port), timeout=10) as client:
        client.sendall(struct.pack(">i", 31_000_000))
        assert client.recv(1) == b""
    eventually("the log has the limit", lambda: f"larger than {20 * MIB}" in little_memory.log())


def test_share_sessions_fit_into_the_container(little_memory, stack):
    request = {**share_fetch(little_memory, "", 500), "MaxRecords": 0}
    request["Topics"][0]["TopicId"] = uuid.uuid4()  # unknown, but stored too
    errors = []
    for member in range(40):
        client = stack.enter_context(Connection(little_memory.address, seconds=60))
        errors.append(client.call("ShareFetch", {**request, "MemberId": f"m{member}"}, 1)["ErrorCode"])
    assert errors == [0] * 16 + [SHARE_SESSION_LIMIT_REACHED] * 24
