"""What every application does, with librdkafka."""
import contextlib

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from harness.waiting import wait

pytestmark = pytest.mark.quick
SETTINGS = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3}


@pytest.fixture
def admin(service):
    return AdminClient(service.of_librdkafka())


@pytest.fixture
def topic(admin, name):
    admin.create_topics([NewTopic(name, 3)])[name].result(30)
    return name


def write(producer, topic, values):
    errors = []
    for number, value in enumerate(values):
        producer.produce(topic, value, partition=number % 3,
                         on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(30) == 0
    assert errors == [None] * len(values)


def read(service, topic, count, **settings):
    """Reads so many values as a member of the group that has the topic's name, and commits."""
    values = []
    settings = service.of_librdkafka(group_id=topic, auto_offset_reset="earliest", **settings)
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.subscribe([topic])

        def has_all():
            values.extend(record.value().decode() for record in consumer.consume(count, 0.1))
            return len(values) >= count
        wait(f"{count} records", has_all, pause=0)
        consumer.commit(asynchronous=False)
    return sorted(values)


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_group_continues_after_its_last_commit(service, topic, protocol):
    for values in (list("abcdef"), list("ghi")):
        write(Producer(service.of_librdkafka(enable_idempotence=True)), topic, values)
        assert read(service, topic, len(values), group_protocol=protocol) == values


def test_only_committed_transactions_are_read(service, topic):
    producer = Producer(service.of_librdkafka(transactional_id=topic))
    producer.init_transactions(30)
    for values, end in (("abc", producer.abort_transaction), ("def", producer.commit_transaction)):
        producer.begin_transaction()
        write(producer, topic, values)
        end(30)
    assert read(service, topic, 3, isolation_level="read_committed") == list("def")


def test_deleted_records_and_topics_are_gone_at_every_node(service, admin, topic):
    write(Producer(service.of_librdkafka()), topic, "abcdef")
    for deleted in admin.delete_records([TopicPartition(topic, 0, 1)]).values():
        assert deleted.result(30).low_watermark == 1
    assert read(service, topic, 5) == list("bcdef")
    admin.delete_topics([topic])[topic].result(30)
    for address in service.addresses:
        with service.connect(address) as node:
            wait("the topic is gone", lambda node=node: topic not in [
                one["Name"] for one in node.call("Metadata", {"Topics": None})["Topics"]])
