"""Barnabas with its controls for tests, on the ports that it reports."""
import contextlib
import json
import os
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.broker import PROGRAM, Settings
from harness.layouts import TOKEN
from harness.rest import ask, call
from harness.waiting import wait

SMALL = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3}


@dataclass
class Controlled:
    report: dict[str, Any]
    pid: int

    @property
    def address(self) -> str:
        return str(self.report["bootstrap_servers"])

    def http(self, node: int = 1) -> str:
        return str(self.report["nodes"][node - 1]["http"])

    def cluster(self, node: int = 1) -> str:
        return f"{self.http(node)}/v3/clusters/{self.report['cluster_id']}"

    def ask(self, method: str, path: str, node: int = 1) -> tuple[int, Any]:
        return ask(method, f"{self.http(node)}/barnabas/v1/test{path}")

    def control(self, method: str, path: str, node: int = 1) -> Any:
        return call(method, f"{self.http(node)}/barnabas/v1/test{path}")

    def create(self, topic: str, partitions: int = 1) -> None:
        call("POST", f"{self.cluster()}/topics", {"topic_name": topic, "partitions_count": partitions})

    def topics(self) -> list[str]:
        listed = call("GET", f"{self.cluster()}/topics")["data"]
        return [topic["topic_name"] for topic in listed if not topic["is_internal"]]

    def values(self, topic: str) -> list[str]:
        records = call("GET", f"{self.http()}/barnabas/v1/topics/{topic}/records?limit=10000")["data"]
        return [record["value"] for record in records]


@contextlib.contextmanager
def controlled(folder: Path, nodes: int = 0, settings: Settings | None = None,
               environment: Mapping[str, str] | None = None) -> Iterator[Controlled]:
    """`barnabas cluster`, or `barnabas server` without `nodes`. The data is in folder/data."""
    report = folder / "addresses.json"
    own = {**SMALL, "barnabas.test.controls": "true", "barnabas.addresses.file": report, "admin.token": TOKEN}
    words = ["cluster", f"--nodes={nodes}", "--port=0", "--http-port=0", f"--directory={folder}/data"]
    if not nodes:
        words = ["server"]
        own |= {"listeners": "PLAINTEXT://127.0.0.1:0", "advertised.listeners": "PLAINTEXT://127.0.0.1:0",
                "admin.listeners": "http://127.0.0.1:0", "log.dirs": folder / "data"}
    words += [f"--override={key}={value}" for key, value in {**own, **(settings or {})}.items()]
    with (folder / "broker.log").open("a") as log, subprocess.Popen(
            [PROGRAM, *words], stdout=log, stderr=log, env={**os.environ, **(environment or {})}) as process:
        try:
            wait("it has started or ended", lambda: report.exists() or process.poll() is not None, pause=0.01)
            assert report.exists(), (folder / "broker.log").read_text()
            yield Controlled(json.loads(report.read_text()), process.pid)
        finally:
            process.terminate()
    assert process.returncode == 0, f"exit code {process.returncode}: see {folder}/broker.log"
    assert not report.exists()
