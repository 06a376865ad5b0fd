"""Asks Java and Kafka's client library; src/AccessOracle.java has the questions."""
import base64
from collections.abc import Mapping
from pathlib import Path

from harness import jvm


class Oracle:
    def __init__(self, log: Path, properties: Mapping[str, str]) -> None:
        given = [f"{name}={value}" for name, value in properties.items()]
        self.program = jvm.Program(jvm.command("AccessOracle", properties=given), log)

    def ask(self, question: str, *texts: str) -> list[str] | None:
        """None if Java refuses the input."""
        self.program.send(" ".join([question, *(base64.b64encode(text.encode()).decode() for text in texts)]))
        verdict, *answers = next(self.program.lines()).split(" ")
        return [base64.b64decode(one).decode() for one in answers] if verdict == "ok" else None
