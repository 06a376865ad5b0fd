"""The figures of docs/performance.md. They need the release build."""
import json
import re
import socket
import time
from pathlib import Path

import pytest

from harness.broker import Broker, free_ports
from harness.layouts import running
from harness.rest import call
from harness.waiting import wait
from registry.stage import Registry, record_type, write

pytestmark = pytest.mark.alone


def resident_mib(node):
    return int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) / 1024


def cpu_us_per_request(node, path, count=5000):
    def used_ns():
        return sum(int(file.read_text().split()[0])
                   for file in Path(f"/proc/{node.process.pid}/task").glob("*/schedstat"))

    with socket.create_connection(("127.0.0.1", node.port)) as connection:
        before = used_ns()
        for _ in range(count):
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            assert connection.recv(65536).startswith(b"HTTP/1.1 200")
        return (used_ns() - before) / count / 1000


def start_ms(registry):
    began = time.monotonic()
    registry.launch()
    wait("the port is open", registry.answers, pause=0.002)
    return (time.monotonic() - began) * 1000


def test_figures_beside_a_broker(tmp_path, stack, note):
    service = stack.enter_context(running("one", tmp_path))
    registry = Registry(tmp_path / "registry", service)
    stack.callback(registry.stop)
    empty_ms, empty_mib = start_ms(registry), resident_mib(registry)
    registry.stop()
    fields = {f"field{at}": ["null", "string"] for at in range(10)}
    write(service, "_schemas", [
        (json.dumps({"keytype": "SCHEMA", "subject": f"s{at}", "version": 1, "magic": 1}).encode(),
         json.dumps({"subject": f"s{at}", "version": 1, "id": at,
                     "schema": json.dumps(record_type(f"R{at}", **fields))}).encode())
        for at in range(1, 10_001)])
    full_ms, full_mib = start_ms(registry), resident_mib(registry)
    assert len(call("GET", f"{registry.url}/subjects")) == 10_000
    by_id, alive = (cpu_us_per_request(registry, path) for path in ("/schemas/ids/5000", "/livez"))
    note(f"empty: {empty_ms:.0f} ms, {empty_mib:.1f} MiB; 10,000 schemas: {full_ms:.0f} ms, "
         f"{full_mib:.1f} MiB; by id {by_id:.0f} us, /livez {alive:.0f} us")
    assert (empty_ms < 100, full_ms < 1000, empty_mib < 30, by_id < 2 * alive) == (True,) * 4


def test_figures_in_a_broker(tmp_path, note):
    url, found = f"http://127.0.0.1:{free_ports(1)[0]}", {}
    for kind, settings in {"without": {}, "with": {"barnabas.registry.listeners": url}}.items():
        with Broker(tmp_path / kind, settings) as broker:
            wait("the start", lambda: "Kafka Server started" in broker.log(), pause=0.002)
            began = time.monotonic()
            assert not settings or call("GET", f"{url}/subjects") == []
            later_ms = (time.monotonic() - began) * 1000
            time.sleep(1)  # both brokers are measured at the same age
            found[kind] = resident_mib(broker)
            started = re.search(r"after \d+ ms", broker.log())[0]
            note(f"{kind} a registry: started {started}, {found[kind]:.1f} MiB")
    note(f"the registry answers {later_ms:.0f} ms after the broker")
    assert (later_ms < 100, found["with"] < 30) == (True, True)
