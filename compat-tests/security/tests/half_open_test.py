"""Leaves thousands of logins unfinished at one broker while another client works."""
import contextlib
import itertools
import multiprocessing
import resource
import socket
import ssl
import struct
import time
from types import SimpleNamespace

import pytest

from harness import calls
from harness.broker import Broker
from harness.certificates import Certificates
from harness.codec import frame
from harness.records import batch_of
from harness.waiting import wait
from harness.wire import Connection
from security.guarded_broker import listen, memory_mib, produce

pytestmark = pytest.mark.xdist_group("half-open")


def beginnings():
    """What clients send before they fall silent, with the listener."""
    outgoing = ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), outgoing, False, "localhost").do_handshake()
    hello = outgoing.read()
    handshake = frame("SaslHandshake", 1, {"Mechanism": "PLAIN"})
    handshake = struct.pack(">i", len(handshake)) + handshake
    token = frame("SaslAuthenticate", 1, {"AuthBytes": bytes(400_000)})
    start_of_token = struct.pack(">i", len(token)) + token[:-400_000]
    return [*(("SASL_SSL", sent) for sent in (b"", hello[:len(hello) // 2], hello)),
            *(("SASL_PLAINTEXT", sent) for sent in (b"", handshake, handshake + start_of_token))]


def measure(address, ends, times):
    """The other client: writes a record every millisecond."""
    taken, batch = [], batch_of(100)
    with Connection(address, seconds=60) as client:
        while not ends.is_set():
            began = time.perf_counter()
            produce(client, "other", batch)
            taken.append(time.perf_counter() - began)
            time.sleep(0.001)
    times.put(sorted(taken))


def handshake_seconds(port):
    """The shortest of some TLS handshakes with the idle broker: a measure of the machine's speed."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def one():
        with socket.create_connection(("127.0.0.1", port)) as plain:
            began = time.perf_counter()
            with context.wrap_socket(plain):
                return time.perf_counter() - began
    return min(one() for _ in range(20))


def is_open(client):
    """Also if the broker has sent something."""
    client.setblocking(False)
    try:
        while client.recv(65536):
            pass
    except (BlockingIOError, ConnectionError) as error:
        return isinstance(error, BlockingIOError)
    return False


@pytest.fixture(scope="module")
def figures(tmp_path_factory, options):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    broker = Broker(tmp_path_factory.mktemp("broker"))
    ports = listen(broker, {name: name for name in ("PLAINTEXT", "SASL_SSL", "SASL_PLAINTEXT")}, {})
    broker.change({"ssl.keystore.type": "PEM",
                   "ssl.keystore.location": Certificates(broker.folder / "certificates") / "broker.pem"})
    with broker, contextlib.ExitStack() as stack:
        assert calls.create(broker.address, "other", [1]) == 0
        handshake = handshake_seconds(ports["SASL_SSL"])
        forks = multiprocessing.get_context("fork")  # A new process could not import this test.
        ends, times = forks.Event(), forks.Queue()
        other = forks.Process(target=measure, args=(broker.address, ends, times))
        other.start()
        stack.callback(other.join)
        stack.callback(other.kill)
        wait("the other client is at work", lambda: calls.end_offset(broker.address, "other") >= 500)
        found, held, began = SimpleNamespace(before=memory_mib(broker, "VmRSS")), [], time.monotonic()
        for listener, sent in itertools.islice(itertools.cycle(beginnings()), options.connections):
            held.append(stack.enter_context(socket.create_connection(("127.0.0.1", ports[listener]))))
            held[-1].sendall(sent)
        found.seconds = time.monotonic() - began
        time.sleep(2)  # the other client is also measured while all connections are open
        found.memory, found.open = memory_mib(broker, "VmRSS"), sum(map(is_open, held))
        ends.set()
        found.handshake, found.times = handshake, times.get(timeout=70)
    return found


@pytest.mark.quick
def test_all_stay_open_until_their_time_ends(figures, options, note):
    note(f"{figures.open} connections open after {figures.seconds:.1f} s")
    assert figures.open == options.connections


@pytest.mark.quick
def test_memory(figures, note):
    note(f"{figures.before} MiB before, {figures.memory} MiB with them")
    assert figures.memory < 256


def test_answers_for_the_other_client(figures, note):
    times = figures.times
    p99 = times[len(times) * 99 // 100]
    note(f"{len(times)} requests, p99 {p99 * 1000:.1f} ms, slowest {times[-1] * 1000:.1f} ms; "
         f"a handshake takes {figures.handshake * 1000:.1f} ms")
    assert p99 < 20 * figures.handshake  # the client waits for a few of them, not for thousands
