"""A private network for the nodes of a cluster, in which packets between them can be lost.

Needs iproute2, and root or a user namespace.
"""
import ctypes
import os
import subprocess
import time
from collections.abc import Iterable

from harness.broker import Command

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
CLIENT = "10.0.0.254"  # the address of this process
NO_ONE = "02:00:00:00:ff:ff"  # no host has this hardware address
Direction = tuple["Host", "Host"]  # from the first one to the second one


class Host:
    """A network namespace with one address, which exists as long as this process."""

    def __init__(self, number: int) -> None:
        self.address = f"10.0.0.{number}"
        self.hardware = f"02:00:00:00:00:{number:02x}"
        self.holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        assert self.holder.stdin and self.holder.stdout
        self.holder.stdin.write(b"\n")
        self.holder.stdin.flush()
        self.holder.stdout.readline()  # the namespace exists
        # Before a command, makes it run on this host.
        self.enter: Command = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]
        ip(f"link add port{number} type veth peer name eth0 address {self.hardware} netns {self.holder.pid}")
        ip(f"link set port{number} master bridge up")
        for call in ("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up"):
            ip(call, self)

    def close(self) -> None:
        self.holder.communicate()


class Network:
    """Hosts that reach each other and this process until cut() separates them. Calls isolate()."""

    def __init__(self, size: int) -> None:
        isolate()
        for call in ("link set lo up", "link add bridge type bridge", f"address add {CLIENT}/24 dev bridge",
                     "link set bridge up"):
            ip(call)
        self.hosts = [Host(number) for number in range(1, size + 1)]
        self.heal()

    def all_directions(self) -> list[Direction]:
        return [(one, other) for one in self.hosts for other in self.hosts if one is not other]

    def cut(self, directions: Iterable[Direction]) -> None:
        """From now on, packets in these directions are lost without an error."""
        for sender, receiver in directions:
            ip(f"neighbor replace {receiver.address} lladdr {NO_ONE} nud permanent dev eth0", sender)

    def heal(self) -> None:
        for sender, receiver in self.all_directions():
            ip(f"neighbor replace {receiver.address} lladdr {receiver.hardware} nud permanent dev eth0",
               sender)

    def lose_often(self, directions: list[Direction], seconds: float) -> None:
        """Loses all packets in these directions for every second quarter of a second."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.cut(directions)
            time.sleep(0.25)
            self.heal()
            time.sleep(0.25)

    def close(self) -> None:
        for host in self.hosts:
            host.close()


def ip(call: str, host: Host | None = None) -> None:
    """Runs `ip`, on a host or here."""
    subprocess.run([*(host.enter if host else []), "ip", *call.split()], check=True)


def isolate() -> None:
    """Gives this thread, and what it starts, a network and mounts of their own. There is no way back."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise OSError(f"these tests need network and mount namespaces: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
