"""The Python wheel, and the examples of docs/testing.md."""
import os
import re
import shutil
import subprocess
import sys

import pytest

from harness import jvm
from harness.broker import PROGRAM, ROOT, run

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

def test_a_wrong_setting():
    import barnabas
    with pytest.raises(barnabas.KafkaError, match="num.partitions"):
        barnabas.Kafka(settings={"num.partitions": "many"})
"""
# Each test creates the same topic, which fails without a reset.
JAVA = """
import org.junit.jupiter.api.*;
class OrdersTest extends KafkaTest {
  @RepeatedTest(2) void creates() throws Exception {
    Assertions.assertEquals(0, new ProcessBuilder("barnabas", "topics", "--bootstrap-server",
        bootstrapServers, "--create", "--topic", "t").start().waitFor());
  }
}
"""
GO = """package orders
import ("os/exec"; "testing")
func TestCreates(t *testing.T) {
    for i := 0; i < 2; i++ {
        create := exec.Command("barnabas", "topics", "--bootstrap-server", cleanKafka(t), "--create",
            "--topic", "t")
        if err := create.Run(); err != nil { t.Fatal(err) }
    }
}
"""
NODE = """
import { execFileSync } from "node:child_process";
import { beforeEach, describe, it } from "node:test";
import { kafka } from "./kafka.mjs";
describe("orders", () => {
  beforeEach(kafka.reset);
  for (const name of ["first", "second"]) it(name, () => {
    execFileSync("barnabas", ["topics", "--bootstrap-server", kafka.bootstrap_servers, "--create",
      "--topic", "t"]);
  });
});
"""
JUNIT = "junit-platform-console-standalone"


def copy_example(name, folder):
    text = (ROOT / "docs/testing.md").read_text()
    (folder / name).write_text(re.search(rf"```\w+\n((#|//) {name}\n.*?)```", text, re.DOTALL)[1])


def run_in(folder, *command, **environment):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600, check=False,
                          env={**os.environ, "PATH": f"{PROGRAM.resolve().parent}:{os.environ['PATH']}",
                               **environment})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("count", [pytest.param(5, marks=pytest.mark.quick), 100])
def test_the_wheel_runs_tests(tmp_path, note, count):
    installation, site, project = (tmp_path / name for name in ("barnabas-1.0", "site", "project"))
    for folder in (installation / "bin", project):
        folder.mkdir(parents=True)
    run("strip", PROGRAM, "-o", installation / "bin/barnabas")
    wheel = run(sys.executable, ROOT / "dev.d/packaging/wheel.py", installation, tmp_path).strip()
    run(sys.executable, "-m", "pip", "install", "--no-index", "--target", site, wheel)
    copy_example("test_orders.py", project)
    (project / "test_many.py").write_text(PYTHON.replace("COUNT", str(count)))
    (project / "seed.json").write_text('{"topics": {"seeded": {"records": ["a"]}}}')
    (project / "pytest.ini").write_text("[pytest]\naddopts = --strict-markers\n")
    (tmp_path / "tmp").mkdir()
    output = run_in(project, sys.executable, "-m", "pytest", "-q", PYTHONPATH=str(site),
                    TMPDIR=str(tmp_path / "tmp"))
    assert f"{count + 4} passed" in output and not list((tmp_path / "tmp").glob("barnabas-*"))
    note(output.splitlines()[-1])
    assert run_in(project, site / "bin/barnabas", "--version", PYTHONPATH=str(site)).startswith("barnabas ")


def test_junit(tmp_path):
    jvm.maven("org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
              f"-Dartifact=org.junit.platform:{JUNIT}:1.11.4", f"-DoutputDirectory={tmp_path}")
    jar = f"{JUNIT}-1.11.4.jar"
    copy_example("KafkaTest.java", tmp_path)
    (tmp_path / "OrdersTest.java").write_text(JAVA)
    run_in(tmp_path, "javac", "-cp", jar, "KafkaTest.java", "OrdersTest.java")
    output = run_in(tmp_path, *jvm.JAVA, "-jar", jar, "execute", "-cp", ".", "-c", "OrdersTest")
    assert re.search(r"\b2 tests successful", output)


def test_go(tmp_path):
    copy_example("kafka_test.go", tmp_path)
    (tmp_path / "orders_test.go").write_text(GO)
    (tmp_path / "go.mod").write_text("module orders\n\ngo 1.19\n")
    go = shutil.which("go", path=f"{ROOT}/build/go/bin:{os.environ['PATH']}")
    assert "--- PASS: TestCreates" in run_in(tmp_path, go, "test", "-v", "-vet=off", CGO_ENABLED="0")


def test_node(tmp_path):
    copy_example("kafka.mjs", tmp_path)
    (tmp_path / "orders.test.mjs").write_text(NODE)
    assert "ok 2 - second" in run_in(tmp_path, "node", "--test-reporter=tap", "orders.test.mjs")
