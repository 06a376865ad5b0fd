"""The users and ACLs in ZooKeeper move into the cluster's metadata, and ZooKeeper leaves the stack.

The variable RELEASED names an earlier version that runs first, and is then upgraded broker by broker.
"""
import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from access.gate import takes_scram
from cluster.addresses import BOOTSTRAP
from harness.broker import PROGRAM, Broker, Kafka, free_ports, run, write_properties
from harness.secured import Security
from harness.waiting import wait
from zookeeper.stack import Stack

FIRST = Path(os.environ.get("RELEASED", PROGRAM))
MECHANISM = "SCRAM-SHA-256"
DENIAL = "--deny-principal User:alice --operation All --topic"
layouts = pytest.mark.parametrize(("ids", "replicas"), [((1,), 1), ((1, 2, 3), 1), ((1, 2, 3), 3)],
                                  ids=["one", "three with one controller", "three"])


class SecuredStack(Stack):
    """The brokers log in as admin, who is no super user. ZooKeeper has all users and ACLs."""

    def __init__(self, folder, ids, replicas):
        super().__init__(folder, {"default.replication.factor": replicas}, ids)
        self.security = Security(folder, "SASL_PLAINTEXT", MECHANISM)
        self.login = self.login_of("admin")
        for broker in self.nodes():
            broker.binary = FIRST
            broker.change({**self.security.of_brokers(), "listeners": f"SASL_PLAINTEXT://{broker.address}",
                           "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT",
                           "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
                           "allow.everyone.if.no.acl.found": "true", "super.users": "User:root"})

    def login_of(self, user):
        return ["--command-config", write_properties(self.folder / user, self.security.of_java(user))]

    def set_user(self, name, password):
        run(PROGRAM, "configs", "--zookeeper", self.zookeeper.address, "--alter", "--entity-type", "users",
            "--entity-name", name, "--add-config", f"{MECHANISM}=[password={password}]")

    def acls(self, call):
        return run(PROGRAM, "acls", "--authorizer-properties", f"zookeeper.connect={self.zookeeper.address}",
                   *call.split())

    def wait_for_all(self):
        def knows_all(broker):
            shown = run(PROGRAM, "broker-api-versions", "--bootstrap-server", broker.address, *self.login)
            return shown.count("(id: ") == len(self.brokers)

        self.wait_open()
        wait("one cluster", lambda: all(map(knows_all, self.nodes())), despite=(AssertionError,))

    def seen_by_alice(self, broker):
        return run(PROGRAM, "topics", "--list", "--bootstrap-server", broker.address,
                   *self.login_of("alice")).split()

    def has(self, topics, with_bob):
        return all(self.seen_by_alice(broker) == topics and takes_scram(broker.port, "bob", "b") == with_bob
                   for broker in self.nodes())

    def restart(self, broker):
        broker.stop()
        broker.launch()
        self.wait_for_all()


@pytest.fixture
def secured(tmp_path, stack, ids, replicas):
    made = stack.enter_context(SecuredStack(tmp_path, ids, replicas))
    made.zookeeper.launch()
    for name, password in (("admin", "admin-secret"), ("alice", "alice-secret"), ("bob", "b")):
        made.set_user(name, password)
    made.acls("--add --allow-principal User:admin --operation All --cluster")
    made.acls(f"--add {DENIAL} wages --topic plans")
    made.launch(1)
    made.brokers[1].wait_open()
    made.launch(*ids[1:])
    made.wait_for_all()
    if replicas > 1:
        made.wait_for_voters()
    for topic in ("orders", "plans", "wages"):
        made.create(topic, 1, replicas)
    made.write("kept", 1)
    for broker in reversed(made.nodes()):
        if broker.binary != PROGRAM:
            broker.binary = PROGRAM
            made.restart(broker)
        wait("the users and ACLs", lambda: made.has(["orders"], with_bob=True), 5)
    wait("the import", lambda: all("has the users and ACLs" in broker.log() for broker in made.nodes()))
    return made


@layouts
def test_zookeeper_is_removed(secured, ids, replicas):
    """The steps of docs/guide/migrate.md."""
    secured.stop_brokers()
    secured.zookeeper.stop()
    ports = dict(zip(ids if replicas > 1 else [1], free_ports(3), strict=False))
    for node, broker in secured.brokers.items():
        broker.settings = {key: value for key, value in broker.settings.items() if "zookeeper" not in key}
        broker.change({})
        if len(ids) == 1:
            continue
        broker.change({"process.roles": "broker,controller" if node in ports else "broker",
                       "controller.listener.names": "CONTROLLER",
                       BOOTSTRAP: ",".join(f"127.0.0.1:{port}" for port in ports.values()),
                       "listener.security.protocol.map":
                           "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                       "sasl.mechanism.controller.protocol": MECHANISM,
                       "listener.name.controller.scram-sha-256.sasl.jaas.config":
                           secured.security.jaas("admin")})
        if node in ports:
            broker.change({"listeners": f"{broker.settings['listeners']},CONTROLLER://127.0.0.1:{ports[node]}"})
    secured.start()
    assert secured.has(["orders"], with_bob=True)
    secured.check_kept()
    secured.tool(f"acls --remove --force {DENIAL} plans")
    wait("the removal", lambda: secured.has(["orders", "plans"], with_bob=True))


@layouts
def test_what_is_removed_stays_removed(secured):
    def stays():
        return secured.has(["orders", "plans"], with_bob=False)

    zookeeper = secured.zookeeper
    zookeeper.stop()
    secured.tool(f"acls --remove --force {DENIAL} plans")
    secured.tool(f"configs --alter --entity-type users --entity-name bob --delete-config {MECHANISM}")
    wait("the removals", stays)
    # ZooKeeper starts with an empty volume, and then with its own.
    (zookeeper.folder / "data").rename(zookeeper.folder / "own")
    for topic in ("first", "second"):
        zookeeper.start()
        secured.acls(f"--add {DENIAL} {topic}")
        wait("the change", lambda topic=topic: topic in secured.tool("acls --list"), 60)
        for broker in secured.nodes():
            secured.restart(broker)
            assert stays()
        if topic == "first":
            zookeeper.stop()
            shutil.rmtree(zookeeper.folder / "data")
            (zookeeper.folder / "own").rename(zookeeper.folder / "data")
    wait("the cleanup", lambda: "plans" not in secured.acls("--list"))


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_a_restored_backup_brings_nothing_back(secured):
    zookeeper = secured.zookeeper
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "backup")
    secured.tool(f"acls --remove --force {DENIAL} plans")
    secured.acls(f"--remove --force {DENIAL} wages")
    zookeeper.delete_all("/config/users/bob")
    everything = ["orders", "plans", "wages"]
    wait("the removals", lambda: secured.has(everything, with_bob=False))
    wait("the cleanup", lambda: "plans" not in secured.acls("--list"))
    secured.stop_brokers()
    zookeeper.stop()
    shutil.rmtree(zookeeper.folder / "data")
    (zookeeper.folder / "backup").rename(zookeeper.folder / "data")
    zookeeper.start()
    assert "plans" in secured.acls("--list")
    secured.start()
    wait("the cleanup", lambda: "alice" not in secured.acls("--list"))
    assert secured.has(everything, with_bob=False)
    secured.acls(f"--add {DENIAL} wages")
    secured.set_user("bob", "b")
    wait("the additions", lambda: secured.has(["orders", "plans"], with_bob=True))


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_a_second_restore_brings_nothing_back(secured):
    zookeeper = secured.zookeeper
    grant = "--allow-principal User:mallory --operation Read --topic plans"
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "older")
    secured.acls(f"--add {grant}")
    secured.set_user("bob", "replaced")
    wait("the ACL", lambda: "mallory" in secured.tool("acls --list"))
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "newer")
    secured.tool(f"acls --remove --force {grant}")
    secured.set_user("bob", "last")
    wait("the password", lambda: takes_scram(secured.brokers[1].port, "bob", "last"))
    wait("the cleanup", lambda: "mallory" not in secured.acls("--list"))
    for backup in ("older", "newer"):
        secured.stop_brokers()
        zookeeper.stop()
        shutil.rmtree(zookeeper.folder / "data")
        (zookeeper.folder / backup).rename(zookeeper.folder / "data")
        zookeeper.start()
        secured.start()
        secured.acls(f"--add {DENIAL} {backup}")
        wait("the next read", lambda topic=backup: topic in secured.tool("acls --list"))
        assert "mallory" not in secured.tool("acls --list")
        assert takes_scram(secured.brokers[1].port, "bob", "last")


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_a_second_backup_with_more_changes_removes_no_later_denial(secured):
    zookeeper = secured.zookeeper
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "older")
    for change in ("--add", "--remove --force") * 2:
        secured.acls(f"{change} {DENIAL} passing")
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "newer")
    secured.acls(f"--add {DENIAL} lasting")
    wait("the denial", lambda: "lasting" in secured.tool("acls --list"))
    for backup in ("older", "newer"):
        secured.stop_brokers()
        zookeeper.stop()
        shutil.rmtree(zookeeper.folder / "data")
        (zookeeper.folder / backup).rename(zookeeper.folder / "data")
        zookeeper.start()
        secured.start()
        wait("the denial is written back", lambda: "lasting" in secured.acls("--list"))
        secured.acls(f"--add {DENIAL} {backup}")
        wait("the next read", lambda topic=backup: topic in secured.tool("acls --list"))
        assert "lasting" in secured.tool("acls --list")


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_restored_backups_remove_nothing(secured):
    zookeeper = secured.zookeeper
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "older")
    secured.acls(f"--add {DENIAL} orders")
    secured.acls("--add --allow-principal User:carol --operation Read --group billing")
    passwords = {"bob": "new", "carol": "c"}
    for user in passwords.items():
        secured.set_user(*user)

    def is_complete():
        return (secured.has([], with_bob=False) and "billing" in secured.tool("acls --list")
                and all(takes_scram(secured.brokers[1].port, *user) for user in passwords.items()))

    wait("the changes", is_complete)
    shutil.copytree(zookeeper.folder / "data", zookeeper.folder / "newer")
    for backup in ("older", "newer"):
        secured.stop_brokers()
        zookeeper.stop()
        shutil.rmtree(zookeeper.folder / "data")
        (zookeeper.folder / backup).rename(zookeeper.folder / "data")
        zookeeper.start()
        secured.start()
        wait("the ACLs in ZooKeeper", lambda: "orders" in secured.acls("--list"))
        assert is_complete()


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_an_acl_is_removed_in_a_zookeeper_that_had_lost_it(secured):
    def errors(topic):
        return subprocess.run([PROGRAM, "acls", "--authorizer-properties",
                               f"zookeeper.connect={secured.zookeeper.address}", "--remove", "--force",
                               *DENIAL.split(), topic], capture_output=True, text=True, check=True).stderr

    assert not errors("plans")
    secured.zookeeper.stop()
    shutil.rmtree(secured.zookeeper.folder / "data")
    secured.zookeeper.start()
    wait("the ACLs in ZooKeeper", lambda: "wages" in secured.acls("--list"), 60)
    secured.acls(f"--add {DENIAL} later")
    wait("the next read", lambda: "later" in secured.tool("acls --list"))
    assert "--bootstrap-server" in errors("plans")
    assert not errors("wages")
    wait("the removal", lambda: secured.has(["orders", "plans", "wages"], with_bob=True))


@pytest.mark.parametrize(("ids", "replicas"), [((1, 2, 3), 3)])
def test_the_password_of_stopped_brokers_is_changed_in_zookeeper(secured):
    secured.stop_brokers()
    secured.set_user("admin", "new-secret")
    for broker in secured.nodes():
        broker.change({key: value.replace("admin-secret", "new-secret")
                       for key, value in broker.settings.items() if key.endswith("jaas.config")})
    login = secured.login[1]
    login.write_text(login.read_text().replace("admin-secret", "new-secret"))
    secured.start()
    assert not any(takes_scram(broker.port, "admin", "admin-secret") for broker in secured.nodes())


@pytest.mark.parametrize(("ids", "replicas"), [((1,), 1)])
def test_apache_kafka_reads_the_metadata(secured, stack):
    broker = secured.brokers[1]
    broker.stop()
    kafka = Kafka(broker.folder, {"node.id": 1, "super.users": "User:ANONYMOUS", "authorizer.class.name":
                                  "org.apache.kafka.metadata.authorizer.StandardAuthorizer"})
    kafka.change({BOOTSTRAP: kafka.settings.pop("controller.quorum.voters").removeprefix("1@")})
    stack.enter_context(kafka)
    assert "wages" in kafka.tool("acls --list")
    assert "bob" in kafka.tool("configs --describe --entity-type users")


def test_the_copy_of_release_0_2_0_is_imported_without_zookeeper_connect(tmp_path, stack):
    broker = Broker(tmp_path, {"authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
                               "allow.everyone.if.no.acl.found": "true"}).start()
    stack.callback(broker.stop)
    broker.tool("topics --create --topic wages")
    denial = {"host": "*", "operation": "All", "permissionType": "Deny", "principal": "User:ANONYMOUS"}
    copy = broker.data / "barnabas.acls"
    copy.write_text(json.dumps({"/kafka-acl": "1700000000000",
                                "/kafka-acl/Topic/wages": json.dumps({"acls": [denial], "version": 1})}))
    for _ in range(2):
        broker.stop()
        assert "wages" not in broker.start().tool("topics --list")
        wait("the import", lambda: not copy.exists())
    assert "wages" in broker.tool("acls --list")
