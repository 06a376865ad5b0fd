"""The files of a log directory, and the ways in which a file is damaged."""
import random
from collections.abc import Sequence
from pathlib import Path

INVENTORY = "barnabas.inventory.deleted"
METADATA = "__cluster_metadata-0"
DAMAGES = ("flipped_bit", "cut", "zeros_at_end", "zeros_in_middle", "old_copy", "deleted")
# A kind of file is a pattern. It names the last file that matches, or with "closed:" an earlier one.
PARTITION_FILES = ("closed:*.log", "*.log", "closed:*.index", "*.index", "closed:*.timeindex", "*.timeindex",
                   "closed:*.txnindex", "*.txnindex", "*.snapshot", "leader-epoch-checkpoint",
                   "partition.metadata", INVENTORY)
NODE_FILES = ("meta.properties", "recovery-point-offset-checkpoint", "replication-offset-checkpoint",
              "log-start-offset-checkpoint", "cleaner-offset-checkpoint", ".kafka_cleanshutdown",
              *(f"{METADATA}/{name}" for name in ("*.log", "*.index", "*.timeindex", "*.checkpoint",
                                                  "quorum-state", "leader-epoch-checkpoint",
                                                  "partition.metadata", INVENTORY)))
# With these settings, the background check reads everything about once a second.
FAST_CHECK = {"barnabas.log.check.bytes.per.second": 1 << 30, "barnabas.log.check.interval.ms": 1000}


def choose(directory: Path, kind: str, dice: random.Random) -> Path | None:
    """Returns a file of this kind that is not empty, if there is one."""
    files = [file for file in sorted(directory.glob(kind.removeprefix("closed:"))) if file.stat().st_size]
    if not files:
        return None
    return dice.choice(files[:-1] or files) if kind.startswith("closed:") else files[-1]


def flip(file: Path, position: int, bit: int = 0) -> None:
    """Changes the file in place, so that a running node sees the change."""
    with file.open("r+b") as opened:
        opened.seek(position)
        byte = opened.read(1)[0]
        opened.seek(position)
        opened.write(bytes([byte ^ 1 << bit]))


def older_content(file: Path, copies: Sequence[Path]) -> bytes:
    """Returns what the file was in the first copy in which it differs. If there is none, a numbered file gets
    the content of its predecessor, and another file stays as it is."""
    content = file.read_bytes()
    earlier = [one for one in sorted(file.parent.glob(f"0*{file.suffix}"), reverse=True)
               if file.name.startswith("0") and one.name < file.name]
    versions = (one.read_bytes() for one in [*copies, *earlier] if one.exists())
    return next((version for version in versions if version != content), content)


def damage(file: Path, how: str, dice: random.Random, copies: Sequence[Path] = ()) -> str:
    """Damages a file of a node that is down, and describes what it did. `copies` are the paths of the file in
    backups."""
    content = file.read_bytes()
    size = len(content)
    position = dice.randrange(size)
    if how == "flipped_bit":
        # A text in which a digit has changed still looks right, which is the harder case.
        digits = [] if b"\0" in content else [at for at, byte in enumerate(content) if byte in b"0123456789"]
        position, bit = (dice.choice(digits), dice.randrange(3)) if digits else (position, dice.randrange(8))
        flip(file, position, bit)
        return f"{file.name}: bit {bit} of byte {position} of {size} is flipped"
    if how == "deleted":
        file.unlink()
        return f"{file.name}: deleted"
    if how == "old_copy":
        file.write_bytes(older_content(file, copies))
        return f"{file.name}: an old copy of {file.stat().st_size} bytes replaces {size}"
    end = size if how != "zeros_in_middle" else position + (size - position + 2) // 3
    file.write_bytes(content[:position] + (b"" if how == "cut" else bytes(end - position)) + content[end:])
    return f"{file.name}: {how} from byte {position} to {end} of {size}"
