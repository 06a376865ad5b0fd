"""Prepares the input of ./dev tidy in OUT: tidy_commands.py OUT [FILE...].

OUT/tree is a configured unity build. Writes to OUT/files.txt what clang-tidy must read to see all FILEs, or
all sources without any, and to OUT/compile_commands.json the commands in a form that clang accepts.
"""
import json
import re
import sys
from pathlib import Path

Entry = dict[str, str]  # of a compilation database


def read_units(out: Path) -> dict[Path, Entry]:
    """Returns the translation unit of each source, without g++'s precompiled headers and options."""
    units: dict[Path, Entry] = {}
    for entry in json.loads((out / "tree/compile_commands.json").read_text()):
        header = "tests.h" if "_tests.dir/cmake_pch" in entry["command"] else "standard.h"
        command = re.sub(r"^\S*cmake -E env (\w+=\S+ )+\S*ccache ", "", entry["command"])
        plain = f"-include {Path.cwd()}/cmake/precompiled/{header}"
        command = re.sub(r"-include \S*cmake_pch\.hxx", plain, command)
        entry["command"] = re.sub(r"(-fpch-preprocess|-Winvalid-pch|--param=\S+)(?= |$)", "", command)
        file = Path(entry["file"])
        sources = re.findall(r'#include "(/.*)"', file.read_text()) if file.parent.name == "Unity" else [file]
        units |= {Path(source): entry for source in sources if not Path(source).is_relative_to(out)}
    return units


def source_with(header: Path, sources: list[Path]) -> Path | None:
    """Returns a source that includes the header, directly or through others; its own one if it has one."""
    root = Path.cwd()
    headers = [path for folder in root.iterdir() if folder.name != "build" for path in folder.rglob("*.h")]
    found = [header]
    for one in found:
        line = f'#include "{one.relative_to(root)}"'
        for source in [*(path for path in sources if path == one.with_suffix(".cc")), *sources]:
            if line in source.read_text():
                return source
        found += [path for path in headers if path not in found and line in path.read_text()]
    return None


def main() -> None:
    out, files = Path(sys.argv[1]).resolve(), [Path(name).resolve() for name in sys.argv[2:]]
    units = read_units(out)
    sources = {source_with(file, list(units)) if file.suffix == ".h" else file for file in files} or units
    wanted: dict[str, list[Path]] = {}
    for source in sorted(source for source in sources if source in units):
        wanted.setdefault(units[source]["file"], []).append(source)
    entries: list[Entry] = []
    for unit, chosen in wanted.items():
        # Most of the time goes into headers, so the chosen files of a unit are read together.
        entry, file = units[chosen[0]], out / f"{len(entries)}_{chosen[0].stem}.cc"
        file.write_text("".join(f'#include "{source}"\n' for source in chosen))
        entries.append({**entry, "file": str(file), "command": entry["command"].replace(unit, str(file))})
    (out / "compile_commands.json").write_text(json.dumps(entries))
    (out / "files.txt").write_text("".join(f"{entry['file']}\n" for entry in entries))


if __name__ == "__main__":
    main()
