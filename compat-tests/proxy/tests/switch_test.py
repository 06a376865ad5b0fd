"""The promises of docs/proxy-switch.md about holds, obstacles, offsets and settings."""
import base64
import contextlib
import json
import subprocess
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from guards.stage import errors, writing
from harness import calls, rest
from harness.broker import Broker, write_properties
from harness.records import batch_of
from harness.secured import Security
from harness.waiting import eventually, wait
from harness.wire import Connection
from proxy.switching import TOPIC, Switch, append, at, read_all

pytestmark = pytest.mark.quick
SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}


@pytest.fixture
def old(tmp_path, stack):
    """Has the offsets 5 to 9; each record is as long as its offset."""
    broker = stack.enter_context(Broker(tmp_path / "old", SMALL))
    create(broker)
    for size in range(10):
        assert calls.produce(broker.address, "orders", size=size) == 0
    cut = {"Name": "orders", "Partitions": [{"PartitionIndex": 0, "Offset": 5}]}
    calls.ask(broker.address, "DeleteRecords", {"Topics": [cut]})
    return broker


@pytest.fixture
def new(tmp_path, stack):
    broker = stack.enter_context(Broker(tmp_path / "new", SMALL))
    create(broker)
    return broker


@pytest.fixture
def proxy(tmp_path, stack, old, new):
    return stack.enter_context(Switch(tmp_path / "proxy", old.address, new.address))


def create(broker, topic="orders"):
    assert calls.create(broker.address, topic, [1]) == 0
    eventually("it has a leader", lambda: calls.end_offset(broker.address, topic) == 0)


def end(server):
    return calls.end_offset(server.address, "orders")


def commit(server, group, offset):
    eventually("it commits", lambda: calls.commit(calls.coordinator(server.address, group), group, "orders",
                                                  offset) == 0)


def move(proxy, old, new):
    append(at(new), read_all(at(old)))
    return proxy.follow_recipe()


def refusal(proxy):
    status, answer = proxy.ask("PUT", "switch?to=new")
    assert (status, proxy.course()["target"]) == (409, "origin")
    return answer["message"]


def test_a_hold_waits_for_answers_and_is_released(proxy, old):
    def is_forwarded():
        return b'api="Produce"' in urllib.request.urlopen(f"{proxy.http}/metrics").read()

    with ThreadPoolExecutor() as pool:
        proxy.call("PUT", "faults?rule=Produce+delay=5000+count=1")
        first = pool.submit(calls.produce, proxy.address, "orders", seconds=20)
        wait("the write is in flight", is_forwarded)
        assert proxy.call("PUT", "hold?on=true")["writes"] == "draining"
        assert first.result() == 0
        wait("it is held", lambda: proxy.course()["writes"] == "held")
        proxy.crash()
        second = pool.submit(calls.produce, proxy.address, "orders", seconds=20)
        late = {"Name": "late", "NumPartitions": 1, "ReplicationFactor": 1}
        with Connection(proxy.address, seconds=0.5) as impatient, pytest.raises(TimeoutError):
            impatient.call("CreateTopics", {"Topics": [late], "TimeoutMs": 5000})
        url = f"{rest.cluster_url(proxy.http)}/topics/orders/records"
        status, answer = rest.ask("POST", url, {"value": {"type": "STRING", "data": "held"}})
        assert (status, "holds writes" in answer["message"]) == (503, True), answer
        assert (end(proxy), second.done()) == (11, False)
        proxy.call("PUT", "hold?on=false")
        assert second.result() == 0
    time.sleep(0.5)
    assert (end(old), sorted(calls.partitions(old.address))) == (12, [(TOPIC, 0), ("orders", 0)])


def test_obstacles(proxy, old, new):
    assert "not held" in refusal(proxy)
    assert proxy.ask("PUT", f"switch?to={new.address}&force=true")[0] == 404
    proxy.call("PUT", "hold?on=true")
    records = read_all(at(old))
    append(at(new), records[:-1])
    assert "orders-0 lags" in refusal(proxy)
    append(at(new), records[-1:])
    create(old, "tmp.1")
    assert "no topic tmp.1" in refusal(proxy)
    proxy.edit("targets:", "unmirrored_topics: tmp.*\n    targets:")
    proxy.call("POST", "reload")
    check = proxy.call("GET", "switch?to=new")
    assert (check["ready"], check["partitions_ready"], check["ignored_topics"]) == (True, 1, ["tmp.1"])
    # The proxy may be saving its state through a file with this name.
    wait("the folder is made", lambda: (proxy.folder / "state.json.new").mkdir() is None,
         despite=(FileExistsError,))
    assert "cannot write" in refusal(proxy)
    (proxy.folder / "state.json.new").rmdir()
    new.stop()
    assert "Cannot read the target" in refusal(proxy)


def test_a_refused_hold_pauses_no_reader(proxy):
    wait("the folder is made", lambda: (proxy.folder / "state.json.new").mkdir() is None,
         despite=(FileExistsError,))
    assert proxy.ask("PUT", "hold?on=true&commit_seconds=1")[0] == 409
    assert proxy.course()["reads"] != "paused"
    assert read_all(at(proxy))
    (proxy.folder / "state.json.new").rmdir()


def test_a_forced_switch_fails_an_open_transaction(proxy, old, new):
    producer = Producer(at(proxy) | {"transactional.id": "open"})
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce("orders", "open")
    assert producer.flush(20) == 0
    append(at(new), read_all(at(old)))
    proxy.call("PUT", "hold?on=true")
    assert "open transaction" in refusal(proxy)
    assert proxy.call("PUT", "switch?to=new&force=true")["obstacles"] == ["orders-0 has an open transaction."]
    proxy.call("PUT", "hold?on=false")
    with pytest.raises(KafkaException, match="INVALID_PRODUCER_ID_MAPPING"):
        producer.commit_transaction(30)


def test_a_forced_switch_leaves_a_dead_cluster(proxy, old, new):
    old.kill()
    assert "Cannot read the current cluster" in proxy.call("PUT", "switch?to=new&force=true")["obstacles"][0]
    assert (calls.produce(proxy.address, "orders"), end(new)) == (0, 1)


def test_offsets_and_ids_continue_across_crashes_and_reloads(proxy, old, new):
    def shown():
        topics = calls.ask(proxy.address, "Metadata", {"Topics": [{"Name": "orders"}]})["Topics"]
        return (topics[0]["TopicId"], end(proxy), calls.committed(proxy.address, "readers", "orders"),
                [(one.offset(), one.value()) for one in read_all(at(proxy))])

    commit(proxy, "readers", 7)
    before = shown()
    move(proxy, old, new)
    old.stop()
    assert proxy.call("PUT", "switch?to=new")["switches"] == 1, "a repeated request has no effect"
    proxy.crash()
    assert shown() == before
    proxy.edit(f"- new {new.address}", "")
    assert "must stay in targets" in proxy.ask("POST", "reload")[1]["message"]
    proxy.edit(old.address, new.address)
    assert proxy.call("POST", "reload")["changes"] == ["cluster default: changed"]
    assert shown() == before
    commit(proxy, "readers", 8)
    assert calls.committed(new.address, "readers", "orders") == 3
    url = f"{rest.cluster_url(proxy.http)}/topics/orders/records"
    assert rest.call("POST", url, {"value": {"type": "STRING", "data": "new"}})["offset"] == 10

    new.tool("topics --delete --topic orders")
    create(new)
    proxy.crash()
    assert end(proxy) == 0, "a new topic with the same name has no shift"


def test_duplicates_of_the_mirror_skip_nothing(proxy, old, new):
    for size in range(10, 200):
        assert calls.produce(old.address, "orders", size=size) == 0
    for offset in (20, 150):
        commit(proxy, f"at-{offset}", offset)
    records = read_all(at(old))
    append(at(new), records[:50] + records[40:180] + records[170:])
    proxy.follow_recipe()
    sizes = {one.offset(): len(one.value()) for one in read_all(at(proxy))}
    assert [sizes[calls.committed(proxy.address, f"at-{one}", "orders")] for one in (20, 150)] == [20, 150]
    assert {size for offset, size in sizes.items() if offset >= 150} >= set(range(150, 200))


def test_a_position_before_many_markers_is_not_reset(proxy, old, new, stack):
    producer = Producer(at(old) | {"transactional.id": "markers"})
    producer.init_transactions(30)
    producer.list_topics("orders")
    for finish in (producer.commit_transaction, producer.abort_transaction) * 2:
        producer.begin_transaction()
        producer.produce("orders", "marked")
        producer.flush()
        finish()
    move(proxy, old, new)
    consumer = Consumer(at(proxy) | {"group.id": "slow", "auto.offset.reset": "error"})
    stack.callback(consumer.close)
    consumer.assign([TopicPartition("orders", 0, 6, leader_epoch=0)])
    assert [one.value() for one in consumer.consume(7, 20)] == [one.value() for one in read_all(at(old))]


@pytest.fixture
def idle(proxy, old, new, stack):
    """Returns the values that a group reads. It begins at the end of `orders`, and so has no commit."""
    def read():
        with contextlib.closing(Consumer(at(proxy) | {"group.id": "idle"})) as consumer:
            consumer.subscribe(["orders", "empty"])
            while not done.is_set():
                seen.extend(one.value() for one in consumer.consume(9, 0.1))
                if len(consumer.assignment()) == 2:
                    joined.set()

    for broker in (old, new):
        create(broker, "empty")
    seen, joined, done = [], threading.Event(), threading.Event()
    stack.enter_context(ThreadPoolExecutor()).submit(read)
    stack.callback(done.set)
    wait("it has both topics", joined.is_set)
    return seen


def test_a_group_without_commits_gets_the_released_writes(proxy, old, new, idle):
    append(at(new), read_all(at(old)))
    for step in ("hold?on=true", "switch?to=new", "hold?on=false"):
        assert not proxy.call("PUT", step).get("keep_hold")
    assert calls.produce(proxy.address, "orders", size=3) == 0
    wait("it reads the record", lambda: idle == [b"xxx"])
    assert calls.committed(new.address, "idle", "empty") == 0


@pytest.mark.usefixtures("idle")
def test_a_group_without_commits_must_not_miss_records_of_the_pause(proxy, old, new):
    with ThreadPoolExecutor() as pool:
        hold = pool.submit(proxy.call, "PUT", "hold?on=true&commit_seconds=3")
        wait("reads are paused", lambda: proxy.course()["reads"] == "paused")
        assert calls.produce(old.address, "orders") == 0
        hold.result()
    append(at(new), read_all(at(old)))
    assert "Group idle has no commit in orders-0" in refusal(proxy)
    proxy.call("PUT", "hold?on=false")
    wait("it commits", lambda: calls.committed(old.address, "idle", "orders") == 11)
    proxy.follow_recipe(commit_seconds=1)


def test_a_late_group_without_commits_keeps_the_hold(proxy, old, new):
    member = {"GroupId": "late", "MemberId": "m", "RebalanceTimeoutMs": 60_000, "TopicPartitions": [],
              "SubscribedTopicNames": ["orders"]}
    eventually("it has a coordinator", lambda: calls.coordinator(old.address, "late"))
    wait("it has the partition",
         lambda: "TopicId" in str(calls.ask(old.address, "ConsumerGroupHeartbeat", member)))
    assert "Group late lacks a commit" in move(proxy, old, new)
    assert (proxy.course()["target"], proxy.course()["writes"]) == ("new", "held")


def test_it_stops_during_a_check(proxy, new):
    new.pause()
    with ThreadPoolExecutor() as pool:
        pool.submit(proxy.ask, "GET", "switch?to=new")
        time.sleep(0.3)
        proxy.process.terminate()
        time.sleep(0.5)
        new.resume()
        assert proxy.process.wait(30) == 0


def test_producers_of_both_clusters_with_the_same_id(proxy, old, new):
    def new_id(server=proxy):
        return calls.ask(server.address, "InitProducerId", {"TransactionalId": None})["ProducerId"]

    wait("there are ids", lambda: new_id() >= 0)
    earlier = [new_id() for _ in range(4)]
    move(proxy, old, new)
    direct = new_id(new)
    assert direct in earlier
    assert calls.produce(new.address, "orders", producer=direct, sequence=0) == 0
    for producer in (earlier + [new_id() for _ in range(4)]) * 2:
        assert calls.produce(proxy.address, "orders", producer=producer, sequence=0) == 0
    assert end(new) == 5 + 1 + 8


def test_a_batch_that_is_repeated_after_a_switch_is_stored_once(proxy, old, new):
    began = int(time.time() * 1000)

    def write(sequence, time_ms=began):
        batch = batch_of(1, time_ms, 7, sequence)
        return errors(calls.ask(proxy.address, "Produce", writing("orders", batch), 9))

    assert write(0) == write(1) == []
    move(proxy, old, new)
    proxy.crash()
    assert [write(0), write(1), write(2)] == [[KafkaError.DUPLICATE_SEQUENCE_NUMBER]] * 2 + [[]]
    assert write(1, began + 1) == [KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER], "new records are no repetition"
    assert end(new) == 5 + 3
    old.tool("topics --delete --topic orders")
    create(old)
    append(at(old), read_all(at(new)))
    proxy.follow_recipe("origin")
    assert [write(2), write(3)] == [[KafkaError.DUPLICATE_SEQUENCE_NUMBER], []]


def test_a_producer_takes_that_answer_for_a_success(proxy, old, new):
    results = []
    producer = Producer(at(proxy) | {"enable.idempotence": True, "retry.backoff.ms": 3000,
                                     "retry.backoff.max.ms": 3000})
    proxy.call("PUT", "faults?rule=Produce+error=REQUEST_TIMED_OUT+count=1")
    producer.produce("orders", "once", on_delivery=lambda error, _: results.append(error))
    wait("it is stored", lambda: end(old) == 11)
    proxy.call("PUT", "hold?on=true")
    move(proxy, old, new)
    producer.produce("orders", "next", on_delivery=lambda error, _: results.append(error))
    assert (producer.flush(40), results) == (0, [None, None])
    assert [one.value() for one in read_all(at(new))[5:]] == [b"once", b"next"]


def test_a_second_instance_follows_each_step(proxy, old, new, stack, tmp_path):
    both = [proxy, stack.enter_context(Switch(tmp_path / "second", old.address, new.address))]
    append(at(new), read_all(at(old)))
    for step in ("hold?on=true", "switch?to=new", "hold?on=false"):
        proxy.call("PUT", step)
        wait("both agree", lambda: both[1].course() == proxy.course())
    assert calls.produce(proxy.address, "orders") == 0
    assert [end(one) for one in both] == [11, 11]


def test_a_tenant_with_encryption_and_a_target_with_logins(old, stack, tmp_path):
    security = Security(tmp_path, "SASL_SSL")
    new = Broker(tmp_path / "new", SMALL)
    security.secure(new)
    stack.enter_context(new)
    login = write_properties(tmp_path / "new.properties", security.of_java())
    keys = write_properties(tmp_path / "keys", {"key.shop.1": base64.b64encode(bytes(range(32))).decode()})
    users = write_properties(tmp_path / "users", {"sasl.enabled.mechanisms": "PLAIN",
                                                  "plain.sasl.jaas.config": security.jaas("admin", True)})
    rules = (f"client_security: {users}\ntenants: User:alice=red.\nencryption_keys: {keys}\n"
             "encrypt: topic=*orders key=shop")
    proxy = Switch(tmp_path / "proxy", old.address, f"{new.address} upstream_security={login}", rules)
    stack.enter_context(proxy)
    alice = at(proxy) | security.of_librdkafka() | {"security.protocol": "SASL_PLAINTEXT"}
    create(old, "red.orders")
    producer = Producer(alice | {"enable.idempotence": True})
    for value in ("deleted", "secret 1"):
        producer.produce("orders", value)
        assert producer.flush(20) == 0
    cut = {"Name": "red.orders", "Partitions": [{"PartitionIndex": 0, "Offset": 1}]}
    calls.ask(old.address, "DeleteRecords", {"Topics": [cut]})
    direct = at(new) | security.of_librdkafka()
    append(direct, read_all(at(old), "red.orders"))
    proxy.follow_recipe()
    producer.produce("orders", "secret 2")
    assert producer.flush(20) == 0
    assert [(one.offset(), one.value()) for one in read_all(alice)] == [(1, b"secret 1"), (2, b"secret 2")]
    assert [b"secret" in one.value() for one in read_all(direct, "red.orders")] == [False, False]
    values, offsets = [b"%01000d" % number for number in range(1000)], []  # encrypted, they exceed 1 MB
    with_full_batches = Producer(alice | {"enable.idempotence": True, "linger.ms": 500})
    for value in values:
        with_full_batches.produce("orders", value, on_delivery=lambda _, one: offsets.append(one.offset()))
    assert (with_full_batches.flush(20), offsets) == (0, list(range(3, 1003)))
    assert [one.value() for one in read_all(alice)[2:]] == values


def test_a_reload_with_other_servers_says_so(proxy, old, new):
    proxy.edit(f"- new {new.address}", "")
    proxy.edit(old.address, new.address)
    assert "restart its clients" in proxy.call("POST", "reload")["changes"][1]
    assert proxy.ask("PUT", "hold?on=true")[0] == 409
    assert "switches" not in json.loads(proxy.state.read_text())


def test_targets_need_a_state_file(tmp_path, old, new):
    proxy = Switch(tmp_path / "proxy", old.address, new.address)
    proxy.edit("state_file:", "x-state_file:")
    done = subprocess.run([proxy.binary, "proxy", "--check", proxy.file], capture_output=True, check=False)
    assert (done.returncode, b"targets needs state_file" in done.stderr) == (1, True)
