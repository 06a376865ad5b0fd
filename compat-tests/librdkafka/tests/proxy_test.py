"""librdkafka's suite through a proxy. --peer compares Apache Kafka's results without and with it."""
import dataclasses

import pytest

from librdkafka.selection import LISTS, parametrize

pytestmark = pytest.mark.reads_words


def pytest_generate_tests(metafunc):
    compares = metafunc.function is test_same_result_as_without_proxy
    if compares == metafunc.config.option.peer:
        parametrize(metafunc, list(LISTS) if compares else ["classic"], quick_seconds=5)
    else:
        metafunc.parametrize(("protocol", "number"), [])


def test_number(must_pass, chosen, protocol, number):
    must_pass(dataclasses.replace(chosen, proxy=True), number, protocol)


@pytest.mark.optional
def test_same_result_as_without_proxy(service_for, run, chosen, options, note, protocol, number):
    """What always passes without the proxy must always pass through it. Different results are repeated, to
    find out whether the test also fails without the proxy. All tests get three times as long."""
    service = service_for(dataclasses.replace(chosen, proxy=True), number)
    ways = {"direct": [broker.address for broker in service.brokers], "proxied": service.addresses}
    passed, problems = {way: [] for way in ways}, []
    for _ in range(options.repeat):
        for way, addresses in ways.items():
            entries, others = run(service, number, protocol, True, addresses)
            passed[way].append(entries if others else {*entries, "the whole number"})
            problems += [f"{way}: {line}" for line in others]
        always = {way: set.intersection(*runs) for way, runs in passed.items()}
        if always["direct"] == always["proxied"]:
            break
    assert always["direct"] <= always["proxied"], "\n".join(problems)
    if not any("the whole number" in entries for entries in passed["proxied"]):
        pytest.skip("does not always pass without the proxy either:\n" + "\n".join(problems))
    if problems:
        note("; ".join(problems))
