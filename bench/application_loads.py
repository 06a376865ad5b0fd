"""Runs the loads of applications/: producers at a fixed rate and consumers that wait."""
import json
import subprocess
from dataclasses import dataclass, replace

from brokers import ROOT, Broker, Failure, Kafka

PROGRAM = ROOT / "build/bench-applications"
RATES = (1000, 2000, 5000, 10_000, 20_000, 40_000, 70_000, 100_000, 140_000, 200_000, 280_000, 400_000)
MOST_P99_MS = 50
# Each of 100 partitions begins a segment every 20 s, and keeps three.
ROLLING = "segment.bytes=4000000,retention.bytes=12000000"
Figures = dict[str, float]


@dataclass(frozen=True)
class Application:
    partitions: int
    rate: int  # records a second
    active: int = 0  # partitions that get records; 0: all
    linger: int = 5
    codec: str = "none"
    warm_up: int = 3
    seconds: int = 8
    java: bool = False  # Apache Kafka's clients in place of franz-go
    configs: str = ""  # of the topic
    old_rate: int = 0  # of a consumer that reads old records from the disk
    pattern: str = "plain"  # or transactions, shares, commits

    def command(self, broker: Broker, topic: str) -> list[str]:
        options = {"bootstrap": broker.address, "topic": topic, "partitions": self.partitions,
                   "active": self.active or self.partitions, "rate": self.rate, "linger": self.linger,
                   "codec": self.codec, "warm-up": self.warm_up, "seconds": self.seconds}
        go = [str(PROGRAM), *(f"-{name}={value}" for name, value in options.items()),
              f"-configs={self.configs}", f"-old-rate={self.old_rate}", f"-pattern={self.pattern}"]
        if not self.java:
            return go
        if subprocess.run([*go, "-create-only"], check=False).returncode:
            raise Failure(f"{broker.address}: the topic was not created")
        return ["java", "-Xmx1g", "-XX:+UseParallelGC", "-cp", f"{Kafka.home}/libs/*",
                f"-Dlog4j2.configurationFile={Kafka.home}/log4j2.properties", "-Dlog4j2.level=error",
                str(ROOT / "bench/applications/Load.java"), *map(str, options.values())]

    def run(self, broker: Broker, topic: str) -> Figures:
        with subprocess.Popen(self.command(broker, topic), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              text=True) as child:
            assert child.stdout is not None
            next((line for line in child.stdout if line == "measuring\n"), None)
            before = broker.cpu_seconds()
            while self.old_rate and not ends(child, 5):
                broker.drop_old_segments()
            result = next((line for line in child.stdout if line.startswith("{")), "")
            cpu = broker.cpu_seconds() - before
        if child.returncode:
            raise Failure(f"{broker.address}: the load has failed")
        got = json.loads(result)
        figures = {"broker CPU us/record": cpu * 1e6 / max(1, got["records"]), "p50 ms": got["p50_ms"],
                   "p99 ms": got["p99_ms"], "late records": got["missing"]}
        if not self.warm_up:
            figures["max ms"] = got["max_ms"]
        if self.old_rate:
            figures |= {"p99.9 ms": got["p999_ms"], "max ms": got["max_ms"], "broker MiB": broker.rss_mib(),
                        "old records/s": got["old_records"] / self.seconds}
        return figures

    def scaled(self, scale: float) -> Application:
        return replace(self, seconds=max(1, int(self.seconds * scale)))


def ends(child: subprocess.Popen[str], seconds: float) -> bool:
    try:
        child.wait(seconds)
    except subprocess.TimeoutExpired:
        return False
    return True
