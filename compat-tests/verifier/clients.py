"""The programs that produce the load of a round, and the judgment of their histories."""
import contextlib
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from harness import jvm
from harness.broker import ROOT
from harness.waiting import wait
from verifier.checker import Judge, Reader, Silence, Worker, parse_reader, parse_worker

PARTITIONS = 3
WORKLOAD = ROOT / "build/release/compat_workload"


class Clients:
    """The two programs that produce the load. Their logs are in `folder`."""

    def __init__(self, address: str, folder: Path, workload: Path | None = None) -> None:
        self.programs = [jvm.Program(jvm.command("Verifier", address), folder / "java.log"),
                         jvm.Program([str(workload or WORKLOAD), address], folder / "librdkafka.log")]
        self.java = self.programs[0]

    def tell_all(self, line: str) -> None:
        """Sends a command to both programs at the same time."""
        for program in self.programs:
            program.send(line)
        for program in self.programs:
            answer = program.output.readline().rstrip("\n")
            assert answer == "done", f"{line}: {answer or 'the program has ended'}, see {program.log}"

    def begin(self, folder: Path, number: int, seed: int) -> None:
        """Starts the workers of a round, which write their histories to `folder`."""
        for topic in (f"append-{number}", f"bank-{number}"):
            self.java.tell(f"create {topic} {PARTITIONS}")
        self.tell_all(f"start {folder} {number} {seed}")

    def end(self, folder: Path, number: int, silence: Silence,
            after_reading: Callable[[], None] = lambda: None) -> tuple[list[str], str]:
        """Stops them, reads the topics, and returns the result of judge()."""
        self.tell_all("stop")
        for topic in (f"append-{number}", f"bank-{number}"):
            self.java.tell(f"read {folder} {topic}")
        after_reading()
        return judge(folder, number, silence)


def read_history[History: (Worker, Reader)](path: Path, parse: Callable[[str, list[str]], History],
                                            name: str | None = None) -> History:
    return parse(name or path.name.removesuffix(".history"), path.read_text().splitlines())


def judge(folder: Path, number: int, silence: Silence) -> tuple[list[str], str]:
    """Returns the anomalies of a round, and how much was checked."""
    anomalies: list[str] = []
    records = 0
    ends: Counter[str] = Counter()
    for topic in (f"append-{number}", f"bank-{number}"):
        kind = {"append": "ti", "bank": "b"}[topic.split("-")[0]]
        workers = [read_history(path, parse_worker) for path in sorted(folder.glob("[jor]*.history"))
                   if path.name[1] in kind]
        live = [read_history(path, parse_reader) for path in sorted(folder.glob(f"*live-*-{topic}.history"))]
        committed, everything = (read_history(folder / f"final-{level}-{topic}.history", parse_reader)
                                 for level in ("read_committed", "read_uncommitted"))
        anomalies += Judge(topic, workers, committed, everything, live).judge()
        records += len(everything.records)
        for worker in workers:
            ends.update(worker.ends.values())
        anomalies += silence.note(topic, workers)
    if not ends["commit"]:
        anomalies.append("no client reached a commit")
    counts = f"{records} records, {ends['commit']} commits, {ends['abort']} aborts, {ends['unknown']} unknown"
    return anomalies, counts


def wait_for_commit(folder: Path) -> None:
    """One network partition or one restart of Apache Kafka can last the whole round. So the faults begin
    after a Java worker's first commit; judge() reports if none comes."""
    with contextlib.suppress(AssertionError):
        wait("a commit", lambda: any("\ncommit " in one.read_text() for one in folder.glob("j[tb]*.history")),
             20)
