"""The routes that wait for a group or for records."""
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from confluent_kafka import Consumer, Producer, ShareConsumer, TopicPartition

from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait

pytestmark = pytest.mark.not_on(kafka="has no HTTP endpoint", against="has no known HTTP endpoint")
SETTINGS = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
            "group.initial.rebalance.delay.ms": 0, "share.coordinator.state.topic.num.partitions": 3,
            "share.coordinator.state.topic.replication.factor": 1,
            "share.coordinator.state.topic.min.isr": 1}


def wait_for(service, path, ms=30_000):
    """Returns what is missing, or None."""
    endpoint = service.endpoints[next(service.turns) % len(service.endpoints)]
    path, _, query = path.partition("?")
    status, answer = ask("GET", f"{endpoint}/barnabas/v1/wait/{path}?{query}&timeout_ms={ms}")
    if status == 200:
        return None
    assert (status, answer["error_code"]) == (504, 50401), answer
    return answer["message"].removeprefix(f"Not within {ms} ms. ")


def create(service, name):
    call("POST", f"{cluster_url(service.endpoints[0])}/topics", {"topic_name": name, "partitions_count": 2})


@pytest.mark.quick
def test_only_committed_records_count(service, name):
    assert wait_for(service, f"topics/{name}/records", 50) == f"Topic {name} does not exist."
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(wait_for, service, f"topics/{name}/records?count=3")
        create(service, name)
        producer = Producer(service.of_librdkafka(transactional_id=name))
        producer.init_transactions(30)
        for end, count in ((producer.commit_transaction, 2), (producer.abort_transaction, 5),
                           (producer.commit_transaction, 1)):
            assert not waiting.done()
            producer.begin_transaction()
            for number in range(count):
                producer.produce(name, "v", partition=number % 2)
            producer.flush(30)
            end(30)
        assert waiting.result() is None
    assert wait_for(service, f"topics/{name}/records?count=4", 300) == f"Topic {name} has 3 of 4 records."


@pytest.mark.parametrize("protocol", [pytest.param("classic", marks=pytest.mark.quick), "consumer"])
def test_a_group_gets_its_partitions_and_catches_up(service, name, protocol):
    create(service, name)
    assert wait_for(service, f"groups/{name}/assigned", 0) is not None
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce(name, "v", partition=1)
    producer.commit_transaction(30)
    consumer = Consumer(service.of_librdkafka(group_id=name, group_protocol=protocol,
                                              enable_auto_commit=False, auto_offset_reset="earliest"))
    consumer.subscribe([name])
    assert wait_for(service, f"groups/{name}/assigned?topic={name}") is None
    assert wait_for(service, f"groups/{name}/assigned?members=2", 0) == "The group has 1 of 2 members."
    assert wait_for(service, f"groups/{name}/assigned?topic=none", 0) == "Topic none does not exist."
    assert consumer.poll(30).value() == b"v"
    assert wait_for(service, f"groups/{name}/caught-up", 300) == (
        f"Partition {name}-1 ends at offset 2, but the group has no offset there.")
    consumer.commit(offsets=[TopicPartition(name, 1, 1)], asynchronous=False)  # before the marker
    assert wait_for(service, f"groups/{name}/caught-up") is None
    producer.begin_transaction()
    producer.produce(name, "v", partition=0)
    producer.flush(30)
    assert wait_for(service, f"groups/{name}/caught-up", 0) == (
        f"Partition {name}-0 has an open transaction at offset 0.")
    producer.abort_transaction(30)
    consumer.close()
    assert wait_for(service, f"groups/{name}/caught-up") is None


def test_a_share_group(service, name):
    create(service, name)
    producer = Producer(service.of_librdkafka())
    call("PATCH", f"{own_url(service.endpoints[0])}/groups/{name}/configs",
         {"configs": {"share.auto.offset.reset": "earliest"}})
    consumer = ShareConsumer(service.of_librdkafka(group_id=name))
    consumer.subscribe([name])
    wait("it has its partitions",
         lambda: not consumer.poll(0.1) and wait_for(service, f"groups/{name}/assigned", 0) is None)
    producer.produce(name, "v", partition=1)
    producer.flush(30)
    assert wait_for(service, f"groups/{name}/caught-up", 0).startswith(f"Partition {name}-1 ends at offset 1")
    wait("it has the record", lambda: consumer.poll(0.1))
    consumer.commit_sync()
    assert wait_for(service, f"groups/{name}/caught-up") is None
    consumer.close()


@pytest.mark.quick
def test_a_wait_counts_the_records_that_meet_a_condition(service, name):
    create(service, name)
    matching = f"topics/{name}/records?where={quote('id >= 20000')}&count="
    producer = Producer(service.of_librdkafka())
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(wait_for, service, f"{matching}3")
        for number in range(20_003):
            producer.produce(name, f'{{"id": {number}, "padding": "{"x" * 900}"}}', partition=number % 2)
        assert producer.flush(30) == 0 and waiting.result() is None
    assert wait_for(service, f"{matching}4", 5000) == f"Topic {name} has 3 of 4 matching records."
    status, answer = ask("GET", f"{service.endpoints[0]}/barnabas/v1/wait/topics/{name}/records?where=id+%3D")
    assert status == 400, answer


def member_of(service, group, *topics, protocol="classic"):
    consumer = Consumer(service.of_librdkafka(group_id=group, group_protocol=protocol,
                                              enable_auto_commit=False, auto_offset_reset="earliest"))
    consumer.subscribe(list(topics))
    return consumer


@pytest.mark.quick
@pytest.mark.parametrize("commits_first", [False, True], ids=["produces_first", "commits_first"])
def test_all_groups_catch_up_in_a_pipeline(new_service, commits_first):
    """A record goes from the topic 0 to 1, back to 0, and so on. Each group is often idle meanwhile."""
    service, hops = new_service(SETTINGS), 6
    producer = Producer(service.of_librdkafka(linger_ms=0))
    assert wait_for(service, "caught-up", 0) == "There is no group."
    for side in (0, 1):
        create(service, f"retry-{side}")
    members = [member_of(service, f"group-{side}", f"retry-{side}") for side in (0, 1)]
    for side in (0, 1):
        assert wait_for(service, f"groups/group-{side}/assigned") is None
    producer.produce("retry-0", "v")
    producer.flush(30)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(wait_for, service, f"caught-up?quiet_ms={2000 if commits_first else 0}", 50_000)
        for hop in range(hops):
            member = members[hop % 2]
            message = member.poll(30)
            assert message.value() == b"v" and not waiting.done()
            if commits_first:
                member.commit(message, asynchronous=False)
                time.sleep(0.5)  # The pauses add up to more than the quiet time.
            if hop < hops - 1:
                producer.produce(f"retry-{(hop + 1) % 2}", "v")
                producer.flush(30)
            if not commits_first:
                member.commit(message, asynchronous=False)
        assert waiting.result() is None
    for member in members:
        member.close()


def test_the_wait_for_all_groups_names_what_is_missing(new_service):
    service = new_service(SETTINGS)
    for topic in ("orders", "output"):
        create(service, topic)
    # With the classic protocol, librdkafka subscribes only to topics that exist.
    member = member_of(service, "billing", "orders", "later", protocol="consumer")
    assert wait_for(service, "groups/billing/assigned") is None
    began = time.monotonic()
    assert wait_for(service, "caught-up?quiet_ms=300", 0) is None and time.monotonic() - began >= 0.3
    assert wait_for(service, "caught-up?group=audit", 0) == "Group audit does not exist."
    assert ask("GET", f"{service.endpoints[0]}/barnabas/v1/wait/caught-up?quiet_ms=5001")[0] == 400

    producer = Producer(service.of_librdkafka(transactional_id="x"))
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce("output", "v", partition=0)
    producer.flush(30)
    assert wait_for(service, "caught-up", 0) == "Partition output-0 has an open transaction at offset 0."
    create(service, "later")
    producer.produce("later", "v", partition=1)
    producer.commit_transaction(30)
    assert wait_for(service, "topics/later/records") is None
    assert "later-1 ends at offset 2, but group billing has no offset" in wait_for(service, "caught-up", 0)

    member.commit(member.poll(30), asynchronous=False)
    member.close()
    gone = Consumer(service.of_librdkafka(group_id="gone"))
    gone.commit(offsets=[TopicPartition("later", 1, 0)], asynchronous=False)
    gone.close()
    assert wait_for(service, "caught-up", 500) == (
        "Partition later-1 ends at offset 2, but group gone, which has no members, has offset 0.")
    assert wait_for(service, "caught-up?except=gone") is None


def test_limits(service):
    url = f"{service.endpoints[0]}/barnabas/v1/wait/topics/none/records"
    for query in ("timeout_ms=50001", "timeout_ms=-1", "count=x", "cuont=1"):
        assert ask("GET", f"{url}?{query}")[0] == 400
    with ThreadPoolExecutor(70) as pool:
        statuses = list(pool.map(lambda _: ask("GET", f"{url}?timeout_ms=4000")[0], range(70)))
    assert sorted(statuses) == [503] * 6 + [504] * 64
