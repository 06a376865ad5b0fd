"""A broker with one secured listener, and clients that find out under which name it lets them in."""
import contextlib
import shlex
import ssl
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Self

from any_message import User
from token_client import LoginFailed, TokenUser, Visitor

from broker import Broker, Settings, free_ports

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
TOKENS = {"delegation.token.secret.key": "secret", "connection.failed.authentication.delay.ms": 0}


def eventually(holds: Callable[[], object], seconds: float = 30) -> None:
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline, f"not within {seconds} s"
        time.sleep(0.1)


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


def name_at(client: User) -> str | None:
    """A response about a delegation token names the client, also if it is a refusal."""
    answer = client.ask("CreateDelegationToken", {"Renewers": [], "MaxLifetimeMs": -1}, 2)
    return None if answer is None else str(answer["PrincipalName"])


def principal(port: int, tls: ssl.SSLContext | None = None, mechanism: str = "",
              message: str = "") -> str | None:
    """The client's name after a login with one message, or without a login. None if it is refused."""
    try:
        with contextlib.closing(Visitor(port, tls)) as client:
            if mechanism:
                client.ask("SaslHandshake", {"Mechanism": mechanism}, 1)
                answer = client.ask("SaslAuthenticate", {"AuthBytes": message.encode()}, 1)
                if not answer or answer["ErrorCode"] or answer["AuthBytes"]:
                    return None
            return name_at(client)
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
        return (self.broker.folder / "broker.log").read_text()

    def start(self) -> Self:
        self.broker.start()
        eventually(lambda: "Kafka Server started" in self.log() or not self.broker.runs(), 90)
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
