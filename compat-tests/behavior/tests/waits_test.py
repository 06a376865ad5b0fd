"""The routes that wait for a group or for records."""
from concurrent.futures import ThreadPoolExecutor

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


def test_limits(service):
    url = f"{service.endpoints[0]}/barnabas/v1/wait/topics/none/records"
    for query in ("timeout_ms=50001", "timeout_ms=-1", "count=x", "cuont=1"):
        assert ask("GET", f"{url}?{query}")[0] == 400
    with ThreadPoolExecutor(70) as pool:
        statuses = list(pool.map(lambda _: ask("GET", f"{url}?timeout_ms=4000")[0], range(70)))
    assert sorted(statuses) == [503] * 6 + [504] * 64
