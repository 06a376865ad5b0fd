"""Restores over HTTP, with a shared store and with one that does not respond."""
import time

import pytest

from console.stage import create, write
from harness.calls import partitions
from harness.rest import ask, call
from harness.waiting import wait
from tiered.losses import BACKUP, UNTIERED, wait_backed_up


def test_the_topics_of_another_cluster_in_the_store_are_out_of_reach(start):
    other = start().create()
    other.write(30).offloaded()
    other.service.brokers[0].stop()
    service = start(settings=BACKUP).service
    create(service, "orders")
    wait_backed_up(service)
    url = f"{service.endpoints[0]}/barnabas/v1/backup/restores"
    for more in ({}, {"as": "copy"}, {"at": int(time.time() * 1000)}):
        own = f"{url}/{call('POST', url, {'topic': other.name, **more})['restore_id']}"
        wait("the restore ends", lambda own=own: call("GET", own)["state"] != "RUNNING", 60)
        assert call("GET", own)["state"] == "FAILED"
    assert {name for name, _ in partitions(service.address)}.isdisjoint({other.name, "copy"})


def test_a_dry_run_fails_where_the_restore_would(start):
    log = start("three", BACKUP).create(UNTIERED).write(2)
    wait_backed_up(log.service)
    url = f"{log.service.endpoints[0]}/barnabas/v1/backup/restores"

    def problems(**more):
        own = f"{url}/{call('POST', url, {'topic': log.name, **more})['restore_id']}"
        wait("the restore ends", lambda: call("GET", own)["state"] != "RUNNING", 60)
        return " ".join(call("GET", own)["problems"])
    assert "another topic with the name" in problems(dry_run=True)
    assert log.service.brokers.pop().stop() == 0
    log.service.addresses.pop()
    assert "only 2 of its 3 replicas" in problems(dry_run=True, **{"as": "copy"})
    assert not problems(dry_run=True, fewer_replicas=True, **{"as": "copy"})
    assert ("copy", 0) not in partitions(log.address)
    assert not problems(fewer_replicas=True, **{"as": "copy"})
    assert ("copy", 0) in partitions(log.address)


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_repeated_request_joins_the_restore_and_a_stop_does_not_wait_for_it(start, relay, is_dry_run):
    service = start(settings=BACKUP).service
    create(service, "orders")
    write(service, "orders", [{"value": "x"}])
    wait_backed_up(service)
    url = f"{service.endpoints[0]}/barnabas/v1/backup/restores"
    wanted = {"topic": "orders", "as": "copy", "dry_run": is_dry_run}
    with relay.fault("hold before", "^GET") as fault:
        first = call("POST", url, wanted)["restore_id"]
        fault.wait()
        assert call("POST", url, wanted)["restore_id"] == first
        assert [one["state"] for one in call("GET", url)["data"]] == ["RUNNING"]
        began = time.monotonic()
        assert service.brokers[0].stop() == 0
        assert time.monotonic() - began < 10


def test_a_slow_restore_shows_its_progress_and_continues_after_a_restart(start, relay):
    service = start(settings=BACKUP).service
    create(service, "orders")
    write(service, "orders", [{"value": "x"}])
    wait_backed_up(service)
    url = f"{service.endpoints[0]}/barnabas/v1/backup/restores"
    wanted = {"topic": "orders", "as": "copy"}
    with relay.fault("hold before", "^GET [^?]*/records/"):
        own = f"{url}/{call('POST', url, wanted)['restore_id']}"
        wait("it shows its progress", lambda: "Waiting for 1 partition" in str(call("GET", own)["lines"]))
        began = time.monotonic()
        assert service.brokers[0].stop() == 0
        assert time.monotonic() - began < 10
    service.brokers[0].start()
    wait("HTTP is served", lambda: ask("GET", url)[0] == 200)
    own = f"{url}/{call('POST', url, wanted)['restore_id']}"
    wait("the restore ends", lambda: call("GET", own)["state"] != "RUNNING", 60)
    assert call("GET", own)["problems"] == []
