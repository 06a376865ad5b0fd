"""The brokers of the verifier's rounds, and their faults."""
import contextlib
import random
import time
from collections.abc import Sequence
from pathlib import Path

from cluster.network import Network
from cluster.network_nodes import disturb
from harness.broker import Broker, Kafka, Settings, free_ports
from harness.layouts import TOKEN, Service
from harness.nodes import start_all
from rest_proxy.client import Rest, RestProxy
from verifier.clients import Clients
from verifier.own_clients import OwnClients
from verifier.proxy import Proxy

SETTINGS = {
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200,
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.num.partitions": 4,
}
# With these, a node that is cut off or frozen for a part of a round loses its partitions to the others.
IMPATIENT = {"broker.session.timeout.ms": 1500, "broker.heartbeat.interval.ms": 250,
             "replica.lag.time.max.ms": 2000}
LONGEST_PARTITION = 4.0  # seconds
# Additional settings of a directory's broker; the seed of its first round selects a variant.
VARIANTS: dict[str, Settings] = {
    "plain": {},
    # Rolls segments constantly and cleans the coordinators' topics without pause.
    "rolling": {"log.roll.ms": 700, "log.cleaner.backoff.ms": 100, "log.cleaner.min.cleanable.ratio": 0.01,
                "log.index.interval.bytes": 256},
    "group-flush": {"barnabas.flush": "group"},  # Apache Kafka ignores the unknown key
}


class Stage:
    """Starts brokers, each behind a proxy, and the programs that produce the load. `stack` ends them."""

    def __init__(self, stack: contextlib.ExitStack, folder: Path, brokers: Sequence[Broker],
                 network: Network | None, workload: Path | None) -> None:
        self.folder = folder
        self.brokers = brokers
        self.network = network
        self.proxies = [stack.enter_context(contextlib.closing(self.proxy_of(one))) for one in brokers]
        stack.callback(self.stop_brokers)
        start_all(brokers)
        addresses = [f"127.0.0.1:{one.port}" for one in self.proxies]
        self.address = ",".join(addresses)
        self.clients = Clients(self.address, folder, workload)
        for program in self.clients.programs:
            stack.callback(program.stop)
        self.rest = stack.enter_context(RestProxy(folder / "rest", Service("verifier", folder, addresses)))

    def own_clients(self, folder: Path, number: int) -> OwnClients:
        """Starts them for a round. The endpoints of nodes in their own network are out of reach."""
        node = self.brokers[number % len(self.brokers)]
        endpoint = None if self.network or isinstance(node, Kafka) else f"http://127.0.0.1:{node.admin_port}"
        return OwnClients(folder, f"append-{number}", self.address, Rest(self.rest.url), endpoint)

    @staticmethod
    def proxy_of(broker: Broker) -> Proxy:
        """Gives the broker a listener that clients reach through a proxy."""
        proxied, outside = free_ports(2)
        host = broker.address.partition(":")[0]
        broker.change({"listeners": f"{broker.settings['listeners']},PROXIED://{host}:{proxied}",
                       "advertised.listeners": f"PLAINTEXT://{broker.address},PROXIED://127.0.0.1:{outside}",
                       "admin.token": TOKEN,
                       "listener.security.protocol.map":
                           "PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT"})
        return Proxy(outside, host, proxied)

    def must_run(self) -> None:
        for broker in self.brokers:
            assert broker.runs(), f"{broker.folder} has ended by itself: code {broker.process.returncode}"

    def stop_brokers(self) -> None:
        codes = [broker.stop() for broker in reversed(self.brokers) if broker.child]
        assert set(codes) <= {0, 143}, f"the brokers in {self.folder} ended with exit codes {codes}"


class Faults:
    """Applies one fault after the other to a broker or its connections for the length of a round."""

    KINDS = ("kill", "stop_and_continue", "delay", "swallow", "drop")

    def __init__(self, stage: Stage, dice: random.Random, kinds: Sequence[str]) -> None:
        self.stage = stage
        self.dice = dice
        # Kills find the most errors, so they are twice as likely.
        self.choices = [*kinds, *(kind for kind in kinds if kind == "kill")]
        self.done: list[str] = []

    def kill(self) -> None:
        self.stage.must_run()
        broker = self.dice.choice(self.stage.brokers)
        broker.kill()
        time.sleep(self.dice.uniform(0, 0.6))
        broker.start()

    def stop_and_continue(self) -> None:
        broker = self.dice.choice(self.stage.brokers)
        broker.pause()
        time.sleep(self.dice.uniform(0.1, 3))
        broker.resume()

    def partition(self) -> None:
        assert self.stage.network
        disturb(self.stage.network, self.dice, LONGEST_PARTITION)

    def delay(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        proxy.reply_delay_seconds = self.dice.uniform(0.01, 0.4)
        time.sleep(self.dice.uniform(0.3, 1.5))
        proxy.heal()

    def swallow(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        proxy.swallows_replies = True
        time.sleep(self.dice.uniform(0.02, 1))
        proxy.heal()

    def drop(self) -> None:
        proxy = self.dice.choice(self.stage.proxies)
        for _ in range(self.dice.randint(1, 5)):
            proxy.drop()
            time.sleep(self.dice.uniform(0.02, 0.2))

    def run(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            time.sleep(min(left, self.dice.uniform(0.1, 1.2)))
            fault = self.dice.choice(self.choices)
            self.done.append(fault)
            getattr(self, fault)()
