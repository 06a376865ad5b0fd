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
BUG_CPU_SECONDS = 600  # A search ends when it has found no bug for so long.
LONE_BUGS = ("overtaking_batch", "uncommitted_state")  # These change the schedule of most seeds.
REPEATED = 10  # Each seed that this divides runs twice.
# A run with --check fails unless it has reached all of these.
MECHANISMS = ("truncations", "journal_replays", "repairs", "cleanings", "snapshot_downloads", "remote_reads",
              "added_voters", "move_to_disk", "restored_backups", "restored_points", "collected_points",
              "restored_deletions", "service_during_faults", "counted_pipelines", "expired_tombstones",
              "added_nodes", "removed_nodes", "removed_dead_nodes", "writes_after_expiry", "crowdings",
              "expired_transactional_ids", "fenced_zombies", "unclean_losses", "trapped_joins")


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
    if any(run.returncode == 124 for run in runs):
        return Outcome(seed, f"violated ends_in_time: no end after {MOST_SECONDS} s of the clock\n", False)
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


def having(program: str, bugs: list[str]) -> list[str]:
    return ["env", *(f"BUG_{name.upper()}=1" for name in bugs), program]


def blame(program: str, bugs: list[str], failure: Outcome) -> tuple[list[str], Outcome]:
    """Halves the bugs for as long as the seed still fails."""
    for part in (bugs[:len(bugs) // 2], bugs[len(bugs) // 2:]):
        if part != bugs and not (outcome := run_seed(having(program, part), failure.seed, False)).has_passed:
            return blame(program, part, outcome)
    return bugs, failure


def search(program: str, bugs: list[str], first_seed: int, jobs: int) -> list[str]:
    """Returns the missed bugs. A bug is found if a seed fails with it alone, and passes without any."""
    missed, seeds, spent, found_at = list(bugs), itertools.count(first_seed), 0.0, 0.0
    while missed and spent < found_at + BUG_CPU_SECONDS:
        began, active = cpu_seconds(), list(missed)
        outcomes = list(run_seeds(having(program, active), itertools.islice(seeds, 4 * jobs), jobs))
        spent += cpu_seconds() - began
        for blamed, failure in [blame(program, active, one) for one in outcomes if not one.has_passed]:
            name = "(several bugs)" if len(blamed) > 1 else "".join(blamed) or "(without a bug)"
            print(f"{name:18} {spent:4.0f} s  seed {failure.seed}: {failure.violation():.200}", flush=True)
            missed = [other for other in missed if other != name]
        found_at = spent if missed != active else found_at
    return missed


def find_bugs(program: str, bugs: list[str], first_seed: int, jobs: int) -> list[str]:
    """Most bugs leave a schedule alone until they strike, so they can share one search."""
    groups = [[name for name in bugs if name not in LONE_BUGS],
              *([name] for name in bugs if name in LONE_BUGS)]
    return [name for group in groups for name in search(program, group, first_seed, jobs)]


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
        hidden = find_bugs(options.program, options.bugs, options.seed, options.jobs)
        print(f"{len(hidden)} of {len(options.bugs)} bugs were missed", *hidden)
        return 1 if hidden else 0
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
