"""The Python wheel, and what only its kit has."""
import os
import signal
import subprocess
import sys

import pytest

from harness.broker import PROGRAM, ROOT, run
from harness.waiting import wait
from testing.fixture import example

PYTHON = """
import pytest
from confluent_kafka import Consumer, Producer

@pytest.mark.parametrize("number", range(COUNT))
def test_clean(kafka, number):
    kafka.create_topic("orders")
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "linger.ms": 0})
    producer.produce("orders", str(number))
    producer.flush()
    kafka.wait_records("orders", 1)
    with pytest.raises(TimeoutError, match="has 1 of 2 records"):
        kafka.wait_records("orders", 2, timeout=0)

@pytest.mark.kafka(nodes=2, seed="seed.json")
def test_every_member(kafka):
    kafka.snapshot("a/b")
    kafka.create_topic("later", 2, {"retention.ms": 1000})
    kafka.restore("a/b")
    kafka.create_topic("later")
    kafka.move_group_coordinator("g", 2)
    kafka.move_transaction_coordinator("x", 2)
    kafka.pause_node(2)
    kafka.start_node(2)
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, "group.id": "g",
                         "auto.offset.reset": "earliest"})
    consumer.subscribe(["seeded"])
    consumer.commit(consumer.poll(30))
    kafka.wait_assigned("g", "seeded")
    kafka.wait_caught_up("g")
    consumer.close()

@pytest.mark.kafka(nodes=3, settings={"broker.id": 0})
def test_a_wait_without_the_first_node(kafka, monkeypatch):
    assert [node["node_id"] for node in kafka.addresses["nodes"]] == [0, 1, 2]
    kafka.create_topic("orders")
    kafka.move_leader("orders", 0, 1)
    kafka.stop_node(0)
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("orders", "1")
    producer.flush()
    kafka.wait_records("orders", 1, timeout=3600)
    monkeypatch.setattr("barnabas.kafka.LONGEST_WAIT_SECONDS", 0.1)
    with pytest.raises(TimeoutError, match="within 350 ms"):
        kafka.wait_records("orders", 2, timeout=0.35)

@pytest.mark.parametrize("number", range(2))
def test_scopes_and_a_closed_broker(kafka, module_kafka, session_kafka, number):
    from datetime import timedelta
    kafka.create_topic("orders")
    kafka.close()
    for lasting in (module_kafka, session_kafka):
        producer = Producer({"bootstrap.servers": lasting.bootstrap_servers, "linger.ms": 0})
        for topic in ("kept", "emptied"):
            producer.produce(topic, "1")
        producer.flush()
        lasting.empty("kept")
        lasting.advance_clock(timedelta(days=4))
        lasting.wait_records("kept", 1, timeout=0)
        for topic, count in (("kept", 2), ("emptied", 1)):
            with pytest.raises(TimeoutError):
                lasting.wait_records(topic, count, timeout=0)
    assert module_kafka.request("GET", "/barnabas/v1/test")["clock_advanced_ms"] == (number + 1) * 345_600_000

def test_a_wrong_setting():
    import barnabas
    with pytest.raises(barnabas.KafkaError, match="num.partitions"):
        barnabas.Kafka(settings={"num.partitions": "many"})
"""


def copy_example(name, folder, page):
    (folder / name).write_text(example(name, page))


def run_in(folder, *command, **environment):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600, check=False,
                          env={**os.environ, "PATH": f"{PROGRAM.resolve().parent}:{os.environ['PATH']}",
                               **environment})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def leaves_nothing(folder, command, number, **environment):
    """Sends the signal to the command when it has printed a line. The broker's folder goes last."""
    (folder / "temporary").mkdir()
    environment |= {"PATH": f"{PROGRAM.resolve().parent}:{os.environ['PATH']}",
                    "TMPDIR": str(folder / "temporary")}
    with subprocess.Popen(command, cwd=folder, env={**os.environ, **environment}, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert len(list((folder / "temporary").iterdir())) == 1
        process.send_signal(number)
        wait("the folder is deleted", lambda: not list((folder / "temporary").iterdir()))


@pytest.mark.quick
def test_a_killed_broker_leaves_no_temporary_folder(tmp_path):
    leaves_nothing(tmp_path, [PROGRAM, "cluster", "--nodes=1", "--port=0", "--http-port=0", "--temporary"],
                   signal.SIGKILL)


@pytest.mark.parametrize("count", [pytest.param(5, marks=pytest.mark.quick), 100])
def test_the_wheel_runs_tests(tmp_path, note, count):
    installation, site, project = (tmp_path / name for name in ("barnabas-1.0", "site", "project"))
    for folder in (installation / "bin", project):
        folder.mkdir(parents=True)
    run("strip", PROGRAM, "-o", installation / "bin/barnabas")
    wheel = run(sys.executable, ROOT / "dev.d/packaging/wheel.py", installation, tmp_path).strip()
    run(sys.executable, "-m", "pip", "install", "--no-index", "--target", site, wheel)
    copy_example("test_orders.py", project, "docs/guide/develop.md")
    (project / "test_many.py").write_text(PYTHON.replace("COUNT", str(count)))
    (project / "seed.json").write_text('{"topics": {"seeded": {"records": ["a"]}}}')
    (project / "pytest.ini").write_text("[pytest]\naddopts = --strict-markers\n")
    (tmp_path / "tmp").mkdir()
    output = run_in(project, sys.executable, "-m", "pytest", "-q", PYTHONPATH=str(site),
                    TMPDIR=str(tmp_path / "tmp"))
    assert f"{count + 6} passed" in output and not list((tmp_path / "tmp").glob("barnabas-*"))
    note(output.splitlines()[-1])
    killed = "import barnabas, time; kafka = barnabas.Kafka(); print(flush=True); time.sleep(60)"
    leaves_nothing(project, [sys.executable, "-c", killed], signal.SIGKILL, PYTHONPATH=str(site))
    assert run_in(project, site / "bin/barnabas", "--version", PYTHONPATH=str(site)).startswith("barnabas ")


def test_pip_installs_the_last_commit(tmp_path):
    """It compiles the program, mostly from the compiler's cache."""
    site = tmp_path / "site"
    run(sys.executable, "-m", "pip", "install", "--target", site, f"git+{ROOT.as_uri()}", seconds=3000)
    copy_example("test_orders.py", tmp_path, "docs/guide/develop.md")
    assert " passed" in run_in(tmp_path, sys.executable, "-m", "pytest", PYTHONPATH=str(site))
    commit = run("git", "-C", ROOT, "rev-parse", "HEAD")[:8]
    assert commit in run_in(tmp_path, site / "bin/barnabas", "--version", PYTHONPATH=str(site))
