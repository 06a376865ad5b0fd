"""One TLS port for several clusters."""
import contextlib
import socket
import ssl
import subprocess
import time

import pytest
from cryptography import x509

from harness import calls
from harness.broker import PROGRAM, Broker, Kafka, run, write_properties
from harness.certificates import Certificates
from harness.waiting import wait
from harness.wire import Connection
from proxy.manual import ProxyWithFile, examples

NAMES = ("orders", "tests")


class Named(Connection):
    def __init__(self, proxy, name, header=b""):
        super().__init__(proxy.address)
        self.stream.close()
        self.socket.sendall(header)
        self.socket = proxy.tls.wrap_socket(self.socket, server_hostname=f"{name}.kafka.localhost")
        self.stream = self.socket.makefile("rb")

    def sees(self):
        answer = self.call("Metadata", {"Topics": None})
        return [one["Name"] for one in answer["Topics"]] + [one["Host"] for one in answer["Brokers"]]


@pytest.fixture
def proxy(tmp_path, stack):
    """Each cluster has a topic of its name, and a certificate for only its own names."""
    made, files = ProxyWithFile(tmp_path / "proxy", ""), Certificates(tmp_path / "tls", 0)
    replaced = {"0.0.0.0:9093": made.address, ".example": ".localhost"}
    for name in NAMES:
        broker = stack.enter_context(Broker(tmp_path / name))
        assert not calls.create(broker.address, name, [1])
        hosts = [x509.DNSName(f"{name}{suffix}.kafka.localhost") for suffix in ("", "-1")]
        replaced[f"kafka-{name}:9092"] = broker.address
        replaced[f"{name}.properties"] = write_properties(tmp_path / f"{name}.properties", {
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": files.issue(name, extensions=[x509.SubjectAlternativeName(hosts)])})
    made.tls, made.file = ssl.create_default_context(cafile=files / "ca.crt"), made.folder / "proxy.yaml"
    made.file.write_text(*examples("One port for several clusters", replaced))
    stack.enter_context(made)
    wait("the start", lambda: "Proxy started" in made.log())
    yield made
    assert made.stop() == 0


@pytest.mark.quick
def test_the_server_name_chooses_the_cluster(proxy):
    for name in NAMES:
        for host in (name, f"{name}-1", name.upper()):
            with Named(proxy, host) as client:
                assert client.sees() == [name, f"{name}-1.kafka.localhost"]
    with pytest.raises((ConnectionError, ssl.SSLEOFError)):
        Named(proxy, "other")
    wait("the reason", lambda: "no cluster has the server name other.kafka.localhost" in proxy.log())
    with pytest.raises(ConnectionError):
        calls.metadata(proxy.address)


@pytest.mark.quick
def test_a_server_name_in_several_records_and_packets(proxy):
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        proxy.tls.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="tests.kafka.localhost").do_handshake()
    hello = outgoing.read()
    records = b"".join(hello[:3] + len(part).to_bytes(2) + part for part in (hello[5:50], hello[50:]))
    with Connection(proxy.address) as client:
        for part in (records[:2], records[2:70], records[70:]):
            client.socket.sendall(part)
            time.sleep(0.05)
        assert client.stream.read(1) == hello[:1]  # the handshake goes on


@pytest.mark.quick
def test_a_reload_leaves_the_other_server_names_alone(proxy):
    with Named(proxy, "orders") as orders, Named(proxy, "tests") as tests:
        assert orders.sees() != tests.sees()
        proxy.file.write_text(proxy.file.read_text() + "    accept_proxy_header: true\n")
        proxy.reload()
        assert not tests.stream.read(1)
        assert "orders" in orders.sees()
    with Named(proxy, "tests", b"PROXY TCP4 127.0.0.2 127.0.0.1 1 2\r\n") as tests:
        assert "tests" in tests.sees()


@pytest.mark.quick
def test_one_reload_adds_server_names_to_a_port_in_use(proxy):
    both = proxy.file.read_text()
    alone = "clusters:\n" + both[both.index("  - name: tests"):].replace("server_name:", "#")
    for text in (alone, both):
        proxy.file.write_text(text)
        proxy.reload()
    wait("the second reload", lambda: proxy.log().count("cluster orders: ") == 2)
    for name in NAMES:
        with Named(proxy, name) as client:
            assert name in client.sees()


@pytest.mark.quick
def test_server_names_must_differ(proxy):
    text = proxy.file.read_text()
    run(PROGRAM, "proxy", "--check", proxy.file)
    for old, new, error in (("server_name: tests", "server_name: ORDERS", "its own names"),
                            ("server_name: tests", "server_name: orders-7", "its own names"),
                            ("tests-{id}", "orders-1{id}", "its own names"),
                            ("server_name: tests", "#", "its own names"),
                            ("advertised: tests", "#", "needs advertised"),
                            ("tests.kafka.localhost", "127.0.0.1", "is not a host name")):
        proxy.file.write_text(text.replace(old, new))
        done = subprocess.run([PROGRAM, "proxy", "--check", proxy.file], capture_output=True, text=True,
                              timeout=30, check=False)
        assert done.returncode == 2 and error in done.stderr, new


def test_java_sends_server_names_and_a_silent_client_is_closed(proxy, tmp_path):
    (tmp_path / "hosts").write_text("".join(f"127.0.0.1 {name}{suffix}.kafka.localhost\n"
                                            for name in NAMES for suffix in ("", "-1")))
    settings = write_properties(tmp_path / "client", {
        "security.protocol": "SSL", "ssl.truststore.type": "PEM",
        "ssl.truststore.location": tmp_path / "tls/ca.crt"})
    with socket.create_connection(("127.0.0.1", proxy.port), 20) as silent:
        for name in NAMES:
            assert f"{name}:0:0" in run(
                "java", f"-Djdk.net.hosts.file={tmp_path}/hosts", "-cp", f"{Kafka.home}/libs/*",
                "org.apache.kafka.tools.GetOffsetShell", "--command-config", settings,
                "--bootstrap-server", f"{name}.kafka.localhost:{proxy.port}")
        assert not silent.recv(1)
