"""`barnabas --version` names the commit in each kind of checkout. A clone on Windows has the same bytes."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def git(folder, *words):
    return subprocess.run(["git", "-C", folder, "-c", "user.name=Test", "-c", "user.email=test@example.com",
                           "-c", "commit.gpgsign=false", *words], check=True, capture_output=True,
                          text=True).stdout.strip()


class Checkout(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "my projects"
        (self.root / "fuzz/corpus").mkdir(parents=True)
        shutil.copy(ROOT / ".gitattributes", self.root)
        (self.root / "script").write_bytes(b"#!/bin/bash\ntrue\n")
        (self.root / "fuzz/corpus/request").write_bytes(b"GET / HTTP/1.1\r\n\r\n")
        git(self.root, "init", "-b", "fix/c++")
        git(self.root, "add", ".")
        git(self.root, "commit", "-m", "First")

    def version(self, root):
        output = self.folder / "version.cc"
        subprocess.run(["cmake", f"-DROOT={root}", "-DVERSION=1.2.3", f"-DOUTPUT={output}", "-P",
                        ROOT / "cmake/version.cmake"], check=True)
        return output.read_text().split('"')[-2]

    def assert_names_commit(self, root):
        self.assertEqual(self.version(root), f"1.2.3 ({git(root, 'rev-parse', 'HEAD')[:8]})")

    def test_version_names_the_commit_of_a_branch_also_after_packing(self):
        self.assert_names_commit(self.root)
        git(self.root, "pack-refs", "--all")
        self.assert_names_commit(self.root)
        git(self.root, "commit", "--allow-empty", "-m", "Second")
        self.assert_names_commit(self.root)

    def test_version_names_a_detached_commit(self):
        git(self.root, "checkout", "--detach")
        self.assert_names_commit(self.root)

    def test_version_names_the_commit_of_a_worktree(self):
        git(self.root, "worktree", "add", self.folder / "other")
        git(self.folder / "other", "commit", "--allow-empty", "-m", "Second")
        self.assert_names_commit(self.folder / "other")

    def test_version_of_an_archive_says_that_the_commit_is_unknown(self):
        shutil.rmtree(self.root / ".git")
        self.assertEqual(self.version(self.root), "1.2.3 (unknown commit)")

    def test_a_clone_with_autocrlf_has_the_same_bytes(self):
        git(self.folder, "clone", "-c", "core.autocrlf=true", self.root, "windows")
        for name in ["script", "fuzz/corpus/request"]:
            self.assertEqual((self.folder / "windows" / name).read_bytes(), (self.root / name).read_bytes())


if __name__ == "__main__":
    unittest.main()
