"""Debian's Prometheus with the files of docker/monitoring, in the network of a test's cluster."""
import json
import re
import subprocess
import time
import urllib.parse
import urllib.request
from typing import Any

from faults.machines import Cluster
from harness.broker import ROOT, run
from harness.waiting import eventually, wait

FILES = ROOT / "docker/monitoring"
PROGRAMS = ROOT / "build/prometheus/usr/bin"
ADDRESS = "127.0.0.1:9090"
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shortened(text: str) -> str:
    """A minute becomes a second, within limits that suit a test. Nothing but durations changes."""
    def replace(found: re.Match[str]) -> str:
        least, most = (5, 15) if found[1] == "[" else (1, 2)
        return f"{found[1]}{min(max(int(found[2]) * SECONDS[found[3]] // 60, least), most)}s"

    return re.sub(r"(\[|for: |interval: )(\d+)([smhd])\b", replace, text)


class Prometheus:
    """Scrapes three nodes by the names in the shipped settings."""

    def __init__(self, cluster: Cluster) -> None:
        folder = cluster.folder / "prometheus"
        folder.mkdir()
        for name in ("prometheus.yml", "alerts.yml"):
            (folder / name).write_text(shortened((FILES / name).read_text()))
        names = (f"{node.host.address} host{node.id}.example.com\n" for node in cluster.nodes)
        (folder / "hosts").write_text("".join(names))
        run("mount", "--bind", folder / "hosts", "/etc/hosts")  # The cluster has a mount namespace.
        words = ["--config.file=prometheus.yml",
                 "--storage.tsdb.path=data", f"--web.listen-address={ADDRESS}"]
        with (folder / "log").open("w") as log:
            self.process = subprocess.Popen([PROGRAMS / "prometheus", *words], cwd=folder, stderr=log)

    def query(self, text: str) -> Any:
        address = f"http://{ADDRESS}/api/v1/query?query={urllib.parse.quote(text)}"
        with urllib.request.urlopen(address, timeout=10) as response:
            return json.load(response)["data"]["result"]

    def alerts(self) -> set[str]:
        """Such as "Down host3" for BarnabasDown of that instance. One that is only pending ends with "?"."""
        def name(labels: dict[str, str]) -> str:
            subject = labels.get("instance", labels.get("voter", "")).partition(".")[0]
            pending = "?" if labels["alertstate"] == "pending" else ""
            return f"{labels['alertname'].removeprefix('Barnabas')} {subject}".strip() + pending

        return {name(one["metric"]) for one in self.query("ALERTS")}

    def figures(self) -> dict[str, float | None]:
        """Those at the top of the dashboard, by their titles."""
        results = {panel["title"]: self.query(panel["targets"][0]["expr"].replace("$job", "orders"))
                   for panel in json.loads((FILES / "dashboard.json").read_text())["panels"]
                   if panel["type"] == "stat"}
        return {title: float(found[0]["value"][1]) if found else None for title, found in results.items()}

    def expect(self, *alerts: str) -> None:
        """Waits until these alerts fire, and no other fires or is pending, in two evaluations in a row."""
        differed = time.monotonic()

        def have_lasted() -> bool:
            nonlocal differed
            if self.alerts() != set(alerts):
                differed = time.monotonic()
            return time.monotonic() - differed > 1

        try:
            wait("the right alerts fire", have_lasted, 60, 0.2)
        except AssertionError:
            raise AssertionError(f"{sorted(self.alerts())} instead of {sorted(alerts)}") from None

    def expect_health(self) -> None:
        eventually("all nodes are scraped", lambda: len(self.query("barnabas_build_info")) == 3)
        self.expect()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        run("umount", "/etc/hosts")
