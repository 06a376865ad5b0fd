"""A client that writes while nodes fail."""
import json
import subprocess

from cluster.brokers import Brokers
from harness.broker import Command


class Writer:
    """Writes numbers with acks=all until the block ends, and knows which of them were acknowledged."""

    def __init__(self, cluster: Brokers, topic: str, enter: Command | None = None, prefix: int = 0) -> None:
        """`enter` is put before the command. Writers of one topic need different prefixes."""
        self.cluster = cluster
        self.topic = topic
        self.enter = enter or []
        self.prefix = prefix
        self.acknowledged: dict[str, tuple[int, int]] = {}  # partition and offset, by value
        self.errors: list[str] = []

    def __enter__(self) -> Writer:
        self.cluster.tool(f"topics --create --if-not-exists --topic {self.topic} --partitions 6 "
                          "--replication-factor 3")
        config = self.cluster.folder / f"writer-{self.prefix}.properties"  # the others read theirs meanwhile
        config.write_text("enable.idempotence=true\nretries=2147483647\n")
        self.events = self.cluster.folder / f"writer-{self.prefix}.log"
        with self.events.open("w") as events:
            self.child = subprocess.Popen(
                [*self.enter, self.cluster.binary, "verifiable-producer", "--topic", self.topic,
                 "--throughput", "500", "--value-prefix", str(self.prefix), "--command-config", config,
                 "--bootstrap-server", self.cluster.servers()], stdout=events)
        return self

    def __exit__(self, *_: object) -> None:
        self.child.terminate()
        self.child.wait(timeout=150)
        events = [json.loads(line) for line in self.events.read_text().splitlines()]
        self.acknowledged = {event["value"]: (event["partition"], event["offset"]) for event in events
                             if event["name"] == "producer_send_success"}
        self.errors = [str(event) for event in events if event["name"] == "producer_send_error"]

    def check(self) -> str:
        """Reads the topic: every acknowledged record must be at its offset and in order, and none twice."""
        lines = self.cluster.tool(f"console-consumer --topic {self.topic} --from-beginning --timeout-ms 8000 "
                                  "--property print.partition=true --property print.offset=true").splitlines()
        read = {value: (int(partition.removeprefix("Partition:")), int(offset.removeprefix("Offset:")))
                for partition, offset, value in map(str.split, lines)}
        # The acknowledgment of a repeated batch may lack the offset.
        lost = [value for value, place in self.acknowledged.items()
                if value not in read or (place[1] >= 0 and read[value] != place)]
        doubled = len(lines) - len(read)
        assert self.acknowledged
        assert not (lost or doubled or self.errors), (
            f"of {len(self.acknowledged)} acknowledged records, {len(lost)} are lost or moved and {doubled} "
            f"doubled; {len(self.errors)} errors {self.errors[:3]}")
        by_offset = sorted(self.acknowledged, key=read.__getitem__)
        assert by_offset == sorted(by_offset, key=lambda value: (read[value][0], int(value.split(".")[1]))), (
            "the records of a partition are not in the order in which they were sent")
        return f"{len(self.acknowledged)} acknowledged records"
