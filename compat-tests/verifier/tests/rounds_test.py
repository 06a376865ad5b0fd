"""Rounds of transactions under faults, each checked against what readers see afterwards. See the README."""
import contextlib
import random
import shutil

import pytest

from cluster.network import Network
from cluster.network_nodes import nodes_in
from harness.broker import broker_kind
from harness.nodes import new_nodes
from verifier.checker import Silence
from verifier.clients import wait_for_commit
from verifier.stage import IMPATIENT, SETTINGS, VARIANTS, Faults, Stage

ROUNDS_A_DIRECTORY = 5  # enough for many restarts, and few enough to examine after a failure


class Series:
    """What outlasts a round."""

    def __init__(self, options, nodes, network):
        self.options = options
        self.nodes = nodes
        self.network = network
        self.silence = Silence()
        self.stack = contextlib.ExitStack()
        self.stage = None

    def begin(self, folder, seed):
        self.variant = self.options.variant or random.Random(seed).choice(sorted(VARIANTS))
        settings = {**SETTINGS, **(IMPATIENT if self.network else {}), **VARIANTS[self.variant],
                    **dict(pair.split("=", 1) for pair in self.options.set)}
        brokers = (nodes_in(self.network, folder / "broker", settings) if self.network
                   else new_nodes([broker_kind(self.options.peer)] * self.nodes, folder / "broker", settings))
        self.stage = Stage(self.stack, folder, brokers, self.network, self.options.workload)
        self.rounds = 0

    def end(self, keeps=False):
        stage, self.stage = self.stage, None
        self.stack.close()
        if stage and not keeps:
            shutil.rmtree(stage.folder)


@pytest.fixture(scope="module")
def series(options, nodes):
    has_network = "partition" in (options.faults or ())
    with contextlib.closing(Network(nodes)) if has_network else contextlib.nullcontext() as network:
        made = Series(options, nodes, network)
        yield made
        made.end()


@pytest.mark.quick
@pytest.mark.rounds(3)
@pytest.mark.xdist_group("series")
def test_round(series, seed, options, tmp_path_factory, note):
    try:
        if not series.stage:
            series.begin(tmp_path_factory.mktemp(f"from-{seed}-"), seed)
        stage = series.stage
        series.rounds += 1
        folder = stage.folder / f"round-{seed}"
        folder.mkdir()
        stage.clients.begin(folder, seed, seed)
        if stage.network or options.peer:
            wait_for_commit(folder)
        with contextlib.closing(stage.own_clients(folder, seed)) as own:
            faults = Faults(stage, random.Random(seed), options.faults or Faults.KINDS)
            faults.run(options.seconds)
            note(f"{series.variant}; {' '.join(faults.done)}")
            own.stop_writing()
            anomalies, counts = stage.clients.end(folder, seed, series.silence, own.catch_up)
        note(counts)
        stage.must_run()
        assert not anomalies, "\n".join([str(folder), *(one[:600] for one in anomalies[:20])])
    except BaseException:
        series.end(keeps=True)
        raise
    if series.rounds == ROUNDS_A_DIRECTORY:
        series.end()
