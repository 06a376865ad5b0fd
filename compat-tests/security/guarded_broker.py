"""A broker with a listener for each kind of login and with ACLs, and clients that try to get in."""
import ssl
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Self

from harness.broker import Broker, free_ports
from harness.certificates import PASSWORD, Certificates
from harness.codec import Values
from harness.identity_provider import IdentityProvider
from harness.layouts import AUTHORIZER
from harness.secured import OAUTHBEARER, PLAIN, SCRAM
from harness.wire import Connection

PROTOCOLS = {"USERS": "SASL_PLAINTEXT", "BOTH": "SASL_SSL", "CERTIFIED": "SSL", "TOKENS": "SASL_PLAINTEXT",
             "NOAUDIENCE": "SASL_PLAINTEXT"}
VALIDATOR = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"
SECRET = "never-shown"  # the password of carol; those of admin, alice and bob are their names


def listen(broker: Broker, protocols: Mapping[str, str], passwords: Mapping[str, str],
           controller: str = "PLAINTEXT") -> dict[str, int]:
    """Gives a broker listeners with these protocols, and returns their ports. The first one has the broker's
    own port. Those with SASL take PLAIN with these passwords, and admin with its name."""
    ports = dict(zip(protocols, [broker.port, *free_ports(len(protocols) - 1)], strict=True))
    listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())
    protocols = {**protocols, "CONTROLLER": controller}
    users = " ".join(f'user_{name}="{password}"' for name, password in passwords.items())
    plain = f'{PLAIN} required username="admin" password="admin" user_admin="admin" {users};'
    own = f",CONTROLLER://127.0.0.1:{broker.controller_port}"
    broker.change({
        "listeners": listeners + (own if "controller" in str(broker.settings["process.roles"]) else ""),
        "advertised.listeners": listeners, "inter.broker.listener.name": next(iter(ports)),
        "listener.security.protocol.map": ",".join(f"{name}:{one}" for name, one in protocols.items()),
        "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        **{f"listener.name.{name.lower()}.{mechanism}.sasl.jaas.config": entry
           for name, protocol in protocols.items() if protocol.startswith("SASL")
           for mechanism, entry in (("plain", plain), ("scram-sha-256", f"{SCRAM} required;"),
                                    ("scram-sha-512", f"{SCRAM} required;"))}})
    return ports


def memory_mib(broker: Broker, figure: str) -> int:
    """`figure` is VmRSS for now, or VmHWM for the peak."""
    return int(Path(f"/proc/{broker.process.pid}/status").read_text().split(f"{figure}:")[1].split()[0]) >> 10


def produce(client: Connection, topic: str, batch: bytes) -> int:
    """Returns the throttle time in milliseconds, and does not wait for it."""
    answer = client.call("Produce", {"Acks": 1, "TimeoutMs": 10_000, "TopicData": [
        {"Name": topic, "PartitionData": [{"Index": 0, "Records": batch}]}]}, 9)
    assert answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0, answer
    return int(answer["ThrottleTimeMs"])


class Guarded:
    """The broker runs inside the `with` block."""

    def __init__(self, kind: type[Broker], folder: Path) -> None:
        self.broker = broker = kind(folder)
        self.certificates = Certificates(folder / "certificates")
        self.provider = IdentityProvider(folder / "provider")
        keys = self.provider.keys_file
        self.ports = listen(broker, PROTOCOLS, {"alice": "alice", "bob": "bob", "carol": SECRET},
                            controller="SASL_PLAINTEXT")
        broker.change({
            "listener.name.users.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "barnabas.initial.scram.users": f"SCRAM-SHA-256=[name=carol,password={SECRET}]",
            "ssl.keystore.type": "PKCS12", "ssl.keystore.location": self.certificates.export("broker"),
            "ssl.keystore.password": PASSWORD, "ssl.client.auth": "required",
            "ssl.truststore.type": "PEM", "ssl.truststore.location": self.certificates.authority,
            "sasl.oauthbearer.jwks.endpoint.url": keys.as_uri(),
            "listener.name.tokens.oauthbearer.sasl.oauthbearer.expected.audience": "kafka",
            "listener.name.tokens.sasl.oauthbearer.expected.issuer": "ours",
            "listener.name.noaudience.sasl.oauthbearer.allow.unverified.audience": "true",
            "sasl.oauthbearer.allow.unverified.issuer": "true",
            "connection.failed.authentication.delay.ms": 0, **AUTHORIZER, "super.users": "User:admin"})
        for prefix in ("listener.name.tokens", "listener.name.noaudience"):
            broker.change({f"{prefix}.sasl.enabled.mechanisms": "OAUTHBEARER",
                           f"{prefix}.oauthbearer.sasl.jaas.config": f"{OAUTHBEARER} required;",
                           f"{prefix}.oauthbearer.sasl.server.callback.handler.class": VALIDATOR})
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={keys.as_uri()}"
        broker.enter = ["env", f"KAFKA_OPTS={allowed}", f"JAVA_TOOL_OPTIONS={allowed}"]

    def __enter__(self) -> Self:
        self.broker.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.broker.stop()
        self.provider.stop()

    def tls(self, certificate: Path | None = None) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.certificates.authority)
        if certificate:
            context.load_cert_chain(certificate)
        return context

    def token(self, **changes: object) -> str:
        """A signed token that the listener TOKENS accepts, unless claims are changed or set to None."""
        now = int(time.time())
        claims: Values = {"sub": "alice", "scope": "all", "aud": "kafka", "iss": "ours", "iat": now - 600,
                          "exp": now + 600, **changes}
        return self.provider.sign({name: value for name, value in claims.items() if value is not None})

    def admits(self, listener: str, mechanism: str = "", message: str = "",
               tls: ssl.SSLContext | None = None) -> bool:
        """Whether a client gets metadata after a login that has one message, or without a login."""
        try:
            with Connection(self.ports[listener], tls) as client:
                if mechanism and not client.logs_in(mechanism, message):
                    return False
                return bool(client.call("Metadata", {"Topics": []}, 1))
        except (ssl.SSLError, ConnectionError):
            return False

    def admits_token(self, token: str, listener: str = "TOKENS", acts_as: str = "") -> bool:
        return self.admits(listener, "OAUTHBEARER", f"n,{acts_as},\x01auth=Bearer {token}\x01\x01")
