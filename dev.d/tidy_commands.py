"""Prepares the input of ./dev tidy in OUT: tidy_commands.py OUT [FILE...].

OUT/tree is a configured build. Writes its commands to OUT/compile_commands.json in a form that clang accepts,
without g++'s precompiled headers and options, and the files to check to OUT/files.txt, recently changed ones
first.
"""
import json
import re
import subprocess
import sys
from pathlib import Path


def read_commands(out: Path) -> dict[str, dict[str, str]]:
    """Returns {path from the root: entry of the compilation database}."""
    commands = {}
    for entry in json.loads((out / "tree/compile_commands.json").read_text()):
        name = entry["file"].removeprefix(entry["directory"].split("/build/")[0] + "/")
        if name.startswith("build/") or "cmake_pch" in name:
            continue
        command = re.sub(r"^\S*cmake -E env (CCACHE_\S+ )+\S*ccache ", "", entry["command"])
        header = "precompiled_tests.h" if "_tests.dir/cmake_pch" in command else "precompiled.h"
        command = re.sub(r"-include \S*cmake_pch\.hxx", f"-include {Path.cwd()}/cmake/{header}", command)
        entry["command"] = re.sub(r"(-fpch-preprocess|-Winvalid-pch)(?= |$)", "", command)
        commands[name] = entry
    return commands


def recently_changed() -> list[str]:
    git = ["git", "-c", "safe.directory=*", "log", "-30", "--format=", "--name-only"]
    log = subprocess.run(git, capture_output=True, check=False, text=True).stdout
    return list(dict.fromkeys(log.split()))


def main() -> None:
    out, wanted = Path(sys.argv[1]), sys.argv[2:]
    commands = read_commands(out)
    (out / "compile_commands.json").write_text(json.dumps(list(commands.values())))
    recent = [name for name in recently_changed() if name in commands]
    order = wanted or recent + [name for name in sorted(commands) if name not in recent]
    (out / "files.txt").write_text("\n".join(order) + "\n")


if __name__ == "__main__":
    main()
