"""Runs kafka-dump-log on every file in the log directory of a stopped broker."""
from collections.abc import Callable, Iterator
from pathlib import Path

from tools.kafka_tools import Tools, expect, expect_not

# Texts that the tool prints about a faulty file.
COMPLAINTS = ("mismatch", "isvalid: false", "corrupt", "exception", "found timestamp", "out of order",
              "error:", "could not be", "not found in")
KINDS = ("logs", "indexes", "time_indexes", "snapshots", "transaction_indexes", "metadata",
         "consumer_offsets", "transaction_state", "share_group_state")


def dump(tools: Tools, files: list[Path], *options: str) -> str:
    """Runs the tool once for up to 200 files; returns its output after checking it for complaints."""
    files = sorted(files)
    text = ""
    for first in range(0, len(files), 200):
        part = files[first:first + 200]
        out = tools.run("dump-log", *options, "--files", ",".join(map(str, part)))
        expect_not(out, *COMPLAINTS)
        assert all(f"Dumping {file}" in out for file in part), out[-3000:]
        text += out
    return text


def check_directory(tools: Tools, data: Path) -> Iterator[tuple[str, Callable[[], None]]]:
    """Yields (name, function) for every kind of file below `data`."""
    # The tool fails on empty index files and on the indexes of a topic that is being deleted, for both
    # brokers.
    def files(pattern: str, metadata: bool = False) -> list[Path]:
        return [file for file in data.glob(f"*/{pattern}") if file.stat().st_size > 0
                and not file.parent.name.endswith("-delete")
                and ("__cluster_metadata" in str(file)) == metadata]

    def logs() -> None:
        expect(dump(tools, files("*.log"), "--deep-iteration"), "isvalid: true")

    def indexes() -> None:
        dump(tools, files("*.index") + files("*.index", True))
        expect(dump(tools, files("*.index") + files("*.index", True), "--index-sanity-check"),
               "passed sanity check")

    def time_indexes() -> None:
        dump(tools, files("*.timeindex") + files("*.timeindex", True))
        text = dump(tools, files("*.timeindex") + files("*.timeindex", True), "--index-sanity-check")
        expect(text, "passed sanity check")

    def snapshots() -> None:
        dump(tools, files("*.snapshot"))

    def transaction_indexes() -> None:
        dump(tools, files("*.txnindex"))

    def metadata() -> None:
        log = files("*.log", True)
        text = dump(tools, log, "--deep-iteration", "--cluster-metadata-decoder", "--skip-record-metadata")
        expect(text, "TOPIC_RECORD", "PARTITION_RECORD", "REGISTER_BROKER_RECORD", "FEATURE_LEVEL_RECORD")
        points = [*data.glob("__cluster_metadata-0/*.checkpoint"), *data.glob("bootstrap.checkpoint")]
        expect(dump(tools, points, "--cluster-metadata-decoder"), "~FEATURE_LEVEL_RECORD")

    def consumer_offsets() -> None:
        logs = [file for file in files("*.log") if file.parent.name.startswith("__consumer_offsets-")]
        text = dump(tools, logs, "--deep-iteration", "--offsets-decoder")
        expect(text, '~"type":"?[01]"?', '~"type":"?2"?')

    def transaction_state() -> None:
        logs = [file for file in files("*.log") if file.parent.name.startswith("__transaction_state-")]
        text = dump(tools, logs, "--deep-iteration", "--transaction-log-decoder")
        expect(text, '"transactionalId":', '"producerId":')

    def share_group_state() -> None:
        logs = [file for file in files("*.log") if file.parent.name.startswith("__share_group_state-")]
        text = dump(tools, logs, "--deep-iteration", "--share-group-state-decoder")
        expect(text, '"snapshotEpoch":', '"stateBatches":')

    kinds = (logs, indexes, time_indexes, snapshots, transaction_indexes, metadata, consumer_offsets,
             transaction_state, share_group_state)
    needed = {snapshots: "*/*.snapshot", transaction_indexes: "*/*.txnindex",
              transaction_state: "__transaction_state-*/*.log",
              share_group_state: "__share_group_state-*/*.log"}
    for name, kind in zip(KINDS, kinds, strict=True):
        if kind in needed and not any(file.stat().st_size for file in data.glob(needed[kind])):
            continue
        yield f"dump_log_{name}", kind
