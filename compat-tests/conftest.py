"""Selects the tests, runs them on the layouts, and has the fixtures that all parts share."""
import contextlib
import fcntl
import itertools
import uuid
import zlib
from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import pytest

from harness.broker import Settings
from harness.layouts import LAYOUTS, Service, add_proxy, running
from harness.options import OPTIONS


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, (kind, text) in OPTIONS.items():
        parser.addoption(name, help=text, **kind)
    parser.addoption("--word", action="append", default=[], help="what follows PART and is no option")


def layouts_of(test: pytest.Item, options: pytest.Config) -> list[str]:
    """All layouts that the options choose, except those against which the test has a reason."""
    given = options.option
    excluded = {layout for mark in test.iter_markers("not_on") for layout in mark.kwargs}
    assert excluded <= {*LAYOUTS, "against"}, f"{test.name}: no such layout"
    if given.proxy and "proxy" in excluded:
        return []
    chosen = ["against"] if given.against else ["kafka"] if given.peer else ["proxy"] if given.proxy else []
    left = [layout for layout in chosen or given.layout or LAYOUTS if layout not in excluded]
    if given.quick_part and not given.layout and len(left) > 1:
        ours = [layout for layout in left if layout != "kafka"]
        return [ours[zlib.crc32(test.name.encode()) % len(ours)]]
    return ["kafka-proxy" if layout == "kafka" and given.proxy else layout for layout in left]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    given = metafunc.config.option
    own = [mark.args[0] for mark in metafunc.definition.iter_markers("parametrize")]
    if "layout" in metafunc.fixturenames and "layout" not in own:
        metafunc.parametrize("layout", layouts_of(metafunc.definition, metafunc.config), scope="module")
    if mark := metafunc.definition.get_closest_marker("rounds"):
        first = 1 if given.seed is None else given.seed
        count = mark.args[0] if given.rounds is None else given.rounds
        metafunc.parametrize("seed", range(first, first + count))


def layout_of(item: pytest.Item) -> str | None:
    layout = item.callspec.params.get("layout") if hasattr(item, "callspec") else None
    return layout if isinstance(layout, str) else None


def is_chosen(item: pytest.Item, config: pytest.Config) -> bool:
    def plain(text: str) -> str:
        return text.lower().replace(" ", "_")

    given = config.option
    if any("empty parameter set" in mark.kwargs.get("reason", "") for mark in item.iter_markers("skip")):
        return False  # the options have left no layout or round for it
    words = [] if item.get_closest_marker("reads_words") else [*given.word, *given.only]
    return ((not words or any(plain(word) in plain(item.name) for word in words))
            and (not given.quick_part or item.get_closest_marker("quick") is not None)
            and (not given.layout or layout_of(item) in (None, *given.layout)))


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    items[:] = [item for item in items if is_chosen(item, config)]
    layouts = {layout_of(item) for item in items} - {None}
    for item in items:
        if len(layouts) > 1 and "service" in getattr(item, "fixturenames", ()):  # one process starts it
            item.add_marker(pytest.mark.xdist_group(f"{item.path.stem}-{layout_of(item)}"))
        for mark in item.iter_markers("fails_on"):
            if reason := mark.kwargs.get(layout_of(item) or ""):
                item.add_marker(pytest.mark.xfail(reason=reason, strict=True, raises=AssertionError))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.skipped and not hasattr(report, "wasxfail") and not item.get_closest_marker("optional"):
        report.outcome, report.longrepr = "failed", f"a required test was skipped: {report.longrepr}"
    return report


@pytest.fixture(autouse=True)
def turn(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """With -j, a test marked `alone` waits for the others, and they wait for it."""
    folder = tmp_path_factory.getbasetemp()
    folder = folder.parent if hasattr(request.config, "workerinput") else folder
    with (folder / "queue.lock").open("w") as queue, (folder / "turn.lock").open("w") as lock:
        fcntl.flock(queue, fcntl.LOCK_EX)  # so that no later test overtakes one that waits
        fcntl.flock(lock, fcntl.LOCK_EX if request.node.get_closest_marker("alone") else fcntl.LOCK_SH)
        fcntl.flock(queue, fcntl.LOCK_UN)
        yield


@pytest.fixture(scope="session")
def options(pytestconfig: pytest.Config) -> object:
    """The options of harness/options.py as attributes, and `word`."""
    return pytestconfig.option


@pytest.fixture
def note(record_property: Callable[[str, object], None]) -> Callable[[str], None]:
    """Takes a figure or a remark, which is printed at the end of the run."""
    return lambda text: record_property("note", text)


@pytest.fixture
def stack() -> Iterator[contextlib.ExitStack]:
    """Ends what the test has started, in reverse order."""
    with contextlib.ExitStack() as made:
        yield made


@pytest.fixture
def name() -> str:
    """For a topic, a group or a transactional id that no other test of the same service uses."""
    return f"test-{uuid.uuid4().hex[:10]}"


@contextlib.contextmanager
def started(layout: str, folder: Path, config: pytest.Config, settings: Settings) -> Iterator[Service]:
    if layout != "against":
        with running(layout, folder, settings) as made:
            yield made
        return
    made = Service(layout, folder, config.option.against.split(","))
    folder.mkdir(parents=True, exist_ok=True)
    if config.option.proxy:
        add_proxy(made)
    yield made
    made.stop()


@pytest.fixture(scope="module")
def service(layout: str, request: pytest.FixtureRequest,
            tmp_path_factory: pytest.TempPathFactory) -> Iterator[Service]:
    """Each layout in turn, shared by the tests of a file. Its nodes get the file's SETTINGS."""
    settings = getattr(request.module, "SETTINGS", {})
    with started(layout, tmp_path_factory.mktemp(layout), request.config, settings) as made:
        yield made


@pytest.fixture
def new_service(layout: str, tmp_path: Path, pytestconfig: pytest.Config,
                stack: contextlib.ExitStack) -> Callable[[Settings], Service]:
    """Starts the layout with these settings for one test, which may stop and kill its nodes."""
    numbers = itertools.count(1)
    return lambda settings: stack.enter_context(
        started(layout, tmp_path / f"service-{next(numbers)}", pytestconfig, settings))
