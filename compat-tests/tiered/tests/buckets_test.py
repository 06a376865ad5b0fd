"""Buckets with policies and versions, servers that verify nothing, and the figures of tiered topics."""
import json
import time
from urllib.parse import unquote
from xml.etree import ElementTree

import pytest

from faults.batches import encode
from harness.calls import ask
from harness.rest import call, own_url
from harness.waiting import eventually, wait
from tiered.health import has_store_finding, metric
from tiered.log import SEGMENT_BYTES, Log
from tiered.relay import Handler


def write_large(log, count):
    batch = encode([b"x" * 900_000])
    for _ in range(count):
        assert log.append(batch)["ErrorCode"] == 0
    return log


def with_large_segment(log):
    return write_large(log.create({"internal.segment.bytes": 9_500_000}), 11)


@pytest.mark.quick
def test_an_upload_is_read_back_only_if_the_server_does_not_verify_it(start, minio, relay, bucket):
    log = with_large_segment(start()).offloaded()
    assert (relay.count(r"GET.*\.log") < 5) == (minio.name == "minio")
    assert relay.count("PUT.*checksum-probe") == 1
    assert not bucket.objects("barnabas-checksum")
    assert len(log.consume()) == 11


@pytest.mark.parametrize("kind", ["changed upload", "forgotten"])
@pytest.mark.parametrize("verifies", [True, False])
def test_a_large_segment_stays_until_its_copy_is_sound(start, minio, relay, kind, verifies):
    class Careless(Handler):
        def forward(self, body):
            if self.command != "PUT":
                return super().forward(body)
            return 200, {}, minio.call("PUT", unquote(self.path), body=body).read()
    if not verifies:
        relay.RequestHandlerClass = Careless
    with relay.fault(kind, r"PUT.*\.log") as fault:
        log = with_large_segment(start())
        fault.wait(2)
        wait("a copy fails", lambda: metric(log.service, "barnabas_remote_copy_errors_total"))
        assert log.local(log.leader()) == [0, 10]
    assert len(log.offloaded().consume()) == 11


def test_a_backlog_is_uploaded_side_by_side_without_a_gap(start, relay):
    first, second = (relay.fault("hold before", rf"PUT.*/{offset:020}-.*\.log") for offset in (0, 10))
    with second:
        with first:
            log = with_large_segment(start())
            first.wait()
            write_large(log, 20)
        wait("the third segment overtakes the second", lambda: relay.count(f"GET.*/{20:020}-.*indexes"))
        time.sleep(0.3)  # its manifest would follow at once
        assert not relay.count(f"PUT.*/{20:020}-.*manifest")
    log.offloaded().wait_remote(0, 10, 20)
    assert len(log.consume()) == 31


def test_a_versioned_bucket_keeps_no_old_heartbeats(start, minio, relay, bucket):
    minio.call("PUT", f"/{bucket.name}", {"versioning": ""},
               b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>").close()
    start().create()
    wait("six heartbeats are written", lambda: relay.count("PUT.*barnabas-brokers") >= 6)
    query = {"versions": "", "prefix": f"{bucket.prefix}barnabas-brokers/"}
    page = ElementTree.parse(minio.call("GET", f"/{bucket.name}", query))
    assert len(page.findall("{*}Version")) in (1, 2)
    assert not page.findall("{*}DeleteMarker")
    assert json.load(bucket.open(*bucket.objects("barnabas-brokers/")))


def test_uploads_have_the_configured_headers(start, minio, bucket):
    log = start(settings={"barnabas.remote.headers": "X-Amz-Tagging=team=blue&tier=cold"})
    log.create().write(12).offloaded().check()
    path = f"/{bucket.name}/{bucket.prefix}{bucket.objects(log.name)[0]}"
    assert b"<Value>cold</Value>" in minio.call("GET", path, {"tagging": ""}).read()


def test_a_refused_list_is_reported_when_it_holds_up_segments(start, relay):
    with relay.fault("403", "list-type"):
        log = start().create().write(12)
        wait("the doctor names the store", lambda: has_store_finding(log.service))
    log.offloaded()
    with relay.fault("403", "list-type"):
        Log(log.service, log.store).create().write(12).offloaded().check()


def test_the_doctor_reports_that_the_owner_of_a_topic_cannot_be_read(start, relay):
    with relay.fault("403", "barnabas-owners"):
        log = start().create(count=20)
        wait("the doctor names the store", lambda: has_store_finding(log.service))
        assert log.leader().log().count("Cannot read records from the object store") < 5
    wait("the finding is gone", lambda: not has_store_finding(log.service))


@pytest.mark.quick
def test_the_size_of_a_topic_counts_each_record_of_both_tiers_once(start):
    log = start().create({"local.retention.bytes": 2 * SEGMENT_BYTES - 1}).write(40)
    wait("two segments leave the disk", lambda: log.local(log.leader()) == [20, 30])
    topic = call("GET", f"{own_url(log.service.endpoints[0])}/topics/{log.name}")
    assert topic["size_bytes"] == topic["partitions"][0]["size_bytes"] == 4 * SEGMENT_BYTES


def test_a_group_has_a_lag_in_time_with_a_slow_store(start, relay):
    log = start().create(count=8)
    for one in [Log(log.service, log.store, log.name, number).write(12) for number in range(8)]:
        one.offloaded()
    offsets = [{"PartitionIndex": number, "CommittedOffset": 0} for number in range(8)]

    def commits():
        ask(log.address, "FindCoordinator", {"Key": "g"}, 1)
        request = {"GroupId": "g", "Topics": [{"Name": log.name, "Partitions": offsets}]}
        return ask(log.address, "OffsetCommit", request, 8)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
    eventually("the group commits", commits)
    with relay.fault("slow", r"GET.*\.log"):
        group = call("GET", f"{own_url(log.service.endpoints[0])}/groups/g")
    assert group["lag_ms"] == pytest.approx(10 * 3_600_000, rel=0.01)
