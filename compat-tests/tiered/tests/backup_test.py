"""A cluster keeps a backup in its store, and `barnabas storage restore` brings all of it back."""
import json
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from faults.batches import encode
from harness.broker import Broker, free_ports, write_properties
from harness.calls import ask
from harness.layouts import AUTHORIZER, Service, add_proxy
from harness.nodes import new_nodes, start_all
from harness.rest import ask as request, call, own_url
from harness.secured import Security
from harness.waiting import eventually, throughout, wait
from tiered.health import metric
from tiered.log import END, Log, settings_for
from tiered.losses import (
    BACKUP,
    UNTIERED,
    committed,
    is_stored,
    lose,
    move,
    replace_cluster,
    restore,
    topics,
    wait_backed_up,
)
from tiered.relay import Relay
from tiered.stores import Folder

RESTORE, ID = "barnabas.remote.restore", "B" * 21 + "A"


def producer_id(log):
    answer = {}

    def is_given():
        answer.update(ask(log.address, "InitProducerId", {"TransactionalId": None}, 1))
        return answer["ErrorCode"] == 0
    wait("the broker gives an id", is_given)
    return answer["ProducerId"]


def avro(*fields):
    return {"type": "record", "name": "Payment", "fields": [{"name": one, "type": "int"} for one in fields]}


def register(url, subject, schema):
    answer, body = {}, {"schema": json.dumps(schema)}

    def is_registered():
        answer.update(request("POST", f"{url}/subjects/{subject}/versions", body)[1])
        return "id" in answer
    eventually("the schema is registered", is_registered)
    return answer["id"]


def new_registry():
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    return url, {"barnabas.registry.listeners": url, "barnabas.registry.authentication": "none"}


@pytest.mark.parametrize(("old", "new"), [
    pytest.param("one", "one", marks=pytest.mark.quick), ("three", "one"), ("one", "three")])
def test_all_records_and_commits_return(start, old, new):
    log = start(old, BACKUP).create(UNTIERED).write(14)
    tiered = Log(log.service, log.store).create().write(24).offloaded()
    log.delete_before(3)
    committed(log, 8)
    used = producer_id(log)
    wait_backed_up(log.service)
    move(start(new, BACKUP), log, tiered)
    producer_id(log)  # the broker now has a block of ids
    options = ["--fewer-replicas"] if old == "three" else []
    if options:
        assert "Start the other brokers" in restore(log, succeeds=False)
        assert not topics(log)
    restore(log, *options)
    assert (committed(log), log.offset(END), tiered.offset(END)) == (8, 14, 24)
    assert producer_id(log) > used + 1000
    committed(log.write(2), 10)
    restore(log, *options)
    assert committed(log) == 10
    log.check(3)
    tiered.write(10).offloaded().check()


def test_tiered_topics_have_their_definitions_commits_and_schemas(start):
    url, settings = new_registry()
    log = start("one", settings).create().write(4)
    first = register(url, "old", avro("account", "amount"))
    committed(log, 4)
    log.service.tool("configs", "--alter", "--user", "unasked", "--add-config", "SCRAM-SHA-256=[password=p]")
    wait_backed_up(log.service)
    url, settings = new_registry()
    move(start("one", settings), log)
    assert not any(b"unasked" in log.store.open(key).read() for key in log.store.objects())
    assert f"{log.name}-0: no records in the store" in restore(log)
    assert committed(log) == 0
    assert register(url, "new", avro("amount", "account")) > first + 1
    assert json.loads(call("GET", f"{url}/schemas/ids/{first}")["schema"]) == avro("account", "amount")


def test_a_clean_stop_uploads_the_last_interval(start):
    log = start("one", {"barnabas.backup.interval.ms": 3_600_000}).create(UNTIERED).write(4)
    eventually("the cluster has its id", Log(log.service, log.store, "__remote_log_metadata").leader)
    committed(log, 2)
    assert log.service.brokers[0].stop() == 0
    move(start(), log)
    restore(log, "--force")
    log.check()
    assert committed(log) == 2


def test_an_idle_cluster_uploads_nothing(start, relay):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    committed(log, 4)
    for _ in range(3):  # the document of the progress follows the records
        wait_backed_up(log.service)
    before = relay.count("PUT.*barnabas-backups")
    throughout("nothing is uploaded",
               lambda: committed(log, 4) and relay.count("PUT.*barnabas-backups") == before, 1)


def test_commits_wait_for_the_records_of_all_brokers_and_the_doctor_says_so(start, relay):
    log = start("three", BACKUP).create(UNTIERED).write(8)
    output = Log(log.service, log.store).create(UNTIERED).write(2)
    committed(log, 2)
    coordinator = Log(log.service, log.store, "__consumer_offsets")
    output.elect(coordinator.follower())
    wait_backed_up(log.service)
    findings = f"{own_url(log.service.endpoints[0])}/findings?patience_seconds=1"
    with relay.fault("403", "PUT.*/records/"):
        output.write(2)
        committed(log, 4)
        wait("the doctor reports it", lambda: "late-backup" in str(call("GET", findings)))
        assert any(metric(replace(log.service, endpoints=[one]), "barnabas_backup_overdue")
                   for one in log.service.endpoints)
        move(start(), log, output)
    printed = restore(log, "--fewer-replicas", succeeds=False)
    assert f"{output.name}-0: its backup had not caught up" in printed
    assert (committed(log), output.offset(END)) == (2, 2)


def test_a_drill_needs_only_a_read_only_key(start, minio, stack):
    log = start("one", BACKUP).create().write(24).offloaded()
    committed(log, 22)
    wait_backed_up(log.service)
    reader = stack.enter_context(Relay(minio.address))
    before = log.store.objects(log.name)
    with reader.fault("403", "^(PUT|POST|DELETE)"):
        drill = Log(start("one", {"barnabas.remote.endpoint": reader.url}).service, log.store, log.name)
        drill.written = dict(log.written)
        assert "--drill" in restore(drill, succeeds=False)
        restore(drill, "--drill")
        drill.write(12).check()
        assert committed(drill) == 22
    drill.delete()
    throughout("the objects stay", lambda: log.store.objects(log.name) == before, 1)
    assert not log.store.objects("barnabas-owners/")
    log.write(10).offloaded().check()


def test_the_right_to_create_topics_allows_no_restore_of_a_backup(start):
    log = start("one", {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"})
    for kind, operation in ("allow", "All"), ("deny", "Alter"):
        log.service.tool("acls", "--add", f"--{kind}-principal", "User:ANONYMOUS", "--operation", operation,
                         "--cluster")
    wait("the restore is forbidden", lambda: log.try_create({RESTORE: "any:9:9"}, 1) == 31)
    assert log.try_create({RESTORE: f"{ID}:9"}) == 31
    log.create()


def test_a_backup_without_its_points_is_reported(start):
    log = start("one", BACKUP).create().write(14).offloaded()
    wait_backed_up(log.service)
    move(start(), log)
    for key in log.store.objects("barnabas-backups/"):
        if "/points/" in key:
            log.store.remove(key)
    assert "has no sound point" in restore(log, succeeds=False)


def test_one_of_several_clusters_is_chosen(start):
    log = start("one", BACKUP).create().write(12)
    wait_backed_up(log.service)
    own = log.store.objects("barnabas-backups/")[0].split("/")[1]
    other = Log(start("one", BACKUP).service, log.store, log.name).create().write(32).offloaded()
    wait_backed_up(other.service)
    move(start(), log)
    assert re.search(f"(?s)--cluster.*{own}", restore(log, succeeds=False))
    assert not topics(log)
    restore(log, "--cluster", own)
    log.check()
    other.write(10).offloaded().check()


def test_a_restore_of_many_partitions_outlives_a_kill(start, relay):
    log = start("one", BACKUP).create(UNTIERED, 300)
    for _ in range(2):
        wait_backed_up(log.write(4).service)
    move(start(), log)
    with ThreadPoolExecutor() as pool:
        with relay.fault("403", r"GET.*/records/.*/1$") as fault:
            restoring = pool.submit(restore, log, succeeds=None)
            fault.wait()
            log.service.brokers[0].kill()
        log.service.brokers[0].start()
        restoring.result()
    restore(log)
    log.check()


def test_a_deadline_for_compaction_erases_from_the_backup(start):
    log = start("one", {**BACKUP, "barnabas.backup.retention.ms": 3000})
    log.create({**UNTIERED, "cleanup.policy": "compact", "delete.retention.ms": 1000,
                "max.compaction.lag.ms": 2000, "internal.segment.bytes": 1 << 20})

    batch = encode([b"v" * 9000, b"erased-value"], keys=[b"stays", b"erased-key"])
    assert log.append(batch)["ErrorCode"] == 0
    eventually("the backup has the value", lambda: is_stored(log.store, b"erased-value"))
    assert log.append(encode([b""], keys=[b"erased-key"]))["ErrorCode"] == 0
    eventually("the backup lacks the key and its value", lambda: not is_stored(log.store, b"erased-"))
    move(start(), log)
    restore(log)
    assert (log.consume(), log.offset(END)) == ([(0, b"v" * 9000)], 3)


def test_a_throttling_store_only_slows_a_restore(start, relay):
    log = start("one", BACKUP).create(UNTIERED, 150)
    logs = [Log(log.service, log.store, log.name, number).write(2) for number in range(150)]
    wait_backed_up(log.service)
    move(start(), log, *logs)
    with relay.fault("503", share=0.2) as throttled, relay.fault("away", share=0.03):
        restore(log)
    assert len(throttled.hits) > 3
    assert [one.offset(END) for one in logs] == [2] * 150
    logs[-1].check()


def test_a_producer_from_before_the_restore_is_not_taken_for_a_former_one(start):
    log = start("one", BACKUP).create(UNTIERED)
    log.append(encode([b"old"], producer_id(log), 0, 0))
    wait_backed_up(log.service)
    move(start(), log)
    early = producer_id(log)
    restore(log)
    log.append(encode([b"new"], early, 0, 0))
    assert log.consume() == [(0, b"old"), (1, b"new")]


def test_a_registry_waits_until_the_restore_of_its_topic_has_ended(start):
    log = start()
    schemas = Log(log.service, log.store, "restored-schemas")
    schemas.create({**UNTIERED, "cleanup.policy": "compact", RESTORE: f"{ID}:9:9:{ID}:{ID}"})
    url, settings = new_registry()
    node = log.service.brokers[0]
    node.stop()
    node.change({**settings, "barnabas.registry.topic": schemas.name})
    node.start()
    assert schemas.offset(END) == 0
    eventually("the registry waits", lambda: "has not finished" in str(request("GET", f"{url}/subjects")))


def test_a_restore_cannot_be_redirected(start):
    log = start().create({RESTORE: f"{ID}:9:9:{ID}:{ID}:wait"})
    for other in f"{ID}:9:9:{ID}:C{ID[1:]}", f"{ID}:9:99:{ID}:{ID}:wait", f"{ID}:9":
        assert log.try_alter({RESTORE: other}) == 40
    log.alter({"retention.ms": -1})
    log.alter({RESTORE: f"{ID}:9:9:{ID}:{ID}"})
    assert log.offset(END) == 0


def test_lost_commits_stay_in_the_history(start):
    log = start("one", BACKUP).create(UNTIERED).write(8)
    committed(log, 8)
    wait_backed_up(log.service)
    node, before_ms = log.service.brokers[0], int(time.time() * 1000)
    node.stop()
    shutil.rmtree(node.data / "__consumer_offsets-0")
    node.start()
    committed(log, 2)
    wait_backed_up(log.service)
    move(start(), log)
    restore(log, "--at", str(before_ms))
    assert committed(log) == 8


@pytest.mark.parametrize("refused", ["/records/", "/points/", "nothing"])
def test_only_a_complete_backup_supersedes_the_restored_one(start, relay, refused):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    committed(log, 2)
    wait_backed_up(log.service)
    first = log.store.objects("barnabas-backups/")[0].split("/")[1]
    move(start("one", BACKUP).create(UNTIERED), log)
    wait_backed_up(log.service)
    with relay.fault("403", f"PUT.*{refused}") as fault:
        restore(log)
        wait_backed_up(log.write(2).service) if refused == "nothing" else fault.wait()
        move(start(), log)
    if refused == "nothing":
        restore(log)
    else:
        assert "newer backup lacks" in restore(log, succeeds=False)
        assert not topics(log)
        restore(log, "--cluster", first)
    log.check()
    assert committed(log) == 2


def test_a_topic_that_is_newer_than_the_definitions_returns(start, relay):
    log = start().create()
    wait("the topic is defined", lambda: log.name in restore(log, "--dry-run", succeeds=None))
    own = log.store.objects("barnabas-backups/")[0].split("/")[1]
    with relay.fault("403", "PUT.*/points/"):
        newer = Log(log.service, log.store).create().write(12)
        replace_cluster(start, "one", newer)
    restore(newer, "--cluster", own)
    newer.check()


def read_all(consumer, count):
    found = []
    while len(found) < count:
        record = consumer.poll(40)
        assert record is not None
        assert not record.error()
        found.append(record)
    return found


def book_payments(service, ends):
    """Writes each payment to the table, in a transaction with its commit. Returns the payments' offsets."""
    consumer = Consumer(service.of_librdkafka(group_id="app", auto_offset_reset="earliest",
                                              enable_auto_commit=False))
    producer = Producer(service.of_librdkafka(transactional_id="app"))
    producer.init_transactions(40)
    consumer.subscribe(["payments"])
    records = read_all(consumer, len(ends))
    for record, commits in zip(records, ends, strict=True):
        producer.begin_transaction()
        producer.produce("table", record.value(), str(record.offset()))
        assert producer.flush(30) == 0
        producer.send_offsets_to_transaction([TopicPartition("payments", 0, record.offset() + 1)],
                                             consumer.consumer_group_metadata(), 30)
        producer.commit_transaction(30) if commits else producer.abort_transaction(30)
    consumer.close()
    return [record.offset() for record in records]


def test_an_application_continues_after_the_loss_of_all_disks(tmp_path, stack):
    store, (url, registry) = Folder(tmp_path / "store"), new_registry()
    security = Security(tmp_path, "SASL_PLAINTEXT", "SCRAM-SHA-256")
    nodes = new_nodes([Broker] * 3, tmp_path, {**settings_for("three", store), **BACKUP, **AUTHORIZER,
                                               "super.users": "User:admin;User:alice;User:ANONYMOUS"})
    service = Service("three", tmp_path, [node.address for node in nodes], nodes, security=security,
                      endpoints=[f"http://127.0.0.1:{node.admin_port}" for node in nodes])
    stack.callback(service.stop)
    for node in nodes:
        security.secure(node)
    nodes[0].change(registry)

    def found_cluster():
        start_all(nodes)
        admin = Producer({**service.of_librdkafka(), **security.of_librdkafka("admin")})
        wait("all brokers are registered", lambda: len(admin.list_topics(timeout=40).brokers) == 3)
    found_cluster()
    service.tool("acls", "--add", "--allow-principal", "User:alice", "--operation", "All", "--topic", "*",
                 "--group", "app", "--transactional-id", "app", "--cluster")
    service.tool("configs", "--alter", "--user", "alice", "--add-config", "producer_byte_rate=7654321")
    service.tool("topics", "--create", "--topic", "payments", "--partitions", 1)
    service.tool("topics", "--create", "--topic", "table", "--partitions", 1,
                 "--config", "cleanup.policy=compact")
    schema = register(url, "payments-value", avro("account", "amount"))
    payments = [b"\0" + schema.to_bytes(4) + bytes([14, 2 * amount]) for amount in range(6)]
    producer = Producer(service.of_librdkafka(enable_idempotence=True))
    for payment in payments:
        producer.produce("payments", payment)
    assert producer.flush(30) == 0
    del producer
    book_payments(service, [True, True, True, False])
    wait_backed_up(service)

    lose(service)
    for node in nodes:  # Only the backup has alice's password and rights.
        node.change({"barnabas.initial.scram.users": security.scram_users()[0],
                     "super.users": "User:admin;User:ANONYMOUS"})
    found_cluster()
    login = write_properties(tmp_path / "admin.properties", security.of_java("admin"))
    restore(Log(service, store), "--command-config", login)

    assert book_payments(service, [True] * 3) == [3, 4, 5]
    table = Consumer(service.of_librdkafka(group_id="app", enable_auto_commit=False))
    stack.callback(table.close)
    table.assign([TopicPartition("table", 0, 0)])
    assert [record.value() for record in read_all(table, 6)] == payments
    assert "cleanup.policy=compact" in service.tool("topics", "--describe", "--topic", "table")
    assert "7654321" in service.tool("configs", "--describe", "--user", "alice")
    assert register(url, "other", avro("amount", "account")) > schema
    assert json.loads(call("GET", f"{url}/schemas/ids/{schema}")["schema"]) == avro("account", "amount")


def warnings(service):
    return {line for node in service.brokers for line in node.log().splitlines()
            if re.search(r"\] (WARN|ERROR) ", line)}


def test_the_wait_for_the_old_cluster_causes_no_warning(start):
    # Three heartbeats take longer than the 10 s in which a client must reach the advertised address.
    log = start("one", {**BACKUP, "remote.log.manager.task.interval.ms": 4000}).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    move(start("one", BACKUP), log)
    node = log.service.brokers[0]
    node.stop()
    node.change({"advertised.listeners": f"PLAINTEXT://localhost:{node.port}"})
    node.start()
    before = warnings(log.service)
    assert "to see whether the old cluster still runs" in restore(log)
    assert warnings(log.service) == before


@pytest.mark.parametrize("options", [[], ["--drill"]], ids=["restore", "drill"])
def test_a_proxy_with_a_prefix_is_refused_before_any_change(start, options):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    move(start("tenant", BACKUP), log)
    assert "tenant's prefix" in restore(log, *options, address=log.service.address, succeeds=False)
    assert not topics(log)


def test_a_proxy_without_a_prefix_passes_a_restore(start):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    move(start("one", BACKUP), log)
    add_proxy(log.service)
    restore(log, address=log.service.address)
    log.check()


def test_followers_wait_for_a_restore_without_a_warning(start):
    log = start("three", BACKUP).create({RESTORE: f"{ID}:10000"})

    def lines():
        return "".join(node.log() for node in log.service.brokers)
    wait("a follower reports", lambda: re.search(f"(to restore|Cannot copy) {log.name}-0", lines()))
    assert f"Cannot copy {log.name}" not in lines()


def test_a_complete_backup_reports_no_lost_records(start):
    log = start("one", BACKUP).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    assert f"{log.name}-0: offsets 0 to 3; last upload at " in restore(log, "--dry-run")
