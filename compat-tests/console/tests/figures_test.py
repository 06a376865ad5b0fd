"""What the console costs. Needs an idle machine and a release build."""
import re
import statistics
import subprocess
import time
from pathlib import Path

import pytest
from confluent_kafka.admin import AdminClient, NewTopic
from playwright.sync_api import expect

from console.stage import create, member, read, write
from harness.broker import PROGRAM, ROOT

pytestmark = [pytest.mark.alone, pytest.mark.parametrize("layout", ["one"])]
# Resolves with the time since the navigation began, after the frame that has the rows.
PAINTED = """(rows) => new Promise((resolve) => {
  const look = () => document.querySelectorAll("tbody tr").length === rows
    ? requestAnimationFrame(() => setTimeout(() => resolve(performance.now()))) : setTimeout(look, 1);
  look();
})"""
# The delays of a timer for ten seconds, which are those that a click would have.
DELAYS = """() => new Promise((resolve) => {
  const [delays, end] = [[], performance.now() + 10_000];
  const tick = (due) => {
    const now = performance.now();
    delays.push(now - due);
    now < end ? setTimeout(tick, 10, now + 10) : resolve(delays);
  };
  tick(performance.now());
})"""


def test_figures_of_loading(new_service, open_tab, note):
    page = open_tab(new_service({}).endpoints[0])
    expect(page.get_by_text("Healthy.")).to_be_visible()
    loaded = page.evaluate("performance.getEntries().reduce((all, one) => all + (one.transferSize ?? 0), 0)")
    files = sum(path.stat().st_size for path in (ROOT / "services/console/pages").rglob("*.*"))
    note(f"the overview loads {loaded / 1000:.0f} KB; all files have {files / 1000:.0f} KB")
    assert 0 < loaded < 300_000
    assert files < 300_000


def test_figures_of_10000_topics(new_service, open_tab, note):
    service = new_service({})
    admin = AdminClient(service.of_librdkafka())
    for first in range(0, 10_000, 1000):
        topics = [NewTopic(f"topic-{number:05}", 1) for number in range(first, first + 1000)]
        for done in admin.create_topics(topics).values():
            done.result(120)
    page = open_tab(service.endpoints[0])
    page.visit("topics")
    loads, filters = [], []
    for number in range(7):
        page.get_by_label("Filter topics").fill("")
        expect(page.get_by_text("100 of 10,000")).to_be_visible()
        page.reload(wait_until="commit")
        loads.append(page.evaluate(PAINTED, 100))
        began = page.evaluate("performance.now()")
        page.get_by_label("Filter topics").fill(f"topic-0999{number}")
        filters.append(page.evaluate(PAINTED, 1) - began)
    load, filtered = statistics.median(loads), statistics.median(filters)
    note(f"from a reload to the first rows {load:.0f} ms; from typing to the filtered list {filtered:.0f} ms")
    # The times depend on the machine. They stay short because the tab never gets the whole list.
    sizes = page.evaluate("performance.getEntries().map((one) => [one.name, one.decodedBodySize])")
    assert 0 < max(size for url, size in sizes if "/topics?" in url) < 100_000


def test_figures_of_following(new_service, open_tab, note):
    service = new_service({})
    create(service, "fast", 3)
    page = open_tab(service.endpoints[0])
    page.visit("topics/fast?live=1")
    expect(page.get_by_text("Waiting for records")).to_be_visible()
    with subprocess.Popen([PROGRAM, "producer-perf-test", "--bootstrap-server", service.address,
                           "--topic", "fast", "--num-records", "120000", "--record-size", "200",
                           "--throughput", "10000"], stdout=subprocess.DEVNULL):
        delays = sorted(page.evaluate(DELAYS))
    expect(page.get_by_text(re.compile("120,000 records received.*were left out"))).to_be_visible()
    note(f"10,000 records a second: the tab responds within {delays[len(delays) * 99 // 100]:.0f} ms "
         f"(99th percentile), at most {delays[-1]:.0f} ms")
    assert delays[len(delays) * 99 // 100] < 200


def test_figures_of_memory(new_service, note):
    def after_samples(interval_ms):
        service = new_service({"admin.history.interval.ms": interval_ms})
        for number in range(10):
            create(service, f"topic-{number}", 3)
        write(service, "topic-0", [{"value": "x"}] * 10)
        consumer = member(service, "group", "topic-0")
        read(consumer, 5)
        consumer.close()
        time.sleep(40)  # both brokers are measured at the age that 360 samples need
        status = Path(f"/proc/{service.brokers[0].process.pid}/status").read_text()
        return int(status.partition("VmRSS:")[2].split()[0]) / 1024

    without, with_history = after_samples(1_000_000), after_samples(100)
    note(f"idle memory {without:.1f} MiB before the first sample, {with_history:.1f} MiB with all 360")
    assert with_history - without < 3
