#!/usr/bin/env python3
"""Runs seeds of the whole-cluster simulation, each in a process of its own (node/simulation/README.md)."""
import argparse
import itertools
import os
import queue
import re
import resource
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

MOST_SECONDS = 300  # A thread that waits outside of the scheduler stops all others.
BUG_CPU_SECONDS = 600
REPEATED = 10  # Each seed that this divides runs twice.
# A run with --check fails unless it has reached all of these.
MECHANISMS = ("truncations", "journal_replays", "repairs", "cleanings", "snapshot_downloads", "remote_reads",
              "added_voters", "move_to_disk", "service_during_faults")


@dataclass
class Outcome:
    seed: int
    output: str
    has_passed: bool

    def violation(self) -> str:
        found = re.search(r"^violated (.*)", self.output, re.MULTILINE)
        return found[1] if found else "the program has ended without a report"

    def virtual_seconds(self) -> float:
        found = re.search(r"^end ([\d.]+) s", self.output, re.MULTILINE)
        return float(found[1]) if found else 0


def run_seed(program: list[str], seed: int, repeats: bool) -> Outcome:
    runs = [subprocess.run(["timeout", str(MOST_SECONDS), *program, str(seed)],
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                           errors="replace", check=False) for _ in range(1 + repeats)]
    if runs[0].returncode == 0 and runs[0].stdout != runs[-1].stdout:
        return Outcome(seed, "violated seeds_repeat: two runs have different hashes\n", False)
    return Outcome(seed, runs[0].stdout, runs[0].returncode == 0)


def run_seeds(program: list[str], seeds: Iterable[int], jobs: int,
              repeats: bool = False) -> Iterator[Outcome]:
    """Each job has a processor of its own."""
    remaining, lock = iter(seeds), threading.Lock()
    outcomes: queue.Queue[Outcome | None] = queue.Queue()

    def next_seed() -> int | None:
        with lock:
            return next(remaining, None)

    def work(processor: int) -> None:
        try:
            if jobs > 1:
                os.sched_setaffinity(0, {processor})
            while (seed := next_seed()) is not None:
                outcomes.put(run_seed(program, seed, repeats and seed % REPEATED == 0))
        finally:
            outcomes.put(None)

    for processor in itertools.islice(itertools.cycle(sorted(os.sched_getaffinity(0))), jobs):
        threading.Thread(target=work, args=(processor,), daemon=True).start()
    for _ in range(jobs):
        yield from iter(outcomes.get, None)


def cpu_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def find_bug(program: str, name: str, first_seed: int, jobs: int) -> bool:
    """A failure counts only if the same seed passes without the bug."""
    began, seeds = cpu_seconds(), itertools.count(first_seed)
    found: list[Outcome] = []
    wanted = itertools.takewhile(lambda _: not found and cpu_seconds() < began + BUG_CPU_SECONDS, seeds)
    for outcome in run_seeds(["env", f"BUG_{name.upper()}=1", program], wanted, jobs):
        if not outcome.has_passed and not found and run_seed([program], outcome.seed, False).has_passed:
            found.append(outcome)
    result = f"seed {found[0].seed}: {found[0].violation():.150}" if found else "MISSED"
    print(f"{name:18} {cpu_seconds() - began:4.0f} s  {result}", flush=True)
    return bool(found)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev simulate nodes", description=__doc__)
    parser.add_argument("--program", default="build/release/simulate_nodes")
    parser.add_argument("--seed", type=int, default=int(time.time()), help="the first; by default a new one")
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--rounds", type=int, default=1, help="the number of seeds")
    length.add_argument("--minutes", type=float, help="run seeds for so long")
    length.add_argument("--log", action="store_true", help="print the logs of all nodes and clients")
    length.add_argument("--bugs", nargs="+", help=argparse.SUPPRESS)  # for ./dev simulate bugs
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--check", action="store_true", help="run some seeds twice, and demand the counters")
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    if options.log:
        return subprocess.run([options.program, str(options.seed), "--log"], check=False).returncode
    if options.bugs:
        found = sum(find_bug(options.program, name, options.seed, options.jobs) for name in options.bugs)
        print(f"{found} of {len(options.bugs)} bugs were found")
        return 0 if found == len(options.bugs) else 1
    seeds: Iterable[int] = range(options.seed, options.seed + options.rounds)
    if options.minutes:
        deadline = time.monotonic() + 60 * options.minutes
        seeds = itertools.takewhile(lambda _: time.monotonic() < deadline, itertools.count(options.seed))
    reached: Counter[str] = Counter()
    passed, failed, virtual_seconds = 0, 0, 0.0
    for outcome in run_seeds([options.program], seeds, options.jobs, options.check):
        virtual_seconds += outcome.virtual_seconds()
        for name, count in re.findall(r"^reached (\S+) (\d+)", outcome.output, re.MULTILINE):
            reached[name] += int(count)
        passed += outcome.has_passed
        if not outcome.has_passed:
            failed += 1
            print(f"{outcome.output if failed == 1 else ''}FAILED seed {outcome.seed}: {outcome.violation()}",
                  flush=True)
    print("Reached:", ", ".join(f"{name} {count}" for name, count in sorted(reached.items())))
    missed = [name for name in MECHANISMS if options.check and not reached[name]]
    if missed:
        print("Not reached:", ", ".join(missed))
    print(f"{passed} seeds from {options.seed} on passed, {failed} failed; "
          f"{virtual_seconds:.0f} virtual s in {cpu_seconds():.0f} s of CPU")
    return 1 if failed or missed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
