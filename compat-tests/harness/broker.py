"""Runs a broker, Barnabas or Apache Kafka, as a child process."""
import contextlib
import itertools
import os
import random
import signal
import socket
import subprocess
import time
import urllib.request
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Self

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = Path(os.environ.get("BARNABAS", ROOT / "build/release/barnabas"))
Settings = Mapping[str, object]
Command = list[str | Path]


def port_candidates() -> Iterator[int]:
    """Below the ports that Linux gives to outgoing connections. Each process of pytest has its own."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    step = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    # Browsers refuse 10080, and stacks use ports like 19092.
    ports = [port for port in range(10_100 + worker, 32_000, step) if port % 10_000 < 9_000]
    random.SystemRandom().shuffle(ports)
    return itertools.cycle(ports)


CANDIDATES = port_candidates()


def free_ports(count: int) -> list[int]:
    """Returns different unused ports of 127.0.0.1."""
    found: list[int] = []
    for port in itertools.islice(CANDIDATES, 20_000):
        if len(found) == count:
            return found
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            found.append(port)
    raise OSError("no port of 127.0.0.1 is free")


def write_properties(path: Path, settings: Settings) -> Path:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


def run(*command: object, stdin: str = "", seconds: float = 120) -> str:
    """Runs a program, which must succeed. Returns its standard output."""
    words = list(map(str, command))
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=seconds, check=False)
    assert not done.returncode, f"{' '.join(words)}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def install_kafka(version: str) -> Path:
    """Returns the folder of this version of Apache Kafka."""
    run(ROOT / "dev", "compat", "install", f"kafka-{version}", seconds=1800)
    return ROOT / f"build/kafka-{version}"


class Broker:
    """`barnabas server` with its data, log and settings in `folder`, on free ports of 127.0.0.1.

    Leaving the `with` block sends SIGTERM and waits; the folder stays, for its logs. A folder that another
    Broker has left is reused with its data.
    """

    name = "barnabas"
    ready_seconds = 20
    restart_seconds = 1  # most time for a start on a busy machine, for programs that wait for it
    port: int
    controller_port: int
    admin_port: int

    def __init__(self, folder: Path | str, settings: Settings | None = None, binary: Path | str | None = None,
                 like: Broker | None = None) -> None:
        """`like` is another broker that is not running: this one uses its folder and ports."""
        self.folder = Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.binary = Path(binary or PROGRAM)
        ports = [like.port, like.controller_port, like.admin_port] if like else free_ports(3)
        self.port, self.controller_port, self.admin_port = ports
        self.address = f"127.0.0.1:{self.port}"
        self.data = self.folder / "data"
        self.settings: dict[str, object] = {
            "process.roles": "broker,controller",
            "node.id": 1,
            "controller.quorum.voters": f"1@127.0.0.1:{self.controller_port}",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{self.port}",
            "controller.listener.names": "CONTROLLER",
            "inter.broker.listener.name": "PLAINTEXT",
            "offsets.topic.replication.factor": 1,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "log.dirs": self.data,
            **self.own_settings(),
            **(settings or {}),
        }
        self.enter: Command = []  # put before the command: another environment for the process
        self.config = self.folder / "server.properties"
        self.child: subprocess.Popen[bytes] | None = None
        self.change({})

    def change(self, settings: Settings) -> None:
        """Changes settings; they apply from the next start on."""
        self.settings.update(settings)
        write_properties(self.config, self.settings)

    def become_controller(self, node: int) -> None:
        """Makes it a node that is no broker."""
        self.port = self.controller_port
        self.address = f"127.0.0.1:{self.port}"
        for key in ("advertised.listeners", "inter.broker.listener.name"):
            del self.settings[key]
        self.change({"process.roles": "controller", "node.id": node,
                     "listeners": f"CONTROLLER://127.0.0.1:{self.port}"})

    def own_settings(self) -> Settings:
        """Settings that only this kind of broker knows."""
        return {"admin.listeners": f"http://127.0.0.1:{self.admin_port}"}

    def command(self) -> Command:
        if not self.binary.exists():
            raise FileNotFoundError(f"{self.binary} is not built; ./dev build release builds it")
        return [self.binary, "server", self.config]

    def start(self) -> Self:
        self.launch()
        try:
            self.wait_open()
            self.wait_http()
        except BaseException:  # such as Ctrl-C, before the caller owns the process
            self.kill()
            raise
        return self

    def launch(self) -> None:
        """Starts the process and does not wait for it."""
        with (self.folder / "broker.log").open("a") as log:
            self.child = subprocess.Popen([*self.enter, *self.command()], stdin=subprocess.DEVNULL,
                                          stdout=log, stderr=log)

    def wait_open(self) -> None:
        deadline = time.monotonic() + self.ready_seconds
        while not self.answers():
            if self.process.poll() is not None or time.monotonic() > deadline:
                tail = "\n".join(self.log().splitlines()[-15:])
                self.stop()
                raise AssertionError(f"{self.name} did not start (code {self.process.returncode}):\n{tail}")
            time.sleep(0.02)

    def wait_http(self) -> None:
        """The HTTP port opens a moment after Kafka's. Some tests keep it shut, so the wait does not fail."""
        is_usual = self.settings.get("admin.listeners") == f"http://127.0.0.1:{self.admin_port}"
        if not is_usual or self.process.args != [self.binary, "server", self.config]:
            return
        deadline = time.monotonic() + 2
        while self.runs() and time.monotonic() < deadline:
            with socket.socket() as probe:
                probe.settimeout(1)
                if probe.connect_ex(("127.0.0.1", self.admin_port)) == 0:
                    return
            time.sleep(0.005)

    @property
    def process(self) -> subprocess.Popen[bytes]:
        assert self.child is not None, f"{self.name} was not started"
        return self.child

    def runs(self) -> bool:
        return self.child is not None and self.child.poll() is None

    def answers(self) -> bool:
        with socket.socket() as probe:
            probe.settimeout(1)
            return probe.connect_ex((self.address.partition(":")[0], self.port)) == 0

    def log(self) -> str:
        return (self.folder / "broker.log").read_text(errors="replace")

    def waiting_fetches(self) -> float:
        """How many fetches wait for records, by the metrics of Barnabas."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin_port}/metrics", timeout=10) as response:
            return sum(float(line.split()[-1]) for line in response
                       if b'purgatorysize{delayedOperation="Fetch"}' in line)

    def tool(self, call: str, stdin: str = "") -> str:
        """Runs one of our tools against this node, such as `topics --list`. Returns its output."""
        tool, *words = call.split()
        return run(PROGRAM, tool, "--bootstrap-server", self.address, *words, stdin=stdin)

    def stop(self) -> int:
        """Returns the exit code: 0 after a clean shutdown, -9 if the process had to be killed."""
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(timeout=30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        return self.process.returncode

    def kill(self) -> None:
        """Sends SIGKILL: the process writes nothing more, but the kernel keeps what was written."""
        self.process.kill()
        self.process.wait()

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        if self.process.returncode is None:  # its threads can answer until all have stopped
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()


class Kafka(Broker):
    """Apache Kafka instead of Barnabas, from the jars that kafka-peer installs. Formats new directories."""

    name = "kafka"
    ready_seconds = 90
    restart_seconds = 18
    cluster_id = "MkU3OEVBNTcwNTJENDM2Qg"
    home = Path(os.environ.get("KAFKA_PATH", ROOT / "build/kafka"))

    def own_settings(self) -> Settings:
        return {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}

    def java(self, main: str, *arguments: object) -> Command:
        return ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                f"-Dlog4j2.configurationFile={self.home}/log4j2.properties", "-cp", f"{self.home}/libs/*",
                main, *map(str, arguments)]

    def format(self, *options: str) -> None:
        """Formats its directories; `options` are those of kafka-storage."""
        run(*self.java("kafka.tools.StorageTool", "format", "-t", self.cluster_id, "-c", self.config,
                       *options))

    def command(self) -> Command:
        if not (self.data / "meta.properties").exists():
            self.format()
        return self.java("kafka.Kafka", self.config)


class Proxy(Broker):
    """`barnabas proxy` in front of a broker or cluster that runs already."""

    name = "proxy"

    def __init__(self, folder: Path | str, upstream: str, port: int | None = None,
                 options: Sequence[str | Path] = ()) -> None:
        """`port` is for the broker with the lowest id; each other one takes one of the next free ports."""
        super().__init__(folder)
        self.upstream = upstream
        self.options = list(options)
        if port:
            self.port = port
            self.address = f"127.0.0.1:{port}"

    def command(self) -> Command:
        return [self.binary, "proxy", "--bootstrap-server", self.upstream, "--listen", self.address,
                *self.options]

    def other_address(self) -> str:
        """For a second cluster. Each cluster claims the 100 ports from its own."""
        while abs((port := free_ports(1)[0]) - self.port) < 100:
            pass
        return f"127.0.0.1:{port}"


def broker_kind(peer: bool) -> type[Broker]:
    """Returns the class to start: Apache Kafka if `peer` is true."""
    return Kafka if peer else Broker
