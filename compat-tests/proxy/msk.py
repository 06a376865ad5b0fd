"""Plays Amazon MSK in front of a broker, and a container's endpoint for keys. Both listen on 127.0.0.1.

    msk.py PORT BROKER_PORT KEYS_PORT CERTIFICATE_AND_KEY

The keys are made up and last up to five seconds. AWS's own signers check each login; they get the keys as
arguments and send nothing. Prints `ready`, then `login CONNECTION KEY` or `refused REASON`.
"""
import base64
import datetime
import http.server
import json
import socket
import socketserver
import ssl
import struct
import sys
import threading
import time
from unittest import mock
from urllib.parse import parse_qsl, urlparse

from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import CredentialProvider, Credentials

REGION, HOST = "eu-west-1", "localhost"
HANDSHAKE, VERSIONS, AUTHENTICATE = 17, 18, 36
ENDS: dict[str, int] = {}  # of each key, in seconds since 1970
SIGNING = threading.Lock()  # the signers' clock is global
PRINTING = threading.Lock()  # print writes a line in parts, which another thread can separate


def say(line: str) -> None:
    with PRINTING:
        print(line, flush=True)


def credentials(key: str) -> Credentials:
    return Credentials(key, f"secret/of+{key}", f"token/of+{key}==")


class Keys(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        key = f"MADEUP{len(ENDS)}"
        ENDS[key] = int(time.time()) + 5
        made = credentials(key)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({
            "AccessKeyId": key, "SecretAccessKey": made.secret_key, "Token": made.token,
            "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ENDS[key]))}).encode())


def parameters(url: str) -> dict[str, str]:
    parts = urlparse(url)
    return {"host": parts.netloc, **{name.lower(): value for name, value in parse_qsl(parts.query)}}


def in_token(token: str) -> dict[str, str]:
    return parameters(base64.urlsafe_b64decode(token + "==").decode())


def key_of(mechanism: str, message: str) -> str:
    """Raises ValueError unless AWS's signer makes the same message."""
    is_token = mechanism == "OAUTHBEARER"
    given = in_token(message.partition("Bearer ")[2].rstrip("\1")) if is_token else json.loads(message)
    key: str = given["x-amz-credential"].split("/")[0]
    signed_at = datetime.datetime.strptime(given["x-amz-date"], "%Y%m%dT%H%M%SZ")
    with SIGNING, mock.patch("botocore.auth.get_current_datetime", return_value=signed_at):
        if is_token:
            provider = CredentialProvider()
            provider.load = lambda: credentials(key)
            token, _ = MSKAuthTokenProvider.generate_auth_token_from_credentials_provider(REGION, provider)
            expected = in_token(token)
        else:
            request = AWSRequest("GET", f"https://{HOST}/", params={"Action": "kafka-cluster:Connect"})
            SigV4QueryAuth(credentials(key), "kafka-cluster", REGION, expires=900).add_auth(request)
            expected = {"version": "2020_10_22", **parameters(request.url)}
    if given != {**expected, "user-agent": "barnabas"}:
        raise ValueError(f"{given} instead of {expected}")
    return key


def read_frame(source: socket.socket) -> bytes:
    def read(count: int) -> bytes:
        data = b""
        while len(data) < count:
            if not (part := source.recv(count - len(data))):
                raise ConnectionError
            data += part
        return data
    return read(int.from_bytes(read(4), "big"))


def send_frame(target: socket.socket, frame: bytes) -> None:
    target.sendall(struct.pack(">i", len(frame)) + frame)


class Session(socketserver.BaseRequestHandler):
    """Answers the requests of a login, and passes the others on, one at a time."""

    mechanism = ""
    ends = 0.0

    def log_in(self, api: int, body: bytes, is_flexible: bool) -> bytes:
        if api == HANDSHAKE:
            self.mechanism = body[2:].decode()
            return struct.pack(">hi", 0, 0)
        start = body.index(b"n,," if self.mechanism == "OAUTHBEARER" else b'{"')
        key = key_of(self.mechanism, body[start:].rstrip(b"\0").decode())
        self.ends = ENDS[key] + 30  # a busy machine may delay a renewal
        say(f"login {self.client_address[1]} {key}")
        answer = b"" if self.mechanism == "OAUTHBEARER" else b'{"version":"2020_10_22","request-id":"1"}'
        lifetime = struct.pack(">q", max(int((ENDS[key] - time.time()) * 1000), 100))
        if is_flexible:
            return b"\0\0\0\0" + bytes([len(answer) + 1]) + answer + lifetime + b"\0"
        return struct.pack(">hhi", 0, -1, len(answer)) + answer + lifetime

    def handle(self) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(sys.argv[4])
        try:
            with (tls.wrap_socket(self.request, server_side=True) as client,
                  socket.create_connection(("127.0.0.1", int(sys.argv[2]))) as broker):
                while frame := read_frame(client):
                    api, version, _, id_bytes = struct.unpack_from(">hhih", frame)
                    if api in (HANDSHAKE, AUTHENTICATE):
                        send_frame(client, frame[4:8] + self.log_in(api, frame[10 + id_bytes:], version >= 2))
                        continue
                    if api != VERSIONS and time.time() > self.ends:
                        raise ValueError(f"API {api} without a session")
                    send_frame(broker, frame)
                    send_frame(client, read_frame(broker))
        except ValueError as reason:
            say(f"refused {reason}")
        except OSError:
            return


def main() -> None:
    socketserver.ThreadingTCPServer.daemon_threads = True
    front = socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Session)
    keys = socketserver.TCPServer(("127.0.0.1", int(sys.argv[3])), Keys)
    for server in (front, keys):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    say("ready")
    sys.stdin.read()


if __name__ == "__main__":
    main()
