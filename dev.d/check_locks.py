"""Checks the locks of the sources with clang, for ./dev locks: check_locks.py TREE [WORD...].

TREE is a build directory that is configured and has the generated headers. Compiles, with -Wthread-safety and
without output, every translation unit that includes common/mutex.h; others have nothing to check. With words,
only those with a source whose path contains one of them. Prints each finding once; any finding is an error.
"""
import json
import os
import re
import shlex
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLANG = ["clang++-19", "-Wno-everything", "-Wthread-safety", "-Wthread-safety-beta", "-fno-caret-diagnostics"]
# The options that decide what the sources mean.
KEPT_OPTION = re.compile(r"-(I|D|std=|pthread)")
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)
MUTEX = "common/mutex.h"
# If clang accepts this, it would accept everything.
UNGUARDED = f"""
#include "{MUTEX}"
struct Counter {{
  int next() {{ return ++count; }}
  barnabas::Mutex mutex;
  int count GUARDED_BY(mutex) = 0;
}};
"""


class Includes:
    """Which files a source includes, directly and indirectly."""

    def __init__(self, folders: list[Path]) -> None:
        self.folders = folders
        self.found: dict[str, set[str]] = {}

    def of(self, name: str) -> set[str]:
        if name not in self.found:
            self.found[name] = {name}  # ends a circle
            paths = [folder / name for folder in self.folders if (folder / name).is_file()]
            for included in INCLUDE.findall(paths[0].read_text()) if paths else []:
                self.found[name] |= self.of(included)
        return self.found[name]


def read_units(tree: Path) -> tuple[list[str], list[str]]:
    """Returns the translation units outside the tests, and the options of all of them together."""
    units = []
    options: dict[str, None] = {}
    for entry in json.loads((tree / "compile_commands.json").read_text()):
        if "cmake_pch" in entry["file"] or "_tests.dir" in entry["command"]:
            continue
        units.append(entry["file"])
        options |= dict.fromkeys(word for word in shlex.split(entry["command"]) if KEPT_OPTION.match(word))
    return units, list(options)


def clang(*arguments: str, source: str = "") -> list[str]:
    """Returns the findings of one call of the compiler."""
    done = subprocess.run([*CLANG, *arguments], input=source, capture_output=True, check=False, text=True)
    found = [line for line in done.stderr.splitlines() if "warning:" in line or "error:" in line]
    return found or ([f"clang failed with {done.returncode}: {done.stderr}"] if done.returncode else [])


def common_headers(units: list[str], includes: Includes) -> list[str]:
    """Returns the project's headers that at least a third of the units include."""
    uses = Counter(name for unit in units for name in includes.of(unit) if name.endswith(".h"))
    return sorted(name for name, count in uses.items() if count * 3 >= len(units))


def has_source(files: set[str], words: list[str]) -> bool:
    return any(word in name for name in files if name.endswith(".cc") for word in words)


def main() -> int:
    tree, wanted = Path(sys.argv[1]), sys.argv[2:]
    units, options = read_units(tree)
    includes = Includes([Path.cwd(), tree / "generated"])
    units = [unit for unit in units if MUTEX in includes.of(unit)]
    headers = ["cmake/precompiled/standard.h", *common_headers(units, includes)]
    if wanted:
        units = [unit for unit in units if has_source(includes.of(unit), wanted)]

    # Most of the time goes into headers, so those that many units share are compiled once.
    text, compiled = tree / "locks.h", str(tree / "locks.pch")
    text.write_text("".join(f'#include "{name}"\n' for name in headers))
    findings = dict.fromkeys(clang(*options, "-x", "c++-header", str(text), "-o", compiled))
    options += ["-include-pch", compiled, "-fsyntax-only"]
    probe = clang(*options, "-x", "c++", "-", source=UNGUARDED)
    if not any("requires holding mutex" in found for found in probe):
        findings["clang does not report an access without a lock"] = None
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for found in pool.map(lambda unit: clang(*options, unit), units):
            findings |= dict.fromkeys(found)
    print("\n".join(findings))
    print(f"locks: {len(units)} translation units, {len(findings)} findings")
    return 1 if findings or not units else 0


if __name__ == "__main__":
    sys.exit(main())
