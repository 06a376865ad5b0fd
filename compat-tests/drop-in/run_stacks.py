#!/usr/bin/env python3
"""Starts the image in place of other images of Kafka and uses it as their stacks do.

    run_stacks.py [--image NAME] [PART-OF-A-NAME...]

Each container of stacks.py and catalogue.py must serve its own health checks, a client on the host
(librdkafka, through confluent-kafka), one in the network (franz-go) and a restart with the same data. In
stacks with an address for other containers, an init container that starts before the broker must create a
topic. The containers of refusals.py must end with an error that says what is wrong. Needs a running Docker
engine and port 9092. The last line is `N passed, N failed, N skipped`.
"""
import argparse
import contextlib
import json
import re
import socket
import statistics
import subprocess
import sys
import tarfile
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime
from functools import partial
from io import BytesIO
from pathlib import Path

from catalogue import CATALOGUE
from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient
from refusals import REFUSALS, Refusal
from stacks import STACKS, Stack

READY_SECONDS = 15
TOPIC = "drop-in"
NETWORK = f"drop-in-{uuid.uuid4().hex[:8]}"
MEMBER = Path(__file__).resolve().parents[2] / "build/migration/member"


def docker(*words: str, data: bytes | None = None, limit: int = 60) -> str:
    done = subprocess.run(["docker", *words], input=data, capture_output=True, timeout=limit, check=False)
    if done.returncode != 0:
        raise AssertionError(f"docker {' '.join(words[:3])}: exit code {done.returncode}\n"
                             f"{done.stdout.decode()}{done.stderr.decode()}")
    return done.stdout.decode()


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def archive(files: dict[str, str]) -> bytes:
    """A tar of executable files, as `docker cp` takes it."""
    out = BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for path, text in files.items():
            entry = tarfile.TarInfo(path.lstrip("/"))
            entry.size, entry.mode = len(text.encode()), 0o755
            tar.addfile(entry, BytesIO(text.encode()))
    return out.getvalue()


class Container:
    def __init__(self, stack: Stack, image: str) -> None:
        self.stack = stack
        self.port = 9092 if stack.inside == "localhost:9092" else free_port()
        self.name = f"drop-in-{uuid.uuid4().hex[:8]}"
        self.volumes: list[str] = []
        options = [self.option(text) for text in stack.options]
        environment = [word for key, value in stack.environment.items()
                       for word in ("-e", f"{key}={self.fill(value)}")]
        entrypoint = ["--entrypoint", stack.entrypoint] if stack.entrypoint else []
        self.image = image
        docker("create", "--name", self.name, "--hostname", self.name, "--network", NETWORK,
               "-p", self.fill("{port}:{inner}"), *options, *environment, *entrypoint, image,
               *map(self.fill, stack.command))
        if stack.files:
            files = {path: self.fill(text) for path, text in stack.files.items()}
            docker("cp", "-", f"{self.name}:/", data=archive(files))

    @property
    def has_init(self) -> bool:
        """An init container starts before the broker, so it needs an address that does not belong to the
        broker's container alone."""
        return "{host}" in self.stack.inside

    def fill(self, text: str) -> str:
        inner = str(self.port) if self.stack.same_port else "9092"
        return text.replace("{port}", str(self.port)).replace("{host}", self.name).replace("{inner}", inner)

    def option(self, text: str) -> str:
        if not text.startswith("new:"):
            return text
        self.volumes.append(f"{self.name}-{len(self.volumes)}")
        return f"{self.volumes[-1]}:{text.removeprefix('new:')}"

    def run(self, command: str) -> str:
        return docker("exec", self.name, "sh", "-c", command)

    def log(self) -> str:
        done = subprocess.run(["docker", "logs", self.name], capture_output=True, check=False)
        return (done.stdout + done.stderr).decode()

    def remove(self) -> None:
        docker("rm", "-f", "-v", self.name)
        for volume in self.volumes:
            docker("volume", "rm", volume)


def wait_for_broker(address: str) -> set[str]:
    """Returns the names of all topics."""
    end = time.monotonic() + READY_SECONDS
    while True:
        try:
            admin = AdminClient({"bootstrap.servers": address, "log_level": 0})
            return set(admin.list_topics(timeout=1).topics)
        except Exception:
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def produce(address: str, value: bytes) -> None:
    producer = Producer({"bootstrap.servers": address, "message.timeout.ms": 10000})
    failures: list[str] = []
    producer.produce(TOPIC, value,
                     on_delivery=lambda error, _: failures.append(str(error)) if error else None)
    if producer.flush(15) or failures:
        raise AssertionError(f"not delivered: {failures}")


def consume(address: str, count: int) -> list[bytes]:
    consumer = Consumer({"bootstrap.servers": address, "group.id": str(uuid.uuid4()),
                         "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    values: list[bytes] = []
    end = time.monotonic() + 20
    while len(values) < count and time.monotonic() < end:
        message = consumer.poll(0.5)
        if message and not message.error():
            values.append(message.value())
    consumer.close()
    return values


@contextlib.contextmanager
def init_container(container: Container) -> Iterator[None]:
    """Creates a topic through another container, which starts before the broker."""
    address = container.fill(container.stack.inside)
    script = (f"kafka-topics --bootstrap-server {address} --create --if-not-exists --topic by-init "
              "--replication-factor 1 --partitions 1")
    command = ["docker", "run", "--rm", "--network", NETWORK, "--entrypoint", "/bin/sh", container.image,
               "-c", script]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
        yield
        output, _ = child.communicate(timeout=30)
        if child.returncode:
            raise AssertionError(f"init container: exit code {child.returncode}\n{output.decode()}")


def read_inside(container: Container, value: bytes) -> None:
    """Reads a record with a client in another container."""
    network = NETWORK if container.has_init else f"container:{container.name}"
    command = ["docker", "run", "--rm", "-i", "--network", network, "-v", f"{MEMBER}:/member:ro",
               "--entrypoint", "/member", container.image, container.fill(container.stack.inside), "inside",
               TOPIC, "classic", "range"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        assert child.stdout and child.stdin
        timer = threading.Timer(20, child.kill)
        timer.start()
        found = any(b" read " in line and line.rstrip().endswith(value) for line in child.stdout)
        timer.cancel()
        child.stdin.close()
        child.stdout.read()
    if not found:
        raise AssertionError("the client in the network has read nothing")


def check(container: Container) -> None:
    address = f"localhost:{container.port}"
    with init_container(container) if container.has_init else contextlib.nullcontext():
        docker("start", container.name)
        topics = wait_for_broker(address)
    for probe in [container.stack.lasting_probe, *container.stack.probes]:
        container.run(container.fill(probe))
    if missing := set(container.stack.topics) - topics - wait_for_broker(address):
        raise AssertionError(f"topics are missing: {missing}")
    if container.stack.reachable:
        produce(address, b"one")
        read_inside(container, b"one")
    if container.has_init:
        container.run(f"kafka-topics --bootstrap-server {container.fill(container.stack.inside)} --describe "
                      "--topic by-init")
    log = container.log()
    for line in container.stack.log_lines:
        if log.count(line) != 1:
            raise AssertionError(f"{log.count(line)} times in the log: {line}")
    docker("stop", container.name)
    state = json.loads(docker("inspect", container.name))[0]["State"]
    # A shell that is the first process does not pass the signal on, so that Docker kills the container.
    allowed = (0, 143, 137) if container.stack.command[:1] in (["sh"], ["-c"]) else (0, 143)
    if state["ExitCode"] not in allowed:
        raise AssertionError(f"exit code {state['ExitCode']}")
    if not container.stack.restarts or not container.stack.reachable:
        return
    docker("start", container.name)
    wait_for_broker(address)
    container.run(container.stack.lasting_probe)
    produce(address, b"two")
    if (values := sorted(consume(address, 2))) != [b"one", b"two"]:
        raise AssertionError(f"after a restart: {values}")


def milliseconds(text: str) -> float:
    """Converts the time of a log line or of Docker, both in UTC."""
    moment = datetime.strptime(text.replace("T", " ").replace(",", ".")[:23], "%Y-%m-%d %H:%M:%S.%f")
    return moment.timestamp() * 1000


def measure(image: str) -> str:
    """Returns how long the image takes to start and to stop, and whether its first health check passes."""
    starts, stops, healthy = [], [], 0
    for _ in range(5):
        container = Container(Stack("times"), image)
        try:
            docker("start", container.name)
            wait_for_broker(f"localhost:{container.port}")
            started = json.loads(docker("inspect", container.name))[0]["State"]["StartedAt"]
            ready = next(line for line in container.log().splitlines() if "Kafka Server started" in line)
            starts.append(milliseconds(ready[1:24]) - milliseconds(started))
            while not (checks := json.loads(docker("inspect", container.name))[0]["State"]["Health"]["Log"]):
                time.sleep(0.1)
            healthy += checks[0]["ExitCode"] == 0
            began = time.monotonic()
            docker("stop", container.name)
            stops.append((time.monotonic() - began) * 1000)
        finally:
            container.remove()
    return (f"start to listening {statistics.median(starts):.0f} ms, stop {statistics.median(stops):.0f} ms "
            f"(medians of 5); healthy at the first check: {healthy} of 5")


def content(volume: str, image: str) -> str:
    """Returns the checksums of all files in a volume."""
    return docker("run", "--rm", "-v", f"{volume}:/volume", "--entrypoint", "sh", image, "-c",
                  "find /volume -type f -exec md5sum {} + | sort -k 2")


def check_refusal(refusal: Refusal, container: Container) -> None:
    volume = container.volumes[0] if container.volumes else None
    if refusal.first and volume:
        before = Container(replace(refusal.first, options=["-v", f"{volume}:{refusal.mounted}"]),
                           container.image)
        try:
            docker("start", before.name)
            wait_for_broker(f"localhost:{before.port}")
            docker("stop", before.name)
        finally:
            before.remove()
    known = content(volume, container.image) if volume else ""
    docker("start", container.name)
    code = int(docker("wait", container.name, limit=20))
    errors = [line for line in container.log().splitlines() if " FATAL " in line or " ERROR " in line]
    if code != 1 or len(errors) != 1 or not re.search(refusal.says, errors[0]):
        raise AssertionError(f"exit code {code}; expected 1 and one line with {refusal.says!r}")
    if volume and content(volume, container.image) != known:
        raise AssertionError("the volume has changed")


def attempt(stack: Stack, image: str, check: Callable[[Container], None] = check) -> bool:
    began = time.monotonic()
    problem = ""
    container = Container(stack, image)
    try:
        check(container)
    except Exception as error:  # noqa: BLE001 - whatever fails, the next stack is tried
        problem = f"{error}\n{container.log()[-2500:]}"
    finally:
        with contextlib.suppress(AssertionError):
            container.remove()
    word = "FAILED" if problem else "PASSED"
    print(f"{stack.name:58s} {word} {time.monotonic() - began:5.1f} s", flush=True)
    if problem:
        print("  " + "\n  ".join(problem.splitlines()), flush=True)
    return not problem


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--image", default="barnabas")
    parser.add_argument("names", nargs="*", metavar="PART-OF-A-NAME")
    args = parser.parse_args()
    chosen = [stack for stack in STACKS + CATALOGUE
              if not args.names or any(name in stack.name for name in args.names)]
    docker("network", "create", NETWORK)
    refused = [refusal for refusal in REFUSALS
               if not args.names or any(name in refusal.stack.name for name in args.names)]
    try:
        results = [attempt(stack, args.image) for stack in chosen]
        results += [attempt(refusal.stack, args.image, partial(check_refusal, refusal))
                    for refusal in refused]
        print(measure(args.image))
    finally:
        docker("network", "rm", NETWORK)
    print(f"{sum(results)} passed, {len(results) - sum(results)} failed, 0 skipped")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
