#!/usr/bin/env python3
"""Tests the files that `cmake --install` installs, and the completion for bash."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

PACKAGING = Path(__file__).resolve().parent.parent / "packaging"


class Install(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)

    def install(self, prefix):
        subprocess.run(["cmake", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", PACKAGING / "install.cmake"],
                       check=True, env={**os.environ, "DESTDIR": str(self.root)}, stdout=subprocess.DEVNULL)

    def test_unit_names_program_and_settings_of_its_prefix(self):
        for prefix, settings in [("/usr", "/etc"), ("/usr/local", "/usr/local/etc"),
                                 ("/opt/x", "/opt/x/etc")]:
            with self.subTest(prefix):
                self.install(prefix)
                unit = (self.root / f"{prefix[1:]}/lib/systemd/system/barnabas.service").read_text()
                command = f"{prefix}/bin/barnabas server {settings}/barnabas/server.properties"
                self.assertIn(f"\nExecStart={command}\n", unit)
                self.assertTrue((self.root / f"{settings[1:]}/barnabas/server.properties").exists())

    def test_second_installation_keeps_settings(self):
        self.install("/usr")
        settings = self.root / "etc/barnabas/server.properties"
        settings.write_text("node.id=7\n")
        self.install("/usr")
        self.assertEqual(settings.read_text(), "node.id=7\n")


class Completion(unittest.TestCase):
    def complete(self, *words):
        """Returns what bash offers for the last word."""
        script = ('source "$0"; program() { printf "| %s | int |\\n" \'`log.dirs`\' \'`node.id`\'; }; '
                  'COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _barnabas; echo "${COMPREPLY[*]}"')
        return subprocess.run(["bash", "-c", script, PACKAGING / "completions/barnabas.bash", "program",
                               *words],
                              check=True, capture_output=True, text=True).stdout.split()

    def test_commands_options_and_keys(self):
        self.assertEqual(self.complete("se"), ["server"])
        self.assertEqual(self.complete("server", "--"), ["--override", "--help"])
        self.assertEqual(self.complete("server", "--override", "no"), ["node.id="])


if __name__ == "__main__":
    unittest.main()
