"""Writers and readers of a round that use our own client: over HTTP, the REST Proxy and the console tools."""
import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TextIO

from harness.broker import PROGRAM
from harness.rest import ask, cluster_url
from harness.waiting import eventually, wait
from rest_proxy.client import Rest, media_type
from verifier.checker import parse_reader
from verifier.clients import PARTITIONS, read_history

Record = tuple[int, int, str]  # partition, offset and value
NODE_IS_DOWN = (OSError, http.client.HTTPException, ValueError)
KEY, PARTITION_OF_KEY = "a", 1
PAUSE_SECONDS = 0.03


class OwnClients:
    """They use the topic of the appenders, and leave histories in `folder` as the other clients do.

    `rest` is a REST Proxy behind the faulty connections, and `endpoint` the HTTP endpoint of a node, which
    may be killed. Without an endpoint, only the other two ways are used.
    """

    def __init__(self, folder: Path, topic: str, address: str, rest: Rest, endpoint: str | None) -> None:
        self.folder, self.topic, self.address = folder, topic, address
        self.rest, self.endpoint = rest, endpoint
        self.writes_end, self.reads_end = threading.Event(), threading.Event()
        self.seen: dict[str, dict[tuple[int, int], str]] = {}  # by reader
        self.pool = concurrent.futures.ThreadPoolExecutor(6)
        writers = {"oi-rest": self.post_to_rest_proxy, "oi-console": self.produce_on_console}
        readers = {"rest-read_uncommitted": self.poll_rest_proxy,
                   "console-read_committed": self.consume_on_console}
        if endpoint:
            self.cluster = cluster_url(endpoint)
            eventually("the node knows the topic",
                       lambda: ask("GET", f"{self.cluster}/topics/{topic}")[0] == 200)
            writers["oi-http"] = self.post_to_node
            readers["http-read_committed"] = self.page_through_node
        self.writers = [self.pool.submit(self.write, *one) for one in writers.items()]
        self.readers = [self.pool.submit(self.read, *one) for one in readers.items()]

    def stop_writing(self) -> None:
        self.writes_end.set()
        for writer in self.writers:
            writer.result(120)

    def catch_up(self) -> None:
        """Ends the readers when they have as many records as the final readers."""
        for name, seen in self.seen.items():
            final = self.folder / f"final-{name.split('-')[1]}-{self.topic}.history"
            count = len(read_history(final, parse_reader).records)

            def is_done(seen: dict[tuple[int, int], str] = seen, count: int = count) -> bool:
                return len(seen) >= count or any(reader.done() for reader in self.readers)
            wait(f"{name} has read {count} records", is_done, 90)
        self.reads_end.set()
        for reader in self.readers:
            reader.result(60)

    def close(self) -> None:
        self.writes_end.set()
        self.reads_end.set()
        self.pool.shutdown()

    def write(self, name: str, send: Callable[[Iterator[str], TextIO], None]) -> None:
        """Faults can refuse all records of a writer, so it writes once more after their end."""
        numbers = itertools.count()

        def values() -> Iterator[str]:
            for number in numbers:
                yield f"{name}:{number}"
                if self.writes_end.wait(PAUSE_SECONDS):
                    return
        path = self.folder / f"{name}.history"
        with path.open("w", buffering=1) as history:
            def is_acknowledged() -> bool:
                send(values(), history)
                return "\nack " in path.read_text()
            send(values(), history)
            wait(f"a record of {name} is acknowledged", is_acknowledged, 20)

    def read(self, name: str, records: Callable[[], Iterator[Record]]) -> None:
        """A member of a group may get records again after a rebalance, but only the same ones."""
        seen = self.seen[name] = {}
        with (self.folder / f"olive-{name}-{self.topic}.history").open("w", buffering=1) as history:
            for partition, offset, value in records():
                if name.startswith("http") or seen.get((partition, offset)) != value:
                    print("record", partition, offset, value, file=history)
                seen[partition, offset] = value

    def post_to_node(self, values: Iterator[str], history: TextIO) -> None:
        for value, partition in zip(values, itertools.cycle(range(PARTITIONS))):
            print("send -", partition, value, file=history)
            with contextlib.suppress(*NODE_IS_DOWN):
                _, answer = ask("POST", f"{self.cluster}/topics/{self.topic}/records",
                                {"partition_id": partition, "value": {"type": "STRING", "data": value}})
                if answer["error_code"] == 200:
                    print("ack", partition, answer["offset"], value, file=history)

    def post_to_rest_proxy(self, values: Iterator[str], history: TextIO) -> None:
        while some := list(enumerate(itertools.islice(values, PARTITIONS))):
            for partition, value in some:
                print("send -", partition, value, file=history)
            records = [{"partition": at, "value": base64.b64encode(value.encode()).decode()}
                       for at, value in some]
            _, answer = self.rest.ask("POST", f"/topics/{self.topic}", {"records": records},
                                      media_type("binary"))
            for (partition, value), result in zip(some, answer.get("offsets", []), strict=False):
                if not result["error"]:
                    print("ack", partition, result["offset"], value, file=history)

    def tool(self, name: str, *words: str) -> list[str]:
        return [str(PROGRAM), name, "--bootstrap-server", self.address, "--topic", self.topic,
                "--command-property", "request.timeout.ms=2000", *words]

    def produce_on_console(self, values: Iterator[str], history: TextIO) -> None:
        """The tool has delivered all lines if it ends without an error."""
        sent = []
        log = self.folder / "console-producer.log"
        command = self.tool("console-producer", "--reader-property", "parse.key=true", "--timeout", "10")
        with log.open("a") as errors, subprocess.Popen(command, stdin=subprocess.PIPE, stderr=errors,
                                                       text=True) as child:
            for value in values:
                print("send -", PARTITION_OF_KEY, value, file=history)
                print(KEY, value, sep="\t", file=child.stdin, flush=True)
                sent.append(value)
        assert child.returncode == 0 and "ERROR" not in log.read_text(), log
        history.writelines(f"ack {PARTITION_OF_KEY} -1 {value}\n" for value in sent)

    def page_through_node(self) -> Iterator[Record]:
        url = f"{self.endpoint}/barnabas/v1/topics/{self.topic}/records?value=text&limit=500"
        offsets = [0] * PARTITIONS
        for partition in itertools.cycle(range(PARTITIONS)):
            if self.reads_end.wait(PAUSE_SECONDS):
                return
            with contextlib.suppress(*NODE_IS_DOWN):
                status, page = ask("GET", f"{url}&partition={partition}&offset={offsets[partition]}")
                assert status in (200, 404, 503), page  # 404 from a node that starts
                for record in page.get("data", []):
                    offsets[partition] = record["offset"] + 1
                    yield partition, record["offset"], record["value"]

    def poll_rest_proxy(self) -> Iterator[Record]:
        consumer = self.rest.consumer(f"rest-{self.topic}", self.topic, format="binary")
        while not self.reads_end.is_set():
            for record in consumer.call("GET", "/records?timeout=200"):
                yield record["partition"], record["offset"], base64.b64decode(record["value"]).decode()
        consumer.call("DELETE")

    def consume_on_console(self) -> Iterator[Record]:
        log = self.folder / "console-consumer.log"
        command = self.tool("console-consumer", "--group", f"console-{self.topic}", "--from-beginning",
                            "--isolation-level", "read_committed",
                            "--formatter-property", "print.partition=true",
                            "--formatter-property", "print.offset=true")
        with log.open("w") as errors, subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors,
                                                       text=True) as child:
            def end() -> None:
                self.reads_end.wait()
                child.terminate()
            threading.Thread(target=end, daemon=True).start()
            for line in child.stdout or ():
                partition, offset, value = line.split()
                yield int(partition.removeprefix("Partition:")), int(offset.removeprefix("Offset:")), value
        assert self.reads_end.is_set(), f"the console consumer has ended by itself; see {log}"
