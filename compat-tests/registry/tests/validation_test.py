"""The proxy validates records."""
import uuid

import pytest
from confluent_kafka import KafkaError, Producer

from guards.stage import Guard, create, recipe
from harness.records import batch_of
from harness.rest import call
from harness.waiting import wait
from harness.wire import Connection
from registry.stage import Registry, framed, read, record_type, register

pytestmark = pytest.mark.not_on(proxy="has a proxy already", tenant="likewise", secured="needs a login")
INVALID = KafkaError.INVALID_RECORD


@pytest.fixture(scope="module")
def registry(service):
    with Registry(service.folder / "registry", service) as started:
        yield started


@pytest.fixture(scope="module")
def guard(service, registry):
    settings = recipe("Validation").replace("http://registry:8081", registry.url)
    with Guard(service.folder / "guard", service.address, settings) as started:
        yield started


def sender(guard, topic, **settings):
    """A function that writes one record with an idempotent producer, and returns its error code."""
    producer = Producer({"bootstrap.servers": guard.address, "enable.idempotence": True, "log_level": 0,
                         "compression.type": "lz4", **settings})

    def send(value, **more):
        errors = []
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **more)
        assert producer.flush(60) == 0
        return errors[0].code() if errors[0] else 0
    return send


@pytest.mark.quick
def test_payload_must_fit_a_schema_of_the_subject(service, registry, guard):
    own = register(registry.url, "orders-value", record_type("Order", id="string"))
    foreign = register(registry.url, "other-value", '"string"')
    guid = uuid.UUID(call("GET", f"{registry.url}/schemas/ids/{own}")["guid"]).bytes
    send, good = sender(guard, "orders"), framed(own, b"\2a")
    bad = [b"text", framed(own, b"\x7fa"), framed(foreign, b"\2a"), framed(999, b"")]
    assert [send(value) for value in (good, *bad, None, good)] == [0, *[INVALID] * 4, 0, 0]
    assert send(b"\2b", headers={"__value_schema_id": b"\1" + guid}) == 0
    assert [value for _, value in read(service, "orders")] == [good, None, good, b"\2b"]
    assert ("refused",
            f"Value: The schema {foreign} is no version of the subject orders-value.") in guard.audited(
        "result", "detail")


@pytest.mark.quick
def test_json_is_demanded_or_only_reported(guard):
    assert [sender(guard, "logs.a")(value) for value in (b'{"a": 1}', b"{")] == [0, INVALID]
    assert sender(guard, "anything")(b"text") == 0
    assert ("reported", "anything") in guard.audited("result", "name")


@pytest.mark.not_on(three="it speaks to one broker", separate="likewise")
@pytest.mark.parametrize("version", [7, 12, 13])
def test_only_the_partition_with_the_bad_record_is_refused(guard, name, version):
    topic = f"logs.{name}"
    with Connection(guard.address) as client:
        topic_id = create(client, topic, 2)["TopicId"]
        leaders = []
        wait("the topic is known", lambda: leaders.extend(
            client.call("Metadata", {"Topics": [{"Name": topic}]})["Topics"][0]["Partitions"]) or leaders)
        data = [{"Index": 0, "Records": batch_of(5)}, {"Index": 1, "Records": b""}]
        [answer] = client.call("Produce", {"Acks": -1, "TimeoutMs": 5000, "TopicData": [
            {"Name": topic, "TopicId": topic_id, "PartitionData": data}]}, version)["Responses"]
    passed, refused = answer["PartitionResponses"]
    assert (passed["Index"], refused["Index"], refused["ErrorCode"]) == (1, 0, INVALID)
    if version >= 8:
        assert "The proxy" not in (passed["ErrorMessage"] or "")
        assert [one["BatchIndex"] for one in refused["RecordErrors"]] == [0]


def test_producer_waits_while_the_registry_is_down(service, registry, guard, name):
    value = framed(register(registry.url, f"orders{name}-value", '"null"'), b"")
    registry.stop()
    producer, errors = Producer({"bootstrap.servers": guard.address, "log_level": 0}), []
    producer.produce(f"orders{name}", value, on_delivery=lambda error, _: errors.append(error))
    wait("a refusal", lambda: "does not answer" in guard.log())
    registry.start()
    assert (producer.flush(60), errors) == (0, [None])
    assert read(service, f"orders{name}") == [(None, value)]
