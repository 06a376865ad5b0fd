"""Saves the sums of each complete run of a part, and generates docs/compatibility.md from them."""
import datetime
import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from harness.broker import ROOT
from harness.calls import ask
from harness.codec import APIS
from harness.layouts import running
from harness.parts import PARTS

RESULTS = ROOT / "build/compat/results"
PAGE = ROOT / "docs/compatibility.md"
TEXT = """# Compatibility

Results of other projects' unmodified clients, tools and test suites with Barnabas, and the requests that it
serves. `./dev compat --all` runs all parts against the release preset and generates this page.
[compat-tests/README.md](../compat-tests/README.md) describes the parts.

## Results

With librdkafka {librdkafka}, Apache Kafka and its Java clients {kafka}, confluent-kafka {python} and
franz-go {go}. Each row is the last complete run of `./dev compat PART`. Skipped tests are those that cannot
run on the machine, and known faults, which the tests name.

| part | content | passed | failed | skipped | date |
| --- | --- | ---: | ---: | ---: | --- |
{results}

## Requests

The versions that Barnabas and Apache Kafka {kafka} list in their ApiVersions responses on a broker listener.
Ranges are inclusive. Barnabas lists the requests for client telemetry (71 and 72) only while a telemetry
subscription exists.

| request | key | Barnabas | Apache Kafka |
| --- | ---: | --- | --- |
{requests}
"""
# The files that download the programs, and where they name the version.
VERSIONS = {"librdkafka": ("compat-tests/librdkafka/build.sh", r"librdkafka ([\d.]+\d)"),
            "kafka": ("compat-tests/kafka-peer/pom.xml", r"<kafka.version>([^<]+)<"),
            "python": ("dev.d/verbs/compat", r"confluent-kafka==([\d.]+)"),
            "go": ("compat-tests/migration/go/go.mod", r"twmb/franz-go v([\d.]+)")}


def without_jobs(arguments: list[str]) -> str:
    """The arguments that choose tests: all but the number of processes."""
    return " ".join(re.sub(r"(?<!\S)(-j|-n|--jobs)[ =]?\d+", "", " ".join(arguments)).split())


def last_line(totals: Mapping[str, int]) -> str:
    return ", ".join(f"{totals[kind]} {kind}" for kind in ("passed", "failed", "skipped"))


def file_of(part: str, options: str) -> Path:
    return RESULTS / f"{part}{options.replace(' ', '_')}.json"


def store(part: str, options: str, totals: Mapping[str, int]) -> None:
    RESULTS.mkdir(parents=True, exist_ok=True)
    file_of(part, options).write_text(json.dumps({"date": str(datetime.date.today()), "totals": totals}))


def forget(part: str, options: str) -> None:
    file_of(part, options).unlink(missing_ok=True)


def load(part: str, options: str) -> dict[str, Any]:
    file = file_of(part, options)
    return dict(json.loads(file.read_text())) if file.exists() else {}


def result_rows(old_page: str) -> list[str]:
    """A run without saved sums keeps its row of the old page."""
    rows = []
    for name, part in PARTS.items():
        for options in part.whole:
            head = f"| `{f'{name} {options}'.strip()}` |"
            old = re.search(rf"^{re.escape(head)}[^|]*\|(.*)", old_page, re.MULTILINE)
            cells = old[1] if old else " | | | not run |"
            if saved := load(name, options):
                cells = " {passed} | {failed} | {skipped} |".format(**saved["totals"]) + f" {saved['date']} |"
            rows.append(f"{head} {part.about if options == part.whole[0] else ''} |{cells}")
    return rows


def served_by(layout: str) -> dict[int, str]:
    """Returns the range of versions for each API key."""
    with running(layout, ROOT / "build/compat/apis" / layout) as service:
        keys = ask(service.address, "ApiVersions", {}, 0)["ApiKeys"]
    return {api["ApiKey"]: "-".join(map(str, sorted({api["MinVersion"], api["MaxVersion"]}))) for api in keys}


def write_page() -> None:
    ours, theirs = served_by("one"), served_by("kafka")
    names = {api.key: name for name, api in APIS.items()}
    requests = [f"| {names[key]} | {key} | {ours.get(key, '-')} | {theirs.get(key, '-')} |"
                for key in sorted(ours.keys() | theirs.keys())]
    versions = {name: re.findall(pattern, (ROOT / path).read_text())[0]
                for name, (path, pattern) in VERSIONS.items()}
    rows = result_rows(PAGE.read_text())
    PAGE.write_text(TEXT.format(results="\n".join(rows), requests="\n".join(requests), **versions))
