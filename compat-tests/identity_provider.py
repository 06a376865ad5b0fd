"""An identity provider on a port of 127.0.0.1: OAuth tokens for clients, and the keys that check them."""
import base64
import json
import ssl
import subprocess
import threading
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

SCOPE = "kafka"
JWT_BEARER = "urn:ietf:params:oauth:grant-type:jwt-bearer"
# What Azure's provider for programs without a secret wants to know.
METADATA_FIELDS = ("api-version", "resource", "client_id")


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def decoded(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def openssl(*words: str, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True).stdout


class IdentityProvider:
    """/keys has the public key; /token, /expired and /damaged issue tokens of these kinds."""

    def __init__(self, folder: Path, certificate: Path | None = None) -> None:
        """With `certificate`, a PEM file that also has the key, it speaks https."""
        folder.mkdir(parents=True, exist_ok=True)
        self.key, self.client_key = folder / "provider.key", folder / "assertion.key"
        for key in (self.key, self.client_key):
            openssl("genrsa", "-out", str(key), "2048")
        self.encrypted_client_key = folder / "assertion.encrypted.key"
        openssl("rsa", "-in", str(self.client_key), "-aes256", "-passout", "pass:key-secret",
                "-out", str(self.encrypted_client_key))
        self.client_public_key = folder / "assertion.pub"
        openssl("rsa", "-in", str(self.client_key), "-pubout", "-out", str(self.client_public_key))
        modulus = openssl("rsa", "-in", str(self.key), "-noout", "-modulus").decode().strip()
        number = bytes.fromhex(modulus.partition("=")[2])
        self.keys = {"keys": [{"kty": "RSA", "kid": "one", "alg": "RS256", "use": "sig",
                               "n": encoded(number), "e": "AQAB"}]}
        provider = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.answer("")

            def do_POST(self) -> None:
                self.answer(self.rfile.read(int(self.headers["Content-Length"])).decode())

            def answer(self, body: str) -> None:
                path, _, query = self.path.partition("?")
                fields = dict(urllib.parse.parse_qsl(query or body))
                code, content = provider.answer(path, fields)
                data = json.dumps(content).encode()
                self.send_response(code)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, *_: object) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()

    def answer(self, path: str, fields: dict[str, str]) -> tuple[int, object]:
        if path == "/keys":
            return 200, self.keys
        refused = self.refusal(fields)
        if refused:
            return 400, {"error": "invalid_request", "error_description": refused}
        if path == "/damaged":
            return 200, {"access_token": "no.token", "token_type": "Bearer", "expires_in": 100}
        lifetime = -100 if path == "/expired" else 30
        return 200, {"access_token": self.token(lifetime), "token_type": "Bearer", "expires_in": lifetime}

    def refusal(self, fields: dict[str, str]) -> str:
        """Why these fields get no token; empty if they do."""
        if "__metadata_authentication_type" in fields:
            return " and ".join(name for name in METADATA_FIELDS if name not in fields)
        if fields.get("scope", SCOPE) != SCOPE:
            return "unknown scope"
        if fields.get("grant_type") == JWT_BEARER and not self.has_signed(fields.get("assertion", "")):
            return "the assertion is not signed by the client"
        return ""

    def has_signed(self, assertion: str) -> bool:
        content, _, signature = assertion.rpartition(".")
        if json.loads(decoded(content.partition(".")[0])).get("alg") != "RS256":
            return False
        file = self.key.parent / f"signature-{threading.get_ident()}"
        file.write_bytes(decoded(signature))
        command = ["openssl", "dgst", "-sha256", "-verify", str(self.client_public_key)]
        command += ["-signature", str(file)]
        checked = subprocess.run(command, input=content.encode(), capture_output=True, check=False)
        file.unlink()
        return checked.returncode == 0

    def token(self, lifetime: int, user: str = "admin") -> str:
        """Signed; ends after so many seconds."""
        now = int(time.time())
        claims = {"sub": user, "client_id": user, "scope": SCOPE, "iat": now + min(lifetime, 0) - 1,
                  "exp": now + lifetime}
        return self.sign(claims)

    def sign(self, claims: dict[str, object]) -> str:
        parts = (json.dumps({"alg": "RS256", "typ": "JWT", "kid": "one"}), json.dumps(claims))
        content = ".".join(encoded(part.encode()) for part in parts)
        signature = openssl("dgst", "-sha256", "-sign", str(self.key), data=content.encode())
        return f"{content}.{encoded(signature)}"

    def variables(self) -> dict[str, str]:
        """For 0126 of librdkafka's suite."""
        return {"VALID_OIDC_URL": f"{self.url}/token", "INVALID_OIDC_URL": f"{self.url}/damaged",
                "EXPIRED_TOKEN_OIDC_URL": f"{self.url}/expired",
                "OAUTHBEARER_CLIENT_PRIVATE_KEY": str(self.client_key),
                "OAUTHBEARER_CLIENT_PRIVATE_KEY_ENCRYPTED": str(self.encrypted_client_key),
                "OAUTHBEARER_CLIENT_PRIVATE_KEY_PASSWORD": "key-secret"}
