#!/usr/bin/env python3
"""Tests the output and the files of ./dev, with stubs for apt-get, docker, ninja and others."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).parents[2]
TOOLS = ["bash", "cat", "cp", "dirname", "env", "find", "flock", "grep", "mkdir", "mktemp", "nproc", "paste",
         "rm", "sed", "sleep", "sort", "stat", "tail", "tee"]


class Dev(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name) / "root"
        self.tools = Path(folder.name) / "tools"
        shutil.copytree(ROOT / "dev.d", self.root / "dev.d")
        shutil.copy(ROOT / "dev", self.root)
        self.tools.mkdir()
        for name in TOOLS:
            (self.tools / name).symlink_to(shutil.which(name))

    def tool(self, name, script):
        path = self.tools / name
        path.unlink(missing_ok=True)  # it may be a link to the real tool
        path.write_text(f"#!/bin/bash\n{script}\n")
        path.chmod(0o755)

    def dev(self, *arguments, **variables):
        return subprocess.run(["bash", self.root / "dev", *arguments], text=True, stdin=subprocess.DEVNULL,
                              env={"PATH": str(self.tools), **variables}, check=False, capture_output=True,
                              timeout=60)

    def system(self, name, version):
        (self.root / "system/etc").mkdir(parents=True, exist_ok=True)
        (self.root / "system/etc/os-release").write_text(f'ID={name}\nVERSION_ID="{version}"\n')
        return str(self.root / "system")

    def test_without_root_and_sudo_it_says_what_root_is_to_install(self):
        self.tool("id", "echo 1000")
        self.tool("dpkg-query", "exit 1")
        self.tool("apt-get", "exit 1")
        done = self.dev("deps", "build")
        self.assertEqual(done.returncode, 1)
        self.assertIn("as root, run: apt-get install", done.stderr)
        self.assertIn("ninja-build", done.stderr)

    def test_it_installs_the_package_that_the_system_offers_after_an_update(self):
        self.tool("id", "echo 0")
        self.tool("dpkg-query", "exit 1")
        self.tool("apt-get", "echo $* >>calls")
        for offered, wanted in [("libboost1.81-dev libboost-dev", "libboost1.81-dev"),
                                ("libboost-dev", "libboost-dev")]:
            with self.subTest(offered):
                (self.root / "calls").unlink(missing_ok=True)
                self.tool("apt-cache", f'[ -f calls ] && [[ " {offered} " == *" $2 "* ]] && echo Packages')
                self.assertEqual(self.dev("deps", "build").returncode, 0)
                installed = set((self.root / "calls").read_text().split())
                self.assertEqual(installed & {"libboost1.81-dev", "libboost-dev"}, {wanted})

    def test_the_compiler_is_clang_where_it_can_be_installed(self):
        self.tool("dpkg-query", "[ ${*: -1} != clang-19 ] && echo installed")
        self.tool("apt-get", "echo $* >>calls")
        offered = "echo Packages"
        for user, offers, wanted in [(0, offered, True), (0, "", False), (1000, offered, False)]:
            with self.subTest(user=user, offers=offers):
                (self.root / "calls").write_text("")
                self.tool("id", f"echo {user}")
                self.tool("apt-cache", offers)
                self.assertEqual(self.dev("deps", "build").returncode, 0)
                self.assertEqual("clang-19" in (self.root / "calls").read_text(), wanted)

    def test_a_compiler_that_the_user_names_needs_no_installation(self):
        self.tool("id", "echo 0")
        self.tool("dpkg-query", "[ ${*: -1} != clang-19 ] && echo installed")
        self.tool("apt-cache", "echo Packages")
        self.tool("apt-get", "exit 1")
        self.tool("g++", "")
        self.assertEqual(self.dev("deps", "build").returncode, 1)
        self.assertEqual(self.dev("deps", "build", CXX="g++").returncode, 0)

    def test_the_number_of_compilers_follows_cores_memory_and_the_limit_of_a_container(self):
        system = self.root / "system"
        (system / "proc").mkdir(parents=True)
        (system / "sys/fs/cgroup").mkdir(parents=True)
        self.tool("nproc", "echo 10")
        self.tool("cmake", "mkdir -p build/release; echo CMAKE_CXX_COMPILER:FILEPATH=clang++ >$cache")
        self.tool("ninja", "echo $4 >jobs")
        for free_kb, limit, given, jobs in [(64_000_000, "max", "", 10), (7_000_000, "max", "", 5),
                                            (64_000_000, 4_000_000_000, "", 3), (500_000, "max", "", 1),
                                            (500_000, "max", "4", 4)]:
            with self.subTest(free_kb=free_kb, limit=limit, given=given):
                (system / "proc/meminfo").write_text(f"MemTotal: 99000000 kB\nMemAvailable: {free_kb} kB\n")
                (system / "sys/fs/cgroup/memory.max").write_text(f"{limit}\n")
                self.dev("build", BARNABAS_SYSTEM=str(system), BARNABAS_JOBS=given,
                         cache="build/release/CMakeCache.txt")
                self.assertEqual((self.root / "jobs").read_text(), f"{jobs}\n")

    def test_test_uses_the_build_of_run_and_installs_no_linter(self):
        self.tool("id", "echo 0")
        self.tool("dpkg-query", "exit 1")
        self.tool("apt-cache", "echo Packages")
        for name in ["apt-get", "cmake", "ninja"]:
            self.tool(name, f"echo {name} $* >>calls")
        for summary, code, line in [("100% tests passed, 0 tests failed out of 3", 0, "3 passed, 0 failed"),
                                    ("100% tests passed out of 3", 0, "3 passed, 0 failed"),
                                    ("67% tests passed, 1 tests failed out of 3", 1, "2 passed, 1 failed"),
                                    ("No tests were found!!!", 1, "No tests were found!!!")]:
            with self.subTest(summary):
                self.tool("ctest", f"echo '{summary}'")
                done = self.dev("test")
                self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (code, line), done.stderr)
        calls = (self.root / "calls").read_text()
        self.assertIn("ninja -C build/release", calls)
        self.assertNotRegex(calls, "clang-format|clang-tidy|build/dev")

    def test_ci_runs_the_test_command_of_the_readme(self):
        command = re.search(r"^    (\./dev test[^#]*?) +#", (ROOT / "README.md").read_text(), re.MULTILINE)[1]
        self.assertRegex((ROOT / ".ci/run").read_text(), rf"\nstep test \d+ {re.escape(command)}\n")

    def test_without_apt_cmake_names_what_is_missing(self):
        self.tool("cmake", "echo Could NOT find OpenSSL; exit 1")
        done = self.dev("build")
        self.assertEqual(done.returncode, 1)
        self.assertIn("Could NOT find OpenSSL", done.stderr)

    def test_a_failed_build_shows_the_errors_of_the_compiler(self):
        self.tool("cmake", "")
        self.tool("ninja", "echo '[1/2] Building a.o'; echo 'a.cc:1: error: no'; exit 1")
        done = self.dev("build")
        self.assertEqual((done.returncode, done.stderr.splitlines()[0]), (1, "a.cc:1: error: no"))

    def test_image_packs_the_program_once_and_leaves_none_for_later_builds(self):
        (self.root / "build/release").mkdir(parents=True)
        (self.root / "build/release/build.ninja").touch()
        (self.root / "build/release/barnabas").write_bytes(b"x" * 2_000_000)
        self.tool("dpkg-query", "echo installed")
        self.tool("ninja", "")
        (self.root / "dev.d/packaging/notices.sh").unlink()
        self.tool("notices", "echo notices")
        (self.root / "dev.d/packaging/notices.sh").symlink_to(self.tools / "notices")
        self.tool("docker", "case $* in build*) sleep $PAUSE; "
                            "[ -f build/image/barnabas -a -s build/image/copyright ] ;; "
                            "*format*) echo 45000000 ;; esac")
        system = self.system("debian", 12)
        with ThreadPoolExecutor() as pool:  # the quicker of two runs must leave the files of the other
            runs = [pool.submit(self.dev, "image", BARNABAS_SYSTEM=system, PAUSE=pause)
                    for pause in ("0.2", "0.5")]
        report = "images barnabas and barnabas:swap: 45 MB unpacked; the program is 2 MB before stripping\n"
        for done in (run.result() for run in runs):
            self.assertEqual(done.stdout, report, done.stderr)
        self.assertFalse((self.root / "build/image").exists())

    def test_run_names_docker_where_it_cannot_build(self):
        self.tool("id", "echo 0")
        self.tool("apt-get", "echo Unable to locate package; exit 100")
        for system, cause in [("darwin24", "only on Linux"), ("linux-gnu", "Unable to locate package")]:
            with self.subTest(system):
                done = self.dev("run", OSTYPE=system)
                self.assertEqual(done.returncode, 1)
                self.assertRegex(done.stderr, f"(?s){cause}.*docker build .* docker run .* barnabas\n$")

    def test_image_compiles_in_a_container_on_other_systems(self):
        self.tool("docker", "echo $* >>calls; [ $1 != image ] || echo 45000000")
        for release in [None, ("ubuntu", "22.04"), ("fedora", 43)]:
            with self.subTest(release):
                (self.root / "calls").write_text("")
                done = self.dev("image", BARNABAS_SYSTEM=self.system(*release) if release else "/nowhere")
                self.assertEqual(done.returncode, 0, done.stderr)
                calls = (self.root / "calls").read_text()
                self.assertRegex(calls, "-t barnabas .*\n.*-t barnabas:swap .*\ntag barnabas barnabas:8")
                self.assertNotIn("PREBUILT", calls)

    def test_image_installs_no_second_engine(self):
        self.tool("id", "echo 0")
        self.tool("apt-get", "echo $* >>calls")
        for docker in [None, "exit 1", "exit 0"]:
            with self.subTest(docker):
                (self.root / "calls").write_text("")
                if docker:
                    self.tool("docker", docker)
                self.dev("image", BARNABAS_SYSTEM=self.system("debian", 12))
                self.assertEqual("docker.io" in (self.root / "calls").read_text(), not docker)

    def test_release_refuses_changed_files_and_the_tag_of_another_version(self):
        (self.root / "CMakeLists.txt").write_text("project(barnabas VERSION 1.2.3 LANGUAGES CXX)\n")
        for changes, tag, refusal in [("M a.cc", "v1.2.3", "commit your changes"), ("", "v1.2.4", "is 1.2.3"),
                                      ("", "v1.2.3", "no Docker engine")]:
            with self.subTest(refusal):
                self.tool("git", f"[ $1 = status ] && echo {changes} || echo abc")
                done = self.dev("release", tag, BARNABAS_SYSTEM=self.system("debian", 12))
                self.assertEqual(done.returncode, 1)
                self.assertIn(refusal, done.stderr)

    def test_lint_fails_when_one_of_its_tools_has_a_finding(self):
        (self.root / "bench").mkdir()
        (self.root / "bench/run").write_text("#!/usr/bin/env python3\n")
        self.tool("dpkg-query", "echo installed")
        self.tool("python3", "mkdir -p $3/bin; cp tool $3/bin/python")
        for finder, code in [("neither", 0), ("ruff", 1), ("mypy", 1)]:
            with self.subTest(finder):
                shutil.rmtree(self.root / "build", ignore_errors=True)
                (self.root / "tool").write_text(
                    f'#!/bin/bash\n[ $2 = pip ] || echo "$2 ${{*: -1}}"\n[ $2 != {finder} ]\n')
                (self.root / "tool").chmod(0o755)
                done = self.dev("lint")
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn("mypy bench/run\n", done.stdout)

    def test_locks_fails_on_findings_and_when_clang_checks_nothing(self):
        tree = self.root / "build/locks"
        tree.mkdir(parents=True)
        (self.root / "a.cc").write_text('#include "common/mutex.h"\n')
        (self.root / "b.cc").write_text('#include "common/text.h"\n')
        (tree / "compile_commands.json").write_text(json.dumps(
            [{"file": str(self.root / name), "command": f"g++ -O2 -c {name}"} for name in ["a.cc", "b.cc"]]))
        self.tool("dpkg-query", "echo installed")
        self.tool("cmake", "")
        self.tool("ninja", "")
        (self.tools / "python3").symlink_to(sys.executable)
        finding = "x.h:1: error: reading requires holding mutex m"
        bad = f"echo '{finding}' >&2; exit 1"
        nothing = "clang does not report an access without a lock"
        summary = "\nlocks: 1 translation units, 1 findings\n"
        for on_probe, on_source, code, output in [
                (bad, "", 0, "\nlocks: 1 translation units, 0 findings\n"),
                (bad, bad, 1, finding + summary),
                (bad, "exit 137", 1, "clang failed with 137: " + summary),
                ("", "", 1, nothing + summary)]:
            with self.subTest(output):
                self.tool("clang++-19", f"case $* in *' -') {on_probe} ;; *a.cc) {on_source} ;; esac")
                done = self.dev("locks")
                self.assertEqual((done.returncode, done.stdout), (code, output), done.stderr)


if __name__ == "__main__":
    unittest.main()
