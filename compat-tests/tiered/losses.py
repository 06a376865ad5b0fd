"""Files and whole clusters are lost, and restored."""
import shutil
import subprocess
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from confluent_kafka import Consumer, TopicPartition

from harness.broker import PROGRAM, Broker
from harness.calls import partitions
from harness.layouts import Service
from harness.waiting import eventually
from tiered.health import metric
from tiered.log import Log
from tiered.stores import Store

BACKUP = {"barnabas.backup.interval.ms": 400}
UNTIERED = {"remote.storage.enable": "false"}


def remove_files(log: Log, node: Broker, patterns: str) -> None:
    for pattern in patterns.split():
        for file in log.directory(node).glob(pattern):
            file.unlink()


def lose_files(log: Log, pattern: str, with_metadata: bool = False) -> None:
    """Restarts the broker without these files of the partition. They include all local segments."""
    node = log.leader()
    first = log.local(node)[0]
    node.stop()
    remove_files(log, node, pattern)
    for folder in node.data.glob("__remote_log_metadata-*") if with_metadata else []:
        shutil.rmtree(folder)
    node.start()
    log.written = {offset: value for offset, value in log.written.items() if offset < first}
    eventually("the broker gives the records up", (log.directory(node) / "barnabas.lost").exists)


def wait_backed_up(service: Service) -> None:
    began = time.monotonic()

    def is_complete(node: Service) -> bool:
        return time.monotonic() - began > metric(node, "barnabas_backup_age_seconds")
    for endpoint in service.endpoints:
        eventually("the backup is complete", partial(is_complete, replace(service, endpoints=[endpoint])))


def lose(service: Service) -> None:
    for node in service.brokers:
        node.kill()
    for node in service.brokers:
        shutil.rmtree(node.data)


def move(new: Log, *logs: Log) -> None:
    lose(logs[0].service)
    logs[0].service.brokers.clear()
    for log in logs:
        log.service = new.service


def replace_cluster(start: Callable[..., Log], layout: str, *logs: Log) -> None:
    """The logs move to a new cluster, and forget what was not uploaded."""
    for log in logs:
        end = log.offloaded().local(log.leader())[0]
        log.written = {offset: value for offset, value in log.written.items() if offset < end}
    time.sleep(0.5)  # for log-state.json
    lost = logs[0].service.brokers
    for node in lost:
        node.kill()
        shutil.rmtree(node.data)
    lost.clear()
    service = start(layout, store=logs[0].store).service
    for log in logs:
        log.service = service


def storage(log: Log, verb: str, *options: str, succeeds: bool | None = True) -> str:
    done = subprocess.run([PROGRAM, "storage", verb, "--config", log.service.brokers[0].config, *options],
                          capture_output=True, text=True, timeout=120, check=False)
    print(done.stdout + done.stderr)
    assert succeeds is None or (done.returncode == 0) == succeeds
    return done.stdout + done.stderr


def restore(log: Log, *options: str, succeeds: bool | None = True, address: str = "") -> str:
    return storage(log, "restore", "--bootstrap-server", address or log.address, *options, succeeds=succeeds)


def committed(log: Log, offset: int | None = None) -> int:
    """Commits `offset` first, if there is one."""
    consumer = Consumer(log.service.of_librdkafka(group_id="app", enable_auto_commit=False))
    try:
        if offset is not None:
            consumer.commit(offsets=[TopicPartition(log.name, 0, offset)], asynchronous=False)
        return int(consumer.committed([TopicPartition(log.name, 0)], 30)[0].offset)
    finally:
        consumer.close()


def is_stored(store: Store, text: bytes) -> bool:
    def has(key: str) -> bool:
        try:
            return text in store.open(key).read()
        except OSError:  # The collector was faster.
            return False
    return any(map(has, store.objects()))


def topics(log: Log) -> set[str]:
    return {name for name, _ in partitions(log.address) if not name.startswith("__")}
