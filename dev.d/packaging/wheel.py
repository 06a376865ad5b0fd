#!/usr/bin/env python3
"""Makes the Python wheel, with the package in kits/python and the program.

    wheel.py INSTALLATION OUT

INSTALLATION is the unpacked archive: a folder barnabas-VERSION with bin/barnabas. Prints the wheel's path.
"""
import base64
import hashlib
import re
import sys
import tomllib
import zipfile
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2] / "kits/python"
MACHINES = {62: "x86_64", 183: "aarch64"}  # by e_machine of an ELF file
GLIBC_MINOR_MIN = 35  # older systems lack the libstdc++ of g++ 12
PROJECT = tomllib.loads((Path(__file__).resolve().parents[2] / "pyproject.toml").read_text())["project"]
ENTRY_POINTS = {"console_scripts": PROJECT["scripts"], **PROJECT["entry-points"]}


def platform_of(binaries: list[bytes]) -> str:
    minors = [int(minor) for binary in binaries for minor in re.findall(rb"GLIBC_2\.(\d+)", binary)]
    machine = MACHINES[int.from_bytes(binaries[0][18:20], "little")]
    return f"manylinux_2_{max([GLIBC_MINOR_MIN, *minors])}_{machine}"


def record_line(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def make_wheel(installation: Path, out: Path) -> Path:
    version = installation.name.removeprefix("barnabas-")
    binaries = {f"barnabas/{path.relative_to(installation)}": path.read_bytes()
                for path in (installation / "bin/barnabas", *sorted(installation.glob("lib/barnabas/*")))}
    tag = f"py3-none-{platform_of(list(binaries.values()))}"
    info = f"barnabas-{version}.dist-info"
    texts = {
        "METADATA": f"Metadata-Version: 2.1\nName: barnabas\nVersion: {version}\n"
                    f"Summary: {PROJECT['description']}\nRequires-Python: {PROJECT['requires-python']}\n"
                    + "".join(f"Classifier: {one}\n" for one in PROJECT["classifiers"]),
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: barnabas\nRoot-Is-Purelib: false\nTag: {tag}\n",
        "entry_points.txt": "".join(f"[{group}]\nbarnabas = {points['barnabas']}\n"
                                    for group, points in ENTRY_POINTS.items())}
    files = {str(path.relative_to(SOURCES)): path.read_bytes()
             for path in sorted(SOURCES.glob("barnabas/*")) if path.is_file()}
    files |= binaries | {f"{info}/{name}": text.encode() for name, text in texts.items()}
    files |= {f"{info}/copyright": path.read_bytes() for path in installation.glob("share/doc/*/copyright")}
    record = "".join(record_line(name, content) for name, content in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    path = out / f"barnabas-{version}-{tag}.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name in binaries else 0o100644) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return path


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(make_wheel(Path(sys.argv[1]), Path(sys.argv[2])))
