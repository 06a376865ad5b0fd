"""Certificates and stores, as openssl and keytool write them."""
import shlex
import subprocess
from pathlib import Path

PASSWORD = "store-secret"
AUTHORITY = "basicConstraints=critical,CA:TRUE"
LOCAL = "subjectAltName=DNS:localhost,IP:127.0.0.1"
CURVE = "ec -pkeyopt ec_paramgen_curve:P-256"


class Pki:
    """Files in one folder. A certificate NAME has NAME.key, NAME.crt, and NAME.pem with key and chain."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)
        self.chains: dict[str | None, str] = {None: ""}

    def __truediv__(self, name: str) -> Path:
        return self.folder / name

    def run(self, call: str) -> None:
        done = subprocess.run(shlex.split(call), cwd=self.folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{call}: {done.stdout}{done.stderr}"

    def issue(self, name: str, issuer: str | None = "ca", subject: str = "", extensions: str = LOCAL,
              key: str = CURVE, options: str = "") -> Path:
        """Without an issuer, it signs itself. Without extensions, it has version 1. Returns NAME.pem."""
        self.run(f"openssl req -newkey {key} -nodes -subj '{subject or f'/CN={name}'}' -keyout {name}.key "
                 f"-out {name}.csr")
        # Older versions of openssl add no key identifiers.
        (self / "extensions").write_text(
            f"subjectKeyIdentifier=none\nauthorityKeyIdentifier=none\n{extensions}")
        signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else f"-key {name}.key"
        self.run(f"openssl x509 -req -in {name}.csr {signer} -days 30 {options} -out {name}.crt "
                 f"{'-extfile extensions' if extensions else ''}")
        self.chains[name] = (self / f"{name}.crt").read_text() + self.chains[issuer]
        (self / f"{name}.pem").write_text((self / f"{name}.key").read_text() + self.chains[name])
        return self / f"{name}.pem"

    def export(self, name: str, options: str = "", password: str = PASSWORD) -> Path:
        """Writes NAME.p12 with the key and its chain."""
        self.run(f"openssl pkcs12 -export -in {name}.pem -name {name} -passout pass:{password} {options} "
                 f"-out {name}.p12")
        return self / f"{name}.p12"

    def keytool(self, store: str, kind: str, keys: tuple[str, ...] = (), trusted: tuple[str, ...] = (),
                options: str = "") -> Path:
        tool = "keytool -J-XX:TieredStopAtLevel=1 -noprompt"
        for name in keys:
            self.run(f"{tool} -importkeystore -srckeystore {self.export(name)} -srcstorepass {PASSWORD} "
                     f"-srcalias {name} -destkeystore {store} -deststoretype {kind} "
                     f"-deststorepass {PASSWORD} {options}")
        for name in trusted:
            self.run(f"{tool} -importcert -alias trusted-{name} -file {name}.crt -keystore {store} "
                     f"-storetype {kind} -storepass {PASSWORD} {options}")
        return self / store

    def settings(self, own: str = "broker", trusted: str = "ca") -> dict[str, object]:
        """Of a listener that requires certificates, or of a client."""
        return {"ssl.keystore.type": "PEM", "ssl.keystore.location": self / f"{own}.pem",
                "ssl.truststore.type": "PEM", "ssl.truststore.location": self / f"{trusted}.crt",
                "ssl.client.auth": "required"}


def store(which: str, path: Path, kind: str, password: str | None = PASSWORD) -> dict[str, object]:
    """The settings of a "keystore" or "truststore"."""
    return {f"ssl.{which}.location": path, f"ssl.{which}.type": kind,
            **({} if password is None else {f"ssl.{which}.password": password})}
