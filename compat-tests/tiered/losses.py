"""A sole replica loses files."""
from harness.waiting import eventually
from tiered.log import Log


def lose_files(log: Log, pattern: str) -> None:
    """Restarts the broker without these files of the partition. They include all local segments."""
    node = log.leader()
    first = log.local(node)[0]
    node.stop()
    for file in log.directory(node).glob(pattern):
        file.unlink()
    node.start()
    log.written = {offset: value for offset, value in log.written.items() if offset < first}
    eventually("the broker gives the records up", (log.directory(node) / "barnabas.lost").exists)
