"""Saves the sums and the failed tests of each complete run of a part, and generates docs/compatibility.md."""
import datetime
import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from harness.broker import ROOT
from harness.calls import ask
from harness.codec import APIS
from harness.layouts import running
from harness.parts import PARTS
from kafka_suite import jars, selection

RESULTS = ROOT / "build/compat/results"
PAGE = ROOT / "docs/compatibility.md"
TEXT = """# Compatibility

This page shows the results of the tests that run other projects' unmodified clients, tools and test suites
against Barnabas, and the requests that Barnabas serves.
`./dev compat --all` runs all parts against the release preset and generates this page.
[compat-tests/README.md](../compat-tests/README.md) describes the parts.

## Results

The tests use librdkafka {librdkafka}, Apache Kafka and its Java clients {kafka}, confluent-kafka {python} and
franz-go {go}. Each row is the last complete run of `./dev compat PART`. A test counts as skipped if it cannot
run on the machine, or if it is marked with a known fault. A layout is what the clients connect to: one node,
a cluster or the proxy. A run can have used the versions before these.

| part | content | passed | failed | skipped | date |
| --- | --- | ---: | ---: | ---: | --- |
{results}

### Failed tests

{failures}

### Tests that are not run

The row `kafka-suite` does not count the following tests of Apache Kafka {suite}.
[not_required.txt](../compat-tests/kafka_suite/not_required.txt) names each with its reason. In some tests
that pass, [a check has no effect](../compat-tests/kafka_suite/README.md#the-stand-in).

| kind | such a test | tests |
| --- | --- | ---: |
{not_run}

The runs of librdkafka's suite have only [the required tests](../compat-tests/librdkafka/required.txt).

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
            "python": ("dev.d/lib.sh", r"confluent-kafka==([\d.]+)"),
            "go": ("compat-tests/migration/go/go.mod", r"twmb/franz-go v([\d.]+)")}


def without_jobs(arguments: list[str]) -> str:
    """The arguments that choose tests: all but the number of processes and --resume."""
    return " ".join(re.sub(r"(?<!\S)((-j|-n|--jobs)[ =]?\d+|--resume)", "", " ".join(arguments)).split())


def last_line(totals: Mapping[str, int]) -> str:
    return ", ".join(f"{totals[kind]} {kind}" for kind in ("passed", "failed", "skipped"))


def file_of(part: str, options: str) -> Path:
    return RESULTS / f"{part}{options.replace(' ', '_')}.json"


def store(part: str, options: str, totals: Mapping[str, int], failures: Iterable[str]) -> None:
    """`failures` has the names of the failed tests, or the reason why the run has ended early."""
    RESULTS.mkdir(parents=True, exist_ok=True)
    saved = {"date": str(datetime.date.today()), "totals": totals, "failures": sorted(set(failures))}
    file_of(part, options).write_text(json.dumps(saved))


def forget(part: str, options: str) -> None:
    file_of(part, options).unlink(missing_ok=True)


def load(part: str, options: str) -> dict[str, Any]:
    file = file_of(part, options)
    return dict(json.loads(file.read_text())) if file.exists() else {}


def runs() -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yields the label, the description and the saved result of each row. The result may be empty."""
    for name, part in PARTS.items():
        for options in part.whole:
            label = f"`{f'{name} {options}'.strip()}`"
            yield label, part.about if options == part.whole[0] else "", load(name, options)


def cells_of(label: str, saved: Mapping[str, Any], old_page: str) -> str:
    """The cells from `passed` on. A run without a saved result keeps those of the old page."""
    if saved:
        return " {passed} | {failed} | {skipped} | {date} |".format(**saved, **saved["totals"])
    old = re.search(rf"^\| {re.escape(label)} \|[^|]*\|(.*)", old_page, re.MULTILINE)
    return old[1] if old else " | | | not run |"


def result_rows(old_page: str) -> list[str]:
    return [f"| {label} | {about} |{cells_of(label, saved, old_page)}" for label, about, saved in runs()]


def failure_lines(old_page: str) -> list[str]:
    """One line for each failed test. A run without a saved result keeps its lines of the old page."""
    lines = []
    for label, _, saved in runs():
        head = f"* {label}: "
        if saved:
            named = [head + as_code(name) for name in saved.get("failures", [])]
        else:
            named = [line for line in old_page.splitlines() if line.startswith(head)]
        failed = int(cells_of(label, saved, old_page).split("|")[1].strip() or 0)
        lines += named or ([f"{head}{failed} failed, and the run has not saved the names."] if failed else [])
    return lines or ["No test has failed."]


def not_run_rows() -> list[str]:
    exemptions, tests = selection.read_exemptions(), selection.catalog()
    counts = Counter(one.kind for test in tests if (one := selection.exemption_of(test, exemptions)))
    rows = [f"| `{kind}` | {meaning} | {counts[kind]} |" for kind, meaning in selection.NOT_RUN.items()]
    return [*rows, f"| all kinds | | {counts.total() - counts['fault']} of {len(tests)} |"]


def as_code(text: str) -> str:
    """The parameters in a test's name may contain backticks."""
    fence = "`" * (max(map(len, re.findall("`+", text)), default=0) + 1)
    return f"{fence} {text} {fence}" if "`" in text else f"`{text}`"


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
    old_page = PAGE.read_text()
    PAGE.write_text(TEXT.format(results="\n".join(result_rows(old_page)), requests="\n".join(requests),
                                failures="\n".join(failure_lines(old_page)),
                                not_run="\n".join(not_run_rows()), suite=jars.VERSION, **versions))
