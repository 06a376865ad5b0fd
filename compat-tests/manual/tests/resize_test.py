"""docs/guide/resize.md under a checked load."""
import json
import os
import shlex
import sys

from harness.waiting import wait
from manual.guide import GUIDE, Block, Terminal, blocks_of


def test_one_node_becomes_five_and_then_three_without_a_lost_or_failed_write(tmp_path, note):
    beginning, rest = (GUIDE / "resize.md").read_text().split("\n## Grow one node into three")
    count, log = tmp_path / "load-count", tmp_path / "load.log"
    count.write_text("0")

    def records_flow():
        before = int(count.read_text())
        wait(f"the group gets records; see {log}", lambda: int(count.read_text()) > before + 100, 90)

    with Terminal(tmp_path) as terminal:
        terminal.follow(beginning)
        load = shlex.join(["env", f"PYTHONPATH={':'.join(map(os.path.abspath, sys.path))}", sys.executable,
                           "-Bm", "manual.load", "127.0.0.1,127.0.0.2,127.0.0.3"])
        terminal.check(Block("bash", f"{load} &>{log.name} & load=$!", {}))
        records_flow()
        for block in blocks_of(rest):
            terminal.check(block)
            records_flow()
        assert terminal.enter("kill $load; wait $load")[0] == 0, log.read_text()[-3000:]
        note(log.read_text().splitlines()[-1])

        status = json.loads(terminal.enter("barnabas nodes status -b 127.0.0.2 --json")[1])
        assert status["changes"] == []
        # Each node has all 10 partitions of orders, and all 50 of __consumer_offsets.
        assert [(one["node_id"], one["is_voter"], one["in_sync_count"]) for one in status["nodes"]] == [
            (node, True, 60) for node in (2, 3, 4)]
