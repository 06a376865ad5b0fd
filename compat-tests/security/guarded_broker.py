"""A broker with a listener for each kind of login and with ACLs, and clients that try to get in."""
import contextlib
import json
import shutil
import ssl
import time
from pathlib import Path

from any_message import Values
from identity_provider import IdentityProvider
from secured import OAUTHBEARER, PASSWORD, PLAIN, SCRAM, Certificates
from token_client import Visitor

from broker import Broker, free_ports

PROTOCOLS = {"USERS": "SASL_PLAINTEXT", "BOTH": "SASL_SSL", "CERTIFIED": "SSL", "TOKENS": "SASL_PLAINTEXT",
             "NOAUDIENCE": "SASL_PLAINTEXT"}
VALIDATOR = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"
SECRET = "never-shown"  # the password of carol; those of admin, alice and bob are their names


class Guarded:
    """The broker does not run yet."""

    def __init__(self, kind: type[Broker], folder: Path) -> None:
        shutil.rmtree(folder, ignore_errors=True)
        self.broker = broker = kind(folder)
        self.certificates = Certificates(folder / "certificates")
        self.provider = IdentityProvider(folder / "provider")
        keys = folder / "keys.json"
        keys.write_text(json.dumps(self.provider.keys))
        others = set(free_ports(10)) - {broker.port, broker.controller_port, broker.admin_port}
        self.ports = dict(zip(PROTOCOLS, [broker.port, *others], strict=False))
        listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items())
        protocols = {**PROTOCOLS, "CONTROLLER": "SASL_PLAINTEXT"}
        plain = (f'{PLAIN} required username="admin" password="admin" user_admin="admin" user_alice="alice" '
                 f'user_bob="bob" user_carol="{SECRET}";')
        broker.change({
            "listeners": f"{listeners},CONTROLLER://127.0.0.1:{broker.controller_port}",
            "advertised.listeners": listeners, "inter.broker.listener.name": "USERS",
            "listener.security.protocol.map": ",".join(f"{name}:{one}" for name, one in protocols.items()),
            "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "sasl.mechanism.controller.protocol": "PLAIN",
            **{f"listener.name.{name}.plain.sasl.jaas.config": plain
               for name in ("users", "both", "controller")},
            "listener.name.users.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "listener.name.users.scram-sha-256.sasl.jaas.config": f"{SCRAM} required;",
            "barnabas.initial.scram.users": f"SCRAM-SHA-256=[name=carol,password={SECRET}]",
            "ssl.keystore.type": "PKCS12", "ssl.keystore.location": self.certificates.folder / "broker.p12",
            "ssl.keystore.password": PASSWORD, "ssl.client.auth": "required",
            "ssl.truststore.type": "PEM", "ssl.truststore.location": self.certificates.authority,
            "sasl.oauthbearer.jwks.endpoint.url": keys.as_uri(),
            "listener.name.tokens.oauthbearer.sasl.oauthbearer.expected.audience": "kafka",
            "listener.name.tokens.sasl.oauthbearer.expected.issuer": "ours",
            "connection.failed.authentication.delay.ms": 0,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:admin"})
        for prefix in ("listener.name.tokens", "listener.name.noaudience"):
            broker.change({f"{prefix}.sasl.enabled.mechanisms": "OAUTHBEARER",
                           f"{prefix}.oauthbearer.sasl.jaas.config": f"{OAUTHBEARER} required;",
                           f"{prefix}.oauthbearer.sasl.server.callback.handler.class": VALIDATOR})
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={keys.as_uri()}"
        broker.enter = ["env", f"KAFKA_OPTS={allowed}", f"JAVA_TOOL_OPTIONS={allowed}"]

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
            with contextlib.closing(Visitor(self.ports[listener], tls)) as client:
                if mechanism:
                    client.ask("SaslHandshake", {"Mechanism": mechanism}, 1)
                    answer = client.ask("SaslAuthenticate", {"AuthBytes": message.encode()}, 1)
                    if not answer or answer["ErrorCode"]:
                        return False
                    if answer["AuthBytes"]:  # OAUTHBEARER explains its refusal first
                        client.ask("SaslAuthenticate", {"AuthBytes": b"\x01"}, 1)
                return client.ask("Metadata", {"Topics": []}, 1) is not None
        except (ssl.SSLError, ConnectionError):
            return False

    def admits_token(self, token: str, listener: str = "TOKENS", acts_as: str = "") -> bool:
        return self.admits(listener, "OAUTHBEARER", f"n,{acts_as},\x01auth=Bearer {token}\x01\x01")

    def log(self) -> str:
        return (self.broker.folder / "broker.log").read_text()
