"""The layouts: the ways in which people run Barnabas, and Apache Kafka as the oracle."""
import contextlib
import itertools
import ssl
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from harness.broker import PROGRAM, Broker, Kafka, Proxy, Settings, free_ports, write_properties
from harness.nodes import CLUSTER_ID, REPLICATED, join, new_nodes, start_all
from harness.waiting import wait
from harness.wire import Connection, User
lazy from harness.secured import USERS, Security

TOKEN = "test-token"  # of the HTTP endpoints
TOPOLOGY_PLUGIN = {"group.streams.topology.description.plugin.class":
                   "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin"}
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}


@dataclass
class Service:
    """What the clients of one layout connect to."""

    layout: str
    folder: Path
    addresses: list[str]  # of each broker, or of the proxy
    brokers: list[Broker] = field(default_factory=list)
    controllers: list[Broker] = field(default_factory=list)  # that are no brokers
    proxy: Proxy | None = None
    endpoints: list[str] = field(default_factory=list)  # of HTTP, such as http://127.0.0.1:9080
    security: Security | None = None
    prefix: str = ""  # that the names of a tenant have in the brokers
    turns: Iterator[int] = field(default_factory=itertools.count)

    @property
    def address(self) -> str:
        """A bootstrap address: that of the next node with each use, so that every node is asked."""
        return self.addresses[next(self.turns) % len(self.addresses)]

    def of_librdkafka(self, **more: object) -> dict[str, object]:
        """The settings of a client. In the names of `more`, an underscore stands for a dot."""
        login = self.security.of_librdkafka() if self.security else {}
        return {"bootstrap.servers": self.address, **{key: str(value) for key, value in login.items()},
                **{key.replace("_", "."): value for key, value in more.items()}}

    def of_java(self) -> dict[str, object]:
        """The settings of a Java client or a tool, without the address."""
        return self.security.of_java() if self.security else {}

    def client_file(self) -> Path:
        """of_java() as a file, for --command-config."""
        return write_properties(self.folder / "client.properties", self.of_java())

    def connect(self, address: str = "", user: str = "alice") -> Connection:
        """Opens a wire client, which has logged in if the layout needs that."""
        if not self.security:
            return Connection(address or self.address)
        tls = ssl.create_default_context(cafile=self.security.certificates.authority)
        return User(address or self.address, user, USERS[user], tls)

    def tool(self, tool: str, *words: object, stdin: str = "") -> str:
        """Runs one of our tools, which must succeed. Returns its output."""
        login = ["--command-config", self.client_file()] if self.security else []
        command = [PROGRAM, tool, "--bootstrap-server", self.address, *login, *words]
        done = subprocess.run(list(map(str, command)), input=stdin, capture_output=True, text=True,
                              timeout=90, check=False)
        assert not done.returncode, f"{tool} {words}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def wait_registered(self) -> None:
        """Waits until every broker knows all others; their ports are open before."""
        def knows_all(address: str) -> bool:
            with contextlib.suppress(OSError), self.connect(address, "admin") as connection:
                return len(connection.call("Metadata", {"Topics": []})["Brokers"]) == len(self.brokers)
            return False
        wait("all brokers are registered", lambda: all(map(knows_all, self.addresses)), 90, 0.02)

    def stop(self) -> None:
        """Fails unless every process shuts down cleanly."""
        nodes = [node for node in (self.proxy, *self.brokers, *self.controllers) if node and node.child]
        codes = {node: node.stop() for node in nodes}
        bad = [f"{node.folder}/broker.log: exit code {code}" for node, code in codes.items()
               if code not in (0, 143 if isinstance(node, Kafka) else 0)]
        assert not bad, "\n".join(bad)


def start_brokers(service: Service, brokers: list[Broker]) -> None:
    ours = [broker for broker in brokers if not isinstance(broker, Kafka)]
    for broker in (*service.controllers, *ours):
        broker.change({"admin.token": TOKEN})
    service.brokers = brokers
    service.addresses = [broker.address for broker in brokers]
    service.endpoints = [f"http://127.0.0.1:{broker.admin_port}" for broker in ours]
    start_all([*service.controllers, *brokers])
    service.wait_registered()


def one(service: Service, settings: Settings) -> None:
    start_brokers(service, new_nodes([Broker], service.folder / "broker", settings))


def three(service: Service, settings: Settings) -> None:
    start_brokers(service, new_nodes([Broker] * 3, service.folder, settings))


def separate(service: Service, settings: Settings) -> None:
    service.controllers = [Broker(service.folder / f"controller-{node}") for node in (101, 102, 103)]
    voters = ",".join(f"{node}@127.0.0.1:{controller.controller_port}"
                      for node, controller in enumerate(service.controllers, 101))
    for node, controller in enumerate(service.controllers, 101):
        controller.become_controller(node)
        controller.change({"controller.quorum.voters": voters, "barnabas.cluster.id": CLUSTER_ID,
                           **REPLICATED, **settings})
    brokers = [Broker(service.folder / f"broker-{node}") for node in (1, 2, 3)]
    for node, broker in enumerate(brokers, 1):
        join(broker, node, voters)
        broker.change({"broker.rack": f"RACK{node}", **settings})
    start_brokers(service, brokers)


def add_proxy(service: Service, *options: str) -> None:
    """Puts a proxy in front of the addresses, in their place."""
    http = f"http://127.0.0.1:{free_ports(1)[0]}"
    proxy = Proxy(service.folder / "proxy", ",".join(service.addresses),
                  options=["--admin-listeners", http, "--admin-token", TOKEN, *options])
    service.proxy = proxy.start()
    wait("HTTP is open", lambda: "Proxy started" in proxy.log(), pause=0.02)
    service.addresses, service.endpoints = [proxy.address], [http]


def proxy(service: Service, settings: Settings) -> None:
    three(service, settings)
    add_proxy(service)


def tenant(service: Service, settings: Settings) -> None:
    one(service, settings)
    service.prefix = "red."
    add_proxy(service, "--name-prefix", service.prefix)


def secured(service: Service, settings: Settings) -> None:
    """Clients log in as alice, who is no super user: her ACLs allow everything."""
    service.security = Security(service.folder, "SASL_SSL")
    brokers = new_nodes([Broker] * 3, service.folder,
                        {**AUTHORIZER, "super.users": "User:admin;User:ANONYMOUS", **settings})
    for broker in brokers:
        service.security.secure(broker)
    start_brokers(service, brokers)
    resources = [(2, "*"), (3, "*"), (4, "kafka-cluster"), (5, "*")]  # topics, groups, cluster, transactions
    acls = [{"ResourceType": kind, "ResourceName": name, "ResourcePatternType": 3, "Principal": "User:alice",
             "Host": "*", "Operation": 2, "PermissionType": 3} for kind, name in resources]
    with service.connect(user="admin") as admin:
        results = admin.call("CreateAcls", {"Creations": acls})["Results"]
    assert not any(result["ErrorCode"] for result in results)
    anything = {"ResourceTypeFilter": 1, "ResourceNameFilter": None, "PatternTypeFilter": 1,
                "PrincipalFilter": None, "HostFilter": None, "Operation": 1, "PermissionType": 1}
    for address in service.addresses:
        def has_acls(address: str = address) -> bool:
            with service.connect(address) as alice:
                return len(alice.call("DescribeAcls", anything)["Resources"]) == len(acls)
        wait("alice has her ACLs", has_acls, pause=0.02)


def kafka(service: Service, settings: Settings) -> None:
    start_brokers(service, new_nodes([Kafka], service.folder / "kafka", settings))


def kafka_proxy(service: Service, settings: Settings) -> None:
    kafka(service, settings)
    add_proxy(service)


# A test of behavior runs on these.
LAYOUTS: dict[str, Callable[[Service, Settings], None]] = {
    "one": one, "three": three, "separate": separate, "proxy": proxy, "tenant": tenant, "secured": secured,
    "kafka": kafka}
ON_REQUEST = {"kafka-proxy": kafka_proxy}  # --peer --proxy


@contextlib.contextmanager
def running(layout: str, folder: Path, settings: Settings | None = None) -> Iterator[Service]:
    """Starts a layout; all nodes get `settings`. At the end, all processes must shut down cleanly."""
    folder.mkdir(parents=True, exist_ok=True)
    service = Service(layout, folder, [])
    try:
        (LAYOUTS | ON_REQUEST)[layout](service, settings or {})
        yield service
    finally:
        service.stop()
