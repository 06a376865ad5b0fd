"""An HTTP relay on 127.0.0.1 that injects faults between the brokers and the S3 server."""
import contextlib
import http.client
import math
import random
import re
import ssl
import threading
import time
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Literal, Self

from harness.waiting import wait

Kind = Literal[
    "away",  # closes the connection without a response
    "503", "403",
    "slow",  # takes longer than a fetch waits
    "cut",  # ends in the middle of the response's body
    "other bytes",  # of the response
    "changed upload",  # other bytes of the request
    "forgotten",  # confirms the request, which the server never gets
    "lost reply",  # the server does the work, and the broker gets 503
    "hold before",  # holds the request until the end of the fault; the server never gets it
    "hold after",  # the same after the server has done the work
    "late",  # the server gets the request at the end of the fault
]


@dataclass
class Fault:
    """Lasts until the end of its `with` block."""

    kind: Kind
    pattern: str  # is searched in "METHOD /PATH"
    nth: int  # only this one of the matching requests, from 1; 0 for all
    share: float = 1  # of these
    chance: random.Random = field(default_factory=lambda: random.Random(1))
    seen: int = 0
    hits: list[str] = field(default_factory=list)
    ended: threading.Event = field(default_factory=threading.Event)
    delivered: threading.Event = field(default_factory=threading.Event)  # a late or changed request

    def takes(self, line: str) -> bool:
        if self.ended.is_set() or not re.search(self.pattern, line):
            return False
        self.seen += 1
        return self.nth in (0, self.seen) and self.chance.random() < self.share

    def wait(self, hits: int = 1) -> None:
        wait(f"{hits} requests get the fault {self.kind}", lambda: len(self.hits) >= hits, pause=0.01)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()


def changed(content: bytes) -> bytes:
    """Flips a bit in the middle."""
    middle = len(content) // 2
    return content and content[:middle] + bytes([content[middle] ^ 1]) + content[middle + 1:]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Relay

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # brokers are killed
            super().handle()

    def forward(self, body: bytes) -> tuple[int, dict[str, str], bytes]:
        if self.command == "PUT" and self.server.stored_bytes() + len(body) > self.server.capacity:
            return 507, {}, b"<Error><Code>XMinioStorageFull</Code></Error>"
        with contextlib.closing(http.client.HTTPConnection(self.server.upstream, timeout=30)) as server:
            server.request(self.command, self.path, body or None, dict(self.headers))
            response = server.getresponse()
            kept = {name: value for name, value in response.getheaders()
                    if name.lower() not in ("content-length", "transfer-encoding", "connection")}
            content = response.read()
        if response.status < 300:
            self.server.account(self.command, self.path, len(body), len(content))
        return response.status, kept, content

    def reply(self, status: int, headers: dict[str, str], body: bytes, is_cut: bool = False) -> None:
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[:len(body) // 2] if is_cut else body)
        self.close_connection = is_cut

    def do_GET(self) -> None:
        self.close_connection = True  # unless there is a reply
        size, line = int(self.headers.get("Content-Length", 0)), f"{self.command} {self.path}"
        if len(body := self.rfile.read(size)) < size:
            return
        if not (fault := self.server.fault_for(line)):
            self.reply(*self.forward(body))
            return
        kind = fault.kind
        if kind in ("hold after", "lost reply"):
            self.forward(body)
        fault.hits.append(line)
        if kind in ("hold before", "hold after", "late"):
            fault.ended.wait()
        if kind in ("503", "lost reply"):
            self.reply(503, {}, b"<Error><Code>SlowDown</Code></Error>")
        elif kind == "403":
            self.reply(403, {}, b"<Error><Code>AccessDenied</Code></Error>")
        elif kind == "forgotten":
            self.reply(200, {}, b"")
        elif kind not in ("away", "hold before", "hold after"):
            time.sleep(0.8 if kind == "slow" else 0)
            status, headers, content = self.forward(changed(body) if kind == "changed upload" else body)
            fault.delivered.set()
            self.reply(status, headers, changed(content) if kind == "other bytes" else content, kind == "cut")

    def do_PUT(self) -> None:
        self.do_GET()

    def do_DELETE(self) -> None:
        self.do_GET()


class Relay(ThreadingHTTPServer):
    """Runs inside the `with` block. `upstream` is HOST:PORT."""

    request_queue_size = 128

    def __init__(self, upstream: str, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.upstream = upstream
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.requests: list[str] = []
        self.faults: list[Fault] = []
        self.lock = threading.Lock()
        self.sizes: dict[str, int] = {}  # of the objects that came through the relay, by path
        self.capacity = math.inf  # An upload that would exceed it is refused.
        self.uploaded_bytes = self.downloaded_bytes = 0

    def account(self, method: str, path: str, uploaded: int, downloaded: int) -> None:
        with self.lock:
            self.uploaded_bytes += uploaded
            self.downloaded_bytes += downloaded
            if method == "PUT":
                self.sizes[path] = uploaded
            elif method == "DELETE":
                self.sizes.pop(path, None)

    def stored_bytes(self) -> int:
        with self.lock:
            return sum(self.sizes.values())

    def fault(self, kind: Kind, pattern: str = "", nth: int = 0, share: float = 1) -> Fault:
        self.faults.append(Fault(kind, pattern, nth, share))
        return self.faults[-1]

    def fault_for(self, line: str) -> Fault | None:
        with self.lock:
            self.requests.append(line)
            return next((fault for fault in self.faults if fault.takes(line)), None)

    def count(self, pattern: str) -> int:
        return sum(bool(re.search(pattern, line)) for line in self.requests)

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
