"""A new build with g++ and ccache survives a changed comment in a precompiled header."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(BARNABAS_UNITY ON)
include(cmake/toolchain.cmake)
include(cmake/folder.cmake)
add_custom_target(protocol_generated)
add_library(small STATIC small.cc)
target_link_libraries(small PRIVATE Threads::Threads)
barnabas_use_header(small precompiled)
"""


class BuildCache(unittest.TestCase):
    def test_changed_comment_does_not_define_a_class_twice(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "cmake", folder / "cmake")
        (folder / "CMakeLists.txt").write_text(PROJECT)
        (folder / "cmake/precompiled/small.h").write_text('#include "queue.h"\n')
        environment = os.environ | {"CCACHE_DIR": str(folder / "cache"), "CXX": "g++"}
        for number in range(2):
            (folder / "queue.h").write_text(f"#pragma once\n// Comment {number}\nclass Queue {{}};\n")
            (folder / "small.cc").write_text(f'#include "queue.h"\nint number = {number};\n')
            for command in ("cmake -G Ninja -B build", "ninja -C build small"):
                done = subprocess.run(command.split(), cwd=folder, env=environment, capture_output=True,
                                      text=True, timeout=120, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            shutil.rmtree(folder / "build")


if __name__ == "__main__":
    unittest.main()
