"""A consumer gets nothing, gets records twice, or is slow. The brokers follow the offsets of its fetches."""
import contextlib
import re
import signal
import subprocess
import sys
import time

import pytest
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from console.stage import SMALL, create, doctor, findings, found, member, open_transaction, repeating, write
from guards.doors import proxy_users
from guards.stage import Guard, recipe
from harness.broker import PROGRAM, Broker
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait

SETTINGS = {**SMALL, "group.min.session.timeout.ms": 500}
ONE_NODE = pytest.mark.parametrize("layout", ["one"], scope="module")
TEN = [{"value": str(number)} for number in range(10)]


@contextlib.contextmanager
def consumer_of(service, name, partition=None, offset=OFFSET_BEGINNING, **settings):
    """Subscribes, or with `partition` assigns itself. The client id is that of the test."""
    own = {"group_id": name, "client_id": name, "auto_offset_reset": "earliest", "enable_auto_commit": False}
    with contextlib.closing(Consumer(service.of_librdkafka(**own | settings))) as consumer:
        if partition is None:
            consumer.subscribe([name])
        else:
            consumer.assign([TopicPartition(name, partition, offset)])
        yield consumer


def evidence(service, check, name):
    finding = found(service.endpoints, check, name)
    assert finding["severity"] == "NOTE"
    return finding["evidence"]


def read_ten_and_commit(service, name, count, offset):
    with consumer_of(service, name, fetch_wait_max_ms=10) as consumer:
        assert len(consumer.consume(count, 30)) == count
        consumer.poll(0.3)  # The next fetch tells how far it has got.
        if offset is not None:
            consumer.commit(offsets=[TopicPartition(name, 0, offset)], asynchronous=False)


@pytest.mark.quick
@ONE_NODE
@pytest.mark.parametrize(("commit", "reason"), [(None, "committed nothing"), (9, "of the last record")])
def test_a_restart_that_gets_records_again(service, name, commit, reason):
    create(service, name)
    write(service, name, TEN)
    read_ten_and_commit(service, name, 10, commit)
    assert findings(service.endpoints, name, 120) == []
    read_ten_and_commit(service, name, 10 - (commit or 0), commit)
    assert reason in evidence(service, "repeated-records", name)


@pytest.mark.not_on(separate="the doctor sees no difference to `three`", proxy="it keeps no timeline",
                    tenant="as `proxy`", kafka="as `proxy`")
def test_a_restart_at_the_commit_waits_for_new_records(service, name):
    create(service, name)
    write(service, name, TEN)
    read_ten_and_commit(service, name, 10, 10)
    with consumer_of(service, name) as consumer:
        with repeating(lambda: consumer.poll(0.05)):
            assert "offset 10 in partition 0" in evidence(service, "read-before", name)
        write(service, name, [{"value": "new"}])
        assert consumer.poll(30).value() == b"new"
        assert findings(service.endpoints, name, 120, with_idle=True) == []


@ONE_NODE
def test_another_program_with_the_client_id_of_a_member(service, name):
    create(service, name)
    write(service, name, TEN)
    with consumer_of(service, name) as consumer:
        assert len(consumer.consume(10, 30)) == 10
        consumer.commit(asynchronous=False)
        with consumer_of(service, name, 0, group_id="unused") as other:
            assert len(other.consume(10, 30)) == 10
            other.poll(0.3)
        assert findings(service.endpoints, name, 120) == []
        with consumer_of(service, name, 0, 99, group_id="unused", auto_offset_reset="error") as other:
            assert other.poll(30).error()
        assert found(service.endpoints, "unreadable-offset", name)["group_id"] is None


@ONE_NODE
def test_groups_that_start_together_with_one_client_id(service, name):
    create(service, name)
    write(service, name, TEN)
    for _ in range(2):
        assert findings(service.endpoints, name, 120) == []
        with consumer_of(service, name) as one, consumer_of(service, name, group_id=f"{name}-mail") as other:
            for consumer in (one, other):
                assert len(consumer.consume(10, 30)) == 10
                consumer.poll(0.3)
    assert "which connection is whose" in evidence(service, "repeated-records", name)


@ONE_NODE
def test_a_group_that_never_commits_beside_one_with_its_client_id_at_the_end(service, name):
    create(service, name)
    write(service, name, TEN)
    read_ten_and_commit(service, name, 10, 10)
    time.sleep(5)  # The next start is another one.
    for _ in range(2):
        assert findings(service.endpoints, name, 120) == []
        with consumer_of(service, name) as one, consumer_of(service, name, group_id=f"{name}-mail") as other:
            wait("it has its partition", lambda: one.poll(0.05) or one.assignment())
            assert len(other.consume(10, 30)) == 10
            other.poll(0.6)
    assert "10 offsets came again" in evidence(service, "repeated-records", name)


@ONE_NODE
def test_a_scale_out_with_a_backlog_is_no_repeat(service, name):
    create(service, name, 2)
    write(service, name, [{"value": "x", "partition": number % 2} for number in range(200)])
    settings = {"enable_auto_commit": True, "heartbeat_interval_ms": 100, "fetch_wait_max_ms": 10}
    with consumer_of(service, name, **settings) as first:
        assert len(first.consume(10, 30)) == 10
        time.sleep(5)  # Members that start together may repeat each other anyway.
        with consumer_of(service, name, client_id="second", **settings) as second:
            wait("the second one reads", lambda: (first.poll(0.05), second.poll(0.05))[1])
            second.poll(0.3)
            assert findings(service.endpoints, name, 120) == []


@pytest.mark.parametrize("words", [["reset"], ["doctor"], ["clients"], ["doctor", "--bundle"],
                                   ["doctor", "-b"], ["clients", "--command-config"],
                                   ["topics", "--list", "--bootstrap-server"]])
@pytest.mark.parametrize("address", ["http://ann:xyz@127.0.0.1:1", "ann:xyz@127.0.0.1:1"])
def test_an_address_in_the_wrong_place_is_not_repeated(words, address, tmp_path):
    done = subprocess.run([PROGRAM, *words, address], capture_output=True, text=True, cwd=tmp_path,
                          check=False)
    assert done.returncode == 1
    assert re.search("--url names an endpoint|takes no login", done.stderr)
    assert "xyz" not in done.stderr + done.stdout


@pytest.mark.parametrize("words", [[], ["doctor", "--patience"], ["doctor", "--"], ["group", "list"]])
def test_an_error_hides_the_login_of_an_address(words):
    done = subprocess.run([PROGRAM, *words, "http://ann:xyz@127.0.0.1:1"], capture_output=True, text=True,
                          check=False)
    assert done.returncode != 0
    assert re.search(r"http://\(hidden\)@127|takes only options", done.stderr)
    assert "xyz" not in done.stderr + done.stdout


@ONE_NODE
def test_a_member_that_misses_a_poll_after_its_first_commit(service, name):
    create(service, name)
    write(service, name, TEN)
    with consumer_of(service, name, session_timeout_ms=3000, max_poll_interval_ms=3000,
                     heartbeat_interval_ms=200) as consumer:
        assert len(consumer.consume(4, 30)) == 4
        consumer.commit(asynchronous=False)
        assert len(consumer.consume(6, 30)) == 6
        time.sleep(4.5)  # The handler is slow.
        with repeating(lambda: consumer.poll(0.05)):
            assert "lost a member" in evidence(service, "repeated-records", name)


@ONE_NODE
def test_a_reader_that_assigns_itself_an_offset_before_its_commit(service, name):
    create(service, name)
    write(service, name, TEN)
    for _ in range(2):
        with consumer_of(service, name, 0, fetch_wait_max_ms=10) as consumer:
            assert len(consumer.consume(10, 30)) == 10
            consumer.poll(0.3)
            consumer.commit(asynchronous=False)
    assert "did not ask for its commit" in evidence(service, "repeated-records", name)


@ONE_NODE
def test_a_record_that_is_sent_to_a_dead_process_is_no_repeat(service, name):
    create(service, name)
    settings = {"client_id": name, "session_timeout_ms": 6000, "fetch_wait_max_ms": 20_000}
    with subprocess.Popen([sys.executable, "-c", f"""
import confluent_kafka
consumer = confluent_kafka.Consumer({service.of_librdkafka(group_id=name, **settings)!r})
consumer.subscribe([{name!r}])
consumer.poll(90)"""]) as child:
        try:
            evidence(service, "empty-topic", name)
            child.send_signal(signal.SIGSTOP)  # Like a machine that fails, it closes no connection.
            write(service, name, TEN)
            read_ten_and_commit(service, name, 10, 10)
        finally:
            child.kill()
    assert [one["check"] for one in findings(service.endpoints, name, 120)] == ["timed-out-member"]


@pytest.mark.parametrize("layout", ["tenant"], scope="module")
def test_a_proxy_with_a_prefix_follows_fetches(service, endpoint, name):
    call("PUT", f"{endpoint}/barnabas/v1/proxy/timeline?on=true")
    create(service, name)
    write(service, name, TEN)
    for _ in range(2):
        read_ten_and_commit(service, name, 10, None)
    assert "committed nothing" in evidence(service, "repeated-records", name)


def test_a_tenant_gets_the_notes_about_its_own_clients_alone(stack, tmp_path):
    broker = stack.enter_context(Broker(tmp_path / "broker", SMALL))
    settings = (f"{recipe('The tenant by login')}\ntimeline: true\n"
                f"client_security: {proxy_users(tmp_path / 'users', 'ann', 'bob')}\n")
    proxy = stack.enter_context(Guard(tmp_path, broker.address, settings, "admin_authentication: basic"))
    for user, starts in (("ann", 2), ("bob", 1)):  # with the same names for topic, group and client
        login = {"bootstrap.servers": proxy.address, "security.protocol": "SASL_PLAINTEXT",
                 "sasl.mechanism": "PLAIN", "sasl.username": user, "sasl.password": user}
        producer = Producer(login)
        producer.produce("orders", "x")
        assert producer.flush(30) == 0
        for _ in range(starts):
            with contextlib.closing(Consumer({**login, "group.id": "billing", "enable.auto.commit": False,
                                              "auto.offset.reset": "earliest"})) as consumer:
                consumer.subscribe(["orders"])
                assert consumer.poll(30).value() == b"x"
                consumer.poll(0.3)

    def notes(**who):
        answer = ask("GET", f"{own_url(proxy.http)}/findings", **who)[1]
        return [(one["check"], one["topic_name"], one["group_id"]) for one in answer["data"]]
    assert notes(user="ann:ann") == [("repeated-records", "orders", "billing")]
    assert notes(user="bob:bob") == []
    assert notes() == [("repeated-records", "users.ann.orders", "users.ann.billing")]
    told = {login: doctor("--url", proxy.http.replace("://", f"://{login}@"))
            for login in ("ann:%61nn", "bob:bob", "bob:wrong")}
    assert "group billing fetched records of topic orders" in " ".join(told["ann:%61nn"].stdout.split())
    assert "no findings" in told["bob:bob"].stdout
    assert "refused the user" in told["bob:wrong"].stderr
    bundle = tmp_path / "bundle.json"
    for login in ("ann:ann", "ann:xyz zy", "ann:zy@xyz", "ann:12/xyz#zy?", "ann:xyz%"):
        bundle.write_text("")
        done = doctor("--bundle", str(bundle), "--url", proxy.http.replace("http://", f"{login}@"))
        assert not re.search(r"ann:|\bxyz\b", done.stderr + done.stdout + bundle.read_text())
        assert (login == "ann:ann") == ("repeated-records" in bundle.read_text())


@pytest.mark.parametrize("layout", ["one"])
def test_a_consumer_that_is_created_for_each_task(new_service):
    service = new_service({**SMALL, "group.initial.rebalance.delay.ms": 3000})
    create(service, "orders")
    write(service, "orders", TEN)
    for start in range(3):
        assert findings(service.endpoints, "orders", 120) == []
        read_ten_and_commit(service, "orders", 1, start + 1)
    assert "3 times" in evidence(service, "slow-start", "orders")


@ONE_NODE
def test_a_handler_that_retries_by_seeking(service, name):
    create(service, name)
    write(service, name, TEN)
    with consumer_of(service, name, 0) as consumer:
        for _ in range(3):
            assert consumer.poll(30).offset() == 0
            consumer.seek(TopicPartition(name, 0, 0))
    assert "went back" in evidence(service, "repeated-records", name)


@ONE_NODE
@pytest.mark.parametrize(("partition", "offset", "check", "words"), [
    (0, 99, "unreadable-offset", "offset 99 of partition 0"), (2, -1001, "missing-partition", "2 partitions"),
    (1, 0, "unread-partition", "minutes: 0."), (0, -1, "skipped-records", "which was 10")])
def test_an_assignment_that_gets_nothing(service, name, partition, offset, check, words):
    create(service, name, 2)
    write(service, name, [{**record, "partition": 0} for record in TEN])
    with consumer_of(service, name, partition, offset, auto_offset_reset="error") as consumer:
        consumer.committed([TopicPartition(name, partition)], 30)
        with repeating(lambda: consumer.poll(0.05)):
            assert words in evidence(service, check, name)


@ONE_NODE
def test_a_member_that_never_fetches(service, name):
    create(service, name)
    write(service, name, TEN)
    member(service, name, name, client_id=name).close()
    assert "got partitions" in evidence(service, "no-fetch", name)


@ONE_NODE
def test_a_producer_that_ends_without_a_flush(service, name):
    create(service, name)
    settings = service.of_librdkafka(client_id=f"{name}-writer", linger_ms=60_000)
    with consumer_of(service, name) as consumer, repeating(lambda: consumer.poll(0.05)):
        evidence(service, "empty-topic", name)
        subprocess.run([sys.executable, "-c", f"""
import os, confluent_kafka
producer = confluent_kafka.Producer({settings!r})
producer.produce({name!r}, "x")
producer.list_topics({name!r}, 30)
os._exit(0)"""], check=True, timeout=90)
        assert found(service.endpoints, "unsent-records", name)["consequences"][0]["check"] == "empty-topic"


@ONE_NODE
def test_a_transaction_that_stays_open(service, name):
    producer = open_transaction(service, name)
    with consumer_of(service, name) as consumer, repeating(lambda: consumer.poll(0.05)):
        wait("it is found", lambda: [one["check"] for one in findings(service.endpoints, name, 120)]
             == ["open-transaction"], 60, 0.5)
        producer.commit_transaction(30)
        wait("it is cured", lambda: not findings(service.endpoints, name, 120))


@ONE_NODE
def test_a_pattern_that_fits_no_topic(service, name):
    with (consumer_of(service, f"^{name}-.*", group_id=name, group_protocol="consumer") as consumer,
          repeating(lambda: consumer.poll(0.05))):
        assert "fitted no topic" in evidence(service, "no-partitions", name)


@ONE_NODE
def test_a_restart_that_waits_for_the_old_member(service, name):
    create(service, name)
    subprocess.run([sys.executable, "-c", f"""
import os, confluent_kafka
consumer = confluent_kafka.Consumer({service.of_librdkafka(group_id=name)!r})
consumer.subscribe([{name!r}], on_assign=lambda *_: os._exit(0))
consumer.poll(60)"""], check=True, timeout=90)
    with consumer_of(service, name) as consumer, repeating(lambda: consumer.poll(0.05)):
        assert "its 2 members" in evidence(service, "waiting-member", name)


@ONE_NODE
def test_clients_that_wait_for_each_record(service, name):
    create(service, name)
    producer = Producer(service.of_librdkafka(client_id=f"{name}-writer", linger_ms=0))
    for number in range(300):
        producer.produce(name, f"{number:100}")
        assert producer.flush(30) == 0
    assert "300 requests" in evidence(service, "unbatched-records", name)
    with consumer_of(service, name, max_partition_fetch_bytes=1000) as consumer:
        for _ in range(300):
            consumer.commit(consumer.poll(30), asynchronous=False)
    assert "300 commits" in evidence(service, "frequent-commits", name)
    assert "at most 1000 bytes" in evidence(service, "small-fetches", name)


@ONE_NODE
def test_a_consumer_that_asks_for_many_bytes(service, name):
    create(service, name)
    write(service, name, TEN)
    with consumer_of(service, name, fetch_min_bytes=10_000) as consumer:
        assert len(consumer.consume(10, 30)) == 10
    assert "at least 10000 bytes" in evidence(service, "delayed-fetches", name)


@pytest.mark.parametrize("layout", ["secured"])
def test_the_command_causes_no_denial_for_a_user_who_may_not_read(new_service):
    service = new_service(SMALL)
    create(service, "orders")
    write(service, "orders", TEN)
    call("POST", f"{cluster_url(service.endpoints[0])}/acls", {
        "resource_type": "TOPIC", "resource_name": "orders", "pattern_type": "LITERAL",
        "principal": "User:alice", "host": "*", "operation": "READ", "permission": "DENY"})
    for _ in range(2):
        done = doctor("-b", service.address, "--command-config", str(service.client_file()), "--watch", "1")
        assert (done.returncode, "no findings" in done.stdout) == (0, True), done
    assert findings(service.endpoints) == []
