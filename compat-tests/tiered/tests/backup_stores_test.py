"""The backup in real buckets: copies, versions, Object Lock, keys with few rights, and no free space."""
import contextlib
import json
import re
import subprocess
import time
from datetime import UTC, datetime
from pathlib import Path

import pytest

from faults.batches import encode
from harness.broker import PROGRAM, ROOT, run
from harness.rest import call, own_url
from harness.waiting import eventually, wait
from tiered.log import END, START, Log
from tiered.losses import BACKUP, UNTIERED, move, restore, wait_backed_up
from tiered.minio import KEY_ID, SECRET
from tiered.programs import install_minio_client
from tiered.stores import Bucket

SHORT_HISTORY = {**BACKUP, "barnabas.backup.retention.ms": 3000}


def from_manual(language):
    return re.search(f"(?s)```{language}\n(.*?)```", (ROOT / "docs/buckets.md").read_text())[1]


@pytest.fixture
def mc(minio, tmp_path):
    """Runs MinIO's client. The alias `admin` has all rights."""
    if minio.name != "minio":
        pytest.skip("needs MinIO's users and policies")

    def called(*words):
        return run(install_minio_client(), "--config-dir", tmp_path / "mc", "--quiet", *words)
    called("alias", "set", "admin", minio.url, KEY_ID, SECRET, "--api", "s3v4")
    return called


def limit_key(mc, bucket, policy, folder):
    """Gives the bucket's settings, and the alias `cluster`, a new key with this policy."""
    file = Path(folder, "policy.json")
    file.write_text(json.dumps(json.loads(policy.replace("BUCKET", bucket.name))))
    mc("admin", "user", "add", "admin", bucket.name, SECRET)
    mc("admin", "policy", "create", "admin", bucket.name, file)
    mc("admin", "policy", "attach", "admin", bucket.name, "--user", bucket.name)
    mc("alias", "set", "cluster", bucket.server.url, bucket.name, SECRET, "--api", "s3v4")
    bucket.settings["barnabas.remote.access.key.id"] = bucket.name


def findings(log):
    return str(call("GET", f"{own_url(log.service.endpoints[0])}/findings?patience_seconds=1"))


def fill(log, count, size):
    value = b"x" * size
    batch = encode([value])
    for _ in range(count):
        answer = log.append(batch)
        assert answer["ErrorCode"] == 0
        log.written[answer["BaseOffset"]] = value


@pytest.mark.parametrize("reverse", [False, pytest.param(True, marks=pytest.mark.quick)])
def test_a_copy_that_was_made_under_writes_restores(start, minio, bucket, reverse):
    first = start("one", BACKUP).create(UNTIERED, 2)
    logs = [first, Log(first.service, bucket, first.name, 1), Log(first.service, bucket).create()]

    def write():
        for log in logs:
            log.write(12)
        logs[-1].offloaded()
        wait_backed_up(first.service)

    def folders():
        return {key.rpartition("/")[0] for key in bucket.objects()}
    write()
    copy = Bucket(minio)
    for folder in sorted(folders(), reverse=reverse):  # A copier lists each folder when it gets there.
        listed = sorted(bucket.objects(folder), reverse=reverse)
        write()
        for key in listed:
            with contextlib.suppress(OSError):  # deleted since
                copy.put(key, bucket.open(key).read())
    move(start(store=copy), *logs)
    restore(first)
    for log in logs:
        assert (end := log.offset(END)) >= 12
        assert log.consume() == list(log.written.items())[:end]


@pytest.mark.parametrize("is_locked", [False, True], ids=["versions", "lock"])
def test_the_key_of_the_cluster_cannot_destroy_the_history(start, minio, bucket, mc, tmp_path, is_locked):
    mc("rb", f"admin/{bucket.name}")
    mc("mb", "--with-lock" if is_locked else "--with-versioning", f"admin/{bucket.name}")
    if is_locked:
        mc("retention", "set", "--default", "compliance", "1d", f"admin/{bucket.name}")
    limit_key(mc, bucket, from_manual("json"), tmp_path)
    log = start("one", SHORT_HISTORY).create(UNTIERED).write(4)
    tiered = Log(log.service, bucket).create().write(24).offloaded()
    deleted = Log(log.service, bucket).create(UNTIERED)
    deleted.append(encode([b"deleted-value"]))

    def is_stored():
        return any(b"deleted-value" in bucket.open(key).read() for key in bucket.objects())
    eventually("the backup has the value", is_stored)
    deleted.delete()
    eventually("the collector deletes the value", lambda: not is_stored())
    wait_backed_up(log.write(2).service)
    copy = Bucket(minio)
    log.service.brokers[0].kill()
    time.sleep(1)  # The time of the recipe has whole seconds.
    before = datetime.now(UTC).strftime("%FT%TZ")

    overwritten = bucket.prefix + bucket.objects(tiered.name)[0]
    mc("cp", tmp_path / "policy.json", f"cluster/{bucket.name}/{overwritten}")
    mc("rm", "--recursive", "--force", f"cluster/{bucket.name}")
    assert not bucket.objects()
    for version in map(json.loads, mc("ls", "--json", "--recursive", "--versions",
                                      f"admin/{bucket.name}").splitlines()[:2]):
        with pytest.raises(AssertionError, match="Access Denied"):
            mc("rm", "--version-id", version["versionId"], f"cluster/{bucket.name}/{version['key']}")

    recipe = re.sub(r"\S+Z\b", before, from_manual("sh")).replace("ALIAS", "admin")
    mc(*recipe.replace("NEW_BUCKET", copy.name).replace("BUCKET", bucket.name).split()[1:])
    move(start(store=copy), log, tiered)
    restore(log)
    log.check()
    tiered.check()


def test_a_key_that_cannot_delete_gets_a_backup_and_a_finding(start, bucket, mc, tmp_path):
    limit_key(mc, bucket, from_manual("json").replace(', "s3:DeleteObject"', ""), tmp_path)
    log = start("one", SHORT_HISTORY).create(UNTIERED)
    wait("the doctor reports it", lambda: "cannot delete" in findings(log.write(2)), pause=0.5)
    wait_backed_up(log.write(2).service)
    assert "late-backup" not in findings(log)
    move(start(), log)
    restore(log)
    log.check()


@pytest.mark.parametrize("layout", ["one", "three"])
@pytest.mark.parametrize("kind", [UNTIERED, {}], ids=["plain", "tiered"])
def test_a_full_store_recovers_with_less_retention_and_history(start, relay, layout, kind):
    log = start(layout, BACKUP).create({**kind, "internal.segment.bytes": 100_000})
    other = Log(log.service, log.store).create(UNTIERED).write(4)
    wait_backed_up(log.service)
    fill(log, 60, 30_000)
    wait_backed_up(log.service)
    relay.capacity = 1_000_000  # so that only deleted records make room
    fill(log, 6, 30_000)
    other.write(4)
    wait("the doctor reports it", lambda: "XMinioStorageFull" in findings(log))

    log.alter({"retention.bytes": 200_000})
    for node in log.service.brokers:
        node.stop()
        node.change(SHORT_HISTORY)
        node.start()
        other.wait_in_sync()
    wait("the store has room", lambda: relay.stored_bytes() < relay.capacity, 60)
    fill(log, 1, 30)
    wait_backed_up(other.write(2).service)
    first = log.offset(START)
    relay.capacity *= 10  # for the second cluster
    move(start(layout), log, other)
    restore(log)
    log.check(first)
    other.check()


def test_a_repeated_restore_continues(start, relay):
    first = start("one", BACKUP).create({**UNTIERED, "internal.segment.bytes": 1 << 30}, 2)
    logs = [first, Log(first.service, first.store, first.name, 1)]

    def write(count):
        """Returns the new objects with records."""
        before = set(relay.sizes)
        for log in logs:
            fill(log, count, 500_000)
        wait_backed_up(first.service)
        return [path for path, size in relay.sizes.items() if path not in before and size > 500_000]
    write(20)
    last = write(4)
    move(start(), *logs)
    node = first.service.brokers[0]
    command = [PROGRAM, "storage", "restore", "--config", node.config, "--bootstrap-server", node.address]
    with relay.fault("403", "|".join(map(re.escape, last))) as fault, subprocess.Popen(command) as restoring:
        try:
            fault.wait()
            eventually("the earlier records are on the disk", lambda: sum(
                file.stat().st_size for log in logs for file in log.directory(node).glob("*.log")) > 20e6)
        finally:
            restoring.kill()
        node.kill()
    relay.downloaded_bytes = 0
    node.start()
    restore(first)
    assert 4_000_000 < relay.downloaded_bytes < 8_000_000
    for log in logs:
        log.check()
