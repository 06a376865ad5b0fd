"""Our own client, behind HTTP, the REST Proxy and the tools, under faults and beside other clients."""
import concurrent.futures
import contextlib
import shutil
import subprocess

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from faults.batches import stored
from harness import calls
from harness.broker import PROGRAM, Kafka
from harness.layouts import add_proxy
from harness.rest import ask, call, cluster_url
from harness.waiting import eventually, wait
from rest_proxy.client import IN_BROKER, Rest, RestProxy, own_addresses

SETTINGS = {**IN_BROKER, "group.consumer.heartbeat.interval.ms": 300,
            "group.consumer.min.heartbeat.interval.ms": 300}


def leader(broker, topic):
    return calls.partitions(broker.address)[topic, 0]["LeaderId"]


def wait_until_stable(service, group):
    url = f"{cluster_url(service.endpoints[0])}/consumer-groups/{group}"
    eventually(f"{group} is stable", lambda: ask("GET", url)[1]["state"] == "STABLE")


def console_consumer(service, *words):
    return [PROGRAM, "console-consumer", "--bootstrap-server", service.address, *words]


def start_console_consumer(stack, service, name, *settings, of_java=False):
    """Returns a function that gives the lines printed so far."""
    path = service.folder / f"{name}{'-java' * of_java}.out"
    words = [word for one in settings for word in ("--command-property", one)]
    command = console_consumer(service, "--topic", name, "--group", name, "--from-beginning", *words)
    if of_java:
        command[:2] = [Kafka.home / "bin/kafka-console-consumer.sh"]
    with path.open("w") as output:
        child = stack.enter_context(subprocess.Popen(command, stdout=output))
    stack.callback(child.terminate)

    def lines():
        assert child.poll() is None, "the console consumer has ended"
        return path.read_text().split()
    return lines


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["separate"])
def test_an_idle_consumer_skips_nothing_when_its_leader_returns_with_an_empty_disk(new_service, stack):
    service = new_service(IN_BROKER)
    first, second, third = service.brokers
    service.tool("topics", "--create", "--topic", "t", "--replica-assignment", "1:2:3")
    rest = Rest(stack.enter_context(RestProxy(service.folder / "rest", service)).url)
    consumer = rest.consumer("g", "t", auto_offset_reset="latest")
    rest.produce("t", range(8))
    assert consumer.values(8) == list(range(8))
    assert consumer.call("GET", "/records?timeout=100") == []  # commits
    first.stop()
    shutil.rmtree(first.data)
    eventually("broker 2 leads", lambda: leader(third, "t") == 2)
    rest.produce("t", range(8, 28))
    second.pause()  # so that the replica of broker 1 stays empty
    try:
        first.start()
        eventually("broker 1 follows", lambda: (first.data / "t-0").exists() and leader(first, "t") == 2)
        assert consumer.call("GET", "/records?timeout=1000") == []
    finally:
        second.resume()
    assert consumer.values(20) == list(range(8, 28))


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"])
def test_a_flipped_bit_is_an_error_that_names_partition_and_offset(new_service):
    service = new_service({**IN_BROKER, "barnabas.log.check.bytes.per.second": 0})
    [broker] = service.brokers
    service.tool("topics", "--create", "--topic", "t")
    for amount in (100, 200, 300):
        service.tool("console-producer", "--topic", "t", stdin=f'"amount={amount}"\n')
    broker.stop()
    broker.start()  # it has no recent batches in memory now
    eventually("the partition is loaded", lambda: calls.end_offset(broker.address, "t") == 3)
    [segment] = (broker.data / "t-0").glob("*.log")
    with segment.open("r+b") as file:
        file.seek(segment.read_bytes().index(b"=200") + 1)
        file.write(b"6")
    error = "partition t-0 at offset 1 is invalid"

    reading = console_consumer(service, "--topic", "t", "--from-beginning", "--max-messages", "3")
    done = subprocess.run(reading, capture_output=True, text=True, timeout=60, check=False)
    assert (done.stdout, done.returncode) == ('"amount=100"\n', 1)
    assert error in done.stderr
    assert "amount=600" in service.tool(*reading[1:2], *reading[4:], "--command-property", "check.crcs=false")

    records = f"{service.endpoints[0]}/barnabas/v1/topics/t/records?partition=0"
    status, answer = ask("GET", f"{records}&offset=0")
    assert status == 500
    assert error in answer["message"]
    assert len(call("GET", f"{records}&offset=2")["data"]) == 1

    consumer = Rest(own_addresses(broker)[-1]).consumer("g", "t")
    assert consumer.values(1) == ["amount=100"]
    assert error in consumer.ask("GET", "/records")[1]["message"]
    consumer.call("POST", "/positions", {"offsets": [{"topic": "t", "partition": 0, "offset": 2}]})
    assert consumer.values(1) == ["amount=300"]


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["separate"])
def test_a_post_is_stored_once_when_its_leader_changes(new_service):
    service = new_service({})
    first, second, third = service.brokers
    service.tool("topics", "--create", "--topic", "t", "--replica-assignment", "1:2:3")
    url = f"{cluster_url(service.endpoints[1])}/topics/t/records"
    assert call("POST", url, {"value": {"type": "STRING", "data": "a"}})["offset"] == 0
    third.pause()  # the leader appends the record, and cannot acknowledge it
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        try:
            posted = pool.submit(call, "POST", url, {"value": {"type": "STRING", "data": "b"}})
            wait("broker 2 has the record", lambda: len(stored(second.data / "t-0")) == 2)
            first.process.terminate()
            eventually("broker 2 leads", lambda: leader(second, "t") == 2)
        finally:
            third.resume()
        assert posted.result()["offset"] == 1
    assert len(stored(second.data / "t-0")) == 2


@pytest.mark.parametrize("layout", ["separate"])
def test_a_controller_takes_posts_with_a_producer_id(new_service):
    service = new_service({})
    service.tool("topics", "--create", "--topic", "t", "--replica-assignment", "1")
    url = cluster_url(f"http://127.0.0.1:{service.controllers[0].admin_port}")
    eventually("the controller knows the topic", lambda: ask("GET", f"{url}/topics/t")[0] == 200)
    assert call("POST", f"{url}/topics/t/records", {"value": {"type": "STRING", "data": "a"}})["offset"] == 0
    assert stored(service.brokers[0].data / "t-0")[0].producer >= 0


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"], scope="module")
@pytest.mark.parametrize("is_first", [True, False], ids=["leads", "follows"])
@pytest.mark.parametrize("kind", ["cooperative-sticky", "roundrobin", "consumer"])
def test_the_console_consumer_shares_a_group_with_an_application(service, stack, name, kind, is_first):
    service.tool("topics", "--create", "--topic", name, "--partitions", 4)
    theirs = ({"group_protocol": kind} if kind == "consumer"
              else {"partition_assignment_strategy": kind, "heartbeat_interval_ms": 200})
    ours = "group.protocol=consumer" if kind == "consumer" else "heartbeat.interval.ms=200"
    application = stack.enter_context(contextlib.closing(
        Consumer(service.of_librdkafka(group_id=name, auto_offset_reset="earliest", **theirs))))
    read = []

    def owns(count):
        if message := application.poll(0.05):
            assert not message.error()
            read.append(message.value().decode())
        return len(application.assignment()) == count
    if is_first:
        lines = start_console_consumer(stack, service, name, ours)
        wait_until_stable(service, name)
    application.subscribe([name])
    if not is_first:
        wait("the application has all partitions", lambda: owns(4))
        lines = start_console_consumer(stack, service, name, ours)
    wait("the application has half of the partitions", lambda: lines() == [] and owns(2))
    producer = Producer(service.of_librdkafka())
    for partition in range(4):
        producer.produce(name, str(partition), partition=partition)
    assert producer.flush(30) == 0
    wait("each has its records", lambda: owns(2) and len(read) == 2 and len(lines()) >= 2)
    assert sorted(read + lines()) == list("0123")


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_the_console_consumer_as_leader_assigns_new_partitions_of_other_members(service, stack, name):
    other = f"{name}-other"
    for topic in (name, other):
        service.tool("topics", "--create", "--topic", topic)
    start_console_consumer(stack, service, name, "heartbeat.interval.ms=200", "metadata.max.age.ms=200")
    wait_until_stable(service, name)
    application = stack.enter_context(contextlib.closing(
        Consumer(service.of_librdkafka(group_id=name, heartbeat_interval_ms=200))))
    application.subscribe([other])
    wait("it has the partition", lambda: not application.poll(0.05) and application.assignment())
    service.tool("topics", "--alter", "--topic", other, "--partitions", 2)
    wait("it has both", lambda: not application.poll(0.05) and len(application.assignment()) == 2, 10)


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_a_member_of_the_consumer_protocol_keeps_its_positions_without_commits(service, stack, name):
    service.tool("console-producer", "--topic", name, stdin="a\n")
    lines = start_console_consumer(stack, service, name, "group.protocol=consumer",
                                   "enable.auto.commit=false")
    wait("it has read", lines)
    service.tool("topics", "--alter", "--topic", name, "--partitions", 2)
    producer = Producer(service.of_librdkafka())
    for partition, value in ((1, "b"), (0, "c")):  # the first one shows that the assignment has changed
        producer.produce(name, value, partition=partition)
        assert producer.flush(30) == 0
        wait(f"it has read {value}", lambda value=value: value in lines())
    assert lines() == ["a", "b", "c"]


@pytest.mark.parametrize("layout", ["one"])
def test_a_member_of_the_consumer_protocol_gets_a_lost_assignment_again(new_service, stack):
    service = new_service({**SETTINGS, "barnabas.test.controls": "true"})
    faults = f"{service.endpoints[0]}/barnabas/v1/test/faults"
    service.tool("topics", "--create", "--topic", "t", "--partitions", 2)
    start_console_consumer(stack, service, "t", "group.protocol=consumer")
    call("GET", f"{service.endpoints[0]}/barnabas/v1/wait/groups/t/assigned?topic=t")
    call("PUT", f"{faults}?rule=ConsumerGroupHeartbeat+client=console-consumer+error=NOT_COORDINATOR+count=4")
    application = stack.enter_context(contextlib.closing(
        Consumer(service.of_librdkafka(group_id="t", group_protocol="consumer"))))
    application.subscribe(["t"])
    wait("it has a partition", lambda: not application.poll(0.05) and application.assignment(), 15)


@pytest.mark.parametrize("layout", ["one"])
@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_close_timeout_limits_how_long_the_verifiable_consumer_waits_to_leave(new_service, protocol):
    service = new_service({**SETTINGS, "barnabas.test.controls": "true"})
    service.tool("console-producer", "--topic", "t", stdin="a\n")
    request = "LeaveGroup" if protocol == "classic" else "ConsumerGroupHeartbeat"
    call("PUT", f"{service.endpoints[0]}/barnabas/v1/test/faults?rule={request}+delay=1500")
    for timeout, gives_up in ((100, True), (20_000, False)):
        done = subprocess.run([PROGRAM, "verifiable-consumer", "--bootstrap-server", service.address,
                               "--topic", "t", "--group-id", f"g{timeout}", "--group-protocol", protocol,
                               "--max-messages", "1", "--close-timeout", str(timeout)],
                              capture_output=True, text=True, timeout=60, check=True)
        assert ("Cannot leave group" in done.stdout + done.stderr) == gives_up


@pytest.mark.parametrize("layout", ["separate"])
def test_the_console_consumer_leaves_a_frozen_coordinator(new_service, stack):
    service = new_service({**SETTINGS, "broker.session.timeout.ms": 2000,
                           "broker.heartbeat.interval.ms": 300})
    eventually("the group has a coordinator", lambda: calls.coordinator(service.address, "t"))
    address = calls.coordinator(service.address, "t")
    [frozen] = [broker for broker in service.brokers if broker.address == address]
    other = next(broker for broker in service.brokers if broker is not frozen)
    service.addresses = [other.address]
    assert calls.create(other.address, "t", [service.brokers.index(other) + 1]) == 0

    def committed():
        return calls.committed(calls.coordinator(other.address, "t"), "t", "t")
    start_console_consumer(stack, service, "t", "request.timeout.ms=1000", "auto.commit.interval.ms=100")
    service.tool("console-producer", "--topic", "t", stdin="a\n")
    eventually("it has committed", lambda: committed() == 1)
    frozen.pause()
    try:
        assert calls.produce(other.address, "t") == 0
        eventually("it has committed again", lambda: committed() == 2, 20)
    finally:
        frozen.resume()


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_a_consumer_commits_the_same_offset_for_a_topic_that_was_created_again(service, name):
    rest = Rest(own_addresses(service.brokers[0])[-1])
    consumer = rest.consumer(name)
    for value in ("old", "new"):
        rest.create(name)
        rest.produce(name, [value])
        if value == "old":
            consumer.call("POST", "/assignments", {"partitions": [{"topic": name, "partition": 0}]})
        assert consumer.values(1) == [value]
        consumer.call("POST", "/offsets")
        assert calls.committed(service.address, name, name) == 1
        service.tool("topics", "--delete", "--topic", name)


@pytest.mark.parametrize("layout", ["one"])
def test_a_consumer_reads_on_if_a_proxy_refuses_to_validate_its_position(new_service):
    service = new_service(IN_BROKER)
    add_proxy(service, "--access", "deny api=OffsetForLeaderEpoch")
    service.tool("console-producer", "--topic", "t", stdin="a\nb\n")
    for expected in ("a\n", "b\n"):
        assert service.tool("console-consumer", "--topic", "t", "--group", "g", "--from-beginning",
                            "--max-messages", 1) == expected


@pytest.mark.parametrize("layout", ["one"], scope="module")
@pytest.mark.parametrize("is_first", [True, False], ids=["leads", "follows"])
def test_the_console_consumer_shares_a_group_with_javas_sticky_assignor(service, stack, name, is_first):
    service.tool("topics", "--create", "--topic", name, "--partitions", 2)
    settings = ["partition.assignment.strategy=org.apache.kafka.clients.consumer.StickyAssignor",
                "heartbeat.interval.ms=200"]
    group = f"{service.endpoints[0]}/barnabas/v1/wait/groups/{name}/assigned?timeout_ms=25000&members="
    starts = [lambda: start_console_consumer(stack, service, name, settings[1]),
              lambda: start_console_consumer(stack, service, name, *settings, of_java=True)]
    readers = []
    for start in starts if is_first else reversed(starts):
        readers.append(start())
        call("GET", f"{group}{len(readers)}")
    for partition in range(2):
        Rest(own_addresses(service.brokers[0])[-1]).produce(name, [partition], partition)
    wait("each has a record", lambda: sorted(lines() for lines in readers) == [["0"], ["1"]])


@pytest.mark.parametrize("layout", ["one"], scope="module")
def test_consumers_wait_for_the_offsets_of_an_open_transaction(service, stack, name):
    service.tool("console-producer", "--topic", name, stdin="1\n2\n3\n")
    producer = Producer(service.of_librdkafka(transactional_id=name))
    producer.init_transactions(30)
    producer.begin_transaction()
    for group in (name, f"{name}-rest"):
        with contextlib.closing(Consumer(service.of_librdkafka(group_id=group))) as outside:
            producer.send_offsets_to_transaction([TopicPartition(name, 0, 2)],
                                                 outside.consumer_group_metadata(), 30)
    lines = start_console_consumer(stack, service, name)
    consumer = Rest(own_addresses(service.brokers[0])[-1]).consumer(f"{name}-rest")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        subscribed = pool.submit(consumer.call, "POST", "/subscription", {"topics": [name]})
        for group in (name, f"{name}-rest"):
            wait_until_stable(service, group)
        concurrent.futures.wait([subscribed], 0.5)
        producer.commit_transaction(30)
        subscribed.result()
    assert consumer.values(1) == [3]
    wait("it has read", lines)
    assert lines() == ["3"]
