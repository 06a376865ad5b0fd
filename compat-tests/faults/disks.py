"""A small file system for one node, and the ways in which it fails. Needs a mount namespace."""
import contextlib
import os
import random
import shutil
import subprocess
import tempfile
from pathlib import Path

SIZE = "512m"


class Disk:
    """A tmpfs with the log directory `data`. The node must be down while data is removed or replaced."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.data = root / "data"
        root.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={SIZE}", "disk", root], check=True)

    def resize(self, size: str) -> None:
        subprocess.run(["mount", "-o", f"remount,size={size}", self.root], check=True)

    def fill(self) -> None:
        """Leaves no free block. Files can still grow to the end of their last block, as on any disk."""
        self.resize(str(shutil.disk_usage(self.root).used + (16 << 20)))
        with (self.root / "filler").open("ab", buffering=0) as filler, contextlib.suppress(OSError):
            while True:
                filler.write(bytes(1 << 20))

    def free(self) -> None:
        (self.root / "filler").unlink()
        self.resize(SIZE)

    def wipe(self) -> None:
        shutil.rmtree(self.data)

    def backup(self) -> Path:
        """Copies the data of a node that is down or paused."""
        copy = Path(tempfile.mkdtemp(prefix="backup-", dir=self.root.parent))
        shutil.copytree(self.data, copy, dirs_exist_ok=True)
        return copy

    def restore(self, backup: Path) -> None:
        self.wipe()
        shutil.copytree(backup, self.data)

    def lose_tails(self, dice: random.Random) -> None:
        """Cuts the newest segment of each partition, as a power loss can. The metadata log is synced."""
        for partition in sorted(self.data.iterdir()):
            segments = sorted(partition.glob("*.log"))
            if segments and partition.name != "__cluster_metadata-0":
                os.truncate(segments[-1], int(segments[-1].stat().st_size * dice.random()))

    def close(self) -> None:
        """Unmounts it, and keeps the data for a look after a failure."""
        if self.data.exists():
            shutil.copytree(self.data, self.root.parent / "last-data")
        subprocess.run(["umount", "--lazy", self.root], check=True)
