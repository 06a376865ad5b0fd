"""Runs tests of one class in a JVM that has a network and process ids of its own."""
import json
import os
import re
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path

from harness.broker import PROGRAM
from kafka_suite import jars

# The network has only loopback. When the JVM ends, the kernel ends every node that it has started; when this
# process ends, the kernel ends the JVM.
ISOLATED = ["setpriv", "--pdeathsig", "KILL",
            "unshare", "--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child", "sh", "-c",
            'ip link set lo up && echo localhost >/proc/sys/kernel/hostname && exec "$@"', "sh"]
# These classes make a key pair for each client, which is many times faster with the JVM's second compiler.
MAKES_KEYS = re.compile(r"(Ssl|EndToEnd)\w*#")


@dataclass
class Outcome:
    """Of one method, which JUnit runs once for each of its cases."""

    passed: int = 0
    problems: list[str] = field(default_factory=list)


def run_jvm(methods: list[str], folder: Path, limit: int) -> tuple[list[dict[str, str]], str]:
    """Returns the events and the reason for the end. Kills the JVM after `limit` seconds without an event."""
    events, log = folder / "events.jsonl", folder / "jvm.log"
    (folder / "tmp").mkdir(parents=True)
    events.touch()
    # Mockito would attach this through /tmp/.java_pidN, and each namespace has a JVM with the same id.
    agent = max(jars.HOME.glob("libs/byte-buddy-agent-*.jar"))
    options = (f"-javaagent:{agent}", "-Xmx768m", "-XX:+UnlockDiagnosticVMOptions",
               "-XX:-BytecodeVerificationRemote", f"-Djava.io.tmpdir={folder}/tmp",
               "-Djava.net.preferIPv4Stack=true", "-Dlog4j2.disable.jmx=true",
               f"-Dlog4j2.configurationFile={jars.HERE}/log4j2.properties",
               "--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
               f"-XX:TieredStopAtLevel={4 if MAKES_KEYS.search(methods[0]) else 1}")
    command = [*ISOLATED, *jars.java("suite.Runner", events, *methods, options=options)]
    variables = {**os.environ, "BARNABAS": str(PROGRAM.resolve()), "KRB5RCACHEDIR": str(folder)}
    with log.open("w") as output, subprocess.Popen(command, cwd=folder, env=variables, stdout=output,
                                                   stderr=output, stdin=subprocess.DEVNULL) as process:
        try:
            while process.poll() is None and time.time() - events.stat().st_mtime < limit:
                time.sleep(0.1)
            code = process.returncode
        finally:
            process.kill()
    end = (f"no result within {limit} s" if code is None else
           f"the JVM has ended with code {code}:\n{log.read_text(errors='replace')[-2000:]}")
    return [json.loads(line) for line in events.read_text().splitlines()], end


def outcomes_of(events: list[dict[str, str]], end: str) -> dict[str, Outcome]:
    """Has the methods that have started, and under "" the problems of the class as a whole."""
    outcomes = {"": Outcome()}
    running: list[dict[str, str]] = []
    for event in events:
        outcome = outcomes.setdefault(event["method"], Outcome())
        if event["event"] == "started":
            running.append(event)
            continue
        running.pop()
        outcome.passed += event["event"] == "passed"
        if event["event"] == "failed":
            outcome.problems.append(f"{event['case']}: {event['problem']}")
    if running or not events:
        last = running[-1] if running else {"method": "", "case": "the start"}
        outcomes[last["method"]].problems.append(f"{last['case']}: {end}")
    return outcomes


def run_class(methods: list[str], folder: Path, limit: int) -> dict[str, Outcome]:
    """Returns the outcome of each CLASS#METHOD. If one ends the JVM or hangs, a new JVM runs the others."""
    results: dict[str, Outcome] = {}
    while left := [method for method in methods if method not in results]:
        outcomes = outcomes_of(*run_jvm(left, folder / f"from-{len(results)}", limit))
        of_class = outcomes.pop("").problems
        # A node that a whole class shares shows its crash only at the end.
        crashes = [problem for problem in of_class if ": start-" in problem]
        for outcome in outcomes.values():
            outcome.problems += crashes
        not_run = Outcome(0, ["JUnit has not run it", *of_class])
        results.update(outcomes or dict.fromkeys(left, not_run))
    return results
