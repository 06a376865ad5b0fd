"""Runs the brokers in a container, where this package has no program."""
import contextlib
import random
import socket
from pathlib import Path

PORTS = range(20_000, 32_000)  # below those that Linux and macOS give to outgoing connections


def free_ports(count: int) -> range:
    """Consecutive ports of 127.0.0.1."""
    for first in random.SystemRandom().sample(PORTS, 100):  # a test may have seeded `random`
        with contextlib.suppress(OSError):
            for port in range(first, first + count):
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
            return range(first, first + count)
    raise OSError(f"127.0.0.1 has no {count} consecutive free ports")


def container_command(image: str, nodes: int, seed: Path | None) -> tuple[list[str], str]:
    """The start of the command for `barnabas cluster`, and an address for a registry.

    Each port has the same number outside, so the addresses that the brokers report are valid there.
    """
    ports = free_ports(2 * nodes + 2)  # the brokers, the controller, the HTTP endpoints and the registry
    span = f"{ports[0]}-{ports[-1]}"
    # The brokers end with their standard input, so the container does not outlive a killed test.
    command = ["docker", "run", "--rm", "--interactive", "--pull=never", "--no-healthcheck",
               "--entrypoint=barnabas", f"--publish=127.0.0.1:{span}:{span}"]
    if seed is not None:  # it may name files beside it
        folder, name = (seed, "") if seed.is_dir() else (seed.parent, seed.name)
        command += [f"--mount=type=bind,source={folder},target=/seed,readonly",
                    f"--env=BARNABAS_SEED=/seed/{name}"]
    command += [image, "cluster", f"--port={ports[0]}", f"--http-port={ports[nodes + 1]}", "--all-addresses"]
    return command, f"0.0.0.0:{ports[-1]}"
