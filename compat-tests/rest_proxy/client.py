"""A REST Proxy as a child process, and a client of version 2."""
import base64
import json
import re
import urllib.error
import urllib.request
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from harness.beside import Beside
from harness.broker import Broker
from harness.waiting import wait

V2 = "application/vnd.kafka.v2+json"
IN_BROKER = {"barnabas.rest.listeners": "http://127.0.0.1:0", "offsets.topic.num.partitions": 3,
             "group.initial.rebalance.delay.ms": 0}


def media_type(kind: str) -> str:
    return f"application/vnd.kafka.{kind}.v2+json"


class RestProxy(Beside):
    """`barnabas rest-proxy` beside the brokers of a layout."""

    name = "rest-proxy"


def own_addresses(broker: Broker) -> list[str]:
    """The HTTP addresses in the log of the last start: endpoint, registry if there is one, and REST Proxy."""
    wait("it has started", lambda: "Kafka Server started" in broker.log())
    return re.findall(r"http://[\d.:]+", re.findall("Kafka Server started.*", broker.log())[-1])


@dataclass
class Rest:
    """`url` is that of the proxy, or of an instance. `user` is NAME:PASSWORD."""

    url: str
    user: str = ""

    def ask(self, method: str, path: str = "", body: object = None, kind: str = V2,
            accept: str = "*/*") -> tuple[int, Any]:
        """Bytes are sent as they are."""
        headers = {"Content-Type": kind, "Accept": accept}
        if self.user:
            headers["Authorization"] = f"Basic {base64.b64encode(self.user.encode()).decode()}"
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        try:
            response = urllib.request.urlopen(request, timeout=50)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, json.loads(response.read() or "null")

    def call(self, method: str, path: str = "", body: object = None, kind: str = V2) -> Any:
        status, answer = self.ask(method, path, body, kind)
        assert status < 300, f"{method} {path}: {status} {answer}"
        return answer

    def code(self, method: str, path: str = "", body: object = None, kind: str = V2) -> int:
        """Of the error."""
        status, answer = self.ask(method, path, body, kind)
        assert status >= 400 and answer["message"], answer
        return int(answer["error_code"])

    def create(self, topic: str, partitions: int = 1) -> None:
        cluster = self.call("GET", "/v3/clusters")["data"][0]["cluster_id"]
        self.call("POST", f"/v3/clusters/{cluster}/topics",
                  {"topic_name": topic, "partitions_count": partitions}, "application/json")

    def produce(self, topic: str, values: Sequence[object], partition: int | None = None) -> None:
        records = [{"value": value, "partition": partition} for value in values]
        answer = self.call("POST", f"/topics/{topic}", {"records": records}, media_type("json"))
        assert not any(one["error"] for one in answer["offsets"]), answer

    def consumer(self, group: str, *topics: str, **settings: object) -> Rest:
        """In the names of `settings`, an underscore stands for a dot."""
        body = {"format": "json", "auto.offset.reset": "earliest",
                **{key.replace("_", "."): value for key, value in settings.items()}}
        instance = Rest(self.call("POST", f"/consumers/{group}", body)["base_uri"], self.user)
        if topics:
            instance.call("POST", "/subscription", {"topics": topics})
        return instance

    def records(self, count: int) -> list[Any]:
        """Polls until there are at least so many."""
        found: list[Any] = []

        def poll() -> bool:
            found.extend(self.call("GET", "/records"))
            return len(found) >= count
        wait(f"{count} records", poll, pause=0)
        return found

    def values(self, count: int) -> list[Any]:
        return [record["value"] for record in self.records(count)]
