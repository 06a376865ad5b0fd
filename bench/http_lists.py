"""What the longest responses of the HTTP endpoint cost, and how long /livez takes meanwhile."""
import json
import multiprocessing
import time
import urllib.request
from multiprocessing.connection import Connection
from pathlib import Path

from brokers import Broker, Failure

MOST_MIB = 64
MOST_LIVEZ_MS = 100


def probe(url: str, parent: Connection) -> None:
    """Asks /livez until the parent sends something, and returns the longest time in milliseconds."""
    longest = 0.0
    parent.send("started")
    while True:
        begin = time.monotonic()
        with urllib.request.urlopen(f"{url}/livez", timeout=60) as response:
            response.read()
        longest = max(longest, time.monotonic() - begin)
        if parent.poll(0.005):
            parent.send(longest * 1000)
            return


def read(broker: Broker, url: str, path: str) -> tuple[float, float, float]:
    """Returns the seconds, the broker's peak memory in MiB, and the longest /livez in milliseconds."""
    here, there = multiprocessing.Pipe()
    prober = multiprocessing.get_context("fork").Process(target=probe, args=(url, there), daemon=True)
    prober.start()
    there.close()
    here.recv()
    process = Path(f"/proc/{broker.process.pid}")
    (process / "clear_refs").write_text("5")  # resets VmHWM
    begin = time.monotonic()
    with urllib.request.urlopen(url + path, timeout=60) as response:
        while response.read(1 << 16):  # raises if the last chunk is missing
            pass
    seconds = time.monotonic() - begin
    here.send("stop")
    livez = here.recv()
    prober.join()
    return seconds, int((process / "status").read_text().partition("VmHWM:")[2].split()[0]) / 1024, livez


def measure_lists(broker: Broker) -> dict[str, float]:
    url = f"http://127.0.0.1:{broker.admin_port}"
    with urllib.request.urlopen(f"{url}/v3/clusters", timeout=60) as response:
        cluster = json.load(response)["data"][0]["metadata"]["self"].removeprefix(url)
    ours = cluster.replace("/v3", "/barnabas/v1", 1)
    paths = {"topics": f"{cluster}/topics", "page": f"{cluster}/topics?page_size=100",
             "replicas": f"{cluster}/brokers/1/partition-replicas", "configs": f"{cluster}/topics/-/configs",
             "lags": f"{ours}/replicas", "log-dirs": f"{ours}/log-dirs", "metrics": "/metrics"}
    before = broker.rss_mib()
    figures: dict[str, float] = {}
    for name, path in paths.items():
        seconds, peak, livez = read(broker, url, path)
        figures |= {f"{name}: s": seconds, f"{name}: added MiB": peak - before, f"{name}: /livez ms": livez}
    if any(figures[f"{name}: added MiB"] > MOST_MIB or figures[f"{name}: /livez ms"] > MOST_LIVEZ_MS
           for name in paths):
        shown = ", ".join(f"{name} {value:.2f}" for name, value in figures.items())
        raise Failure(f"{broker.name}: above {MOST_MIB} MiB or {MOST_LIVEZ_MS} ms: {shown}")
    return figures
