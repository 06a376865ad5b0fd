#!/usr/bin/env python3
"""Runs rounds of transactions under faults and checks each against what readers see afterwards.

    verify.py [--rounds N] [--seed S] [--peer] [--seconds 5] [--faults NAME,...] [--keep-going]
              [--variant plain|rolling|group-flush] [--set KEY=VALUE]... [--nodes 3]

A round has new topics. Java and librdkafka producers append records (in transactions, and idempotent ones
without) and move money between accounts, and readers follow. Meanwhile the broker is killed or paused, or a
proxy in front of it delays replies, drops them or closes connections, in an order that depends on the round's
seed. With --nodes, the topics are replicated over several brokers, and each fault concerns one of them. The
fault `partition` cuts the network between three nodes; it needs root and runs only if --faults names it. Then
every worker ends its transactions, the topics are read completely, and checker.py checks the round. A failed
round leaves its folder with the histories, the data directory and the logs below --out. The last line is `N
passed, N failed, N skipped`, counted in rounds.
"""
import argparse
import os
import random
import shutil
import sys
import time
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TypeVar

sys.path[:0] = [str(Path(__file__).resolve().parent.parent / folder) for folder in (".", "cluster")]
import jvm
from checker import Judge, Reader, Silence, Worker, parse_reader, parse_worker
from network_nodes import disturb, nodes_in
from nodes import new_nodes, start_all

from broker import ROOT, Broker, Settings, broker_kind, free_ports
from network import Network, go_inside
from proxy import Proxy

History = TypeVar("History", Worker, Reader)
# A directory is used for this many rounds: enough for many restarts, and few enough to examine after a
# failure.
ROUNDS_A_DIRECTORY = 5
PARTITIONS = 3
WORKLOAD = ROOT / "build/release/compat_workload"
SETTINGS = {
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200,
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.num.partitions": 4,
}
# With these, a node that is cut off or frozen for a part of a round loses its partitions to the others.
IMPATIENT = {"broker.session.timeout.ms": 1500, "broker.heartbeat.interval.ms": 250,
             "replica.lag.time.max.ms": 2000}
LONGEST_PARTITION = 4.0  # seconds
FIRST_COMMIT_SECONDS = 20
# Additional settings of a directory's broker; the seed of its first round selects a variant.
VARIANTS: dict[str, Settings] = {
    "plain": {},
    # Rolls segments constantly and cleans the coordinators' topics without pause.
    "rolling": {"log.roll.ms": 700, "log.cleaner.backoff.ms": 100, "log.cleaner.min.cleanable.ratio": 0.01,
                "log.index.interval.bytes": 256},
    "group-flush": {"barnabas.flush": "group"},  # Apache Kafka ignores the unknown key
}


class Clients:
    """The two programs that produce the load. Their logs are in `folder`."""

    def __init__(self, address: str, folder: Path, workload: Path) -> None:
        self.programs = [jvm.Program(jvm.command("Verifier", address), folder / "java.log"),
                         jvm.Program([str(workload), address], folder / "librdkafka.log")]
        self.java = self.programs[0]

    def tell(self, program: jvm.Program, line: str) -> None:
        """Sends a command to a program and waits for its answer; raises if it failed."""
        program.send(line)
        self.answer(program, line)

    def answer(self, program: jvm.Program, line: str) -> None:
        answer = program.output.readline().rstrip("\n")
        if answer != "done":
            raise RuntimeError(f"{line}: {answer or 'the program has ended'}, see {program.log}")

    def tell_all(self, line: str) -> None:
        """Sends a command to both programs at the same time."""
        for program in self.programs:
            program.send(line)
        for program in self.programs:
            self.answer(program, line)

    def begin(self, folder: Path, number: int, seed: int) -> None:
        """Starts the workers of a round, which write their histories to `folder`."""
        for topic in (f"append-{number}", f"bank-{number}"):
            self.tell(self.java, f"create {topic} {PARTITIONS}")
        self.tell_all(f"start {folder} {number} {seed}")

    def end(self, folder: Path, number: int, silence: Silence) -> tuple[list[str], str]:
        """Stops them, reads the topics, and returns the result of judge()."""
        self.tell_all("stop")
        for topic in (f"append-{number}", f"bank-{number}"):
            self.tell(self.java, f"read {folder} {topic}")
        return judge(folder, number, silence)


class Stage(Clients):
    """Brokers, each behind a proxy, with the two programs that produce the load."""

    def __init__(self, folder: Path, seed: int, network: Network | None, args: argparse.Namespace) -> None:
        self.folder = folder
        self.network = network
        self.variant = args.variant or random.Random(seed).choice(sorted(VARIANTS))
        shutil.rmtree(folder, ignore_errors=True)
        given = dict(pair.split("=", 1) for pair in args.settings)
        settings = {**SETTINGS, **(IMPATIENT if network else {}), **VARIANTS[self.variant], **given}
        self.brokers: Sequence[Broker] = (
            nodes_in(network, folder / "broker", settings) if network
            else new_nodes([broker_kind(args.peer)] * args.nodes, folder / "broker", settings))
        self.proxies = [self.proxy_of(broker) for broker in self.brokers]
        start_all(self.brokers)
        address = ",".join(f"127.0.0.1:{proxy.port}" for proxy in self.proxies)
        super().__init__(address, folder, args.workload)

    @staticmethod
    def proxy_of(broker: Broker) -> Proxy:
        """Gives the broker a listener that clients reach through a proxy."""
        proxied, outside = free_ports(2)
        host = broker.address.partition(":")[0]
        broker.change({"listeners": f"{broker.settings['listeners']},PROXIED://{host}:{proxied}",
                       "advertised.listeners": f"PLAINTEXT://{broker.address},PROXIED://127.0.0.1:{outside}",
                       "listener.security.protocol.map":
                           "PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT"})
        return Proxy(outside, host, proxied)

    def must_run(self) -> None:
        for broker in self.brokers:
            if not broker.runs():
                code = broker.process.returncode
                raise RuntimeError(f"{broker.folder} has ended by itself, exit code {code}")

    def close(self) -> str | None:
        """Returns what was wrong with the broker's exit, or None."""
        for program in self.programs:
            program.stop()
        codes = [broker.stop() for broker in reversed(self.brokers)]
        for proxy in self.proxies:
            proxy.close()
        return None if set(codes) <= {0, 143} else f"the brokers ended with exit codes {codes}"


class Faults:
    """Applies one fault after the other to a broker or its connections for the length of a round."""

    KINDS = ("kill", "stop_and_continue", "delay", "swallow", "drop")

    def __init__(self, stage: Stage, dice: random.Random, kinds: Sequence[str]) -> None:
        self.stage = stage
        self.dice = dice
        # Kills find the most errors, so they are twice as likely.
        self.choices = [*kinds, *(kind for kind in kinds if kind == "kill")]
        self.done: list[str] = []

    def kill(self) -> None:
        self.stage.must_run()
        broker = self.dice.choice(self.stage.brokers)
        broker.kill()
        time.sleep(self.dice.uniform(0, 0.6))
        broker.start()

    def stop_and_continue(self) -> None:
        broker = self.dice.choice(self.stage.brokers)
        broker.pause()
        time.sleep(self.dice.uniform(0.1, 3))
        broker.resume()

    def partition(self) -> None:
        assert self.stage.network
        disturb(self.stage.network, self.dice, LONGEST_PARTITION)

    def delay(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        proxy.reply_delay_seconds = self.dice.uniform(0.01, 0.4)
        time.sleep(self.dice.uniform(0.3, 1.5))
        proxy.heal()

    def swallow(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        proxy.swallows_replies = True
        time.sleep(self.dice.uniform(0.02, 1))
        proxy.heal()

    def drop(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        for _ in range(self.dice.randint(1, 5)):
            proxy.drop()
            time.sleep(self.dice.uniform(0.02, 0.2))

    def run(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            time.sleep(min(left, self.dice.uniform(0.1, 1.2)))
            fault = self.dice.choice(self.choices)
            self.done.append(fault)
            getattr(self, fault)()


def read_history(path: Path, parse: Callable[[str, list[str]], History], name: str | None = None) -> History:
    return parse(name or path.name.removesuffix(".history"), path.read_text().splitlines())


def judge(folder: Path, number: int, silence: Silence) -> tuple[list[str], str]:
    """Returns the anomalies of a round, and how much was checked."""
    anomalies: list[str] = []
    records = 0
    ends: Counter[str] = Counter()
    for topic in (f"append-{number}", f"bank-{number}"):
        kind = {"append": "ti", "bank": "b"}[topic.split("-")[0]]
        workers = [read_history(path, parse_worker) for path in sorted(folder.glob("[jr]*.history"))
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
        anomalies.append("nobody came to a commit")
    counts = f"{records} records, {ends['commit']} commits, {ends['abort']} aborts, {ends['unknown']} unknown"
    return anomalies, counts


def wait_for_commit(folder: Path) -> None:
    """One network partition can last the whole round, and TCP needs some seconds to recover from that of the
    round before. So the faults begin after a Java worker's first commit; judge() reports if none comes."""
    deadline = time.monotonic() + FIRST_COMMIT_SECONDS
    while time.monotonic() < deadline and not any(
            "\ncommit " in path.read_text() for path in folder.glob("j[tb]*.history")):
        time.sleep(0.1)


def run_round(stage: Stage, number: int, seed: int, silence: Silence,
              args: argparse.Namespace) -> tuple[list[str], str]:
    """Returns (anomalies, text about the round)."""
    folder = stage.folder / f"round-{number}"
    folder.mkdir()
    dice = random.Random(seed)
    faults = Faults(stage, dice, args.faults)
    try:
        stage.begin(folder, number, seed)
        if stage.network:
            wait_for_commit(folder)
        faults.run(args.seconds)
        anomalies, counts = stage.end(folder, number, silence)
        stage.must_run()
    except RuntimeError as failure:
        anomalies, counts = [str(failure)], "not judged"
    return anomalies, f"{stage.variant}, {counts}; {' '.join(faults.done)}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seed", type=int, help="of the first round; the next ones count up")
    parser.add_argument("--peer", action="store_true", help="Apache Kafka in place of ours")
    parser.add_argument("--seconds", type=float, default=5, help="of faults in a round")
    parser.add_argument("--faults", type=lambda text: text.split(","), default=Faults.KINDS,
                        help="some of " + ",".join(Faults.KINDS) + ",partition")
    parser.add_argument("--variant", choices=VARIANTS, help="of the broker's settings; else the seed chooses")
    parser.add_argument("--set", dest="settings", action="append", default=[], metavar="KEY=VALUE",
                        help="of the broker")
    parser.add_argument("--nodes", type=int, default=1, help="number of brokers")
    parser.add_argument("--keep-going", action="store_true", help="do not end with the first failing round")
    parser.add_argument("--workload", type=Path, default=WORKLOAD)
    parser.add_argument("--out", type=Path, default=ROOT / "build/compat/verifier")
    args = parser.parse_args()
    if unknown := set(args.faults) - {*Faults.KINDS, "partition"}:
        parser.error(f"there is no fault {', '.join(sorted(unknown))}")
    args.out = args.out.resolve()
    shutil.rmtree(args.out, ignore_errors=True)
    jvm.prepare()  # may download, which the private network cannot
    network = None
    if "partition" in args.faults:
        if args.nodes != 3 or args.peer:
            parser.error("the fault partition needs --nodes 3, and does not work with --peer")
        if not go_inside():
            parser.error("the fault partition needs network namespaces, which this machine cannot make")
        network = Network(args.nodes)
    seed = args.seed if args.seed is not None else int.from_bytes(os.urandom(3), "big")
    stage, silence, passed, failed = None, Silence(), 0, 0
    for number in range(1, args.rounds + 1):
        if not stage:
            stage = Stage(args.out / f"from-{number}", seed + number - 1, network, args)
            used = 0
        begun = time.monotonic()
        anomalies, text = run_round(stage, number, seed + number - 1, silence, args)
        used += 1
        last = anomalies or used == ROUNDS_A_DIRECTORY or number == args.rounds
        if last and (wrong := stage.close()):
            anomalies.append(wrong)
        print(f"round {number:3d} seed {seed + number - 1}: {'FAILED' if anomalies else 'passed'} "
              f"{time.monotonic() - begun:5.1f} s {text}", flush=True)
        for anomaly in anomalies[:20]:
            print(f"  {anomaly[:600]}", flush=True)
        passed, failed = passed + (not anomalies), failed + bool(anomalies)
        if anomalies:
            print(f"  kept: {stage.folder}", flush=True)
        elif last:
            shutil.rmtree(stage.folder)
        if last:
            stage = None
        if anomalies and not args.keep_going:
            break
    print(f"{passed} passed, {failed} failed, {args.rounds - passed - failed} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
