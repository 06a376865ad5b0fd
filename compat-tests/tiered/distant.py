"""An S3 server on 127.0.0.1 with the delays of a distant one. It needs little CPU, and checks no keys."""
import contextlib
import hashlib
import os
import random
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Self
from urllib.parse import parse_qs, unquote, urlsplit
from xml.sax.saxutils import escape

from tiered.stores import Folder

LATENCY_SECONDS = (0.03, 0.1)
BYTES_PER_SECOND = 80e6  # of one connection
PIECE_BYTES = 1 << 20  # The checksum of a larger upload is not verified, to save CPU.


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: DistantStore

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # brokers stop
            super().handle()

    def begin(self) -> Path:
        """Returns the object's file."""
        key = os.path.normpath(unquote(urlsplit(self.path).path).removeprefix("/bucket") or "/").lstrip("/")
        self.due = time.monotonic() + random.uniform(*LATENCY_SECONDS)
        if Path(key).suffix in (".log", ".indexes", ".rsm-manifest"):
            self.server.requests.append(f"{self.command} {key}")
        return self.server.folder.root / key

    def reply(self, status: int, body: str = "", moved_bytes: int = 0, **headers: object) -> None:
        if self.server.has_delays:
            time.sleep(max(0, self.due + moved_bytes / BYTES_PER_SECOND - time.monotonic()))
        self.send_response_only(status)
        for name, value in {"content_length": len(body.encode()), **headers}.items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self) -> None:
        file, query = self.begin(), parse_qs(urlsplit(self.path).query)
        if "list-type" in query:
            keys = self.server.folder.objects(query.get("prefix", [""])[0])
            listed = "".join(f"<Contents><Key>{escape(key)}</Key></Contents>" for key in keys)
            self.reply(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{listed}</ListBucketResult>")
        elif file.is_file():
            self.send_range(file)
        else:
            self.reply(404, "<Error><Code>NoSuchKey</Code></Error>")

    def send_range(self, file: Path) -> None:
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        with file.open("rb") as content:
            size = os.fstat(content.fileno()).st_size
            if (count := min(last + 1, size) - first) <= 0:
                self.reply(416)
                return
            with self.server.lock:
                self.server.sent_bytes += count
                self.server.running += 1
                self.server.most_at_once = max(self.server.most_at_once, self.server.running)
            try:
                self.reply(206, moved_bytes=count, content_length=count,
                           content_range=f"bytes {first}-{first + count - 1}/{size}")
            finally:
                with self.server.lock:
                    self.server.running -= 1
            self.connection.sendfile(content, first, count)

    def do_PUT(self) -> None:
        file, size = self.begin(), int(self.headers["Content-Length"])
        partial, piece = self.server.folder.root.with_name(uuid.uuid4().hex), b""
        with partial.open("wb") as content:
            while left := size - content.tell():
                if not (piece := self.rfile.read(min(left, PIECE_BYTES))):
                    raise ConnectionError
                content.write(piece)
        if size <= PIECE_BYTES and hashlib.sha256(piece).hexdigest() != self.headers["x-amz-content-sha256"]:
            self.reply(400, "<Error><Code>XAmzContentSHA256Mismatch</Code></Error>")
            return
        file.parent.mkdir(parents=True, exist_ok=True)
        partial.replace(file)
        self.reply(200, moved_bytes=size)

    def do_DELETE(self) -> None:
        self.begin().unlink(missing_ok=True)
        self.reply(204)


class DistantStore(ThreadingHTTPServer):
    """Runs inside the `with` block."""

    request_queue_size = 256

    def __init__(self, root: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder = Folder(root / "bucket")
        self.folder.settings = {
            "barnabas.remote.url": "s3://bucket", "barnabas.remote.region": "test-region-1",
            "barnabas.remote.endpoint": f"http://127.0.0.1:{self.server_port}",
            "barnabas.remote.access.key.id": "made-up", "barnabas.remote.secret.access.key": "made-up"}
        self.lock = threading.Lock()
        self.has_delays = False
        self.requests: list[str] = []  # for the objects of segments
        self.sent_bytes = self.running = self.most_at_once = 0  # of downloads

    def measure(self) -> None:
        """Switches the delays on, and starts the counts anew."""
        self.has_delays, self.requests = True, []
        self.sent_bytes = self.most_at_once = 0

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
