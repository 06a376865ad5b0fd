"""An S3 server on 127.0.0.1, with made-up keys."""
import hashlib
import hmac
import http.client
import os
import time
from pathlib import Path
from typing import Self
from urllib.parse import quote, urlencode

from harness.broker import Broker, Command
from harness.waiting import eventually
from tiered.programs import install_minio

KEY_ID, SECRET, REGION = "made-up-id", "made-up/secret+key", "test-region-1"


class Minio(Broker):
    name = "minio"

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.url = f"http://{self.address}"

    def command(self) -> Command:
        return ["env", "-i", f"HOME={self.folder}", f"PATH={os.defpath}", f"MINIO_ROOT_USER={KEY_ID}",
                f"MINIO_ROOT_PASSWORD={SECRET}", f"MINIO_SITE_REGION={REGION}", "MINIO_UPDATE=off",
                "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off",
                install_minio(), "server", "--quiet", "--address", self.address, self.data]

    def start(self) -> Self:
        super().start()
        try:
            eventually("MinIO is ready", lambda: self.call("PUT", "/ready").read() == b"")
        except BaseException:
            self.kill()
            raise
        return self

    def call(self, method: str, path: str, query: dict[str, str] | None = None,
             body: bytes = b"") -> http.client.HTTPResponse:
        """Sends a signed request. Raises OSError unless it succeeds."""
        now, payload = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        path, fields = quote(path), urlencode(sorted((query or {}).items()), quote_via=quote)
        headers = {"host": self.address, "x-amz-content-sha256": payload, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        request = "\n".join([method, path, fields, *map(":".join, headers.items()), "", names, payload])
        digest, key = hashlib.sha256(request.encode()).hexdigest(), f"AWS4{SECRET}".encode()
        for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}"):
            key = hmac.digest(key, part.encode(), "sha256")
        login = f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
        server = http.client.HTTPConnection(self.address, timeout=60)
        server.request(method, f"{path}?{fields}", body,
                       {**headers, "authorization": login, "connection": "close"})
        response = server.getresponse()
        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {response.read()!r}")
        return response
