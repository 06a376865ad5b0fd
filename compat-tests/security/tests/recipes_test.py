"""Runs the recipes of docs/security.md as a reader would, each in a new folder."""
import os
import re
import subprocess

import pytest

from harness.broker import PROGRAM, ROOT

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("fixed-ports")]
# Stops the broker that the recipe has started.
BEFORE = """set -euo pipefail
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
"""
PAGE = (ROOT / "docs/security.md").read_text()
GREET = re.search(r"^```sh\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)[1]
SECTIONS = re.split(r"^## ", PAGE, flags=re.MULTILINE)[1:]
RECIPES = {section.splitlines()[0]: block[1] for section in SECTIONS
           if (block := re.search(r"^```bash\n(.*?)^```", section, re.MULTILINE | re.DOTALL))}


@pytest.mark.parametrize("heading", RECIPES)
def test_recipe(tmp_path, heading):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/barnabas").symlink_to(PROGRAM.resolve())
    (tmp_path / "recipe.sh").write_text(BEFORE + GREET + RECIPES[heading])
    done = subprocess.run(["timeout", "-k", "5", "60", "bash", "recipe.sh"], cwd=tmp_path, text=True,
                          env={**os.environ, "PATH": f"{tmp_path}/bin:{os.environ['PATH']}"},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=False)
    assert done.stdout.strip() == "hello", f"see {tmp_path}/broker.log"
