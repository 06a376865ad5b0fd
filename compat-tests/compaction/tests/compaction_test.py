"""Compares a log that was cleaned by Apache Kafka with the same log cleaned by Barnabas.

Apache Kafka fills a compacted topic while its cleaner is off; --rounds is the length of that load. Then Kafka
cleans one copy of the data and Barnabas another, four times, each time after the retention time of all
tombstones and markers has passed. After each cleaning kafka-dump-log must show the same segments, batches,
records and aborted transactions for both, and must accept every index.
"""
import re
import shutil
import subprocess
import time
from collections import Counter

import pytest

from harness import jvm
from harness.broker import Broker, Kafka, run
from harness.waiting import wait

pytestmark = pytest.mark.xdist_group("compaction")
TOPIC = "compacted"
DUMP_LOG = Kafka.home / "bin/kafka-dump-log.sh"
# Depends on the time of the cleaning, the codec's library or the position in the file.
VARYING = [(r" position: \d+", ""), (r" size: \d+", ""), (r" crc: \d+", ""), (r"Dumping .*", ""),
           (r"deleteHorizonMs: OptionalLong\[\d+\]", "deleteHorizonMs: set")]
EMPTY_BATCH = re.compile(r" count: 0 .* producerId: (\d+) .* isTransactional: false")
QUIET = {"log.cleaner.min.cleanable.ratio": 1, "log.cleaner.backoff.ms": 100, "log.retention.ms": -1,
         "log.segment.delete.delay.ms": 0, "transaction.state.log.segment.bytes": 1048576}


def segments(broker):
    return sorted(broker.data.glob(f"{TOPIC}-0/*.log"))


def filled(broker, suffix):
    return [one for one in sorted(broker.data.glob(f"{TOPIC}-0/*.{suffix}")) if one.stat().st_size]


def dump(broker):
    files = ",".join(map(str, segments(broker) + filled(broker, "txnindex")))
    text = run(DUMP_LOG, "--deep-iteration", "--print-data-log", "--files", files)
    assert not re.findall(".*invalid.*", text.lower().replace("isvalid: true", ""))
    for pattern, replacement in VARYING:
        text = re.sub(pattern, replacement, text)
    return text.splitlines()


def check_indexes(broker):
    files = ",".join(map(str, filled(broker, "index") + filled(broker, "timeindex")))
    text = subprocess.check_output([DUMP_LOG, "--index-sanity-check", "--files", files],
                                   stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, text=True)
    assert not re.findall("(?i).*(?:mismatch|exception|error|out of order).*", text), broker.name


def clean(broker, end):
    """Runs the broker until its cleaner has reached this offset."""
    checkpoint = broker.data / "cleaner-offset-checkpoint"

    def is_clean():
        found = re.search(rf"(?m)^{TOPIC} 0 (\d+)$", checkpoint.read_text())
        return found and int(found[1]) >= end

    broker.change({"log.cleaner.min.cleanable.ratio": 0})
    with broker:
        wait(f"{broker.folder} is cleaned", is_clean, 60, 0.05, despite=(FileNotFoundError,))
        time.sleep(0.3)


@pytest.fixture(scope="module")
def brokers(options, tmp_path_factory):
    folder = tmp_path_factory.mktemp("logs")
    settings = {**QUIET, "log.cleaner.delete.retention.ms": 0}
    with Kafka(folder / "kafka", settings) as kafka:
        run(*jvm.command("CompactionLoad", kafka.address, TOPIC, 1 if options.seed is None else options.seed,
                         options.rounds or (60 if options.quick_part else 150)), seconds=3600)
    assert len(segments(kafka)) > 1, "the load fills no segment; it needs more rounds"
    shutil.copytree(kafka.data, folder / "barnabas/data")
    return {"kafka": kafka, "barnabas": Broker(folder / "barnabas", settings)}


@pytest.mark.parametrize("turn", [pytest.param(1, marks=pytest.mark.quick), 2, 3, 4])
def test_both_clean_alike(brokers, turn, note):
    kafka, ours = brokers.values()
    active = int(segments(kafka)[-1].stem)
    for broker in (kafka, ours):
        if turn > 1:  # marks the whole log as dirty, so that the result of the last cleaning is cleaned
            (broker.data / "cleaner-offset-checkpoint").write_text("0\n0\n")
        before = sum(one.stat().st_size for one in segments(broker))
        clean(broker, active)
        check_indexes(broker)
        sizes = [one.stat().st_size for one in segments(broker)]
        note(f"{broker.name}: {before} bytes became {sum(sizes)} in {len(sizes)} segments")
    assert [one.name for one in segments(ours)] == [one.name for one in segments(kafka)]
    expected, found = dump(kafka), dump(ours)
    # Barnabas keeps the last five batches of an idempotent producer, and Kafka only the last one.
    extra = {line: empty[1] for line in set(found) - set(expected) if (empty := EMPTY_BATCH.search(line))}
    assert max(Counter(extra.values()).values(), default=0) <= 4
    assert [line for line in found if line not in extra] == expected


@pytest.mark.parametrize("kind, owner", [(Kafka, "barnabas"), (Broker, "kafka")], ids=["kafka", "barnabas"])
def test_the_log_that_the_other_has_cleaned_needs_no_repair(brokers, kind, owner):
    guest = kind(brokers[owner].folder, {**QUIET, "log.cleaner.enable": "false"})
    (guest.data / "cleaner-offset-checkpoint").write_text("0\n0\n")
    before = {one.name: one.read_bytes() for one in segments(guest)}
    (guest.folder / "broker.log").unlink(missing_ok=True)
    guest.start().stop()
    assert not re.findall(".*(?:Recovering|orrupt).*", guest.log())
    assert {one.name: one.read_bytes() for one in segments(guest)} == before
