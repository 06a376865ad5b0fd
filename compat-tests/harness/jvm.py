"""Java programs with Kafka's own client: fetches the jars, compiles the sources and runs a program."""
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import IO, Self

from harness.broker import ROOT

HERE = ROOT / "compat-tests"
HOME = ROOT / "build/java"
# The last clients before KIP-890: every client up to 3.9 uses the old transaction protocol.
OLD_CLIENTS = "3.9.1"
PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1"
JAVA = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto"]


def maven(*arguments: str, pom: str = "java/pom.xml") -> None:
    done = subprocess.run(["mvn", "-q", "-B", "-f", HERE / pom, *arguments],
                          stdin=subprocess.DEVNULL, check=False, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"mvn failed:\n{done.stdout[-3000:]}{done.stderr[-3000:]}")


def install() -> None:
    """Copies the jars to build/java/libs and the old client's to build/java/old, unless they are there."""
    pom = (HERE / "java/pom.xml").read_text()
    version = re.findall(r"kafka-streams</artifactId>\s*<version>([^<]+)", pom)[0]
    if not (HOME / f"libs/kafka-streams-{version}.jar").exists():
        shutil.rmtree(HOME / "libs", ignore_errors=True)  # of another version
        maven(f"{PLUGIN}:copy-dependencies", f"-DoutputDirectory={HOME}/libs")
    if not (HOME / f"old/kafka-clients-{OLD_CLIENTS}.jar").exists():
        maven(f"{PLUGIN}:copy", f"-Dartifact=org.apache.kafka:kafka-clients:{OLD_CLIENTS}",
              f"-DoutputDirectory={HOME}/old")


def compile_sources() -> None:
    """Compiles every source of compat-tests to build/java/classes if one is newer than the classes."""
    sources = sorted(HERE.glob("*/src/**/*.java"))
    classes, stamp = HOME / "classes", HOME / "classes.stamp"
    if stamp.exists() and all(source.stat().st_mtime < stamp.stat().st_mtime for source in sources):
        return
    new = HOME / "classes.new"  # programs of other parts may be running
    shutil.rmtree(new, ignore_errors=True)
    words: list[str | Path] = ["javac", "--release=25", "-Xlint:all,-processing,-try,-varargs", "-Werror",
                               "-d", new, "-cp", f"{HOME}/libs/*"]
    done = subprocess.run([*words, *sources], stdin=subprocess.DEVNULL, check=False, capture_output=True,
                          text=True)
    if done.returncode:
        sys.exit(done.stdout + done.stderr)
    shutil.rmtree(classes, ignore_errors=True)
    new.rename(classes)
    stamp.touch()


def prepare() -> None:
    install()
    compile_sources()


def command(main: str, *arguments: object, old: bool = False, properties: Iterable[str] = ()) -> list[str]:
    """Returns the command for a main class; `old` puts the old protocol's client first in the class path."""
    jars = f"{HOME}/libs/*"
    if old:
        jars = f"{HOME}/old/kafka-clients-{OLD_CLIENTS}.jar:{jars}"
    log = "-Dorg.slf4j.simpleLogger"
    return [*JAVA, *(f"-D{one}" for one in properties), f"{log}.defaultLogLevel=warn",
            f"{log}.showDateTime=true",
            f"{log}.dateTimeFormat=HH:mm:ss.SSS", f"{log}.log.org.apache.kafka.clients.NetworkClient=error",
            "-cp", f"{HOME}/classes:{jars}", main, *map(str, arguments)]


class Program:
    """A Java program that is controlled line by line; its errors go to `log`. Leaving `with` stops it."""

    def __init__(self, words: list[str], log: Path) -> None:
        self.log = log
        with log.open("a") as errors:
            self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            stderr=errors, text=True, bufsize=1)

    @property
    def input(self) -> IO[str]:
        assert self.process.stdin is not None
        return self.process.stdin

    @property
    def output(self) -> IO[str]:
        assert self.process.stdout is not None
        return self.process.stdout

    def send(self, line: str) -> None:
        self.input.write(line + "\n")
        self.input.flush()

    def tell(self, line: str) -> None:
        """Sends a command, which the program must answer with `done`."""
        self.send(line)
        answer = self.output.readline().rstrip("\n")
        assert answer == "done", f"{line}: {answer or 'the program has ended'}, see {self.log}"

    def lines(self) -> Iterator[str]:
        for line in self.output:
            yield line.rstrip("\n")

    def stop(self) -> int:
        """Closes its input and waits; kills it if that takes too long. Returns the exit code."""
        try:
            self.input.close()
            return self.process.wait(timeout=20)
        except (subprocess.TimeoutExpired, BrokenPipeError):
            self.process.kill()
            return self.process.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
