"""Runs Kafka's command-line tools and reports unexpected output."""
import os
import re
import subprocess
import uuid
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from harness.broker import Kafka

# A tool takes a second to start; after a minute there will be no answer.
LIMIT_SECONDS = 60


class Tools:
    """The tools in `home`/bin, for the broker at `address`. `login` is a file of client settings."""

    def __init__(self, home: Path, address: str, scratch: Path, login: Path | None = None) -> None:
        self.home = Path(home)
        self.connection = ["--bootstrap-server", address, *(["--command-config", login] if login else [])]
        self.scratch = Path(scratch)
        self.scratch.mkdir(parents=True, exist_ok=True)

    def run(self, tool: str, *arguments: object, stdin: str = "", fails: bool = False) -> str:
        """Runs kafka-`tool`.sh; returns its standard output and errors. With `fails`, expects a non-zero exit
        code."""
        words = list(map(str, arguments))
        call = f"{tool} {' '.join(words)[:300]}"
        try:
            done = subprocess.run([self.home / f"bin/kafka-{tool}.sh", *words], input=stdin, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=LIMIT_SECONDS,
                                  check=False)
        except subprocess.TimeoutExpired as late:
            raise AssertionError(f"{call}: no end within {LIMIT_SECONDS} s\n{late.output!r}") from None
        assert bool(done.returncode) == fails, f"{call}: exit code {done.returncode}\n{done.stdout}"
        return done.stdout

    def call(self, tool: str, *arguments: object, **options: Any) -> str:
        """Like run(), with the address and the login as the first arguments."""
        return self.run(tool, *self.connection, *arguments, **options)

    def file(self, name: str, text: str) -> Path:
        path = self.scratch / f"{uuid.uuid4().hex[:8]}-{name}"
        path.write_text(text)
        return path

    def topic(self, partitions: int = 1, **configs: object) -> str:
        """Creates a topic and returns its name."""
        name = "tools-" + uuid.uuid4().hex[:10]
        settings = [part for key, value in configs.items()
                    for part in ("--config", f"{key.replace('_', '.')}={value}")]
        expect(self.call("topics", "--create", "--topic", name, "--partitions", partitions, *settings),
               f"Created topic {name}.")
        return name

    def produce(self, topic: str, lines: Iterable[str], *arguments: object) -> None:
        self.call("console-producer", "--topic", topic, *arguments,
                  stdin="".join(line + "\n" for line in lines))

    def consume(self, topic: str, count: int, *arguments: object) -> list[str]:
        """Returns the lines that the console consumer prints for `count` records, sorted."""
        text = self.call("console-consumer", "--topic", topic, "--max-messages", count, "--timeout-ms", 30000,
                         *arguments)
        expect(text, f"Processed a total of {count} messages")
        return sorted(line for line in text.splitlines()
                      if line
                      and not line.startswith(("Processed a total", "The consumer rebalance protocol")))


def archive_classes(address: str, login: Path) -> None:
    """Creates the class data archive that halves the start-up time of all later tools."""
    archive, new = Kafka.home / "tools.jsa", Kafka.home / f"tools-{os.getpid()}.jsa"
    if not archive.exists():
        subprocess.run([Kafka.home / "bin/kafka-topics.sh", "--bootstrap-server", address, "--list",
                        "--command-config", login], capture_output=True, check=True,
                       env={**os.environ, "KAFKA_OPTS": f"-XX:ArchiveClassesAtExit={new}"})
        new.replace(archive)


def found_in(text: str, pattern: str) -> re.Match[str]:
    """Returns the first match of the regular expression; ^ and $ match at each line."""
    found = re.search(pattern, text, re.MULTILINE)
    assert found, f"expected {pattern!r} in:\n{text}"
    return found


def expect(text: str, *patterns: str) -> None:
    """Checks that the text contains each pattern: a regular expression after `~`, otherwise literal text."""
    for pattern in patterns:
        found_in(text, pattern[1:] if pattern.startswith("~") else re.escape(pattern))


def expect_not(text: str, *patterns: str) -> None:
    for pattern in patterns:
        assert not re.search(pattern, text, re.MULTILINE | re.IGNORECASE), f"found {pattern!r} in:\n{text}"
