"""Chooses the numbers of librdkafka's suite that a run makes."""
from collections.abc import Iterable
from pathlib import Path

import pytest

from librdkafka.scenarios import SCENARIOS, Setup, scenario_of

HERE = Path(__file__).resolve().parent
LISTS = {"classic": HERE / "required.txt", "consumer": HERE / "required-consumer.txt"}
# 0054 fails if librdkafka's main thread loses its processor for one round trip: that thread lets the producer
# send before it replaces the entry "unknown topic" in its cache. 0127 allows 30 ms for a fetch.
ALONE = {"0054:old-records", "0127"}
# 0033 deletes its topics while its consumer asks for them with automatic creation. A busy Apache Kafka can
# handle that request after the deletions, which take a few milliseconds, and create the topics again.
# 0055 allows 5 ms for a write, which Apache Kafka can miss while other tests run.
ALONE_IF_MIXED = {"0033", "0055"}


def required(group_protocol: str) -> dict[str, tuple[int, bool]]:
    """Returns {number: (seconds on Apache Kafka, whether it is in the quick part)}."""
    rows = [line.split() for line in LISTS[group_protocol].read_text().splitlines() if line[:1].isdigit()]
    return {number: (int(seconds), part == "quick") for number, seconds, part, *_ in rows}


def named(words: list[str], listed: Iterable[str]) -> list[str]:
    """A number that the list has only with scenarios stands for these. Others need not be in the list."""
    if unknown := set(map(scenario_of, words)) - set(SCENARIOS):
        raise pytest.UsageError(f"no scenario {', '.join(sorted(unknown))}; there are {', '.join(SCENARIOS)}")
    return [number for word in words for number in
            ([word] if word in listed else [one for one in listed if one.startswith(f"{word}:")] or [word])]


def parametrize(metafunc: pytest.Metafunc, protocols: list[str], quick_seconds: int = 1000) -> None:
    """Gives a test its layout, group protocol and number, the longest first. `protocols` is the default."""
    given = metafunc.config.option
    layouts = ["against"] if given.against else ["kafka"] if given.peer else given.layout or ["one"]
    alone = ALONE | ALONE_IF_MIXED if given.mixed else ALONE
    rows = []
    for protocol in given.group_protocol or protocols:
        listed = required(protocol)
        if all(Setup(layout, given.nodes).brokers == 3 for layout in layouts):
            listed["0101"] = (6, True)  # reads from followers in three racks
        elif layouts == ["kafka"]:
            listed["0101:one-replica"] = (6, False)
        for number in named(given.word, listed) or listed:
            seconds, quick = listed.get(number, (60, False))
            marks = [pytest.mark.alone] if number in alone else []
            marks += [pytest.mark.quick] if given.word or (quick and seconds <= quick_seconds) else []
            rows.append(((number in alone, -seconds), pytest.param(protocol, number, marks=marks)))
    metafunc.parametrize(("protocol", "number"), [row for _, row in sorted(rows, key=lambda row: row[0])])
    # As a marker, so that the top-level conftest.py adds no layouts.
    metafunc.definition.add_marker(pytest.mark.parametrize("layout", layouts))
