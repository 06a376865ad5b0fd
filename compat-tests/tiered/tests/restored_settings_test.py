"""A restored topic gets its former settings, and loses no record before the operator has released it."""
import json
import re
import shlex
import subprocess
import time

import pytest

from faults.batches import encode
from harness.broker import PROGRAM
from harness.calls import ask
from harness.rest import call, own_url
from harness.waiting import eventually, throughout
from tiered.log import END, START
from tiered.losses import BACKUP, UNTIERED, move, restore, wait_backed_up
from tiered.stores import Folder

QUICK_CLEANUP = {"log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0}


def own_settings(log):
    resources = [{"ResourceType": 2, "ResourceName": log.name, "ConfigurationKeys": None}]
    [found] = ask(log.address, "DescribeConfigs", {"Resources": resources})["Results"]
    return {one["Name"]: one["Value"] for one in found["Configs"] if one["ConfigSource"] == 1}


def findings(log):
    return json.dumps(call("GET", f"{own_url(log.service.endpoints[0])}/findings"))


def release(log, printed):
    """Runs the command that the restore has printed."""
    _, *words = shlex.split(re.search(r"barnabas topic alter-config .*", printed)[0])
    subprocess.run([PROGRAM, *words], env={"BARNABAS_BROKERS": log.address}, check=True)


@pytest.mark.parametrize("configs", [pytest.param(UNTIERED, marks=pytest.mark.quick), {}],
                         ids=["untiered", "tiered"])
def test_retention_waits_for_the_release(start, configs):
    log = start("one", {**BACKUP, **QUICK_CLEANUP}).create(configs).write(22)
    successor = start("one", {**BACKUP, **QUICK_CLEANUP})
    # The first segment expires in five seconds, and the next one ten minutes later.
    log.alter({"retention.ms": int(time.time() * 1000) - log.time_at(9) + 5000})
    expired = time.monotonic() + 5.2
    wait_backed_up(log.service)
    assert log.offset(START) == 0
    move(successor, log)
    time.sleep(max(0, expired - time.monotonic()))
    printed = restore(log)
    throughout("the records stay", lambda: log.offset(START) == 0, 1)
    log.check()
    assert "held-cleanup" in findings(log)
    wait_backed_up(log.service)
    move(start("one", QUICK_CLEANUP), log)  # the backup of a held topic has the retention, too
    assert "alter-config" in restore(log)
    release(log, printed)
    log.wait_offset(START, 10)
    assert "held-cleanup" not in findings(log)
    assert "alter-config" not in restore(log)


def test_compaction_waits_for_the_release(start):
    log = start("one", {**BACKUP, "log.cleaner.backoff.ms": 3_600_000})
    log.create({**UNTIERED, "cleanup.policy": "compact", "max.compaction.lag.ms": 100})
    for _ in range(20):
        assert log.append(encode([b"v" * 900], keys=[b"k"]))["ErrorCode"] == 0
    wait_backed_up(log.service)
    move(start(), log)
    printed = restore(log)
    throughout("the records stay", lambda: len(log.consume()) == 20, 1.5)
    release(log, printed)
    eventually("one record is left", lambda: len(log.consume()) == 1)
    assert log.offset(END) == 20


@pytest.mark.quick
def test_inherited_settings_return(start):
    log = start("one", {**BACKUP, "log.message.timestamp.type": "LogAppendTime", "log.roll.hours": 2})
    log.service.tool("configs", "--alter", "--entity-type", "brokers", "--entity-default", "--add-config",
                     "log.cleaner.min.compaction.lag.ms=3600000,message.max.bytes=5000000")
    log.create({**UNTIERED, "max.message.bytes": 3000000}).write(2)
    wait_backed_up(log.service)
    move(start(), log)
    restore(log)
    settings = own_settings(log)
    assert settings.items() >= {"message.timestamp.type": "LogAppendTime", "segment.ms": "7200000",
                                "min.compaction.lag.ms": "3600000", "max.message.bytes": "3000000"}.items()
    assert not {"compression.type", "flush.ms", "local.retention.ms", "min.insync.replicas"} & settings.keys()


def test_a_tiered_topic_gets_the_settings_of_its_point(start, tmp_path):
    log = start("one", BACKUP, Folder(tmp_path / "store")).create({"max.message.bytes": 50_000})
    wait_backed_up(log.write(22).offloaded().service)
    [state] = log.store.root.rglob("log-state.json")
    earlier = state.read_bytes()
    log.alter({"max.message.bytes": 60_000})
    wait_backed_up(log.service)
    move(start(store=log.store), log)
    state.write_bytes(earlier)  # as if the cluster had ended before its next upload
    restore(log)
    assert "max.message.bytes=60000 " in log.service.tool("configs", "--describe", "--topic", log.name)
