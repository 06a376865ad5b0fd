"""The brokers that each number of librdkafka's suite needs. "0103:ak23" is 0103 in the scenario ak23."""
import contextlib
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from guards.encrypted import key_line
from harness.broker import Broker, Kafka, Settings
from harness.layouts import Service, add_proxy, running
from harness.nodes import new_nodes, start_all
from harness.secured import Security

SETTINGS = {"num.partitions": 4}
ONE_KAFKA = {"share.coordinator.state.topic.replication.factor": 1,
             "share.coordinator.state.topic.min.isr": 1}
# With several brokers. The suite reads from the replica in its rack, and has no time for a second replica.
REPLICAS: Settings = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                      "min.insync.replicas": 1}
# For tests that create topics with three replicas: there is only one node.
ONE_REPLICA = {"barnabas.replication.factor.cap": "true"}
# 0052, 0054 and 0081 write records of 1970. A retention check could delete them before the test reads them.
OLD_RECORDS = {"log.retention.ms": -1}
# The suite expects brokers with this setting.
SHARE_LOCKS = {"group.share.min.record.lock.duration.ms": 1000}
ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true"}
# Additional broker settings of each scenario. The first three are the suite's own scenarios, from its
# tests/scenarios; for the suite, the others are its default scenario.
SCENARIOS: dict[str, Settings] = {
    "default": {},
    "noautocreate": {"auto.create.topics.enable": "false", **ONE_REPLICA},
    "ak23": ONE_REPLICA,
    "one-replica": ONE_REPLICA,
    "old-records": OLD_RECORDS,
    # 0081 needs ACLs, and creates 19 groups in 180 s: impossible if the broker waits 3 s for each.
    "admin": {**ACLS, "super.users": "User:ANONYMOUS;User:admin", "group.initial.rebalance.delay.ms": 0,
              **OLD_RECORDS},
    "acls": ACLS,
    # 0113 has a limit of 30 s, but waits for the end of a session, which is 45 s by default.
    "prompt-sessions": {"group.consumer.min.heartbeat.interval.ms": 3000,
                        "group.consumer.heartbeat.interval.ms": 3000,
                        "group.consumer.min.session.timeout.ms": 6000,
                        "group.consumer.session.timeout.ms": 6000},
    "share": SHARE_LOCKS,
    "busy": SHARE_LOCKS,  # brokers for 0174 alone
    "lenient": SHARE_LOCKS,  # and three times as long
}
# Further settings with --mixed.
MIXED: dict[str, Settings] = {
    # 0045 changes its subscription 100 times in 60 s. If an assignment has to wait for this interval, Apache
    # Kafka's coordinator sends it five seconds later.
    "default": {"group.consumer.assignment.interval.ms": 0},
    # 0170 expects two groups to get their partitions at the same time. Apache Kafka's coordinator takes five
    # seconds, and may have only one of them.
    "lenient": {"barnabas.group.prompt.rebalance": "false"},
    # 0174 replicates each record by itself, and Apache Kafka reads all of its partitions for every fetch.
    "busy": {"offsets.topic.num.partitions": 3, "share.coordinator.state.topic.num.partitions": 3},
}


def scenario_of(number: str) -> str:
    return number.partition(":")[2] or "default"


def wait_for_coordinators(node: Broker) -> None:
    """Has the offsets topic created, and waits until the coordinators answer. A cold Apache Kafka loads it
    long after the other brokers name it as coordinator, and 0113 fails at the first NOT_COORDINATOR."""
    groups = [f"--group=first-{number}" for number in range(10)]
    subprocess.run([node.binary, "consumer-groups", "--bootstrap-server", node.address, "--describe", *groups,
                    "--timeout", "60000"], stdin=subprocess.DEVNULL, capture_output=True, check=False)


@dataclass(frozen=True)
class Setup:
    """A layout. The other fields are the options of the same names; they vary `one` and `kafka`."""

    layout: str = "one"
    nodes: int = 1
    mixed: bool = False
    protocol: str | None = None
    mechanism: str = "PLAIN"
    session: int = 0
    proxy: bool = False
    against: str | None = None
    port: int | None = None
    encrypt: bool = False

    @property
    def brokers(self) -> int:
        return 3 if self.layout in ("three", "separate", "proxy", "secured") else self.nodes

    def needs_time(self, scenario: str) -> bool:
        """True if tests exceed their time on Apache Kafka, too: 0170; 0119, which has 20 s and needs over
        22 s with Kafka's tools; and the share groups, where Kafka needs about 200 s instead of 120 s."""
        has_kafka = self.mixed or self.layout == "kafka"
        return scenario in ("lenient", "acls") or (has_kafka and scenario in ("share", "busy"))

    def settings(self, scenario: str, brokers: int) -> Settings:
        return {**SETTINGS, **(REPLICAS if brokers > 1 else ONE_KAFKA if self.layout == "kafka" else {}),
                **SCENARIOS[scenario], **(MIXED.get(scenario, {}) if self.mixed else {})}

    def start_nodes(self, service: Service, scenario: str) -> None:
        kinds: list[type[Broker]] = [Kafka if self.mixed and n % 2 else Broker for n in range(self.nodes)]
        if self.layout == "kafka":  # has no cap for the replication factor
            kinds = [Kafka] * (3 if ONE_REPLICA.keys() <= SCENARIOS[scenario].keys() else self.nodes)
        service.brokers = new_nodes(kinds, service.folder / "broker", self.settings(scenario, len(kinds)))
        if self.protocol:
            service.security = Security(service.folder, self.protocol, self.mechanism, self.session)
        for number, node in enumerate(service.brokers):
            if self.port:
                old, node.port = node.address, self.port + number
                node.address = f"127.0.0.1:{node.port}"
                node.change({key: str(node.settings[key]).replace(old, node.address)
                             for key in ("listeners", "advertised.listeners")})
            if service.security:
                service.security.secure(node)
        service.addresses = [node.address for node in service.brokers]
        start_all(service.brokers)
        if not service.security:
            service.wait_registered()
            if Kafka in kinds:
                wait_for_coordinators(service.brokers[0])

    @contextlib.contextmanager
    def running(self, scenario: str, folder: Path) -> Iterator[Service]:
        """At the end, all processes must shut down cleanly."""
        with contextlib.ExitStack() as stack:
            if self.layout in ("one", "kafka", "against"):
                service = Service(self.layout, folder, self.against.split(",") if self.against else [])
                stack.callback(service.stop)
                if not self.against:
                    self.start_nodes(service, scenario)
            else:
                settings = self.settings(scenario, self.brokers)
                service = stack.enter_context(running(self.layout, folder, settings))
            if self.encrypt:
                assert not service.proxy, "--encrypt needs a layout without a proxy"
                keys = folder / "keys.properties"
                keys.write_text(key_line("suite.1"))
                add_proxy(service, "--encrypt", "key=suite", "--encryption-keys", str(keys))
            if self.proxy and not service.proxy:
                add_proxy(service)
            yield service
