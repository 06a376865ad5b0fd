"""A broker with registry, REST Proxy, console and tiered storage carries all their loads in 128 MiB."""
import contextlib
import json
import os
import re
import time
import urllib.request
from collections import Counter
from concurrent import futures
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from drop_in.docker import docker
from drop_in.stacks import KRAFT
from harness.broker import PROGRAM, free_ports, run
from harness.codec import frame
from harness.layouts import TOKEN
from harness.rest import ask
from harness.waiting import wait
from harness.wire import Connection
from registry.stage import record_type, register
from rest_proxy.client import Rest, media_type
from tiered.stores import tiering

pytestmark = pytest.mark.quick
PARTITIONS, RECORDS = 12, 100
VALUE = os.urandom(50_000).hex().encode()
VALUES = ",".join(["{}"] * 200_000)  # In memory, they take nearly all that one JSON document may.


class Loads:
    """Each load does one step, and returns whether the broker has served it."""

    def __init__(self, containers):
        ports = free_ports(5)
        self.address, controller = (f"127.0.0.1:{port}" for port in ports[:2])
        self.endpoint, self.registry, self.rest = (f"http://127.0.0.1:{port}" for port in ports[2:])
        settings = {**tiering(), "barnabas.remote.url": "file:///var/lib/kafka/remote", "admin.token": TOKEN,
                    "listeners": f"PLAINTEXT://{self.address},CONTROLLER://{controller}",
                    "advertised.listeners": f"PLAINTEXT://{self.address}", "admin.listeners": self.endpoint,
                    "controller.quorum.voters": f"1@{controller}", "barnabas.rest.listeners": self.rest,
                    "barnabas.registry.listeners": self.registry, "log.cleaner.backoff.ms": 100,
                    "log.segment.bytes": 4 << 20, "log.segment.delete.delay.ms": 0}
        variables = {"KAFKA_" + key.upper().replace(".", "_"): str(one) for key, one in settings.items()}
        self.name = containers.start_broker("--network", "host", "--memory", "128m", "--memory-swap", "128m",
                                            "-v", "/var/lib/kafka/remote", variables={**KRAFT, **variables})
        self.status = Path(f"/proc/{self.state()['Pid']}/status")

    def state(self):
        return json.loads(docker("inspect", self.name))[0]["State"]

    def anonymous_kib(self):
        """Returns 0 if the process has ended, or if the engine runs in a virtual machine."""
        with contextlib.suppress(OSError):
            return sum(map(int, re.findall(r"RssAnon:\s*(\d+)", self.status.read_text())))
        return 0

    def tool(self, call):
        return run(PROGRAM, *call.split(), "--bootstrap-server", self.address)

    def fill(self):
        for topic, kept in (("old", -1), ("new", 20 << 20)):
            self.tool(f"topics --create --topic {topic} --partitions {PARTITIONS} --config "
                      f"remote.storage.enable=true --config local.retention.bytes=1 "
                      f"--config retention.bytes={kept}")
        self.tool("topics --create --topic keyed --config cleanup.policy=compact")
        self.tool("topics --create --topic posted")
        self.write("old", [(None, VALUE)] * PARTITIONS * RECORDS, PARTITIONS)
        for number in range(16):
            register(self.registry, f"s{number}", {**record_type(f"R{number}"), "doc": "x" * 900_000})
        wait("the first records are only in the store",
             lambda: ":0\n" not in self.tool("get-offsets --topic old --time earliest-local"), 90)

    def write(self, topic, records, partitions):
        errors = []
        producer = Producer({"bootstrap.servers": self.address, "enable.idempotence": True, "log_level": 0,
                             "delivery.report.only.error": True,
                             "on_delivery": lambda error, _: errors.append(error)})
        for at, (key, value) in enumerate(records):
            producer.produce(topic, value, key, at % partitions)
        assert (producer.flush(60), errors) == (0, [])
        return True

    def uploads(self):
        return self.write("new", [(None, VALUE)] * 10 * PARTITIONS, PARTITIONS)

    def compaction(self):
        return self.write("keyed", [(os.urandom(8), b"x") for _ in range(90_000)], 1)

    def remote_reads(self):
        consumer = Consumer({"bootstrap.servers": self.address, "group.id": "g", "log_level": 0,
                             "enable.auto.commit": False})
        consumer.assign([TopicPartition("old", at, 0) for at in range(PARTITIONS)])
        read = Counter()

        def has_all():
            for record in consumer.consume(100, 0.2):
                assert (record.offset(), record.value() == VALUE) == (read[record.partition()], True)
                read[record.partition()] += 1
            return read.total() == PARTITIONS * RECORDS
        wait("all records are read", has_all, 150, 0)
        consumer.close()
        return True

    def stalled_reads(self):
        """The broker must keep the responses for a client that does not read them."""
        wanted = [{"Partition": at, "FetchOffset": os.urandom(1)[0] % 70, "PartitionMaxBytes": 4 << 20}
                  for at in range(PARTITIONS)]
        request = frame("Fetch", 12, {"ReplicaId": -1, "MaxWaitMs": 500, "MinBytes": 8 << 20,
                                      "Topics": [{"Topic": "old", "Partitions": wanted}]}, "stalled")
        with Connection(self.address) as connection:
            for _ in range(3):
                connection.send(request)
            time.sleep(3)  # The stall is the input.
        return True

    def get(self, route):
        request = urllib.request.Request(f"{self.endpoint}/barnabas/v1/topics/old/{route}",
                                         headers={"Authorization": f"Bearer {TOKEN}"})
        try:
            with urllib.request.urlopen(request, timeout=70) as response:
                return len(response.read(20 << 20)) > 0
        except urllib.error.HTTPError as error:
            return served(error.status, error.read())

    def pages(self):
        return self.get("records?partition=3&offset=0&limit=100")

    def searches(self):
        return self.get("records/search?text=nowhere")

    def exports(self):
        return self.get("records/export")

    def schema_lists(self):
        return served(*ask("GET", f"{self.registry}/schemas?limit=8"))

    def schema_checks(self):
        body = {"schema": f'{{"type":"fixed","name":"F","size":0,"x":[{VALUES}]}}'}
        return served(*ask("POST", f"{self.registry}/compatibility/subjects/s0/versions", body))

    def rest_writes(self):
        body = f'{{"records": [{{"value": [{VALUES}]}}]}}'.encode()
        return served(*Rest(self.rest).ask("POST", "/topics/posted", body, media_type("json")))

    def rest_reads(self):
        instance = Rest(self.rest).consumer(os.urandom(4).hex(), format="binary")
        instance.call("POST", "/assignments",
                      {"partitions": [{"topic": "old", "partition": at} for at in range(PARTITIONS)]})
        answers = [instance.ask("GET", "/records") for _ in range(3)]
        instance.call("DELETE")
        return any(served(*answer) and answer[1] for answer in answers)


def served(status, answer):
    """Status 503 asks the client to try again."""
    assert status in {200, 503}, answer
    return status == 200


def test_all_loads_at_once_fit_into_128_mib(containers, options, note):
    loads = Loads(containers)
    loads.fill()
    clients = {loads.uploads: 4, loads.compaction: 1, loads.remote_reads: 2, loads.stalled_reads: 4,
               loads.pages: 3, loads.searches: 2, loads.exports: 2, loads.schema_lists: 2,
               loads.schema_checks: 2, loads.rest_writes: 2, loads.rest_reads: 2}
    steps = Counter()
    end = time.monotonic() + (10 if options.quick_part else 60)

    def repeat(load):
        def is_done():
            steps.update({load.__name__: load()})
            return time.monotonic() > end and steps[load.__name__]
        wait(f"{load.__name__} are served", is_done, 180, 0.05)

    peak = 0
    with futures.ThreadPoolExecutor(sum(clients.values())) as pool:
        running = [pool.submit(repeat, load) for load, count in clients.items() for _ in range(count)]
        while futures.wait(running, 0.02).not_done:
            peak = max(peak, loads.anonymous_kib())
    note(f"{peak // 1024} MiB at most; {dict(steps)}")
    assert (loads.state()["Running"], loads.state()["OOMKilled"]) == (True, False)
    for one in running:
        one.result()
