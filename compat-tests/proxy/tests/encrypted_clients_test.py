"""The full batches of franz-go, which reuses the sequences of failed batches, through an encrypting proxy."""
import subprocess

import pytest

from guards.encrypted import key_line, read
from guards.stage import Guard, create
from harness.broker import ROOT, broker_kind, run
from harness.wire import Connection


@pytest.mark.parametrize("clock", ["CreateTime", "LogAppendTime"])
@pytest.mark.parametrize("bad", ["none", "1900"])
def test_franz_go_loses_no_acknowledged_record(options, tmp_path, stack, clock, bad):
    run(ROOT / "dev", "compat", "install", "mirror-maker", seconds=1800)
    settings = {"log.cleaner.enable": "false"}
    broker = stack.enter_context(broker_kind(options.peer)(tmp_path / "broker", settings))
    (tmp_path / "keys").write_text(key_line("shop.1"))
    rules = f"encrypt: key=shop\nencryption_keys: {tmp_path}/keys\n"
    proxy = stack.enter_context(Guard(tmp_path / "proxy", broker.address, rules))
    create(stack.enter_context(Connection(broker.address)), "orders",
           configs={"cleanup.policy": "compact", "message.timestamp.type": clock})
    lines = subprocess.run([ROOT / "build/proxy/passengers", proxy.address, bad], capture_output=True,
                           text=True, timeout=120, check=True).stdout.splitlines()
    written = {int(line.split()[0]) for line in lines if line.endswith("true")}
    stored = [int(one.value()) for one in read(proxy.address, "orders")]
    assert len(lines) == 20_000
    if bad == "none":
        assert stored == sorted(written) == list(range(20_000))
    else:
        assert 19_999 in written
        assert sorted(written) == stored
