"""Runs one number of librdkafka's own test suite, in full mode. Nothing is patched or filtered.

Every number has its own process, because the suite's runner ends itself when one test exceeds its time. CI is
removed from the environment, because the suite would give its tests three times as long.
"""
import json
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path

from harness.broker import ROOT, Kafka, write_properties
from harness.secured import Security

TESTS = ROOT / "build/librdkafka/librdkafka/tests"
COLOURS = re.compile(r"\x1b\[[0-9;]*m")
# The runner's states for tests that had not started, or were still running, when it was killed.
UNFINISHED = {"RUNNING": "ran out of time", "DNS": "did not start"}
SUITES_OWN = {"default", "noautocreate", "ak23"}  # scenarios
Environment = dict[str, str]
Row = tuple[str, str, float, str]  # entry, state, seconds, reason


def build_java_programs() -> None:
    """With a lock, because several processes that build at the same time would disturb each other."""
    subprocess.run(["flock", "Makefile", "make", "-s", "java"], cwd=TESTS, stdin=subprocess.DEVNULL,
                   env={**os.environ, "KAFKA_PATH": str(Kafka.home)}, check=True)


def environment(address: str, config: Path, group_protocol: str, kafka_version: str,
                security: Security | None = None) -> Environment:
    env = {name: value for name, value in os.environ.items() if name != "CI"}
    settings = {"bootstrap.servers": address, **(security.of_librdkafka("alice") if security else {})}
    write_properties(config, settings)
    env.update(security.variables() if security else {})
    libraries = f"{TESTS.parent}/src:{TESTS.parent}/src-cpp"
    env.update(BROKERS=address, RDKAFKA_TEST_CONF=str(config), KAFKA_PATH=str(Kafka.home),
               TEST_KAFKA_VERSION=kafka_version,
               TEST_CONSUMER_GROUP_PROTOCOL=group_protocol, TEST_LEVEL="2", LD_LIBRARY_PATH=libraries)
    if security:
        env["KAFKA_PATH"] = str(secured_tools(config.parent / "kafka", security))
    return env


def secured_tools(folder: Path, security: Security) -> Path:
    """Kafka's tools as the suite calls them, but with the settings that they need to log in."""
    (folder / "bin").mkdir(parents=True, exist_ok=True)
    config = write_properties(folder / "tools.properties", security.of_java("admin"))
    for name in ("kafka-topics.sh", "kafka-acls.sh"):
        tool = folder / "bin" / name
        tool.write_text(f'#!/bin/bash\nexec {Kafka.home}/bin/{name} "$@" --command-config {config}\n')
        tool.chmod(0o755)
    return folder


def explain(name: str, state: str, log: str) -> str:
    """Returns why a test was skipped or failed; only the runner's output has the reason."""
    if state == "SKIPPED":
        match = re.search(rf"{re.escape(name)} +\| +SKIPPED \|[^|]*\|(.*)", log)
        reason = match[1].strip() if match else ""
        return "" if reason.startswith("Filtered due to") else reason
    match = re.search(rf'### Test "{re.escape(name)}[^\n]*###\n([^\n]*)', log)
    return match[1] if match else UNFINISHED.get(state, "")


def run_number(wanted: str, out: Path, env: Environment, limit: int, extra: list[str]) -> list[Row]:
    """Runs one number; returns [(entry, state, seconds, reason)]."""
    number, _, scenario = wanted.partition(":")
    report, log_file = out / f"{wanted}.json", out / f"{wanted}.log"
    if scenario in SUITES_OWN:
        extra = [*extra, "-s", scenario]
    started = time.monotonic()
    with log_file.open("w") as output, tempfile.TemporaryDirectory() as folder:
        (short := Path(folder, "report")).symlink_to(report.resolve())  # the runner cuts paths at 127 bytes
        code = subprocess.run(["timeout", "-k", "5", str(limit), "./test-runner", "-L", "-p1", *extra],
                              cwd=TESTS, env={**env, "TESTS": number, "TEST_REPORT": str(short)},
                              check=False, stdin=subprocess.DEVNULL, stdout=output, stderr=output).returncode
    seconds = time.monotonic() - started
    log = COLOURS.sub("", log_file.read_text(errors="replace"))
    try:
        tests = json.loads(report.read_text())["tests"]
    except (FileNotFoundError, ValueError):
        return [(number, "FAILED", seconds, f"exit code {code} without a report")]
    rows = []
    for name, test in sorted(tests.items()):
        if not name.startswith(number + "_"):
            continue
        state = test["state"]
        reason = "" if state == "PASSED" else explain(name, state, log)
        if state == "SKIPPED" and not reason:
            continue  # belongs to another scenario, or needs no broker
        state = "FAILED" if state in UNFINISHED else state
        rows.append((f"{name}:{scenario}" if scenario else name, state, test["duration"], reason))
    if not rows:
        return [(number, "SKIPPED", seconds, "nothing of this number runs against a broker here")]
    if code != 0 and all(state != "FAILED" for _, state, _, _ in rows):
        rows.append((number, "FAILED", seconds, f"exit code {code}"))
    return rows
