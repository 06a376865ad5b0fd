"""The registry's HTTP, within brokers and beside them; logins, ACLs and seed files."""
import contextlib
import hashlib
import http.client
import json
import urllib.request

import pytest

from harness.broker import Broker, free_ports
from harness.certificates import Certificates
from harness.layouts import AUTHORIZER, Service, running
from harness.nodes import new_nodes, start_all
from harness.rest import ask, call
from harness.secured import Security
from harness.waiting import wait
from registry.stage import Registry, framed, read, record_type, register
from rest_proxy.client import RestProxy

pytestmark = pytest.mark.quick
OWN_TYPE = "application/vnd.schemaregistry.v1+json"


def own_registry():
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    return url, {"barnabas.registry.listeners": url}


def send(url, method, path, body=None, **headers):
    connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=30)
    connection.request(method, path, body, {key.replace("_", "-"): value for key, value in headers.items()})
    response = connection.getresponse()
    return response.status, response.headers, response.read()


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    url, settings = own_registry()
    with running("one", tmp_path_factory.mktemp("own"),
                 settings | {"barnabas.registry.allowed.origins": "http://ui",
                             "admin.allowed.hosts": "registry.example"}):
        yield url


def test_types_hosts_and_paths_are_taken_as_clients_send_them(url):
    body, path = json.dumps({"schema": '"int"'}), "/subjects/a%2Fb%20+%C3%A9/versions/?unknown=1"
    for kind in (OWN_TYPE, "application/json; charset=utf-8", "application/octet-stream"):
        status, headers, _ = send(url, "POST", path, body, Content_Type=kind, Host="registry.example")
        assert (status, headers["Content-Type"]) == (200, OWN_TYPE)
    assert send(url, "POST", path, body, Content_Type="application/x-www-form-urlencoded")[0] == 415
    assert send(url, "POST", path, body, Origin="http://other")[0] == 415
    assert "a/b +é" in call("GET", f"{url}/subjects")
    accepted = send(url, "GET", "/config", Accept=f"{OWN_TYPE}; q=0.5, application/json; q=0.9")
    assert accepted[1]["Content-Type"] == "application/json"
    assert [send(url, method, "/subjects")[0] for method in ("HEAD", "PUT")] == [200, 405]
    assert ask("GET", f"{url}/nothing")[1]["error_code"] == 404


def test_only_the_allowed_origin_gets_cors_headers(url):
    origins = [send(url, "OPTIONS", "/config", Origin=one)[1]["Access-Control-Allow-Origin"]
               for one in ("http://ui", "http://other")]
    assert origins == ["http://ui", None]


def test_context_in_the_path(url):
    assert register(f"{url}/contexts/.team", "a", '"null"') == 1
    assert call("GET", f"{url}/contexts/.team/subjects") == [":.team:a"]
    assert call("GET", f"{url}/contexts/.team/schemas/ids/1")["schema"] == '"null"'


@pytest.mark.parametrize(("kind", "schema", "code"), [
    ("AVRO", json.dumps(record_type("R") | {"doc": "x" * 1_500_000}), 42209),
    ("AVRO", " " * 3_000_000 + '"int"', 42201),
    ("AVRO", "[" * 100_000, 42201),
    ("PROTOBUF", "message M {" * 100_000, 42201),
    ("JSON", '{"not":' * 100_000, 42201)], ids=["large", "huge", "deep-avro", "deep-protobuf", "deep-json"])
def test_huge_and_deep_schemas_are_refused(url, kind, schema, code):
    assert ask("POST", f"{url}/subjects/bad/versions",
               {"schemaType": kind, "schema": schema})[1]["error_code"] == code


def test_ref_is_not_fetched(url):
    given = register(url, "target", "{}", schemaType="JSON")
    schema = json.dumps({"$ref": f"{url}/schemas/ids/{given}/schema"})
    status, answer = ask("POST", f"{url}/subjects/ref/versions", {"schemaType": "JSON", "schema": schema})
    assert status == 422
    assert "neither in the schema nor among its references" in answer["message"]


def test_broker_with_acls_needs_a_login_and_the_rights_of_the_topic(tmp_path):
    url, settings = own_registry()
    broker = Broker(tmp_path, {**settings, **AUTHORIZER, "super.users": "User:admin;User:ANONYMOUS"})
    security = Security(tmp_path, "SASL_PLAINTEXT")
    security.secure(broker)
    alice, body = "alice:alice-secret", {"schema": '"int"'}
    with broker:
        wait("the start", lambda: "Kafka Server started" in broker.log())
        assert send(url, "GET", "/subjects")[0] == 401
        assert ask("GET", f"{url}/subjects", user="alice:wrong")[0] == 401
        assert ask("POST", f"{url}/subjects/secret-value/versions", body, "admin:admin-secret")[0] == 200
        assert ask("GET", f"{url}/subjects", user=alice) == (200, [])
        assert ask("GET", f"{url}/schemas/ids/1", user=alice)[0] == 403
        assert ask("POST", f"{url}/subjects/orders-value/versions", body, alice)[0] == 403
        (tmp_path / "admin").write_text("".join(f"{key}={value}\n" for key,
                                                value in security.of_java("admin").items()))
        broker.tool(f"acls --command-config {tmp_path}/admin --add --allow-principal User:alice "
                    "--producer --topic orders")
        wait("alice registers",
             lambda: ask("POST", f"{url}/subjects/orders-value/versions", body, alice)[0] == 200)
        assert ask("GET", f"{url}/subjects", user=alice) == (200, ["orders-value"])
        assert ask("DELETE", f"{url}/subjects/orders-value", user=alice)[0] == 403


@pytest.mark.parametrize(("program", "path"), [(Registry, "/subjects"), (RestProxy, "/topics")])
def test_command_takes_confluents_settings_for_tls_and_logins(tmp_path, stack, program, path):
    service = stack.enter_context(running("one", tmp_path))
    certificates = Certificates(tmp_path / "certificates")
    hashed = hashlib.md5(b"one").hexdigest()
    (tmp_path / "users").write_text(f"ann: MD5:{hashed},dev\nbob: two,guest\ncy: three,dev\n"
                                    "alice: CRYPT:alLeJsGsRtpcA,dev\n")
    (tmp_path / "jaas").write_text("Reg { org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required "
                                   f'file="{tmp_path}/users"; }};')
    settings = ["authentication.method=BASIC", "authentication.realm=Reg", "authentication.roles=dev",
                "ssl.keystore.type=PEM", f"ssl.keystore.location={certificates.folder}/broker.pem",
                "access.control.allow.origin=http://ui"]
    registry = program(tmp_path / "beside", service,
                       [word for one in settings for word in ("--property", one)])
    registry.enter = ["env", f"KAFKA_OPTS=-Djava.security.auth.login.config={tmp_path}/jaas"]
    plain = registry.command()
    registry.command = lambda: [f"https://{word}" if word == registry.address else word for word in plain]
    stack.enter_context(registry)
    patch = stack.enter_context(pytest.MonkeyPatch.context())
    patch.setenv("SSL_CERT_FILE", str(certificates.authority))
    patch.setattr(urllib.request, "_opener", None)  # may have loaded the authorities
    users = ["ann:one", "cy:three", "alice:secret", "ann:two", "bob:two", ""]
    assert [ask("GET", f"https://{registry.address}{path}", user=one)[0]
            for one in users] == [200, 200, 200, 401, 401, 401]
    for origin, allowed in (("http://ui", "http://ui"), ("http://other", None)):
        connection = stack.enter_context(contextlib.closing(http.client.HTTPSConnection(registry.address)))
        connection.request("OPTIONS", path,
                           headers={"Origin": origin, "Access-Control-Request-Method": "POST"})
        assert connection.getresponse().getheader("Access-Control-Allow-Origin") == allowed


def test_three_brokers_apply_a_seed_with_schemas_once(tmp_path, stack):
    (tmp_path / "order.proto").write_text(
        'syntax = "proto3"; import "id.proto"; message Order { Id id = 1; }')
    (tmp_path / "seed.yaml").write_text("""
schemas:
  id: {type: protobuf, schema: 'syntax = "proto3"; message Id { int32 n = 1; }'}
  orders-key: {schema: {type: string}}
  orders-value: {type: protobuf, file: order.proto, references: {id.proto: id}}
topics:
  orders:
    records: [{key: a, value: {id: {n: 5}}}]
""")
    brokers, urls = new_nodes([Broker] * 3, tmp_path, {}), []
    for broker in brokers:
        url, settings = own_registry()
        urls.append(url)
        broker.change(settings)
        broker.enter = ["env", f"BARNABAS_SEED={tmp_path}/seed.yaml"]
    service = Service("three", tmp_path, [broker.address for broker in brokers], brokers)
    stack.callback(service.stop)
    start_all(brokers)
    wait("the brokers serve", lambda: all("Kafka Server started" in broker.log() for broker in brokers))
    for url in urls:
        assert call("GET", f"{url}/subjects") == ["id", "orders-key", "orders-value"]
    assert read(service, "orders") == [(framed(2, b"\2a"), framed(3, b"\0\x0a\2\x08\5"))]
    assert "ReplicationFactor: 3" in service.tool("topics", "--describe", "--topic", "_schemas")


def test_a_setting_limits_the_size_of_bodies(tmp_path):
    options = ["--property", "size.limit.filter.enabled=true",
               "--property", "size.limit.filter.max.request.body.size=100"]
    with running("one", tmp_path) as service, Registry(tmp_path / "registry", service, options) as registry:
        assert register(registry.url, "s", '"int"') == 1
        assert ask("POST", f"{registry.url}/subjects/s/versions", {"schema": " " * 100})[0] == 413
