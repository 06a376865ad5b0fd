"""Keeps a virtual machine's memory in use between runs.

The first access to memory that the host has taken back, or has not provided yet, costs about ten times more
(1.8 against 0.2 s/GB for a plain write), for any program. The memory of a machine that has been up for a
while is full of page cache instead, and new pages come from there.
"""
import os
import time
from io import FileIO
from pathlib import Path

MB = 1_000_000
LEFT_FREE = 400 * MB
DELETION_SECONDS = 40  # Apache Kafka removes no directories in its first 30 s


def free_bytes() -> int:
    for line in Path("/proc/meminfo").read_text().splitlines():
        if line.startswith("MemFree:"):
            return int(line.split()[1]) * 1024
    return 0


class PageCache:
    """Fills free memory with clean page cache: reads the holes of a sparse file, which needs no disk
    space."""

    def __init__(self, folder: Path) -> None:
        self.path = Path(folder) / "page-cache"
        self.file: FileIO | None = None
        self.size = 0

    def wait_for_deletions(self) -> None:
        """Waits until the brokers have removed deleted topics. Otherwise the next run would pay for that,
        and the memory would become free after fill()."""
        deadline = time.monotonic() + DELETION_SECONDS
        while time.monotonic() < deadline and any(
                name.endswith("-delete") for _, folders, _ in os.walk(self.path.parent) for name in folders):
            time.sleep(0.1)

    def fill(self) -> None:
        self.wait_for_deletions()
        if self.file is None:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            self.file = self.path.open("w+b", buffering=0)
        end = self.size + max(0, free_bytes() - LEFT_FREE) // MB * MB
        os.truncate(self.file.fileno(), end)
        for position in range(self.size, end, MB):
            os.pread(self.file.fileno(), MB, position)
        self.size = end

    def drop(self) -> None:
        if self.file is not None:
            self.file.close()
            self.path.unlink()
            self.file = None
            self.size = 0
