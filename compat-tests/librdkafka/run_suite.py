#!/usr/bin/env python3
"""Runs librdkafka's own test suite against a broker: full mode, one process for every number.

    run_suite.py [--group-protocol consumer] [--quick-part] [-j N] [--against HOST:PORT] [--proxy]
                 [--nodes 3 [--mixed]] [--protocol SASL_SSL [--mechanism SCRAM-SHA-256] [--session MS]]
                 [--limit SECONDS] [NUMBER...]

Without numbers it runs all in required.txt, or in required-consumer.txt for groups of the consumer protocol;
with --quick-part, those marked quick there. A number with a scenario ("0103:ak23") runs in that scenario.
Without --against it starts a Barnabas broker for each scenario, with SETTINGS and otherwise Kafka's
defaults; SCENARIOS lists the settings that some scenarios need in addition. With --proxy the clients connect
to a Barnabas proxy in front of the broker. With --nodes, everything is replicated over several brokers in
racks of their own, as in the suite's own CI. With --protocol, clients and brokers use TLS, SASL or both; the
suite then leaves out some tests by itself. Every number has its own process, because the suite's runner
ends itself when one test exceeds its time. Nothing is patched or filtered. CI is removed from the
environment, because the suite would give its tests three times as long. It stays for tests that exceed
their time on Apache Kafka, too: 0170; the scenario acls, where 0119 has 20 s and needs over 22 s with
Kafka's tools; and with --mixed the share groups, where Kafka needs about 200 s instead of 120 s.

Reports and outputs go to --out (default: build/compat/suite or suite-consumer). The last line is
`N passed, N failed, N skipped`.
"""
import argparse
import concurrent.futures
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from nodes import new_nodes, start_all
from secured import Security

from broker import ROOT, Broker, Kafka, Proxy, Settings

HERE = Path(__file__).resolve().parent
TESTS = ROOT / "build/librdkafka/librdkafka/tests"
KAFKA = ROOT / "build/kafka"
COLOURS = re.compile(r"\x1b\[[0-9;]*m")
# The runner's states for tests that had not started, or were still running, when it was killed.
UNFINISHED = {"RUNNING": "ran out of time", "DNS": "did not start"}
Environment = dict[str, str]
Row = tuple[str, str, float, str]  # entry, state, seconds, reason
LISTS = {"classic": HERE / "required.txt", "consumer": HERE / "required-consumer.txt"}
# 0052 writes records of 1970. A retention check could delete them before the test reads them.
SETTINGS = {"num.partitions": 4, "log.retention.ms": -1}
# With several brokers. The suite reads from the replica in its rack, and has no time for a second replica.
REPLICAS: Settings = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                      "min.insync.replicas": 1}
# For tests that create topics with three replicas: there is only one node.
ONE_REPLICA = {"barnabas.replication.factor.cap": "true"}
# The suite expects brokers with this setting.
SHARE_LOCKS = {"group.share.min.record.lock.duration.ms": 1000}
ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true"}
# Additional broker settings of each scenario. The first three are the suite's own scenarios, from its
# tests/scenarios; for the suite, the others are its default scenario.
SCENARIOS: dict[str, Settings] = {
    "default": {},
    "noautocreate": {"auto.create.topics.enable": "false", **ONE_REPLICA},
    "ak23": ONE_REPLICA,
    "one-replica": ONE_REPLICA,
    # 0081 needs ACLs, and creates 19 groups in 180 s: impossible if the broker waits 3 s for each.
    "admin": {**ACLS, "super.users": "User:ANONYMOUS;User:admin", "group.initial.rebalance.delay.ms": 0},
    "acls": ACLS,
    # 0113 has a limit of 30 s, but waits for the end of a session, which is 45 s by default.
    "prompt-sessions": {"group.consumer.min.heartbeat.interval.ms": 3000,
                        "group.consumer.heartbeat.interval.ms": 3000,
                        "group.consumer.min.session.timeout.ms": 6000,
                        "group.consumer.session.timeout.ms": 6000},
    "share": SHARE_LOCKS,
    "busy": SHARE_LOCKS,  # brokers for 0174 alone
    "lenient": SHARE_LOCKS,  # also keeps CI in the environment
}
# Further settings with --mixed.
MIXED: dict[str, Settings] = {
    # 0045 changes its subscription 100 times in 60 s. If an assignment has to wait for this interval, Apache
    # Kafka's coordinator sends it five seconds later.
    "default": {"group.consumer.assignment.interval.ms": 0},
    # 0170 expects two groups to get their partitions at the same time. Apache Kafka's coordinator takes five
    # seconds, and may have only one of them.
    "lenient": {"barnabas.group.prompt.rebalance": "false"},
    # 0174 replicates each record by itself, and Apache Kafka reads all of its partitions for every fetch.
    "busy": {"offsets.topic.num.partitions": 3, "share.coordinator.state.topic.num.partitions": 3},
}
ALONE = {"0127"}  # allows 30 ms for a fetch, so it runs when the others have ended
# 0033 deletes its topics while its consumer asks for them with automatic creation. A busy Apache Kafka can
# handle that request after the deletions, which take a few milliseconds, and create the topics again.
# 0055 allows 5 ms for a write, which Apache Kafka can miss while other tests run.
ALONE_IF_MIXED = {"0033", "0055"}
SUITES_OWN = {"default", "noautocreate", "ak23"}


def scenario_of(number: str) -> str:
    """Returns the scenario of a number: ak23 for "0103:ak23", the default one for "0103"."""
    return number.partition(":")[2] or "default"


def required(group_protocol: str) -> dict[str, tuple[int, bool]]:
    """Returns {number: (seconds on Apache Kafka, whether it is in the quick part)}."""
    rows = {}
    for line in LISTS[group_protocol].read_text().splitlines():
        if line and not line.startswith("#"):
            number, seconds, part = line.split()[:3]
            rows[number] = (int(seconds), part == "quick")
    return rows


def environment(address: str, config: Path, group_protocol: str, kafka_version: str,
                security: Security | None = None) -> Environment:
    env = {name: value for name, value in os.environ.items() if name != "CI"}
    settings = {"bootstrap.servers": address, **(security.of_librdkafka("alice") if security else {})}
    config.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    env.update(security.variables() if security else {})
    libraries = f"{TESTS.parent}/src:{TESTS.parent}/src-cpp"
    env.update(BROKERS=address, RDKAFKA_TEST_CONF=str(config), KAFKA_PATH=str(KAFKA),
               TEST_KAFKA_VERSION=kafka_version,
               TEST_CONSUMER_GROUP_PROTOCOL=group_protocol, TEST_LEVEL="2", LD_LIBRARY_PATH=libraries)
    if security:
        env["KAFKA_PATH"] = str(secured_tools(config.parent / "kafka", security))
    return env


def secured_tools(folder: Path, security: Security) -> Path:
    """Kafka's tools as the suite calls them, but with the settings that they need to log in."""
    (folder / "bin").mkdir(parents=True, exist_ok=True)
    config = folder / "tools.properties"
    config.write_text("".join(f"{name}={value}\n" for name, value in security.of_java("admin").items()))
    for name in ("kafka-topics.sh", "kafka-acls.sh"):
        tool = folder / "bin" / name
        tool.write_text(f'#!/bin/bash\nexec {KAFKA}/bin/{name} "$@" --command-config {config}\n')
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
    with log_file.open("w") as output:
        code = subprocess.run(["timeout", "-k", "5", str(limit), "./test-runner", "-L", "-p1", *extra],
                              cwd=TESTS, env={**env, "TESTS": number, "TEST_REPORT": str(report)},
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


def run_all(numbers: list[str], seconds_of: dict[str, int], env_of: dict[str, Environment],
            args: argparse.Namespace) -> list[tuple[str, str]]:
    extra = args.runner_option or []
    rows = []
    order = sorted(numbers, key=lambda number: -seconds_of.get(number, 60))
    alone = ALONE | ALONE_IF_MIXED if args.mixed else ALONE
    for jobs, is_alone in ((args.jobs, False), (1, True)):
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            futures = [pool.submit(run_number, number, args.out, env_of[scenario_of(number)], args.limit,
                                   extra)
                       for number in order if (number in alone) == is_alone]
            for future in concurrent.futures.as_completed(futures):
                for name, state, seconds, reason in future.result():
                    print(f"{name:44s} {state:8s} {seconds:7.1f} s  {reason[:150]}", flush=True)
                    rows.append((name, state))
    return rows


def wait_for_coordinators(node: Broker) -> None:
    """Has the offsets topic created, and waits until the coordinators answer. A cold Apache Kafka loads it
    long after the other brokers name it as coordinator, and 0113 fails at the first NOT_COORDINATOR."""
    groups = [f"--group=first-{number}" for number in range(10)]
    subprocess.run([node.binary, "consumer-groups", "--bootstrap-server", node.address, "--describe", *groups,
                    "--timeout", "60000"], stdin=subprocess.DEVNULL, capture_output=True, check=False)


def run_scenarios(scenarios: dict[str, Settings], numbers: list[str], seconds_of: dict[str, int],
                  args: argparse.Namespace) -> dict[str, int]:
    """Runs all numbers, each against the broker of its scenario; returns {state: count}."""
    brokers: list[Broker] = []
    env_of = {}
    security = Security(args.out, args.protocol, args.mechanism, args.session) if args.protocol else None
    for scenario, settings in scenarios.items():
        address = args.against
        if not address:
            kinds = [Kafka if args.mixed and node % 2 else Broker for node in range(args.nodes)]
            nodes = new_nodes(kinds, args.out / f"broker-{scenario}",
                              {**SETTINGS, **(REPLICAS if args.nodes > 1 else {}), **settings})
            if security:
                for node in nodes:
                    security.secure(node)
            start_all(nodes)
            if args.mixed and not security:
                wait_for_coordinators(nodes[0])
            brokers += nodes
            address = ",".join(node.address for node in nodes)
        if args.proxy:
            brokers.append(Proxy(args.out / f"proxy-{scenario}", address).start())
            address = brokers[-1].address
        env_of[scenario] = environment(address, args.out / f"{scenario}.conf", args.group_protocol,
                                       args.kafka_version, security)
        if scenario in ("lenient", "acls") or (args.mixed and scenario in ("share", "busy")):
            env_of[scenario]["CI"] = "true"
    # Built once beforehand, because several processes that build at the same time would disturb each other.
    subprocess.run(["make", "-s", "java"], cwd=TESTS, env=env_of[min(env_of)], stdin=subprocess.DEVNULL,
                   check=True)
    count = {"PASSED": 0, "FAILED": 0, "SKIPPED": 0}
    for _, state in run_all(numbers, seconds_of, env_of, args):
        count[state] += 1
    for broker in reversed(brokers):
        if broker.stop() not in (0, 143 if isinstance(broker, Kafka) else 0):
            code = broker.process.returncode
            print(f"{broker.name} ended with exit code {code}; its log is {broker.folder}/broker.log")
            count["FAILED"] += 1
    return count


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick-part", action="store_true")
    parser.add_argument("-j", "--jobs", type=int, default=2)
    parser.add_argument("--against", metavar="HOST:PORT")
    parser.add_argument("--proxy", action="store_true")
    parser.add_argument("--nodes", type=int, default=1, help="number of brokers")
    parser.add_argument("--mixed", action="store_true", help="every second broker is Apache Kafka's")
    parser.add_argument("--protocol", choices=["SSL", "SASL_PLAINTEXT", "SASL_SSL"])
    parser.add_argument("--mechanism", default="PLAIN", help="of SASL")
    parser.add_argument("--session", type=int, default=0, metavar="MS", help="connections.max.reauth.ms")
    # Beside a node of Apache Kafka, 0174 can take over 900 s on two cores.
    parser.add_argument("--limit", type=int, default=1500, metavar="SECONDS")
    parser.add_argument("--group-protocol", default="classic", choices=["classic", "consumer"])
    parser.add_argument("--kafka-version", default="4.3.0")
    parser.add_argument("--runner-option", action="append", help="passed to test-runner, such as -Q")
    parser.add_argument("--out", type=Path)
    parser.add_argument("numbers", nargs="*", metavar="NUMBER")
    return parser.parse_args()


def main() -> int:
    args = parse_arguments()
    listed = required(args.group_protocol)
    if args.nodes == 3:
        listed["0101"] = (6, True)  # reads from followers in three racks
    numbers = args.numbers or [n for n, (_, quick) in listed.items() if quick or not args.quick_part]
    name = "suite" if args.group_protocol == "classic" else f"suite-{args.group_protocol}"
    name += "-proxy" if args.proxy else ""
    name += f"-{args.nodes}-nodes" if args.nodes > 1 else ""
    name += "-mixed" if args.mixed else ""
    name += f"-{args.protocol.lower()}" if args.protocol else ""
    args.out = (args.out or ROOT / "build/compat" / name).resolve()
    shutil.rmtree(args.out, ignore_errors=True)
    args.out.mkdir(parents=True)
    unknown = {scenario_of(number) for number in numbers} - set(SCENARIOS)
    if unknown:
        sys.exit(f"no scenario {', '.join(sorted(unknown))}; there are {', '.join(SCENARIOS)}")
    seconds_of = {number: seconds for number, (seconds, _) in listed.items()}
    more = MIXED if args.mixed else {}
    wanted: dict[str, Settings] = {scenario: {**settings, **more.get(scenario, {})}
                                   for scenario, settings in SCENARIOS.items()
                                   if scenario in map(scenario_of, numbers)}
    count = run_scenarios(wanted, numbers, seconds_of, args)
    print(f"{count['PASSED']} passed, {count['FAILED']} failed, {count['SKIPPED']} skipped")
    return 1 if count["FAILED"] or not count["PASSED"] else 0


if __name__ == "__main__":
    sys.exit(main())
