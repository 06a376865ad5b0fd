"""Changes of a running broker's listeners, logins and Java classes."""
import socket
import ssl

import pytest

from harness import calls
from harness.broker import free_ports
from harness.certificates import Certificates
from harness.waiting import eventually, wait
from harness.wire import Connection, User

INVALID_REQUEST = 42
SET, DELETE, APPEND = range(3)
MAP = "listener.security.protocol.map"
PROTOCOLS = ("PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OLD:PLAINTEXT,NEW:PLAINTEXT,"
             "USERS:SASL_PLAINTEXT,SSL:SSL")
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="alice";'
JAAS, MECHANISMS = "listener.name.users.plain.sasl.jaas.config", "listener.name.users.sasl.enabled.mechanisms"


def alter(broker, changes, operation=SET):
    """Returns the error code and the message."""
    configs = [{"Name": key, "ConfigOperation": operation, "Value": value} for key, value in changes.items()]
    resource = {"ResourceType": 4, "ResourceName": str(broker.settings["node.id"]), "Configs": configs}
    response = calls.ask(broker.address, "IncrementalAlterConfigs", {"Resources": [resource]}, seconds=30)
    [answer] = response["Responses"]
    return answer["ErrorCode"], answer["ErrorMessage"] or ""


def refusal(broker, changes):
    code, message = alter(broker, changes)
    assert code == INVALID_REQUEST, changes
    return message


def answers(port, tls=None):
    try:
        with Connection(port, tls) as connection:
            return connection.call("ApiVersions", {}, 0)["ErrorCode"] == 0
    except OSError:
        return False


def restart(broker, settings):
    broker.stop()
    broker.change(settings)
    broker.start()
    eventually("it serves", lambda: calls.metadata(broker.address)["Brokers"], 90)


@pytest.mark.parametrize("layout", [pytest.param("one", marks=pytest.mark.quick), "separate", "kafka"])
def test_listeners_open_and_close_by_name(new_service):
    broker = new_service({}).brokers[-1]
    old, new, moved = free_ports(3)
    fixed = broker.settings["listeners"]
    restart(broker, {MAP: PROTOCOLS, "listeners": f"{fixed},OLD://127.0.0.1:{old}"})
    with Connection(old) as connection:
        assert alter(broker, {"listeners": f"{fixed},NEW://127.0.0.1:{new}"})[0] == 0
        wait("the listeners have changed", lambda: answers(new) and not answers(old))
        assert connection.socket.recv(1) == b""
    assert calls.metadata(f"127.0.0.1:{new}")["Brokers"] == []  # it is not advertised

    assert "Unable to parse" in refusal(broker, {"listeners": "x"})
    assert "No security protocol" in refusal(broker, {"listeners": f"{fixed},X://127.0.0.1:{moved}"})
    assert "advertised.listeners" in refusal(broker, {"listeners": fixed.replace("PLAINTEXT", "NEW")})
    assert "cannot be updated" in refusal(broker, {MAP: PROTOCOLS.replace("NEW:PLAINTEXT", "NEW:SSL")})
    assert refusal(broker, {"metric.reporters": "com.example.Reporter"})

    elsewhere = fixed.replace(str(broker.port), str(moved))
    assert alter(broker, {"listeners": f"{elsewhere},NEW://127.0.0.1:{new}"})[0] == 0
    restart(broker, {})
    wait("the stored listeners apply", lambda: answers(new) and not answers(old))
    assert not answers(moved)
    assert alter(broker, {"listeners": None}, DELETE)[0] == 0
    wait("those of the file are back", lambda: answers(old) and not answers(new))


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"])
def test_listeners_and_logins_are_checked_before_they_are_stored(new_service):
    [broker] = new_service({MAP: PROTOCOLS}).brokers
    [port] = free_ports(1)
    fixed, users = broker.settings["listeners"], f"USERS://127.0.0.1:{port}"
    assert "Listener SSL" in refusal(broker, {"listeners": f"{fixed},SSL://127.0.0.1:{port}",
                                              "listener.name.ssl.ssl.keystore.location": "missing.p12"})
    assert "JAAS" in refusal(broker, {"listeners": f"{fixed},{users}", MECHANISMS: "PLAIN"})
    assert alter(broker, {MECHANISMS: "PLAIN", JAAS: PLAIN})[0] == 0
    assert alter(broker, {"listeners": users}, APPEND)[0] == 0
    wait("the listener is open", lambda: answers(port))
    with User(port, "alice") as alice, Connection(port) as stranger:
        assert alice.call("Metadata", {"Topics": []})
        assert stranger.ask("Metadata", {"Topics": []}) is None

    assert "Listener USERS" in refusal(broker, {JAAS: "nonsense"})
    assert "OTHER is not supported" in refusal(broker, {MECHANISMS: "OTHER"})
    assert alter(broker, {MECHANISMS: "OTHER"}, APPEND)[0] == INVALID_REQUEST
    assert alter(broker, {JAAS: None}, DELETE)[0] == INVALID_REQUEST
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert alter(broker, {"listeners": f"NEW://127.0.0.1:{taken.getsockname()[1]}"}, APPEND)[0] == 0
        wait("the log names the failure", lambda: "Listener NEW stays closed" in broker.log())
        restart(broker, {})
    User(port, "alice").close()


@pytest.mark.parametrize("layout", ["one"])
def test_listeners_with_tls_can_be_added(new_service, tmp_path):
    [broker] = new_service({MAP: PROTOCOLS}).brokers
    [port] = free_ports(1)
    certificates = Certificates(tmp_path / "certificates")
    store = str(certificates.folder / "broker.pem")
    assert alter(broker, {"listeners": f"{broker.settings['listeners']},SSL://127.0.0.1:{port}",
                          "listener.name.ssl.ssl.keystore.type": "PEM",
                          "listener.name.ssl.ssl.keystore.location": store})[0] == 0
    tls = ssl.create_default_context(cafile=certificates.authority)
    eventually("it answers", lambda: answers(port, tls))


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"])
def test_java_classes_are_named_and_refused(new_service):
    classes = {"replica.selector.class": "com.example.Selector",
               "principal.builder.class": "com.example.Builder",
               "group.consumer.assignors": "com.example.Assignor", "metric.reporters": "com.example.Reporter"}
    [broker] = new_service(classes).brokers
    for key, value in classes.items():
        assert f"{key} names {value}" in broker.log()
    for key in ("metric.reporters", "principal.builder.class", "listener.name.x.plain.sasl.login.class"):
        assert "com.example.Own" in refusal(broker, {key: "com.example.Own"})
