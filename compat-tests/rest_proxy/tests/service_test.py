"""Logins and ACLs, expiry, stops, failures of brokers, and the image."""
import subprocess

import pytest

from drop_in.chroot import Chroot
from harness.broker import Broker
from harness.layouts import TOKEN
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait
from rest_proxy.client import IN_BROKER, Rest, RestProxy, media_type, own_addresses
from testing.controlled import controlled

RECORD = {"records": [{"value": 1}]}
JSON = media_type("json")


def group_state(service, group):
    url = f"{cluster_url(service.endpoints[0])}/consumer-groups/{group}"
    lags = ask("GET", f"{url}/lags")[1].get("data", [])
    return call("GET", url)["state"], [one["current_offset"] for one in lags]


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["secured"])
def test_users_need_a_login_and_their_acls(new_service):
    service = new_service(IN_BROKER)
    endpoint, url = service.endpoints[0], own_addresses(service.brokers[0])[-1]
    call("PUT", f"{own_url(endpoint)}/users/bob", {"password": "secret"})
    acls = f"{cluster_url(endpoint)}/acls"

    def acl(operation, kind, name, permission="ALLOW"):
        call("POST", acls, {"resource_type": kind, "resource_name": name, "operation": operation, "host": "*",
                            "pattern_type": "LITERAL", "principal": "User:bob", "permission": permission})
    for stranger in (Rest(url), Rest(url, "bob:wrong")):
        for method, path in (("GET", "/topics"), ("POST", "/consumers/g"), ("GET", "/v3/clusters")):
            assert stranger.ask(method, path)[0] == 401
    for topic in ("t", "hidden"):
        call("POST", f"{cluster_url(url)}/topics", {"topic_name": topic})  # with the token
    bob = Rest(url, "bob:secret")
    assert bob.call("GET", "/topics") == []
    for method, path in (("GET", "/topics/t"), ("GET", "/topics/t/partitions/0/offsets"),
                         ("POST", "/topics/t"), ("POST", "/consumers/g"),
                         ("DELETE", f"{cluster_url(url).removeprefix(url)}/topics/t")):
        assert bob.code(method, path, RECORD if method == "POST" else None, JSON) == 40301
    for topic in ("t", "new"):
        acl("WRITE", "TOPIC", topic)
    bob.produce("t", [1])
    assert bob.code("POST", "/topics/new", RECORD, JSON) == 40301 and bob.call("GET", "/topics") == ["t"]
    acl("READ", "GROUP", "g")
    instance = bob.consumer("g")
    partitions = [{"topic": "t", "partition": 0, "offset": 0}]
    for path, body in (("/subscription", {"topics": ["t"]}), ("/assignments", {"partitions": partitions}),
                       ("/offsets", {"offsets": partitions})):
        assert instance.code("POST", path, body) == 40301
    acl("READ", "TOPIC", "t")
    instance.call("POST", "/subscription", {"topic_pattern": ".*"})
    assert instance.call("GET", "/subscription") == {"topics": ["t"]} and instance.values(1) == [1]
    assert ask("GET", f"{instance.url}/records")[1]["error_code"] == 40403  # another user
    instance.call("DELETE", "/subscription")
    instance.call("POST", "/assignments", {"partitions": partitions})
    acl("READ", "TOPIC", "t", "DENY")
    bob.produce("t", [2])
    assert instance.code("GET", "/records?timeout=20000") == 40301
    acl("READ", "GROUP", "g", "DENY")
    assert instance.code("GET", "/assignments") == 40301


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"])
def test_a_consumer_that_is_left_behind_expires(new_service, name):
    service = new_service({**IN_BROKER, "barnabas.rest.consumer.timeout.ms": 1500})
    rest = Rest(own_addresses(service.brokers[0])[-1])
    rest.produce(name, [1, 2])
    instance = rest.consumer(name, name)
    assert instance.values(2) == [1, 2]
    assert instance.call("GET", "/records?timeout=2000") == []  # longer than the expiry
    rest.produce(name, [3])
    assert instance.values(1) == [3]
    wait("it has committed and left", lambda: group_state(service, name) == ("EMPTY", [3]), 20)
    assert instance.code("GET", "/records") == 40403
    assert rest.code("POST", f"/consumers/{name}", {"format": "avro"}) == 42205


@pytest.mark.parametrize("layout", ["secured"])
def test_the_process_logs_in_and_its_consumers_leave_at_the_stop(new_service, tmp_path, name):
    service = new_service({"group.initial.rebalance.delay.ms": 0})
    options = ["--property", "advertised.listeners=http://rest:80/"]
    with RestProxy(tmp_path / "rest", service, options) as proxy:
        rest = Rest(proxy.url)
        rest.produce(name, [1, 2])
        path = f"/consumers/{name}/instances/one"
        assert rest.consumer(name, name="one").url == f"http://rest:80{path}"
        instance = Rest(proxy.url + path)
        instance.call("POST", "/subscription", {"topics": [name]})
        assert instance.values(2) == [1, 2]
    assert proxy.process.returncode == 0 and group_state(service, name) == ("EMPTY", [2])
    for setting, error in (("api.v3.enable=false", "api.v3.enable restricts access"),
                           ("consumer.isolation.level=committed", "must be read_committed")):
        done = subprocess.run([*proxy.command(), "--property", setting], capture_output=True, text=True,
                              timeout=30, check=False)
        assert done.returncode == 1 and error in done.stdout + done.stderr


def test_a_consumer_follows_its_coordinator_and_a_reset_ends_it(tmp_path):
    with controlled(tmp_path, 3, {**IN_BROKER, "admin.token": TOKEN}) as kafka:
        rest = Rest(kafka.report["rest_proxy"])
        rest.create("orders")
        for path in ("/groups/g/coordinator", "/topics/orders/partitions/0/leader"):
            kafka.control("PUT", f"{path}?node=2")
        instance = rest.consumer("g", "orders")
        rest.produce("orders", [1])
        assert instance.values(1) == [1]
        kafka.control("POST", "/nodes/2/stop")
        rest.produce("orders", [2])
        assert instance.values(1) == [2]
        instance.call("POST", "/offsets")
        call("GET", f"{kafka.http()}/barnabas/v1/wait/groups/g/caught-up")
        kafka.control("POST", "/reset")
        assert instance.code("GET", "/records") == 40403 and rest.call("GET", "/topics") == []


@pytest.fixture
def image(tmp_path, tmp_path_factory):
    with Chroot(tmp_path, tmp_path_factory.getbasetemp()) as made:
        yield made


@pytest.mark.quick
@pytest.mark.parametrize("command", [[], ["/etc/confluent/docker/run"]], ids=["default", "script"])
def test_variables_of_confluents_image_start_the_proxy(image, tmp_path, command):
    broker = Broker(tmp_path / "broker", {"barnabas.registry.listeners": "http://127.0.0.1:8081"})
    image.launch({"KAFKA_REST_HOST_NAME": "rest-proxy", "KAFKA_REST_BOOTSTRAP_SERVERS": broker.address,
                  "KAFKA_REST_SCHEMA_REGISTRY_URL": "http://127.0.0.1:8081",
                  "KAFKA_REST_PORT": "tcp://127.0.0.1:8082"}, *command)
    with broker:
        wait("the start", lambda: "Server started, listening for requests" in image.log())
        image.run("cub kr-ready localhost 8082 5 && barnabas-health")
        answer = Rest("http://127.0.0.1:8082").call("POST", "/topics/t", {"value_schema": '"int"', **RECORD},
                                                    media_type("avro"))
        assert answer["value_schema_id"] == 1


@pytest.mark.quick
def test_flags_of_redpanda_start_the_proxy_in_the_broker(image):
    image.start({}, "redpanda", "start",
                "--pandaproxy-addr", "internal://0.0.0.0:8082,external://0.0.0.0:18082",
                "--advertise-pandaproxy-addr", "internal://redpanda:8082,external://localhost:18082")
    Rest("http://127.0.0.1:8082").produce("t", [1])
    assert Rest("http://127.0.0.1:18082").consumer("g", "t").values(1) == [1]
    image.run("barnabas-health")
