"""The generated page of metrics is complete and current."""
import difflib
import uuid

import pytest

from guards.encrypted import key_line
from guards.stage import Guard, errors
from harness import calls
from harness.broker import ROOT, Broker, write_properties
from harness.certificates import Certificates
from harness.nodes import new_nodes, start_all
from harness.waiting import eventually, wait
from harness.wire import Connection
from manual.metrics_page import COMMAND, declared, lacking, metrics_page, scrape

pytestmark = pytest.mark.quick
SETTINGS = {"remote.log.storage.system.enable": "true", "offsets.topic.num.partitions": 1,
            "share.coordinator.state.topic.num.partitions": 1,
            "share.coordinator.state.topic.prune.interval.ms": 100,
            "share.coordinator.snapshot.update.records.per.snapshot": 0}


def endpoint(node):
    return f"http://127.0.0.1:{node.admin_port}"


def reject_a_record(node, client):
    """A share group makes a dead letter of the first record of `orders`."""
    begin = {"GroupId": "workers", "Topics": [{"TopicName": "orders", "Partitions": [{}]}]}
    eventually("the share group exists", lambda: not errors(
        calls.ask(calls.coordinator(node.address, "workers"), "AlterShareGroupOffsets", begin)))
    orders = next(one["TopicId"] for one in calls.metadata(node.address)["Topics"] if one["Name"] == "orders")
    member = {"GroupId": "workers", "MemberId": uuid.uuid4().hex[:22]}
    fetch = {**member, "MaxWaitMs": 100, "MinBytes": 1, "MaxRecords": 1, "BatchSize": 1,
             "Topics": [{"TopicId": orders, "Partitions": [{}]}]}
    rejected = [{"TopicId": orders, "Partitions": [{"AcknowledgementBatches": [{"AcknowledgeTypes": [3]}]}]}]
    wait("the record is acquired", lambda: any(
        topic["Partitions"][0]["AcquiredRecords"] for topic in client.call("ShareFetch", fetch)["Responses"]))
    assert not errors(client.call("ShareAcknowledge", {**member, "ShareSessionEpoch": 1, "Topics": rejected}))


def provoke_metrics(node, client, proxy):
    """Uses every feature whose metrics an idle cluster lacks. Some last only while `client` is connected."""
    node.tool("features upgrade --feature share.version=2")
    node.tool("configs --alter --entity-type clients --entity-default --add-config "
              "producer_byte_rate=1000000,consumer_byte_rate=1000000,request_percentage=1000")
    node.tool("topics --create --topic dlq.orders --config errors.deadletterqueue.group.enable=true")
    node.tool("topics --create --topic orders --replica-assignment 1:2:3 --config remote.storage.enable=true")
    eventually("a record is written", lambda: calls.produce(node.address, "orders") == 0)
    node.tool("configs --alter --group workers --add-config errors.deadletterqueue.topic.name=dlq.orders")
    end = calls.end_offset(node.address, "orders")
    eventually("a group has no lag", lambda: not calls.commit(
        calls.coordinator(node.address, "billing"), "billing", "orders", end))
    client.call("ApiVersions", {"ClientSoftwareName": "manual", "ClientSoftwareVersion": "1"}, 3)
    reject_a_record(node, client)
    calls.metadata(proxy.address)
    assert calls.create(proxy.address, "forbidden", [1]) != 0


def test_the_reference_has_the_metrics(tmp_path, stack, request):
    (tmp_path / "store").mkdir()
    nodes = new_nodes([Broker] * 3, tmp_path, {**SETTINGS, "barnabas.remote.url": f"file://{tmp_path}/store"})
    tls = Certificates(tmp_path / "tls", 0).settings()
    nodes[0].change({**tls, "barnabas.metrics.listeners": "https://127.0.0.1:0"})
    for node in nodes:
        stack.callback(node.kill)
    start_all(nodes)
    eventually("all brokers are known", lambda: len(calls.metadata(nodes[0].address)["Brokers"]) == 3)
    other = stack.enter_context(Broker(tmp_path / "other")).address
    (tmp_path / "keys").write_text(key_line("shop.1"))
    switching = Guard(tmp_path / "switching", nodes[0].address,
                      f"targets: [new {other}]\naccess: [deny topic=forbidden]\n"
                      f"encrypt: key=shop\nencryption_keys: {tmp_path}/keys",
                      f"state_file: {tmp_path}/state")
    comparing = Guard(tmp_path / "comparing", nodes[0].address,
                      f"compare_with: {other}\nclient_security: {write_properties(tmp_path / 'own', tls)}")
    proxies = [stack.enter_context(proxy) for proxy in (switching, comparing)]
    provoke_metrics(nodes[0], stack.enter_context(Connection(nodes[0].address)), switching)
    wanted, of_nodes, of_proxies, lag = declared(), {}, {}, {}

    def has_all():
        of_nodes.update(scrape(f"{endpoint(node)}/metrics" for node in nodes))
        of_proxies.update(scrape(f"{proxy.http}/metrics" for proxy in proxies))
        lag.update(scrape([f"{endpoint(nodes[0])}/barnabas/v1/lag-metrics"]))
        return not lacking(wanted, of_nodes | of_proxies | lag)

    try:
        wait("the scrapes have every metric of the sources", has_all, 20, 0.5)
    except AssertionError as error:
        error.add_note(f"let provoke_metrics() cause these: {lacking(wanted, of_nodes | of_proxies | lag)}")
        raise
    page, text = ROOT / "docs/metrics.md", metrics_page(of_nodes, of_proxies, lag)
    if request.config.option.regenerate:
        page.write_text(text)
    changes = list(difflib.unified_diff(page.read_text().splitlines(), text.splitlines(), n=0))
    assert not changes, "\n".join([f"docs/metrics.md is stale; regenerate it: {COMMAND}", *changes[2:]])
