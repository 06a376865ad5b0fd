"""Follows the pages of docs/guide that use one terminal. reader.py follows the tutorial, which uses two.

As there, a block of `bash` is run, a block of `text` must be its output, and any other block is saved as the
file that its first line names. Comments in the lines before a block change that:

    <!-- given: COMMAND -->    runs a function of situations.sh first
    <!-- exit code: N -->      the block's only command must end with this code
    <!-- repeat -->            the block is repeated until it has its output
    <!-- run by: FILE -->      this file of compat-tests reads the block instead
    <!-- not run: REASON -->   no test runs the block
"""
import contextlib
import os
import re
import select
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from harness.broker import PROGRAM, ROOT
from manual.pages import is_whole_output

GUIDE = ROOT / "docs/guide"
BLOCK = re.compile(r"^(?P<notes>(?:<!-- [^\n]* -->\n)*)```(?P<kind>\w+)\n(?P<text>.*?)^```",
                   re.MULTILINE | re.DOTALL)
NOTES = {"given", "exit code", "repeat", "run by", "not run"}
SECONDS = 90  # for one block


@dataclass
class Block:
    kind: str
    text: str
    notes: dict[str, str]
    output: str = "..."


def blocks_of(text: str) -> list[Block]:
    blocks: list[Block] = []
    for found in BLOCK.finditer(text):
        notes = dict(re.findall(r"<!-- ([^:\n]+)(?:: (.+))? -->", found["notes"]))
        assert notes.keys() <= NOTES, notes
        if found["kind"] == "text":
            assert (blocks[-1].kind, blocks[-1].output) == ("bash", "..."), f"no command prints {found[0]}"
            blocks[-1].output = found["text"]
        else:
            blocks.append(Block(found["kind"], found["text"], notes))
    return blocks


class Terminal(contextlib.ExitStack):
    """A shell in `folder` with its own network, mounts and processes, which all end with it. Needs root."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder
        self.entered = 0
        (folder / "bin").mkdir()
        (folder / "bin/barnabas").symlink_to(PROGRAM.resolve())
        self.shell = self.enter_context(subprocess.Popen(
            ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child", "bash"],
            cwd=folder, env={"PATH": f"{folder}/bin:{os.environ['PATH']}"}, bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.callback(self.shell.kill)

    def follow(self, text: str) -> None:
        self.check(Block("bash", Path(__file__).with_name("situations.sh").read_text(), {}))
        for block in blocks_of(text):
            if block.notes.keys() & {"run by", "not run"}:
                continue
            if "given" in block.notes:
                self.check(Block("bash", block.notes["given"], {}))
            if block.kind == "bash":
                self.check(block)
            else:
                (self.folder / block.text.split()[1]).write_text(block.text)

    def check(self, block: Block) -> None:
        deadline = time.monotonic() + (SECONDS if "repeat" in block.notes else 0)
        while True:
            code, output = self.enter(block.text)
            if code == int(block.notes.get("exit code", 0)) and is_whole_output(block.output, output):
                return
            assert time.monotonic() < deadline, (
                f"{block.text}\nends with {code}, and the page shows\n{block.output}\nnot\n{output}")
            time.sleep(0.2)

    def enter(self, commands: str) -> tuple[int, str]:
        """Returns the exit code of the last command that has failed, or 0, and the output of all."""
        assert self.shell.stdin
        assert self.shell.stdout
        self.entered += 1
        output = self.folder / f"output-{self.entered}"
        self.shell.stdin.write(f"set -E; failed=0; trap 'failed=$?' ERR\n"
                               f"{{ {commands}\n}} </dev/null &>{output.name}; echo $failed\n".encode())
        ended = select.select([self.shell.stdout], [], [], SECONDS)[0]
        assert ended, f"{commands}\ndoes not end:\n{output.read_text()}"
        return int(self.shell.stdout.readline()), output.read_text()
