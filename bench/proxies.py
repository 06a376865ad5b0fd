"""Starts the measured proxies, each in front of a Barnabas broker of its own."""
import resource
import string
import subprocess
from pathlib import Path
from typing import Self

from brokers import ROOT, Barnabas, Broker, Command, Failure, Settings, free_ports

# A proxy has two open files for each connection, and about a hundred others.
MOST_CONNECTIONS = min(10_000, (resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 200) // 2)
# Barnabas opens the second file at the first request. If files are short, so many of 10,000 connections send
# none.
SILENT_CONNECTIONS = 2 * (10_000 - MOST_CONNECTIONS)


def install(need: str) -> None:
    done = subprocess.run([ROOT / "dev", "compat", "install", need], stdin=subprocess.DEVNULL, check=False,
                          capture_output=True, text=True)
    if done.returncode:
        raise Failure(f"{need} could not be installed:\n{done.stdout}{done.stderr}")


class Upstream(Barnabas):
    """The broker that a proxy forwards to, with an additional listener `direct`."""

    def __init__(self, folder: Path, advertised_port: int | None) -> None:
        """`advertised_port` is the proxy's, if that does not replace the broker's address in responses."""
        self.advertised_port = advertised_port
        (direct_port,) = free_ports(1)
        self.direct = f"127.0.0.1:{direct_port}"
        super().__init__(folder)

    def own_settings(self) -> Settings:
        return {
            **super().own_settings(),
            "listeners": f"PLAINTEXT://{self.address},DIRECT://{self.direct},"
                         f"CONTROLLER://127.0.0.1:{self.controller_port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{self.advertised_port or self.port},"
                                    f"DIRECT://{self.direct}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,DIRECT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "message.max.bytes": 3_000_000,  # encryption makes batches longer
        }


class Proxy(Broker):
    """Measures the proxy's process; the CPU and memory of its broker are not included."""
    replaces_addresses = True

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.upstream = Upstream(folder / "upstream", None if self.replaces_addresses else self.port)

    def start(self) -> Self:
        self.upstream.start()
        super().start()
        return self

    def stop(self) -> None:
        super().stop()
        self.upstream.stop()


class BarnabasProxy(Proxy):
    name = "barnabas"

    def command(self) -> Command:
        return [Barnabas.binary, "proxy", "--bootstrap-server", self.upstream.address,
                "--listen", self.address]


class HaProxy(Proxy):
    """Passes bytes in both directions and knows nothing of Kafka."""
    name = "haproxy"
    replaces_addresses = False

    def command(self) -> Command:
        path = self.folder / "haproxy.cfg"
        path.write_text(f"global\n  maxconn {MOST_CONNECTIONS}\n"
                        "defaults\n  mode tcp\n"
                        "  timeout connect 10s\n  timeout client 10m\n  timeout server 10m\n"
                        f"listen kafka\n  bind {self.address}\n  server broker {self.upstream.address}\n")
        return ["haproxy", "-db", "-f", path]


class Kroxylicious(Proxy):
    """Decodes the requests and responses it needs, like Barnabas. Runs without filters, and with the JVM
    options of its start script."""
    name = "kroxylicious"
    sources = ROOT / "bench/kroxylicious"
    home = ROOT / "build/kroxylicious"

    def prepare(self) -> None:
        install("kroxylicious")

    def template(self, name: str, **values: object) -> str:
        return string.Template((self.sources / f"{name}.yaml").read_text()).substitute(values)

    def filters(self) -> str:
        return ""

    def command(self) -> Command:
        path = self.folder / "kroxylicious.yaml"
        path.write_text(self.template("cluster", upstream=self.upstream.address, address=self.address,
                                      broker_port=free_ports(1)[0]) + self.filters())
        return ["java", "-XX:+ExitOnOutOfMemoryError", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{self.home}:{self.home}/libs/*", "Kroxylicious", path]
