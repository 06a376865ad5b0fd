"""Proxies that encrypt all records, each with a Vault of its own."""
import json
import time
import urllib.request
from pathlib import Path
from typing import Self

from brokers import ROOT, Broker, Command, Failure
from proxies import BarnabasProxy, Kroxylicious, Proxy, install

TOKEN = KEY = "bench"


class Vault(Broker):
    name = "vault"

    def prepare(self) -> None:
        install("vault")

    def command(self) -> Command:
        return [ROOT / "build/vault", "server", "-dev", "-dev-no-store-token", f"-dev-root-token-id={TOKEN}",
                f"-dev-listen-address={self.address}"]

    def make_key(self) -> None:
        deadline = time.monotonic() + 60
        while "Root Token:" not in self.log.read_text():
            if time.monotonic() > deadline:
                raise Failure(f"Vault is still sealed; its log is {self.log}")
            time.sleep(0.1)
        for path, body in (("sys/mounts/transit", {"type": "transit"}), (f"transit/keys/{KEY}", {})):
            request = urllib.request.Request(f"http://{self.address}/v1/{path}", json.dumps(body).encode(),
                                             {"X-Vault-Token": TOKEN})
            urllib.request.urlopen(request, timeout=30).close()


class Encrypting(Proxy):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.vault = Vault(folder / "vault")

    def start(self) -> Self:
        try:
            self.vault.start().make_key()
            return super().start()
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        super().stop()
        self.vault.stop()


class EncryptingBarnabas(Encrypting, BarnabasProxy):
    def command(self) -> Command:
        path = self.folder / "keys.properties"
        path.write_text(f"vault.url=http://{self.vault.address}/v1/transit\nvault.token={TOKEN}\n")
        return [*super().command(), "--encrypt", f"key={KEY}", "--encryption-keys", path]


class EncryptingKroxylicious(Encrypting, Kroxylicious):
    def filters(self) -> str:
        return self.template("encryption", vault=f"http://{self.vault.address}", token=TOKEN, key=KEY)
