"""Three nodes of Barnabas on the hosts of a private network, and the ways in which that network fails."""
import random
import time
from pathlib import Path

from cluster.network import Direction, Host, Network
from harness.broker import Broker, Settings
from harness.nodes import new_nodes


class Node(Broker):
    """A broker and controller on a host of its own."""

    host: Host

    def move_to(self, host: Host) -> None:
        self.host = host
        self.enter = host.enter
        self.address = f"{host.address}:{self.port}"
        listeners = f"PLAINTEXT://{self.address},CONTROLLER://{host.address}:{self.controller_port}"
        self.change({"listeners": listeners, "advertised.listeners": f"PLAINTEXT://{self.address}"})


def nodes_in(network: Network, folder: Path, settings: Settings) -> list[Node]:
    """Returns a node for each host. They are not running yet."""
    nodes = [node for node in new_nodes([Node] * len(network.hosts), folder, settings)
             if isinstance(node, Node)]
    voters = []
    for number, (node, host) in enumerate(zip(nodes, network.hosts, strict=True), 1):
        node.move_to(host)
        voters.append(f"{number}@{host.address}:{node.controller_port}")
    for node in nodes:
        node.change({"controller.quorum.voters": ",".join(voters)})
    return nodes


def disturb(network: Network, choice: random.Random, longest: float) -> str:
    """Lets the network fail for up to `longest` seconds; returns what has happened."""
    one, other, third = choice.sample(network.hosts, 3)
    everything = network.all_directions()
    kinds: dict[str, list[Direction]] = {
        f"{one.address} was alone": [way for way in everything if one in way],
        f"{one.address} received nothing": [(other, one), (third, one)],
        f"{one.address} sent nothing": [(one, other), (one, third)],
        f"{one.address} and {other.address} were separated": [(one, other), (other, one)],
        f"{one.address} did not reach {other.address}": [(one, other)],
        "all were alone": everything,
        f"{one.address} lost every second packet": [way for way in everything if one in way],
    }
    what = choice.choice(list(kinds))
    seconds = choice.uniform(0, longest)
    if "lost" in what:
        network.lose_often(kinds[what], seconds)
    else:
        network.cut(kinds[what])
        time.sleep(seconds)
    network.heal()
    return f"{what} for {seconds:.1f} s"
