"""The image's file system in a chroot. The calling thread needs a network and mounts of its own."""
import subprocess
from collections.abc import Mapping
from pathlib import Path

from gate import eventually


class Container:
    """A copy of `root`, which docker/rootfs.sh has made. It does not run yet."""

    def __init__(self, root: Path, folder: Path) -> None:
        self.root = folder / "root"
        self.output = folder / "container.log"
        self.process: subprocess.Popen[bytes] | None = None
        subprocess.run(["cp", "-a", root, self.root], check=True)

    def path(self, inside: str) -> Path:
        return self.root / inside.replace("/opt/bitnami/kafka/", "/opt/kafka/").lstrip("/")  # a link

    def put(self, inside: str, content: str | Path) -> None:
        path = self.path(inside)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.read_bytes() if isinstance(content, Path) else content.encode())

    def launch(self, variables: Mapping[str, object], *command: str) -> subprocess.Popen[bytes]:
        enter = 'mkdir -p proc dev && mount -t proc proc proc && mount --rbind /dev dev && exec chroot . "$@"'
        with self.output.open("w") as log:
            self.process = subprocess.Popen(
                ["unshare", "--mount", "sh", "-c", enter, "sh", "/usr/bin/env", "-i", "PATH=/usr/bin:/bin",
                 *(f"{name}={value}" for name, value in variables.items()), "barnabas", "container",
                 *command],
                cwd=self.root, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self.process

    def log(self) -> str:
        return self.output.read_text()

    def start(self, variables: Mapping[str, object], *command: str) -> None:
        process = self.launch(variables, *command)
        eventually(lambda: "Kafka Server started" in self.log() or process.poll() is not None)
        assert process.poll() is None, self.log()

    def refusal(self, variables: Mapping[str, object], *command: str) -> str:
        """The last line of a start that must fail."""
        assert self.launch(variables, *command).wait(10) == 1, self.log()
        return self.log().splitlines()[-1]

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait(30)
