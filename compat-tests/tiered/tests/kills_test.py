"""kill -9 before and after each request of a copy and of a deletion."""
import time

import pytest

from harness.waiting import eventually
from tiered.log import START, Log


class Copy:
    @staticmethod
    def begin(log):
        log.write(2)

    @staticmethod
    def check(log):
        log.offloaded().wait_remote(0, 10)
        log.check()


class DeleteRecords:
    @staticmethod
    def begin(log):
        log.delete_before(10)

    @staticmethod
    def check(log):
        log.wait_remote()
        log.check(10)


class Retention:
    @staticmethod
    def begin(log):
        log.alter({"retention.bytes": 100})

    @staticmethod
    def check(log):
        log.wait_remote()
        log.wait_offset(START, 10)
        log.check(10)


class SwitchOff(Retention):
    @staticmethod
    def begin(log):
        log.alter({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})


class DeleteTopic:
    begin = Log.delete
    check = Log.wait_gone


def kill_at_every_step(first, relay, work, moment):
    def prepared():
        log = Log(first.service, first.store).create().write(20).offloaded()
        log.wait_in_sync()
        eventually("the copy is noted in the store", lambda: relay.count(f"GET.*{log.name}.*log-state"))
        time.sleep(0.3)  # for the last requests of that copy
        return log

    log = prepared()
    before = len(relay.requests)
    work.begin(log)
    work.check(log)
    # Several nodes may send the same request. The reads of check() come last.
    requests = list(dict.fromkeys(line for line in relay.requests[before:] if log.name in line))
    steps = max(step for step, line in enumerate(requests, 1) if not line.startswith("GET"))
    assert steps >= 3
    for step in range(1, steps + 1):
        log = prepared()
        leader = log.leader()
        with relay.fault(f"hold {moment}", log.name, nth=step) as fault:
            work.begin(log)
            fault.wait()
            print("killed", moment, fault.hits)
            leader.kill()
        if len(log.service.brokers) > 1 and work is not DeleteTopic:
            eventually("another node leads", lambda log=log: log.leader().runs())
        leader.start()
        log.service.wait_registered()
        work.check(log)


@pytest.mark.parametrize("moment", ["before", "after"])
@pytest.mark.parametrize("work", [Copy, DeleteRecords, Retention, SwitchOff, DeleteTopic])
@pytest.mark.parametrize("layout", ["one", "three"])
def test_a_kill_at_every_step(start, relay, layout, work, moment):
    kill_at_every_step(start(layout), relay, work, moment)


@pytest.mark.quick
def test_a_kill_before_a_complete_copy_is_recorded(start, relay):
    log = start().create().write(20).offloaded()
    node = log.leader()
    with relay.fault("hold after", "PUT.*manifest") as fault:
        Copy.begin(log)
        fault.wait()
        node.kill()
    assert log.local(node) == [10, 20]
    node.start()
    Copy.check(log)


@pytest.mark.parametrize("work", [Copy, DeleteTopic])
def test_an_upload_of_a_killed_broker_arrives_after_the_cleanup(start, relay, work):
    log = start().create().write(20).offloaded()
    node = log.leader()
    with relay.fault("late", "PUT.*manifest", nth=1) as fault:
        log.write(2)
        fault.wait()
        node.kill()
        node.start()
        work.begin(log)
        work.check(log)
    time.sleep(0.5)
    work.check(log)
