"""Installs each kit from its package into a copy of a project in users/, outside the checkout.

A project has tests as a user writes them, and a driver. The driver reads a call of the kit from each line, as
JSON, and prints a line with `result`, or with `error` and `is_timeout`.
"""
import contextlib
import functools
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import jvm
from harness.broker import PROGRAM, ROOT, run
from harness.waiting import wait
from testing.fixture import example

KITS = ("java", "python", "node", "go")
VERSION = "1.2.3"
NODE_TOOLS = ROOT / "build/kits-node/node_modules"
# The jar goes into a repository of its own, so that the user's does not keep it.
MAVEN = ["mvn", "-B", f"-Dmaven.repo.local={ROOT}/build/kits-maven",
         f"-Dmaven.repo.local.tail={Path.home()}/.m2/repository", f"-Dbarnabas.version={VERSION}"]
GO = shutil.which("go", path=f"{ROOT}/build/go/bin:{os.environ['PATH']}") or "go"


class Refusal(Exception):
    """The kit has thrown."""


class Timeout(Refusal):
    """The kit has thrown its error for a wait that has failed."""


class Driver:
    """Each attribute is a call of the kit, with the names of the driver's protocol."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def call(self, verb: str, /, **arguments: object) -> Any:
        assert self.process.stdin and self.process.stdout
        print(json.dumps({"verb": verb, **arguments}), file=self.process.stdin, flush=True)
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise (Timeout if answer["is_timeout"] else Refusal)(answer["error"])
        return answer.get("result")

    def __getattr__(self, verb: str) -> Any:
        return functools.partial(self.call, verb)


class Project:
    """`name` is a folder of users/. The brokers' data goes to the folder `temporary`."""

    def __init__(self, name: str, parent: Path) -> None:
        self.name, self.folder, self.temporary = name, parent / name, parent / f"{name}-temporary"
        shutil.copytree(Path(__file__).parent / "users" / name, self.folder)
        self.temporary.mkdir()
        (self.folder / "wrong.json").write_text('{"topics": {"orders": {"partitoins": 2}}}')
        (self.folder / "seed.json").write_text('{"topics": {"seeded": {"records": ["a"]}}}')
        self.environment = {name: value for name, value in os.environ.items() if "BARNABAS_" not in name}
        self.environment |= {"CLIENT": str(PROGRAM.resolve()), "PYTHONPATH": str(self.folder / "site"),
                             "NO_COLOR": "1", "CGO_ENABLED": "0",
                             "MAVEN_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
        if name in ("java", "spring"):  # Go keeps the user's cache, which has its compiled libraries.
            self.environment["XDG_CACHE_HOME"] = str(self.folder / "cache")
        self.driver_command: list[str] = []

    def add_example(self, path: str) -> None:
        """Writes the block of the manual whose first line has the name of this file."""
        (self.folder / path).write_text(example(Path(path).name, "docs/kits.md"))

    def attempt(self, *command: object, **environment: str) -> tuple[int, str]:
        """Returns the exit code and all output."""
        done = subprocess.run(list(map(str, command)), cwd=self.folder, env=self.environment | environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=600, check=False)
        return done.returncode, done.stdout

    def run(self, *command: object, **environment: str) -> str:
        code, output = self.attempt(*command, **environment)
        assert code == 0, output
        return output

    def run_tests(self, *command: object) -> tuple[int, str]:
        outcome = self.attempt(*command, TMPDIR=str(self.temporary))
        self.wait_until_nothing_is_left()
        return outcome

    def brokers(self) -> list[Path]:
        """The folders in /proc of the processes that the kit has started in this project."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink() == self.folder and (
                        b"--temporary" in (process / "cmdline").read_bytes()):
                    found.append(process)
        return found

    def wait_until_nothing_is_left(self) -> None:
        wait("the brokers and their data are gone",
             lambda: not self.brokers() and not list(self.temporary.glob("barnabas-*")), pause=0.02)

    @contextlib.contextmanager
    def driver(self, **environment: str) -> Iterator[Driver]:
        given = self.environment | {"TMPDIR": str(self.temporary)} | environment
        with subprocess.Popen(self.driver_command, cwd=self.folder, env=given, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as process:
            yield Driver(process)


def install(kit: str, parent: Path) -> Project:
    project = Project(kit, parent)
    installation = parent / f"barnabas-{VERSION}"
    (installation / "bin").mkdir(parents=True)
    run("strip", PROGRAM, "-o", installation / "bin/barnabas")
    script, *more = ["wheel.py"] if kit == "python" else ["pack_kits.py", kit]
    package = project.run(sys.executable, ROOT / "dev.d/packaging" / script, installation, parent,
                          *more).splitlines()[-1]
    if kit == "python":
        project.run(sys.executable, "-m", "pip", "install", "--no-index", "--target=site", package)
        project.driver_command = [sys.executable, "driver.py"]
    elif kit == "node":
        project.run("npm", "install", "--offline", "--no-audit", "--no-fund", package)
        for tool in ("vitest", "@types"):
            (project.folder / "node_modules" / tool).symlink_to(NODE_TOOLS / tool)
        project.driver_command = [shutil.which("node") or "node", "driver.mts"]
    elif kit == "go":
        shutil.unpack_archive(package, project.folder / "third_party")
        project.run(GO, "mod", "edit", "-replace=barnabas=./third_party/barnabas")
        project.run(GO, "get", "barnabas")
        project.run(GO, "build", "-o", "driver/", "./driver")
        project.driver_command = ["driver/driver"]
        project.environment["PATH"] = f"{installation}/bin:{os.environ['PATH']}"
    else:
        project.add_example("src/test/java/OrdersTest.java")
        project.run(*MAVEN, "install:install-file", f"-Dfile={package}")
        project.run(*MAVEN, "test-compile", "dependency:build-classpath", "-Dmdep.outputFile=classpath")
        classes = f"target/test-classes:{(project.folder / 'classpath').read_text()}"
        project.driver_command = [shutil.which("java") or "java", *jvm.JAVA[1:], "-cp", classes, "Driver"]
    return project
