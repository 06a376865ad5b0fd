"""A broker with one secured listener, and clients that find out under which name it lets them in."""
import shlex
import ssl
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Self

from harness.broker import Broker, Settings, free_ports
from harness.waiting import wait
from harness.wire import Connection, LoginFailed, TokenUser

TOKENS = {"delegation.token.secret.key": "secret", "connection.failed.authentication.delay.ms": 0}


def escaped(value: str) -> str:
    """For a properties file."""
    units = value.encode("utf-16-be").hex()
    return "".join(f"\\u{units[at:at + 4]}" for at in range(0, len(units), 4))


def context_with(certificate: Path | None = None) -> ssl.SSLContext:
    """A client that takes every server and every algorithm. `certificate` has a key and its chain."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    if certificate:
        context.load_cert_chain(certificate)
    return context


def principal(port: int, tls: ssl.SSLContext | None = None, mechanism: str = "",
              message: str = "") -> str | None:
    """The client's name after a login with one message, or without a login. None if it is refused."""
    try:
        with Connection(port, tls) as client:
            if mechanism and not client.logs_in(mechanism, message):
                return None
            # A response about a delegation token names the client, also if it is a refusal.
            return str(client.call("CreateDelegationToken", {"MaxLifetimeMs": -1}, 2)["PrincipalName"])
    except (ssl.SSLError, ConnectionError):
        return None


def takes_plain(port: int, user: str, password: str) -> bool:
    return principal(port, None, "PLAIN", f"\0{user}\0{password}") is not None


def takes_scram(port: int, user: str, password: str) -> bool:
    try:
        TokenUser(port, user, password, "").close()
    except (LoginFailed, AssertionError):
        return False
    return True


class Gate:
    """The listener GATE has `protocol`; `broker.address` stays open to everybody. It does not run yet."""

    def __init__(self, kind: type[Broker], folder: Path, protocol: str, settings: Settings,
                 variables: Mapping[str, str]) -> None:
        self.broker = broker = kind(folder)
        self.port = free_ports(1)[0]
        listeners = f"PLAINTEXT://{broker.address},GATE://127.0.0.1:{self.port}"
        broker.change({"listeners": f"{listeners},CONTROLLER://127.0.0.1:{broker.controller_port}",
                       "advertised.listeners": listeners, **TOKENS,
                       "listener.security.protocol.map":
                           f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,GATE:{protocol}",
                       **settings})
        broker.enter = ["env", "PEER_LOG_LEVEL=INFO",
                        *(f"{name}={value}" for name, value in variables.items())]

    def log(self) -> str:
        return self.broker.log()

    def start(self) -> Self:
        self.broker.start()
        wait("the start", lambda: "Kafka Server started" in self.log() or not self.broker.runs(), 90, 0.01)
        assert self.broker.runs(), self.log()[-2000:]
        return self

    def refusal(self) -> str:
        """The last line of a start that must fail."""
        self.broker.launch()
        assert self.broker.process.wait(30) == 1, self.log()[-2000:]
        return self.log().splitlines()[-1]

    def name_of(self, certificate: Path | None) -> str | None:
        return principal(self.port, context_with(certificate))

    def name_of_token(self, token: str) -> str | None:
        return principal(self.port, None, "OAUTHBEARER", f"n,,\x01auth=Bearer {token}\x01\x01")

    def tool(self, call: str) -> subprocess.CompletedProcess[str]:
        """Runs our tool with the broker's variables; on the open listener, unless it asks ZooKeeper."""
        server = [] if "zookeeper" in call else ["--bootstrap-server", self.broker.address]
        return subprocess.run([*self.broker.enter, self.broker.binary, *shlex.split(call), *server], input="",
                              capture_output=True, text=True, check=False, timeout=60)

    def close(self) -> None:
        if self.broker.runs():
            self.broker.kill()
