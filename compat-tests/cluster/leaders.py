"""Checks of run_cluster.py: what goes on under a new leader, and who may become one."""
import jvm
from brokers import BROKERS, wait
from layouts import Cluster
from produce import produce_one

NOT_ENOUGH_REPLICAS = 19
RECORDS = 10  # in each round
READERS = {
    "classic": "console-consumer --from-beginning --consumer-property group.protocol=classic",
    "consumer": "console-consumer --from-beginning --consumer-property group.protocol=consumer",
    "share": "console-share-consumer",
}


def check_coordinators(cluster: Cluster) -> str:
    """Each broker is killed once, so every coordinator moves. Groups of each protocol read on.

    New members begin at the stored offsets. Those of a Java program stay connected and keep their partitions;
    among them is a streams group that counts exactly once, in transactions.
    """
    cluster.tool("topics --create --topic handed-over --partitions 1 --replication-factor 3")
    cluster.tool("configs --alter --entity-type groups --entity-name moving-share "
                 "--add-config share.auto.offset.reset=earliest")

    def write_and_read(mark: str) -> None:
        lines = [f"{mark}-{number}" for number in range(RECORDS)]
        cluster.tool("console-producer --topic handed-over", "\n".join(lines) + "\n")
        for protocol, reader in READERS.items():
            read = cluster.tool(f"{reader} --group moving-{protocol} --topic handed-over "
                                f"--max-messages {RECORDS} --timeout-ms 40000").split()
            if read != lines:
                raise AssertionError(f"the {protocol} group has read {read} instead of {lines}")
        members.tell("advance")
        members.tell("advance-streams")

    jvm.prepare()
    members = jvm.Program(jvm.command("Volume", cluster.servers()), cluster.folder / "members.log")
    try:
        members.tell("join")
        write_and_read("first")
        for node in BROKERS:
            cluster.brokers[node].kill()
            write_and_read(f"without-{node}")
            cluster.brokers[node].start()
            cluster.wait_in_sync(f"the start of broker {node}")
    finally:
        members.stop()
    return ""


def check_unclean_election(cluster: Cluster) -> str:
    """A replica that is not in sync leads only when the topic allows it."""
    def leader() -> str:
        return cluster.tool("topics --describe --topic risky").partition("Leader: ")[2].split()[0]

    one, three = cluster.brokers[1], cluster.brokers[3]
    cluster.tool("topics --create --topic risky --replica-assignment 1:3 --config min.insync.replicas=2")
    wait("a first record", lambda: produce_one(one.address, "risky") == 0)
    three.stop()
    wait("a refusal with one replica", lambda: produce_one(one.address, "risky") == NOT_ENOUGH_REPLICAS)
    # Broker 3 has all committed records, and so may lead, until broker 1 commits one alone.
    cluster.tool("configs --alter --topic risky --add-config min.insync.replicas=1")
    wait("a record with one replica", lambda: produce_one(one.address, "risky") == 0)
    one.stop()
    three.start()
    wait("broker 3", lambda: cluster.tool("broker-api-versions").count("isFenced: false") == len(BROKERS) - 1)
    if leader() != "none":
        raise AssertionError(f"broker {leader()} leads")
    cluster.tool("configs --alter --topic risky --add-config unclean.leader.election.enable=true")
    wait("an unclean election", lambda: leader() == "3", 5)
    one.start()
    cluster.tool("configs --alter --topic risky --add-config min.insync.replicas=2")
    wait("a record with both replicas", lambda: produce_one(three.address, "risky") == 0)
    cluster.wait_in_sync("the start of broker 1")
    return ""
