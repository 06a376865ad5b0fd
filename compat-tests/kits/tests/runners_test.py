"""The kits under the test runners of their languages, and the examples of the manual.

Each project has the same tests. Two create the same topic in brokers of their own, in parallel where the
runner can. Two share brokers. One has a wrong seed, and one fails after it has asked for the topic `ordres`.
"""
import re
import shutil
import sys

import pytest

from harness.broker import ROOT, run
from kits.projects import GO, MAVEN, NODE_TOOLS, Project

pytestmark = pytest.mark.quick
# The kit, the command, and what it prints. The projects of Node have one more test, which runs out of time.
RUNNERS = {
    "pytest": ("python", [sys.executable, "-m", "pytest", "-q", "test_user.py"],
               "1 failed, 4 passed, 1 error"),
    "junit": ("java", [*MAVEN, "surefire:test"], "Tests run: 8, Failures: 1, Errors: 1, Skipped: 0"),
    "node": ("node", ["node", "--test", "--test-reporter=tap", "node.mjs"],
             "# pass 4\n# fail 2\n# cancelled 1"),
    "vitest": ("node", [NODE_TOOLS / ".bin/vitest", "run", "vitest.test.mjs"], "3 failed | 4 passed"),
    "jest": ("node", [NODE_TOOLS / ".bin/jest", "jest.test.js"], "3 failed, 4 passed"),
    "go": ("go", [GO, "test", "-v", "-count=1", "."], "--- PASS: TestShared "),
}


def of_kit(kit, *values):
    return pytest.param(kit, *values, marks=pytest.mark.xdist_group(kit))


@pytest.mark.parametrize(("kit", "runner"), [of_kit(kit, name) for name, (kit, *_) in RUNNERS.items()])
def test_a_runner_shows_the_timeline_and_the_reason_of_a_failed_start(installed, kit, runner):
    _, command, summary = RUNNERS[runner]
    code, output = installed(kit).run_tests(*command)
    assert code == 1 and summary in output, output
    shown = set(re.findall(r"\d\d:\d\d\.\d{3} [! ] .* topic '(\w+)'", output))
    assert shown == ({"ordres", "hanging"} if kit == "node" else {"ordres"}), output
    assert "unknown key 'partitoins'" in output, output
    if kit == "go":
        assert re.findall(r"--- FAIL: (\S+)", output) == ["TestWrongSeed", "TestFails"], output


@pytest.mark.xdist_group("node")
def test_the_types_of_the_npm_package_fit_its_use(installed):
    installed("node").run(NODE_TOOLS / ".bin/tsc", "--noEmit", "--strict", "--module", "nodenext",
                          "--types", "node", "driver.mts")


@pytest.mark.xdist_group("node")
def test_the_manuals_example_for_node(installed):
    project = installed("node")
    project.add_example("orders.test.mjs")
    assert "# pass 1\n" in project.run("node", "--test", "--test-reporter=tap", "orders.test.mjs")


@pytest.mark.xdist_group("go")
def test_go_gets_the_module_from_a_git_url(installed, tmp_path):
    """Git reads the URL from a folder. The test is the manual's example."""
    repository, url = tmp_path / "barnabas.git", "git.test/shop/barnabas.git"
    shutil.copytree(ROOT / "kits/go", repository / "kits/go")
    for words in (["init", "-b", "main"], ["add", "."], ["commit", "--no-gpg-sign", "-m", "First"]):
        run("git", "-C", repository, "-c", "user.name=Test", "-c", "user.email=test@example.com", *words)
    packaged = installed("go")
    project = Project("go", packaged.folder.parent / "from-git")
    project.environment |= {
        "GOPRIVATE": "git.test", "GOPROXY": "direct", "GOMODCACHE": str(project.temporary / "modules"),
        "GOFLAGS": "-modcacherw", "GIT_ALLOW_PROTOCOL": "https:file", "GIT_CONFIG_COUNT": "1",
        "GIT_CONFIG_KEY_0": f"url.{tmp_path.as_uri()}/.insteadOf", "GIT_CONFIG_VALUE_0": "https://git.test/shop/"}
    project.run(GO, "mod", "edit", f"-replace=barnabas={url}/kits/go@main")
    project.run(GO, "mod", "tidy")
    project.add_example("orders_test.go")
    command = (GO, "test", "-v", "-run=TestOrders", ".")
    assert "--- PASS: TestOrders" in project.run(*command, PATH=packaged.environment["PATH"])
    code, output = project.attempt(*command, PATH=str(tmp_path))
    assert code == 1 and "The image barnabas needs the command docker" in output, output
