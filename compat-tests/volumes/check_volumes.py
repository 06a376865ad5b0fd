#!/usr/bin/env python3
"""Moves a log directory from Apache Kafka to Barnabas and back; all readers must see the same on each broker.

    check_volumes.py [--moves clean,killed]

The directory has open, committed and aborted transactions, compacted topics with tombstones, groups with
offsets, some of them committed in transactions, and groups of all kinds whose members stay connected while
the brokers change. On each broker a Java program records what all readers see (see src/Observer.java), lets
the groups continue, ends transactions that began on another broker, and begins new ones. kafka-dump-log reads
every file of the stopped broker. The brokers are stopped cleanly in one run and killed in another. The last
line is `N passed, N failed, N skipped`.
"""
import argparse
import difflib
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parent / "tools")]
import dump_log
import jvm
from kafka_tools import Tools

from broker import ROOT, Broker, Kafka

SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "share.coordinator.state.topic.num.partitions": 3,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
}
ADVANCE = ("advance", "advance-share", "advance-streams")


class Results:
    def __init__(self) -> None:
        self.passed = self.failed = 0

    def check(self, name: str, problem: str | None) -> None:
        """Records one check: `problem` is None or the reason why it failed."""
        print(f"{name:60s} {'FAILED' if problem else 'PASSED'}", flush=True)
        if problem:
            print("  " + "\n  ".join(problem.splitlines()[:40]), flush=True)
        self.passed, self.failed = self.passed + (not problem), self.failed + bool(problem)


class Journey:
    """One directory and its brokers. The Java program, with its open transactions, outlives the brokers."""

    def __init__(self, folder: Path, killed: bool, ours: type[Broker], results: Results) -> None:
        self.folder = folder
        self.killed = killed
        self.ours = ours
        self.results = results
        self.broker: Broker = Kafka(folder, SETTINGS)
        self.program = jvm.Program(jvm.command("Volume", self.broker.address), folder / "volume.log")
        self.stop_number = 0
        self.last_seen: list[str] | None = None

    def name(self, what: str) -> str:
        return f"{'killed' if self.killed else 'clean'}: {what}, stop {self.stop_number} ({self.broker.name})"

    def observe(self) -> list[str]:
        path = self.folder / f"seen-{self.stop_number}-{self.broker.name}.txt"
        self.program.tell(f"observe {path}")
        return path.read_text().splitlines()

    def arrive(self, kind: type[Broker]) -> None:
        """Starts the next broker; it must show the same as the previous one."""
        self.stop_number += 1
        self.broker = kind(self.folder, SETTINGS, like=self.broker).start()
        if self.last_seen is not None:
            found = self.observe()
            self.results.check(self.name("every reader sees the same"), difference(self.last_seen, found))

    def attempt(self, what: str, *lines: str) -> None:
        """Sends commands that must succeed."""
        try:
            for line in lines:
                self.program.tell(line)
            self.results.check(self.name(what), None)
        except AssertionError as failure:
            self.results.check(self.name(what), str(failure))

    def go_on(self) -> None:
        for order in ADVANCE:
            self.attempt(f"{order}: groups go on where they were", order)

    def visible(self, values: list[str], hidden: list[str]) -> None:
        """Checks what read_committed shows of `mixed` on this broker, after some transactions have ended
        here."""
        self.last_seen = self.observe()
        shown = [line for line in self.last_seen if line.startswith("read_committed mixed-")]
        wrong = [f"not seen: {value}" for value in values if sum(f"={value}-" in line for line in shown) != 4]
        wrong += [f"seen: {value}" for value in hidden if any(f"={value}-" in line for line in shown)]
        self.results.check(self.name("the ends of transactions are seen"), "\n".join(wrong) or None)

    def leave(self) -> None:
        if self.killed:
            self.broker.kill()
            return
        code = self.broker.stop()
        self.results.check(self.name("stops"), None if code in (0, 143) else f"exit code {code}")
        self.dump()

    def dump(self) -> None:
        tools = Tools(Kafka.home, "", self.folder / "tools")
        for check, function in dump_log.check_directory(tools, self.broker.data):
            problem = None
            try:
                function()
            except AssertionError as error:
                problem = str(error)
            self.results.check(self.name(check), problem)

    def run(self) -> None:
        self.arrive(Kafka)
        self.attempt("filled", "fill", "open k1 kafka-one", "open k2 kafka-two", "open k3 kafka-three",
                     "append one")
        self.attempt("groups of all protocols begin", "join", *ADVANCE)
        self.visible([], ["kafka-one", "kafka-two", "kafka-three"])
        self.leave()
        self.arrive(self.ours)
        self.go_on()
        self.attempt("transactions of the broker before end", "commit k1", "abort k2")
        self.attempt("new transactions begin", "open b1 barnabas-one", "open b2 barnabas-two", "append two")
        self.visible(["kafka-one"], ["kafka-two", "barnabas-one", "barnabas-two"])
        self.leave()
        self.arrive(Kafka)
        self.go_on()
        self.attempt("transactions of the brokers before end", "commit k3", "commit b1", "abort b2",
                     "append three")
        self.visible(["kafka-one", "kafka-three", "barnabas-one"], ["kafka-two", "barnabas-two"])
        self.leave()
        self.arrive(self.ours)
        self.go_on()
        self.attempt("every record was accepted once", "finish-share")
        self.leave()

    def close(self) -> None:
        self.program.stop()
        if self.broker.runs():
            self.broker.stop()


def difference(before: list[str], after: list[str]) -> str | None:
    lines = list(difflib.unified_diff(before, after, "before", "now", lineterm="", n=0))
    return "\n".join(lines) if lines else None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--moves", default="clean,killed")
    parser.add_argument("--kafka-only", action="store_true", help="Apache Kafka at every stop")
    parser.add_argument("--out", type=Path, default=ROOT / "build/compat/volumes")
    args = parser.parse_args()
    args.out = args.out.resolve()
    shutil.rmtree(args.out, ignore_errors=True)
    jvm.prepare()
    results = Results()
    for moves in args.moves.split(","):
        journey = Journey(args.out / moves, moves == "killed", Kafka if args.kafka_only else Broker, results)
        failed_before = results.failed
        try:
            journey.run()
        except (AssertionError, SystemExit) as failure:
            results.check(journey.name("goes on"), str(failure))
        finally:
            journey.close()
        if results.failed == failed_before:
            shutil.rmtree(journey.folder)
    print(f"{results.passed} passed, {results.failed} failed, 0 skipped")
    return 1 if results.failed or not results.passed else 0


if __name__ == "__main__":
    sys.exit(main())
