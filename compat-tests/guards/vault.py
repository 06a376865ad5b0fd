"""HashiCorp Vault with a transit engine."""
from pathlib import Path

from harness import conda
from harness.broker import ROOT, Broker, Command, run
from harness.layouts import TOKEN
from harness.waiting import wait

PROGRAM = ROOT / "build/vault"  # the benchmark starts it, too


def install() -> None:
    """Writes a script without the user's settings, in which Vault's libraries do not look for a cloud."""
    PROGRAM.write_text("#!/bin/sh\nexec env -i SNOWFLAKE_DISABLE_PLATFORM_DETECTION=true "
                       f"AWS_EC2_METADATA_DISABLED=true HOME='{PROGRAM.parent}' VAULT_TOKEN={TOKEN} "
                       f"'{conda.install('vault', '2.0.1')}/vault' \"$@\"\n")
    PROGRAM.chmod(0o755)


class Vault(Broker):
    """Keeps its data in memory. With `tls`, its authority is vault-ca.pem in its folder."""

    name = "vault"
    ready_seconds = 60

    def __init__(self, folder: Path, tls: bool = False) -> None:
        super().__init__(folder)
        install()
        self.tls = tls
        self.url = f"{'https' if tls else 'http'}://{self.address}"

    def command(self) -> Command:
        return [PROGRAM, "server", "-dev", "-dev-no-store-token", f"-dev-root-token-id={TOKEN}",
                f"-dev-listen-address={self.address}",
                *(["-dev-tls", f"-dev-tls-cert-dir={self.folder}"] if self.tls else [])]

    def wait_open(self) -> None:
        super().wait_open()
        wait("Vault is unsealed", lambda: "Root Token:" in self.log())
        self.write("sys/mounts/transit", "type=transit")

    def write(self, *words: str) -> str:
        trust = [f"-ca-cert={self.folder}/vault-ca.pem"] if self.tls else []
        return run(PROGRAM, "write", "-force", f"-address={self.url}", *trust, *words)
