"""docs/guide/start.md from top to bottom, in a network of its own and without a Docker engine."""
import json
import shlex

import pytest

from drop_in.chroot import INSIDE, Chroot
from drop_in.kubernetes import TO_JSON
from harness.broker import run
from manual.pages import is_in_a_line, is_whole_output
from manual.reader import PAGE, Reader

pytestmark = pytest.mark.quick
COMPOSE = "docker compose -f build/stack.yml"


def test_the_tutorial(tmp_path, tmp_path_factory):
    """A chroot with the image's files takes the place of the container."""
    def up():
        text = (reader.folder / "build/stack.yml").read_text()
        service = json.loads(run("/usr/bin/python3", "-c", TO_JSON, stdin=text))[0]["services"]["kafka"]
        assert service["image"] == "barnabas:swap"
        chroot.start(service["environment"])

    with Chroot(tmp_path, tmp_path_factory.getbasetemp()) as chroot:
        chroot.put("/etc/hosts", "127.0.0.1 localhost kafka\n")
        docker = f"""docker() (
            test "docker ${{*:1:6}}" = '{COMPOSE} exec -T kafka'
            cd {shlex.quote(str(chroot.root))}
            {shlex.join(INSIDE)} "${{@:7}}")"""
        with Reader(tmp_path / "clone", docker) as reader:
            reader.stand_ins |= {"./dev image": lambda: None, f"{COMPOSE} up -d": up,
                                 f"{COMPOSE} down --volumes": chroot.stop}
            reader.follow(PAGE)
    assert "1 passed" in reader.output, "the reader has not reached the end"


@pytest.mark.parametrize(("output", "matches"), [
    ("hello\n1 passed in 2 s\n", True), ("hello\n11 passed in 2 s", False), ("1 passed in 2 s", False),
    ("WARN\nhello\n1 passed in 2 s", False), ("hello\n1 passed in 2 s\nERROR", False)])
def test_the_output_must_be_what_the_page_shows(output, matches):
    assert is_whole_output("hello\n1 passed in ... s\n", output) == matches


def test_a_message_must_be_in_one_line():
    assert is_in_a_line("to ... failed", "first\nConnect to a:1 failed: refused")
    assert not is_in_a_line("to ... failed", "Connect to a:1\nanother has failed")
