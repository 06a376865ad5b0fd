"""The recipes of docs/proxy-operations.md. All servers are on 127.0.0.1."""
import socket
import subprocess
import time
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness import calls, jvm
from harness.broker import PROGRAM, Broker, free_ports, run, write_properties
from harness.certificates import Certificates
from harness.layouts import running
from harness.secured import Security
from harness.waiting import wait
from harness.wire import Connection
from proxy.manual import PEERS_PYTHON, ProxyWithFile, examples

SECONDS = 60


def write_and_read(address, topic, **more):
    settings = {"bootstrap.servers": address, **more}
    producer = Producer(settings)
    producer.produce(topic, b"hello", partition=0)
    assert producer.flush(SECONDS) == 0
    consumer = Consumer({**settings, "group.id": topic})
    consumer.assign([TopicPartition(topic, 0, 0)])
    message = consumer.poll(SECONDS)
    consumer.close()
    assert message.value() == b"hello"


def sidecar(proxy, file):
    replaced = {"127.0.0.1:19092": proxy.address, "brokers.properties": file}
    return examples("A sidecar that logs in", replaced)[0]


@pytest.fixture
def broker(tmp_path, stack):
    """Advertises localhost and a port on which nothing listens."""
    made = Broker(tmp_path / "broker")
    made.advertised = f"localhost:{free_ports(1)[0]}"
    made.change({"advertised.listeners": f"PLAINTEXT://{made.advertised}"})
    return stack.enter_context(made)


@pytest.fixture
def serve(stack, tmp_path):
    """Starts a server and waits for its port."""
    def start(port, *command):
        log = stack.enter_context((tmp_path / f"{command[0]}.log").open("w"))
        child = stack.enter_context(subprocess.Popen(list(map(str, command)), stdout=log, stderr=log))
        stack.callback(child.kill)
        wait("it listens", lambda: socket.create_connection(("127.0.0.1", port)).close() or True,
             despite=(OSError,))
    return start


@pytest.mark.quick
def test_other_addresses_to_dial(broker, tmp_path):
    proxy = ProxyWithFile(tmp_path / "proxy", broker.advertised)
    proxy.write(*examples("Other addresses to dial", {
        "localhost:29092": broker.address, "kafka-1.internal:9092": broker.advertised,
        "10.0.0.12": "127.0.0.1"}))
    with proxy:
        write_and_read(proxy.address, "dialed")


@pytest.mark.quick
@pytest.mark.parametrize("scheme", ["socks5", "http"])
def test_tunnel(scheme, serve, tmp_path, stack):
    broker = stack.enter_context(Broker(tmp_path / "broker"))
    port = free_ports(1)[0]
    if scheme == "socks5":
        serve(port, "microsocks", "-i", "127.0.0.1", "-p", port, "-u", "me", "-P", "secret")
    else:
        file = tmp_path / "tiny.conf"
        file.write_text(f"Listen 127.0.0.1\nPort {port}\nTimeout 60\nBasicAuth me secret\n")
        serve(port, "tinyproxy", "-d", "-c", file)
    setting, = examples("Through SOCKS5 or an HTTP proxy",
                        {"socks5:": f"{scheme}:", "bastion:1080": f"127.0.0.1:{port}"})
    proxy = ProxyWithFile(tmp_path / "proxy", broker.address)
    proxy.write(setting.replace("secret", "wrong-secret"))
    with proxy:
        with pytest.raises(ConnectionError):
            calls.metadata(proxy.address)
        wait("the log has the reason", lambda: "password" in proxy.log())
        assert "wrong-secret" not in proxy.log()
        proxy.write(setting)
        proxy.reload()
        write_and_read(proxy.address, "tunneled")


@pytest.mark.quick
def test_sidecar_and_its_new_password(tmp_path, stack):
    security = Security(tmp_path, "SASL_SSL", "PLAIN")
    broker = Broker(tmp_path / "broker")
    security.secure(broker)
    stack.enter_context(broker)
    file = write_properties(tmp_path / "brokers.properties", security.of_java())
    right = file.read_text()
    file.write_text(right.replace("-secret", "-outdated"))
    proxy = ProxyWithFile(tmp_path / "proxy", broker.address)
    proxy.write(sidecar(proxy, file))
    with proxy:
        with pytest.raises(ConnectionError):
            calls.metadata(proxy.address)
        file.write_text(right)
        proxy.reload()
        write_and_read(proxy.address, "sidecar")


@pytest.mark.quick
@pytest.mark.parametrize("example", [0, 1], ids=["AWS_MSK_IAM", "OAUTHBEARER"])
def test_amazon_msk(example, broker, tmp_path, stack):
    """One connection outlives its keys. The proxy's whole environment is given here."""
    certificates = Certificates(tmp_path / "certificates")
    port, keys_port = free_ports(2)
    words = [PEERS_PYTHON, Path(__file__).parents[1] / "msk.py", port, broker.port, keys_port,
             certificates / "broker.pem"]
    msk = stack.enter_context(jvm.Program(list(map(str, words)), tmp_path / "msk.log"))
    assert next(msk.lines()) == "ready"
    file = tmp_path / "brokers.properties"
    file.write_text(examples("Amazon MSK", {})[example] +
                    f"ssl.truststore.type=PEM\nssl.truststore.location={certificates.authority}\n")
    proxy = ProxyWithFile(tmp_path / "proxy", broker.advertised)
    proxy.enter = ["env", "-i", f"HOME={tmp_path}", "AWS_REGION=eu-west-1", "AWS_EC2_METADATA_DISABLED=true",
                   f"AWS_CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:{keys_port}/"]
    proxy.write(f"{sidecar(proxy, file)}upstream_addresses: {broker.advertised}=127.0.0.1:{port}")
    with proxy, Connection(proxy.address, seconds=SECONDS) as lasting:
        lasting.call("Metadata", {"Topics": []})
        renewed_at = time.monotonic() + 5
        write_and_read(proxy.address, "msk")
        time.sleep(max(renewed_at - time.monotonic(), 0))  # the login must be old enough for a renewal
        lasting.call("Metadata", {"Topics": []})
    msk.stop()
    logins = [line.split() for line in msk.lines()]
    assert {words[0] for words in logins} == {"login"}, logins
    # The proxy's own connection renews its login, too.
    renewed = {one[1] for one in logins for other in logins if one[1] == other[1] and one[2] != other[2]}
    assert len(renewed) >= 2, logins


@pytest.mark.quick
def test_behind_a_load_balancer(serve, tmp_path, stack):
    broker = stack.enter_context(Broker(tmp_path / "broker"))
    certificates = Certificates(tmp_path / "certificates")
    file = write_properties(tmp_path / "clients.properties", {
        "ssl.keystore.type": "PEM", "ssl.keystore.location": certificates / "broker.pem"})
    proxy = ProxyWithFile(tmp_path / "proxy", broker.address)
    port = free_ports(1)[0]
    settings, balancer = examples("Behind a load balancer", {
        "127.0.0.1:19092": proxy.address, "127.0.0.1:9093": f"127.0.0.1:{port}", "clients.properties": file})
    proxy.write(f"{settings}advertised_port_offset: {port - proxy.port}")
    (tmp_path / "haproxy.cfg").write_text(balancer)
    with proxy:
        serve(port, "haproxy", "-db", "-n", 100, "-f", tmp_path / "haproxy.cfg")
        write_and_read(f"127.0.0.1:{port}", "balanced",
                       **{"security.protocol": "SSL", "ssl.ca.location": str(certificates.authority)})


@pytest.mark.quick
def test_another_cluster(tmp_path, stack):
    old, new = (stack.enter_context(Broker(tmp_path / name)) for name in ("old", "new"))
    proxy = ProxyWithFile(tmp_path / "proxy", "")
    for broker in (old, new):
        proxy.write(f"bootstrap_servers: {broker.address}", f"state_file: {tmp_path}/state.json")
        with proxy:
            write_and_read(proxy.address, f"for-{broker.folder.name}")
    topics = [broker.tool("topics --list --exclude-internal") for broker in (old, new)]
    assert topics == ["for-old\n", "for-new\n"]


def test_a_new_client_while_the_first_broker_hangs(tmp_path, stack):
    service = stack.enter_context(running("proxy", tmp_path))
    wait("the proxy knows the brokers", lambda: "Broker 3 of" in service.proxy.log())
    service.brokers[0].pause()
    stack.callback(service.brokers[0].resume)
    assert Producer({"bootstrap.servers": service.address}).list_topics(timeout=9).brokers


@pytest.mark.quick
@pytest.mark.parametrize(("cluster", "rest", "code", "text"), [
    ("trace: True", "", 0, "The settings are valid."),
    ("trace: maybe", "", 2, "proxy.yaml:5: trace: "),
    ("client_security: missing.properties", "", 1, "client_security: cannot read missing.properties"),
    ("upstream_identities: ['*=missing.properties']", "", 1, "cannot read missing.properties"),
    ("", "state_file: /dev/null", 1, "/dev/null"),
    ("", "admin_listeners: [nonsense]", 1, "'nonsense' is not of the form"),
    ("", "admin_listeners: ['https://127.0.0.1:0']", 1, "needs admin_security"),
    ("", "admin_listeners: ['http://{listen}']", 1, "http://{listen}"),
])
def test_check_says_what_a_start_would(cluster, rest, code, text, tmp_path):
    proxy = ProxyWithFile(tmp_path, f"127.0.0.1:{free_ports(1)[0]}")
    file = proxy.write(cluster, rest.format(listen=proxy.address))
    if code == 0:
        with proxy:  # has the port
            assert text in run(PROGRAM, "proxy", "--check", file)
        return
    for words in (["--check", file], [file]):
        done = subprocess.run([PROGRAM, "proxy", *words], capture_output=True, text=True, timeout=SECONDS,
                              check=False)
        assert done.returncode == code
        assert text.format(listen=proxy.address) in done.stdout + done.stderr
