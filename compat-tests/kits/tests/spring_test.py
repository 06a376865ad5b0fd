"""The kit for Java in Spring Boot, and the time that it saves there."""
import time

import pytest

from kits.projects import MAVEN, Project

pytestmark = pytest.mark.xdist_group("java")
ANNOTATIONS = {"barnabas": "barnabas.spring.EmbeddedBarnabas",
               "kafka": "org.springframework.kafka.test.context.EmbeddedKafka"}
TIMED = """package shop;
@org.springframework.boot.test.context.SpringBootTest
@org.springframework.test.context.BootstrapWith(Stopwatch.class)
@{annotation}(topics = {{"orders", "orders-retry", "orders-dlt", "invoices"}}, partitions = 1)
{dirties}
class Timed_{broker}_{number} extends RoundTrip {{}}
"""


def spring_project(installed, name):
    return Project("spring", installed("java").folder.parent / name)


@pytest.mark.quick
def test_cached_contexts_keep_their_brokers(installed):
    project = spring_project(installed, "cached")
    project.add_example("src/test/java/shop/BillingTest.java")
    code, output = project.run_tests(*MAVEN, "test", "-DargLine=-XX:TieredStopAtLevel=1")
    assert code == 1 and "Tests run: 6, Failures: 1, Errors: 1, Skipped: 0" in output, output
    assert "Clients of Barnabas" in output and "group billing" in output and "partitoins" in output, output


@pytest.mark.alone
@pytest.mark.rounds(1)
@pytest.mark.parametrize("contexts", [1, 10])
def test_spring_time(installed, note, contexts, seed):
    """Ten classes send a record to a listener. Stopwatch.java times each start and stop of a broker."""
    project, spent = spring_project(installed, f"timed-{contexts}-{seed}"), {}
    for broker, annotation in ANNOTATIONS.items():
        for number in range(10):
            is_last = contexts == 10 or number == 9
            (project.folder / f"src/test/java/shop/Timed_{broker}_{number}.java").write_text(TIMED.format(
                annotation=annotation, broker=broker, number=number,
                dirties="@org.springframework.test.annotation.DirtiesContext" * is_last))
    project.environment["XDG_CACHE_HOME"] = installed("java").environment["XDG_CACHE_HOME"]
    with installed("java").driver() as kit:  # Only the first start on a machine unpacks the program.
        kit.start()
    project.run(*MAVEN, "-Pembedded-kafka", "test-compile")
    for broker in ANNOTATIONS:
        began = time.monotonic()
        output = project.run(*MAVEN, "-Pembedded-kafka", "surefire:test", f"-Dtest=Timed_{broker}_*",
                             "-Dsurefire.skipAfterFailureCount=1", STOPWATCH=f"{broker}.txt")
        whole = time.monotonic() - began
        assert "Tests run: 10, Failures: 0, Errors: 0" in output
        seconds = [int(line) / 1e9 for line in (project.folder / f"{broker}.txt").read_text().split()]
        assert len(seconds) == 2 * contexts and min(seconds) > 0.001, seconds
        spent[broker] = sum(seconds)
        note(f"{broker}: {sum(seconds[::2]):.2f} s to start, {sum(seconds[1::2]):.2f} s to stop, "
             f"{whole:.1f} s for Maven's run")
    note(f"Barnabas takes {spent['barnabas'] / spent['kafka']:.1%} of the time of @EmbeddedKafka")
    assert spent["barnabas"] < spent["kafka"]
