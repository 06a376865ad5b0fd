"""The commands of docs/guide with their output."""
import re

import pytest

from harness.broker import ROOT
from manual.guide import BLOCK, GUIDE, Terminal, blocks_of

PAGES = {path.stem: path.read_text() for path in sorted(GUIDE.glob("*.md"))}
# start.md and resize.md have their own tests. Each section of recover.md begins with a situation of its own.
WALKS = {name: text for name, text in PAGES.items() if name not in {"start", "resize", "recover"}} | {
    "-".join(re.findall(r"\w+", section.splitlines()[0].lower())): section
    for section in PAGES["recover"].split("\n## ")}
QUICK = {*PAGES, "the-disk-is-full"}  # CI has no time for the other recoveries


@pytest.mark.parametrize("name", [pytest.param(name, marks=pytest.mark.quick if name in QUICK else ())
                                  for name in WALKS])
def test_the_commands_print_what_the_guide_shows(tmp_path, name):
    with Terminal(tmp_path) as terminal:
        terminal.follow(WALKS[name])


@pytest.mark.quick
@pytest.mark.parametrize("text", ["```bash\nfalse\ntrue\n```", "```bash\necho a\n```\n```text\nb\n```",
                                  "<!-- exit code: 1 -->\n```bash\ntrue\n```"])
def test_a_wrong_result_is_noticed(tmp_path, text):
    with Terminal(tmp_path) as terminal, pytest.raises(AssertionError, match="the page shows"):
        terminal.follow(text)


@pytest.mark.quick
@pytest.mark.parametrize("name", PAGES)
def test_each_block_is_run_or_has_a_reason(name):
    assert not re.findall(r"^    .*|.*```.*|<!--.*", BLOCK.sub("", PAGES[name]), re.MULTILINE)
    for block in blocks_of(PAGES[name]):
        assert block.notes.get("not run") != "", block.text
        if "run by" in block.notes:
            assert f"guide/{name}.md" in (ROOT / "compat-tests" / block.notes["run by"]).read_text()
