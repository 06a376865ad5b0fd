#!/usr/bin/env python3
"""Packs the kits for Java, Node and Go. wheel.py packs the one for Python.

    pack_kits.py INSTALLATION OUT KIT...

INSTALLATION is the unpacked archive: a folder barnabas-VERSION with bin/barnabas. KIT is java, node or go.
Prints the path of each package.
"""
import hashlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

KITS = Path(__file__).resolve().parents[2] / "kits"
# The names that Debian, Java and Node have for a processor, by e_machine of an ELF file.
MACHINES = {62: ("amd64", "amd64", "x64"), 183: ("arm64", "aarch64", "arm64")}


def carry(installation: Path, target: Path) -> list[Path]:
    """Copies the libraries, their notices and the program. Returns their paths below the target."""
    patterns = ("lib/barnabas/*", "share/doc/*/copyright", "bin/barnabas")
    names = [path.relative_to(installation) for one in patterns for path in sorted(installation.glob(one))]
    for name in names:
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(installation / name, target / name)
    return names


def set_version(path: Path, version: str) -> None:
    path.write_text(path.read_text().replace("0.0.0", version, 1))


def pack(kit: str, installation: Path, stage: Path, out: Path) -> Path:
    version = installation.name.removeprefix("barnabas-")
    with (installation / "bin/barnabas").open("rb") as program:
        debian, java, node = MACHINES[int.from_bytes(program.read(20)[18:], "little")]
    sources = stage / "barnabas"
    shutil.copytree(KITS / kit, sources,
                    ignore=shutil.ignore_patterns("target", "node_modules", "biome.json", "tsconfig.json"))
    if kit == "go":  # A module has only sources, so this kit finds the program.
        return Path(shutil.make_archive(str(out / f"barnabas-{version}-go"), "zip", stage))
    if kit == "node":
        set_version(sources / "package.json", version)
        carry(installation, sources / f"linux-{node}")
        package = out / f"barnabas-{version}-{debian}.npm.tgz"
        with tarfile.open(package, "w:gz", compresslevel=6) as archive:
            archive.add(sources, "package")
        return package
    set_version(sources / "pom.xml", version)
    carried = sources / f"src/main/resources/barnabas/linux-{java}"
    names = carry(installation, carried)
    digest = hashlib.sha256(b"".join((carried / name).read_bytes() for name in names)).hexdigest()
    (carried / "index").write_text("".join(f"{line}\n" for line in (f"{version}-{digest[:16]}", *names)))
    subprocess.run(["mvn", "-q", "-B", "-f", sources, "package"], stdin=subprocess.DEVNULL, stdout=sys.stderr,
                   check=True)
    package = out / f"barnabas-{version}-{debian}.jar"
    shutil.copy(sources / f"target/barnabas-{version}.jar", package)
    return package


if __name__ == "__main__":
    if len(sys.argv) < 4 or not set(sys.argv[3:]) <= {"java", "node", "go"}:
        sys.exit(__doc__)
    for wanted in sys.argv[3:]:
        with tempfile.TemporaryDirectory() as folder:
            print(pack(wanted, Path(sys.argv[1]), Path(folder), Path(sys.argv[2])))
