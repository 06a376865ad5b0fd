#!/usr/bin/env python3
"""Leaves thousands of logins unfinished while another client works.

    run_half_open.py [--connections N]

Prints the broker's memory and the slowest answers for the other client. The last line is
`N passed, N failed, N skipped`.
"""
import argparse
import multiprocessing
import resource
import shutil
import socket
import ssl
import sys
import time
from multiprocessing.synchronize import Event
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster"))
from produce import batch_of
from quota_client import QuotaClient
from secured import Certificates, Security
from wire import i16, i32

from broker import ROOT, Broker, free_ports

MOST_MEMORY = 256 << 20
SLOWEST_ANSWER = 0.02  # seconds, for 99 of 100 requests
SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36


def client_hello() -> bytes:
    outgoing = ssl.MemoryBIO()
    context = ssl.create_default_context()
    client = context.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost")
    try:
        client.do_handshake()
    except ssl.SSLWantReadError:
        return outgoing.read()
    raise AssertionError("the handshake ended without a server")


def request(api: int, body: bytes, length: int = 0) -> bytes:
    """Version 1 of a request, which may declare another length than it has."""
    content = i16(api) + i16(1) + i32(1) + i16(-1) + body
    return i32(length or len(content)) + content


def beginnings() -> dict[str, tuple[str, bytes]]:
    """What clients send before they fall silent: the protocol of the listener, and the bytes."""
    hello = client_hello()
    handshake = request(SASL_HANDSHAKE, i16(5) + b"PLAIN")
    return {
        "no byte of TLS": ("SASL_SSL", b""),
        "half of a ClientHello": ("SASL_SSL", hello[: len(hello) // 2]),
        "a ClientHello": ("SASL_SSL", hello),
        "no request": ("SASL_PLAINTEXT", b""),
        "a mechanism": ("SASL_PLAINTEXT", handshake),
        "half of a token": ("SASL_PLAINTEXT", handshake + request(SASL_AUTHENTICATE, i32(400_000), 400_000)),
    }


def measure(address: str, ends: Event, times: "multiprocessing.Queue[list[float]]") -> None:
    """The other client: writes a record every millisecond."""
    taken = []
    batch = batch_of(100)
    with QuotaClient(address, "other") as client:
        client.create_topic("other", 1)
        while not ends.is_set():
            began = time.perf_counter()
            client.produce("other", batch)
            taken.append(time.perf_counter() - began)
            time.sleep(0.001)
    times.put(taken)


def memory_of(process: int) -> int:
    fields = Path(f"/proc/{process}/status").read_text().split("VmRSS:")[1].split()
    return int(fields[0]) << 10


def secured_broker(folder: Path, ports: dict[str, int]) -> Broker:
    certificates = Certificates(folder / "certificates").folder
    jaas = Security(folder / "users", "SASL_PLAINTEXT").jaas("admin", of_server=True)
    broker = Broker(folder)
    listeners = "".join(f",{name}://127.0.0.1:{port}" for name, port in ports.items())
    broker.change({
        "listeners": f"{broker.settings['listeners']}{listeners}",
        "listener.security.protocol.map": ",".join(f"{name}:{name}" for name in ("PLAINTEXT", *ports))
                                          + ",CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": certificates / "broker.pem",
        **{f"listener.name.{name.lower()}.plain.sasl.jaas.config": jaas for name in ports},
    })
    return broker


def check(broker: Broker, ports: dict[str, int], count: int) -> dict[str, bool]:
    ends = multiprocessing.Event()
    times: multiprocessing.Queue[list[float]] = multiprocessing.Queue()
    other = multiprocessing.Process(target=measure, args=(broker.address, ends, times))
    other.start()
    time.sleep(1)
    before = memory_of(broker.process.pid)
    held = []
    began = time.monotonic()
    states = list(beginnings().values())
    for number in range(count):
        protocol, sent = states[number % len(states)]
        client = socket.create_connection(("127.0.0.1", ports[protocol]))
        client.sendall(sent)
        held.append(client)
    opened = time.monotonic() - began
    time.sleep(2)
    memory = memory_of(broker.process.pid)
    open_ones = sum(map(is_open, held))
    ends.set()
    taken = sorted(times.get())
    other.join()
    p99 = taken[len(taken) * 99 // 100]
    print(f"{open_ones} of {count} connections open after {opened:.1f} s")
    print(f"memory: {before >> 20} MiB before, {memory >> 20} MiB with them")
    print(f"other client: {len(taken)} requests, p99 {p99 * 1000:.1f} ms, slowest {taken[-1] * 1000:.1f} ms")
    return {"all stay open until their time ends": open_ones == count,
            "memory": memory < MOST_MEMORY,
            "answers for the other client": p99 < SLOWEST_ANSWER}


def is_open(client: socket.socket) -> bool:
    """Also if the broker has sent something."""
    client.setblocking(False)
    try:
        while data := client.recv(65536):
            del data
    except BlockingIOError:
        return True
    except ConnectionError:
        return False
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description="Leaves logins unfinished while another client works.")
    parser.add_argument("--connections", type=int, default=10_000)
    count = parser.parse_args().connections
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    folder = ROOT / "build/compat/half-open"
    shutil.rmtree(folder, ignore_errors=True)
    ports = dict(zip(("SASL_SSL", "SASL_PLAINTEXT"), free_ports(2), strict=True))
    with secured_broker(folder, ports) as broker:
        results = check(broker, ports, count)
    for name, passed in results.items():
        print(f"{name:40s} {'PASSED' if passed else 'FAILED'}")
    print(f"{sum(results.values())} passed, {len(results) - sum(results.values())} failed, 0 skipped")
    return 0 if all(results.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
