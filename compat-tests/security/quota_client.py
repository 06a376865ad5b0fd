"""A client of Kafka's protocol that does not wait for the throttle time of a response."""
import socket
import sys
from pathlib import Path
from types import TracebackType
from typing import Self

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster"))
from produce import PRODUCE, PRODUCE_VERSION, produce_error, produce_request
from wire import Response, frame, i8, i16, i32, i64, items, text

FETCH, METADATA, CREATE_TOPICS = 1, 3, 19


class QuotaClient:
    """One connection with its client id."""

    def __init__(self, address: str, client_id: str) -> None:
        host, _, port = address.partition(":")
        self.client_id = client_id
        self.socket = socket.create_connection((host, int(port)), timeout=60)
        self.stream = self.socket.makefile("rb")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _kind: type[BaseException] | None, _error: BaseException | None,
                 _trace: TracebackType | None) -> None:
        self.stream.close()
        self.socket.close()

    def ask(self, api: int, version: int, body: bytes) -> Response:
        request = frame(api, version, body, self.client_id)
        self.socket.sendall(i32(len(request)) + request)
        response = Response(self.stream.read(int.from_bytes(self.stream.read(4), "big")))
        response.take(4)  # the number of the request
        response.tags()
        return response

    def produce(self, topic: str, batch: bytes) -> int:
        """Returns the throttle time in milliseconds."""
        response = self.ask(PRODUCE, PRODUCE_VERSION, produce_request(topic, batch, acks=1))
        error = produce_error(response)
        if error:
            raise AssertionError(f"Produce: error {error}")
        return int.from_bytes(response.data[-5:-1], "big")  # before the tags

    def fetch(self, topic: str) -> tuple[int, int]:
        """Reads from the beginning; returns the throttle time and the size of the response."""
        partition = i32(0) + i32(-1) + i64(0) + i32(-1) + i64(0) + i32(50_000_000)
        limits = i32(500) + i32(1) + i32(50_000_000)
        response = self.ask(FETCH, 12, i32(-1) + limits + i8(0) + i32(0) + i32(-1)
                            + items(text(topic) + items(partition)) + items() + text(""))
        throttle, error, size = response.number(4), response.number(2), len(response.data)
        if error:
            raise AssertionError(f"Fetch: error {error}")
        return throttle, size

    def metadata(self) -> int:
        """Returns the throttle time."""
        return self.ask(METADATA, 9, b"\0" + i8(0) + i8(0) + i8(0)).number(4)

    def create_topic(self, name: str, partitions: int) -> tuple[int, int]:
        """Returns the throttle time and the topic's error code."""
        topic = text(name) + i32(partitions) + i16(1) + items() + items()
        response = self.ask(CREATE_TOPICS, 6, items(topic) + i32(10_000) + i8(0))
        throttle = response.number(4)
        response.size()
        response.text()
        return throttle, response.number(2)
