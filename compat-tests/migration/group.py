"""A group whose members are processes with three clients: member.py, go/ and src/Migrant.java.

A member leaves when its standard input is closed. It prints a line for each event, after the time in
microseconds:

    assigned PARTITION...           all partitions that it has now
    read PARTITION OFFSET VALUE
    committed PARTITION OFFSET      the broker has accepted the commit
    refused WHY                     the broker has rejected the commit
    left                            it has left the group and ends
"""
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from confluent_kafka import ConsumerGroupTopicPartitions, KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

from harness import jvm
from harness.broker import ROOT
from harness.layouts import Service
from harness.waiting import wait

PARTITIONS = 12
PATIENCE_SECONDS = 60
Event = tuple[int, str, str, list[str]]  # time in microseconds, member, event, the rest of its line


def wait_for(what: str, found: Callable[[], object], wanted: object) -> None:
    try:
        wait(what, lambda: found() == wanted, PATIENCE_SECONDS)
    except AssertionError as late:
        raise AssertionError(f"{late}: {found()} instead of {wanted}") from None


class Member:
    """A process that is in the group until it is stopped; its output becomes events of the group."""

    def __init__(self, group: Group, client: str, protocol: str) -> None:
        self.name = f"{client}-{protocol}"
        self.protocol = protocol
        self.assigned: set[int] = set()
        service = group.service
        programs = {"librdkafka": [sys.executable, str(Path(__file__).parent / "member.py")],
                    "franz-go": [str(ROOT / "build/migration/member")],
                    "java": jvm.command("Migrant", properties=[f"client.settings={service.client_file()}"])}
        login = service.security.of_librdkafka() if service.security and client != "java" else {}
        self.program = jvm.Program([*programs[client], service.address, group.name, group.topic, protocol,
                                    group.assignor, *(f"{key}={value}" for key, value in login.items())],
                                   service.folder / f"{self.name}.log")
        self.reader = threading.Thread(target=self.read, args=[group], daemon=True)
        self.reader.start()

    def read(self, group: Group) -> None:
        for line in self.program.lines():
            micros, what, *words = line.split()
            if what == "assigned":
                self.assigned = set(map(int, words))
            elif what == "read":
                group.values.add(words[2])
            group.events.append((int(micros), f"{self.name}-{self.program.process.pid}", what, words))

    def stop(self) -> None:
        code = self.program.stop()
        self.reader.join()
        assert code == 0, f"{self.name} ended with {code}, see {self.program.log}"


class Group:
    """The group, its topic and the events of all its members."""

    def __init__(self, service: Service, assignor: str) -> None:
        self.service = service
        self.assignor = assignor
        self.name = f"group-{assignor}"
        self.topic = f"topic-{assignor}"
        self.members: dict[tuple[str, str], Member] = {}  # by client and protocol
        self.events: list[Event] = []
        self.values: set[str] = set()
        self.ask(lambda admin: admin.create_topics([NewTopic(self.topic, PARTITIONS)])[self.topic])

    def ask(self, question: Callable[[AdminClient], Any]) -> Any:
        """Uses a new admin client for each call: after a restart of Apache Kafka, an old one gets no
        responses."""
        admin = AdminClient(self.service.of_librdkafka() | {"log_level": 0})
        return question(admin).result()

    def add(self, client: str, protocol: str) -> None:
        self.members[client, protocol] = Member(self, client, protocol)

    def remove(self, client: str, protocol: str) -> None:
        self.members.pop((client, protocol)).stop()

    def spread(self) -> tuple[list[str], list[int]]:
        """Returns the members without partitions, and each partition once for each of its owners."""
        shares = {one.name: one.assigned for one in self.members.values()}
        return ([name for name, share in shares.items() if not share],
                sorted(partition for share in shares.values() for partition in share))

    def settle(self, when: str) -> None:
        """A group is a consumer group while it has a member of that protocol."""
        wait_for(f"all partitions are assigned once {when}", self.spread, ([], list(range(PARTITIONS))))
        kind = "CONSUMER" if any(one.protocol == "consumer" for one in self.members.values()) else "CLASSIC"
        wait_for(f"the group's type {when}", self.described, f"{kind} STABLE {len(self.members)}")
        before = len(self.values)
        wait(f"records are read {when}", lambda: len(self.values) > before + 50, PATIENCE_SECONDS)

    def described(self) -> str:
        """If the coordinator leaves the metadata while librdkafka 2.15 connects to it, librdkafka does not
        look for a new one. The call then ends only with its timeout, which is therefore short."""
        try:
            found = self.ask(
                lambda admin: admin.describe_consumer_groups([self.name], request_timeout=5)[self.name])
        except KafkaException as failure:
            return str(failure)
        return f"{found.type.name} {found.state.name} {len(found.members)}"

    def committed(self) -> dict[int, int]:
        wanted = [ConsumerGroupTopicPartitions(self.name)]
        found = self.ask(lambda admin: admin.list_consumer_group_offsets(wanted)[self.name])
        return {one.partition: one.offset for one in found.topic_partitions}

    def close(self) -> None:
        for member in self.members.values():
            member.program.process.kill()
            member.program.process.wait()


class Source(threading.Thread):
    """Writes ascending numbers to all partitions in turn until it is stopped."""

    def __init__(self, group: Group) -> None:
        super().__init__(daemon=True)
        self.group = group
        self.producer = Producer(group.service.of_librdkafka(
            enable_idempotence=True, linger_ms=5, reconnect_backoff_max_ms=200) | {"log_level": 0})
        self.stopping = threading.Event()
        self.ends = [0] * PARTITIONS
        self.start()

    def run(self) -> None:
        number = 0
        while not self.stopping.is_set():
            partition = number % PARTITIONS
            self.producer.produce(self.group.topic, value=str(number), partition=partition)
            self.ends[partition] += 1
            number += 1
            self.producer.poll(0)
            time.sleep(0.004)
        self.producer.flush(PATIENCE_SECONDS)

    def stop(self) -> int:
        """Returns the number of records in the topic."""
        self.stopping.set()
        self.join()
        return sum(self.ends)


def wrong_reads(events: list[Event]) -> tuple[list[str], int]:
    """Returns the records that were read again although they were committed when their partition was
    assigned, and the number of all records that were read twice."""
    committed: dict[int, int] = {}
    floors: dict[tuple[str, int], int] = {}
    held: dict[str, set[int]] = {}
    seen: set[tuple[int, int]] = set()
    wrong: list[str] = []
    repeated = 0
    for _, member, what, words in sorted(events, key=lambda event: event[0]):
        if what == "assigned":
            now = set(map(int, words))
            for partition in now - held.get(member, set()):
                floors[member, partition] = committed.get(partition, 0)
            held[member] = now
        elif what == "committed":
            partition, offset = map(int, words)
            committed[partition] = max(committed.get(partition, 0), offset)
        elif what == "read":
            partition, offset = map(int, words[:2])
            if offset < floors.get((member, partition), 0):
                wrong.append(f"{member} read {partition}@{offset}, assigned after a commit of "
                             f"{floors[member, partition]}")
            repeated += (partition, offset) in seen
            seen.add((partition, offset))
    return wrong, repeated
