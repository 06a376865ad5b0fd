"""Starts the image in place of other images of Kafka, and uses it as their stacks do."""
import contextlib
import re
import statistics
import subprocess
import threading
import time
from dataclasses import replace
from datetime import datetime

import pytest

from drop_in.catalogue import CATALOGUE
from drop_in.clients import TOPIC, consume, produce, topics_of
from drop_in.docker import IN_NETWORK, docker
from drop_in.refusals import DATA, REFUSALS
from drop_in.stacks import STACKS, Stack
from harness.broker import ROOT
from harness.waiting import wait

pytestmark = pytest.mark.xdist_group("fixed-ports")
MEMBER = ROOT / "build/migration/member"
QUICK = ["no settings", "cp-kafka with ZooKeeper, two listeners", "bitnami/kafka, KRaft",
         "a read-only volume"]


def named(name, case):
    marks = [pytest.mark.quick, pytest.mark.optional] if name in QUICK else []
    return pytest.param(case, id=name, marks=marks)


@contextlib.contextmanager
def init_container(container):
    """Creates a topic through another container, which starts before the broker."""
    address = container.fill(container.stack.inside)
    script = (f"kafka-topics --bootstrap-server {address} --create --if-not-exists --topic by-init "
              "--replication-factor 1 --partitions 1")
    command = ["docker", "run", "--rm", *IN_NETWORK, "--entrypoint", "/bin/sh", container.image, "-c", script]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
        yield
        output, _ = child.communicate(timeout=30)
        assert child.returncode == 0, output.decode()


def read_inside(container, value):
    """Reads a record with franz-go in another container."""
    network = IN_NETWORK if container.has_init else ["--network", f"container:{container.name}"]
    command = ["docker", "run", "--rm", "-i", *network, "-v", f"{MEMBER}:/member:ro",
               "--entrypoint", "/member", container.image, container.fill(container.stack.inside), "inside",
               TOPIC, "classic", "range"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        timer = threading.Timer(20, child.kill)
        timer.start()
        found = any(b" read " in line and line.rstrip().endswith(value) for line in child.stdout)
        timer.cancel()
        child.stdin.close()
        child.stdout.read()
    assert found, "the client in the network has read nothing"


@pytest.mark.parametrize("case", [named(one.name, one) for one in STACKS + CATALOGUE])
def test_serves(new_container, case):
    """Its own health checks, a client on the host, one in the network, and a restart with the same data."""
    container = new_container(case)
    address = f"localhost:{container.port}"
    with init_container(container) if container.has_init else contextlib.nullcontext():
        docker("start", container.name)
        topics = topics_of(address)
    for probe in [case.lasting_probe, *case.probes]:
        container.run(container.fill(probe))
    assert set(case.topics) <= {*topics, *topics_of(address)}
    if case.reachable:
        produce(address, b"one")
        read_inside(container, b"one")
    if container.has_init:
        inside = container.fill(case.inside)
        container.run(f"kafka-topics --bootstrap-server {inside} --describe --topic by-init")
    log = container.log()
    assert [line for line in case.log_lines if log.count(line) != 1] == []
    docker("stop", container.name)
    # A shell that is the first process does not pass the signal on, so that Docker kills the container.
    allowed = (0, 143, 137) if case.command[:1] in (["sh"], ["-c"]) else (0, 143)
    assert container.state()["ExitCode"] in allowed
    if case.restarts and case.reachable:
        docker("start", container.name)
        topics_of(address)
        container.run(case.lasting_probe)
        produce(address, b"two")
        assert sorted(consume(address, 2)) == [b"one", b"two"]


@pytest.mark.quick
@pytest.mark.parametrize("case", [one for one in STACKS if one.name in QUICK], ids=lambda case: case.name)
def test_chroot(chroot, case):
    """The same files without Docker."""
    variables = {name: value.format(port=9092, host="localhost") for name, value in case.environment.items()}
    chroot.start(variables)
    for probe in case.probes:
        chroot.run(probe)
    produce("localhost:9092", b"one")
    chroot.stop()
    chroot.start(variables)
    assert consume("localhost:9092", 1) == [b"one"]


@pytest.mark.parametrize("refusal", [named(one.stack.name, one) for one in REFUSALS])
def test_ends(new_container, refusal):
    def checksums():
        return [docker("run", "--rm", "-v", f"{volume}:/volume", "--entrypoint", "sh", container.image, "-c",
                       "find /volume -type f -exec md5sum {} + | sort -k 2") for volume in container.volumes]

    container = new_container(refusal.stack)
    if refusal.first:
        before = new_container(replace(refusal.first, options=["-v", f"{container.volumes[0]}:{DATA}"]))
        docker("start", before.name)
        topics_of(f"localhost:{before.port}")
        docker("stop", before.name)
    known = checksums()
    docker("start", container.name)
    assert int(docker("wait", container.name, limit=20)) == 1
    errors = [line for line in container.log().splitlines() if " FATAL " in line or " ERROR " in line]
    assert len(errors) == 1
    assert re.search(refusal.says, errors[0])
    assert checksums() == known


@pytest.mark.quick
@pytest.mark.optional
def test_license_notices(new_container):
    container = new_container(Stack("notices"))
    docker("start", container.name)
    assert "== libre2" in container.run("cat /usr/share/doc/barnabas/copyright")
    container.run("cd /usr/share/doc; for name in libc6 $(cut -d ' ' -f 1 packages.txt); do "
                  "test -s $name/copyright || exit; done")


def test_times(new_container, note):
    """How long the image takes to start and to stop, and whether its first health check passes."""
    def moment(text):  # of a log line or of Docker, both in UTC
        return datetime.fromisoformat(text.replace(",", ".")[:23]).timestamp()

    starts, stops, healthy = [], [], 0
    for _ in range(5):
        container = new_container(Stack("times"))
        docker("start", container.name)
        topics_of(f"localhost:{container.port}")
        ready = next(line for line in container.log().splitlines() if "Kafka Server started" in line)
        starts.append(moment(ready[1:]) - moment(container.state()["StartedAt"]))
        wait("a health check", lambda container=container: container.state()["Health"]["Log"])
        healthy += container.state()["Health"]["Log"][0]["ExitCode"] == 0
        began = time.monotonic()
        docker("stop", container.name)
        stops.append(time.monotonic() - began)
    note(f"start to listening {statistics.median(starts) * 1000:.0f} ms, "
         f"stop {statistics.median(stops) * 1000:.0f} ms (medians of 5); "
         f"healthy at the first check: {healthy} of 5")
