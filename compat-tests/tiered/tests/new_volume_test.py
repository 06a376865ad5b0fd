"""A container that root has started gives an empty folder store to the user of its server."""
import os
import tempfile
from pathlib import Path

import pytest

from harness.broker import Broker
from harness.waiting import wait
from tiered.stores import Folder, tiering


class Container(Broker):
    def command(self):
        return [self.binary, "container", "server", self.config]


@pytest.fixture
def store(stack):
    if os.getuid():
        pytest.skip("only root can change the user")
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))  # other users cannot enter tmp_path
    made = Folder(folder / "store")
    for path in (folder, made.root):
        path.chmod(0o755)
    return made


def container(tmp_path, store):
    return Container(tmp_path, {**tiering(), **store.settings, "log.dirs": store.root.parent / "data"})


@pytest.mark.parametrize("content", [[], ["lost+found"]], ids=["empty", "formatted"])
def test_a_new_volume_is_written(tmp_path, store, content):
    for name in content:
        (store.root / name).mkdir(0o700)
    with container(tmp_path, store) as node:
        assert store.root.stat().st_uid == node.settings["log.dirs"].stat().st_uid == 1000
        node.tool("topics --create --topic events --config remote.storage.enable=true")
        wait("the store has a backup", lambda: store.objects("barnabas-backups/"))


def test_a_used_volume_keeps_its_owner(tmp_path, store):
    for name in ("lost+found", "other"):
        (store.root / name).mkdir()
    with container(tmp_path, store):
        assert store.root.stat().st_uid == 0
