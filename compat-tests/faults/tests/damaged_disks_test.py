"""Every kind of file with every kind of damage, on one node of three."""
import itertools
import random

import pytest

from faults import requests
from faults.batches import stored
from faults.damage import DAMAGES, FAST_CHECK, METADATA, NODE_FILES, PARTITION_FILES, choose, damage
from faults.ledger import KEPT, TOPICS, Ledger, ledger_settings
from harness.nodes import REPLICATED
from harness.waiting import eventually

PAIRS = list(itertools.product(PARTITION_FILES, DAMAGES))
each_ending = pytest.mark.parametrize("ending", ["stop", "kill"])
each_role = pytest.mark.parametrize("role", ["leader", "follower"])


def take_down(cluster, victim, role, ending):
    """A follower goes down alone. A leader goes down last of all nodes, so it expects to lead again."""
    others = [node for node in cluster.nodes if node is not victim and role == "leader"]
    if ending == "kill":
        # No node may see the end of another one, because it would take its partitions.
        for node in [*others, victim]:
            node.pause()
    for node in [*others, victim]:
        getattr(node, ending)()


def back_up(node):
    node.stop()
    return node.disk.backup()


def make_whole(cluster):
    cluster.start()
    requests.elect_preferred_leaders(cluster.address())


def copies_of(file, node, backups):
    return [backup / file.relative_to(node.data) for backup in backups]


def epoch_starts(directory):
    """Returns the offset at which each leader epoch begins, by the batches and by the checkpoint."""
    batches = stored(directory)
    lines = (directory / "leader-epoch-checkpoint").read_text().splitlines()[2:]
    listed = dict(tuple(map(int, line.split())) for line in lines)
    # The first epoch begins where DeleteRecords has put the start, and the last one may have no batch yet.
    return ({batch.leader_epoch: batch.offset for batch in reversed(batches) if batch.leader_epoch > 0},
            {epoch: offset for epoch, offset in listed.items()
             if epoch > 0 and offset < batches[-1].next_offset})


@each_ending
@each_role
@pytest.mark.rounds(1)
def test_each_file_of_a_partition(new_cluster, role, ending, seed, note):
    """Partition N of each topic gets pair N of PAIRS."""
    dice = random.Random(f"{role} {ending} {seed}")
    cluster = new_cluster("fixed", settings={**REPLICATED, **ledger_settings(len(PAIRS))}).start()
    victim = cluster[1]
    ledger = Ledger(cluster.nodes, [[1, 2, 3] if role == "leader" else [2, 3, 1]] * len(PAIRS))
    ledger.write()
    backups = [back_up(victim)]
    if role == "follower":
        # This gives the partitions a second leader epoch, as the stop of a leader does.
        cluster.start()
        cluster[2].stop()
    make_whole(cluster)
    ledger.write()
    ledger.leave_open()
    take_down(cluster, victim, role, ending)

    before = ledger.batches(victim)
    causes = {}
    for topic, (index, (kind, how)) in itertools.product(TOPICS, enumerate(PAIRS)):
        if file := choose(victim.data / f"{topic}-{index}", kind, dice):
            causes[topic, index] = damage(file, how, dice, copies_of(file, victim, backups))
    (cluster.folder / "damage.txt").write_text("".join(f"{topic}-{index} {cause}\n"
                                                       for (topic, index), cause in causes.items()))
    note(f"{len(causes)} damaged files")
    assert {PAIRS[index] for _, index in causes} == set(PAIRS)

    # The default rate of the background check reads these logs within its first second.
    cluster.start()
    ledger.resume()
    ledger.check(before, causes)
    make_whole(cluster)
    ledger.write(1)
    ledger.wait_for_cleaning()
    ledger.check(before, causes)
    # A running node writes its newest epoch only when it syncs the log.
    victim.stop()
    for index in range(len(PAIRS)):
        by_batches, listed = epoch_starts(victim.data / f"{KEPT}-{index}")
        assert listed == by_batches, f"{KEPT}-{index}: {causes.get((KEPT, index))}"
    assert not [stray for node in cluster.nodes for stray in node.strays()]
    assert not [node.id for node in cluster.nodes if "has lost records" in node.log()]
    assert not [node.id for node in cluster.nodes if node is not victim and "is damaged" in node.log()]


@each_ending
@each_role
@pytest.mark.parametrize("kind", NODE_FILES, ids=lambda kind: kind.replace(METADATA, "metadata"))
@pytest.mark.rounds(1)
def test_each_file_of_a_node(new_cluster, kind, role, ending, seed, note):
    """The damages follow each other. The role is that in the quorum; each node leads one partition."""
    dice = random.Random(f"{kind} {role} {ending} {seed}")
    settings = {**REPLICATED, **ledger_settings(3), **FAST_CHECK,
                "metadata.log.max.record.bytes.between.snapshots": 4000}
    cluster = new_cluster("fixed", settings=settings).start()
    ledger = Ledger(cluster.nodes, [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
    ledger.write()
    ledger.wait_for_cleaning()
    backups = {node: back_up(node) for node in cluster.nodes}

    # Only a damaged meta.properties may keep a node from starting, and the message must name it.
    wrong_refusals = []
    for how in DAMAGES:
        make_whole(cluster)
        ledger.write(1)
        cluster.create(f"before-{how}", [1, 2, 3])
        ledger.leave_open()
        active = requests.retried("the quorum has a leader", cluster.active)
        victim = dice.choice([node for node in cluster.nodes if (node is active) == (role == "leader")])
        take_down(cluster, victim, role, ending)
        before = ledger.batches(victim)
        file = choose(victim.data, kind, dice)
        # A kill leaves no mark of a clean stop, and can leave the indexes of the active segment empty.
        assert file or kind.endswith(("index", "cleanshutdown")), f"node {victim.id} has no {kind}"
        intact = file.read_bytes() if file else b""
        cause = file and damage(file, how, dice, copies_of(file, victim, [backups[victim]]))
        if not file and how == "old_copy" and kind == ".kafka_cleanshutdown":
            (victim.data / kind).write_bytes((backups[victim] / kind).read_bytes())
        note(f"node {victim.id}: {cause}")

        known = len(victim.log())
        cluster.launch()
        eventually(f"node {victim.id} is ready or has ended, after {cause}",
                   lambda victim=victim: not victim.runs() or victim.is_ready())
        if not victim.runs():
            refusal = victim.log()[known:][-1000:]
            if kind != "meta.properties" or kind not in refusal:
                wrong_refusals.append(f"{cause}\n{refusal}")
            file.write_bytes(intact)
        cluster.start()
        ledger.resume()
        ledger.check(before, dict.fromkeys(before, cause))
        for earlier in DAMAGES[:DAMAGES.index(how) + 1]:
            assert cluster.count(f"before-{earlier}") == 0

    assert not wrong_refusals, "\n".join(wrong_refusals)
    ledger.wait_for_cleaning()
    ledger.check(before, {})
    assert not [stray for node in cluster.nodes for stray in node.strays()]
    assert not [node.id for node in cluster.nodes if "has lost records" in node.log()]
