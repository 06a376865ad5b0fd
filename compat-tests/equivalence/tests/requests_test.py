"""Apache Kafka answers all APIs in all versions through a proxy as it does without one.

The requests are in apps/tests/proxy_equivalence_test.cc, which starts the proxy. Its empty requests are left
out, because Apache Kafka does not answer some of them. A word after the part is the port of Apache Kafka.
"""
import pytest

from harness import gtest
from harness.broker import ROOT, Kafka
from harness.layouts import AUTHORIZER, Service, start_brokers


@pytest.mark.quick
@pytest.mark.reads_words
def test_requests_with_content(options, tmp_path, stack):
    kafka = Kafka(tmp_path, {**AUTHORIZER, "super.users": "User:ANONYMOUS",
                             "group.initial.rebalance.delay.ms": 0,
                             "share.coordinator.state.topic.replication.factor": 1,
                             "share.coordinator.state.topic.min.isr": 1})
    if port := next((int(word) for word in options.word if word.isdigit()), options.port):
        old, kafka.port, kafka.address = kafka.address, port, f"127.0.0.1:{port}"
        kafka.change({key: kafka.settings[key].replace(old, kafka.address)
                      for key in ("listeners", "advertised.listeners")})
    service = Service("kafka", tmp_path, [])
    stack.callback(service.stop)
    start_brokers(service, [kafka])
    gtest.run(ROOT / "build/release/apps_tests",
              "ProxyEquivalenceTest.RequestsWithContentAreAnsweredAsByTheBroker",
              [word for word in options.word if not word.isdigit()], PROXY_TEST_UPSTREAM=str(kafka.port))
