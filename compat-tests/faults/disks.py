"""A small file system for one node, and the ways in which it fails. Needs a mount namespace."""
import contextlib
import ctypes
import fcntl
import os
import random
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

SIZE = "512m"
MAKE = {"ext4": "mkfs.ext4 -q -m 0 -b 4096 -J size=8 -E nodiscard,assume_storage_prezeroed=1",
        "xfs": "mkfs.xfs -q -K"}
SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587D, 2  # an ioctl of both file systems, and its flag
WRITE_AND_WAIT = 6  # flags of sync_file_range, which leaves the file system's journal alone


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

    def sync(self) -> None:
        """Makes the test's own changes durable."""
        subprocess.run(["sync", "--file-system", self.root], check=True)

    def close(self) -> None:
        """Unmounts it, and keeps the data for a look after a failure."""
        with contextlib.suppress(OSError):  # It may be empty, or have failed.
            shutil.copytree(self.data, self.root.parent / "last-data")
        subprocess.run(["umount", "--lazy", self.root], check=True)


class ImageDisk(Disk):
    """An image of ext4 or XFS, which is kept in memory. Needs loop devices, and so real root."""

    def __init__(self, root: Path, file_system: str) -> None:
        super().__init__(root)
        self.medium = root.with_name("medium")
        self.medium.mkdir()
        subprocess.run(["mount", "--move", root, self.medium], check=True)
        self.image = self.medium / "image"
        with self.image.open("wb") as image:
            image.truncate(400 << 20)  # XFS needs 300 MB.
        subprocess.run([*MAKE[file_system].split(), self.image], check=True)
        self.mount()

    @staticmethod
    def is_possible() -> bool:
        return os.access("/dev/loop-control", os.W_OK)

    def mount(self) -> None:
        subprocess.run(["mount", "-o", "loop", self.image, self.root], check=True)

    def fill(self) -> None:
        with (self.root / "filler").open("ab", buffering=0) as filler:
            for size in (64 << 20, 4 << 20, 256 << 10, 4096):
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, size)

    def free(self) -> None:
        (self.root / "filler").write_bytes(b"")  # A power cut may have removed it.

    def fail_write_back(self) -> None:
        """The device loses the unsynced records, as a thin volume without space does. Another program's sync
        then gets the error."""
        used = shutil.disk_usage(self.medium).used
        subprocess.run(["mount", "-o", f"remount,size={used}", self.medium], check=True)
        for segment in self.data.glob("*/*.log"):
            with segment.open("rb") as opened:
                whole = ctypes.c_long(0)
                ctypes.CDLL(None).sync_file_range(opened.fileno(), whole, whole, WRITE_AND_WAIT)
        subprocess.run(["mount", "-o", f"remount,size={SIZE}", self.medium], check=True)
        assert subprocess.run(["sync", "--file-system", self.root], check=False).returncode != 0

    def lose_power(self, dice: random.Random) -> None:
        """The node must be down. The kernel may write any file at any time, so some get synced first. Then
        the file system stops without writing its journal, and the next mount recovers it."""
        share = dice.choice((0, 0.2, 0.5))
        for file in sorted(self.data.rglob("*")):
            if file.is_file() and dice.random() < share:
                with file.open("rb") as opened:
                    os.fsync(opened)
        self.fail()
        subprocess.run(["umount", self.root], check=True)
        self.mount()

    def fail(self) -> None:
        """From now on, every access gets an I/O error."""
        directory = os.open(self.root, os.O_RDONLY)
        fcntl.ioctl(directory, SHUTDOWN, struct.pack("I", WITHOUT_LOG_FLUSH))
        os.close(directory)

    def close(self) -> None:
        super().close()
        subprocess.run(["umount", "--lazy", self.medium], check=True)
