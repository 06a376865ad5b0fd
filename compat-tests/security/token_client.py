"""A client that logs in with SCRAM, also with a delegation token, or that only has TLS."""
import base64
import hashlib
import hmac
import secrets
import ssl

from any_message import User


class LoginFailed(Exception):
    """The server's error message."""


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Visitor(User):
    """A connection without a login, over TLS if there is a context."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.tls = tls
        super().__init__(port, "")

    def connect(self) -> None:
        self.open()
        if self.tls:
            self.stream.close()
            self.socket = self.tls.wrap_socket(self.socket, server_hostname="localhost")
            self.stream = self.socket.makefile("rb")


class TokenUser(User):
    """`password` is the token's HMAC in Base64. Without `extensions`, this is a user with a password."""

    def __init__(self, port: int, name: str, password: str, extensions: str = ",tokenauth=true",
                 mechanism: str = "SCRAM-SHA-256") -> None:
        self.password = password
        self.extensions = extensions
        self.mechanism = mechanism
        self.session_ms = 0
        super().__init__(port, name)

    def step(self, message: str) -> str:
        answer = self.ask("SaslAuthenticate", {"AuthBytes": message.encode()}, 1)
        assert answer is not None, "the connection was closed during the login"
        if answer["ErrorCode"]:
            raise LoginFailed(f"{answer['ErrorCode']} {answer['ErrorMessage']}")
        self.session_ms = answer["SessionLifetimeMs"]
        return bytes(answer["AuthBytes"]).decode()

    def connect(self) -> None:
        self.open()
        answer = self.ask("SaslHandshake", {"Mechanism": self.mechanism}, 1)
        assert answer and answer["ErrorCode"] == 0, answer
        self.log_in()

    def last_nonce(self, given: str) -> str:
        return given

    def log_in(self) -> None:
        algorithm = "sha256" if self.mechanism.endswith("256") else "sha512"
        first = f"n={self.name},r={secrets.token_hex(12)}{self.extensions}"
        challenge = self.step(f"n,,{first}")
        values = dict(part.split("=", 1) for part in challenge.split(","))
        salted = hashlib.pbkdf2_hmac(algorithm, self.password.encode(), base64.b64decode(values["s"]),
                                     int(values["i"]))
        key = hmac.digest(salted, b"Client Key", algorithm)
        last = f"c={encoded(b'n,,')},r={self.last_nonce(values['r'])}"
        signature = hmac.digest(hashlib.new(algorithm, key).digest(), f"{first},{challenge},{last}".encode(),
                                algorithm)
        proof = bytes(one ^ other for one, other in zip(key, signature, strict=True))
        self.step(f"{last},p={encoded(proof)}")
