"""Certificates, keys and stores. The stores are written by openssl and keytool, as those of users are."""
import datetime
import ipaddress
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding

PASSWORD = "store-secret"
AUTHORITY = x509.BasicConstraints(ca=True, path_length=None)
LOCAL = x509.SubjectAlternativeName([x509.DNSName("localhost"),
                                     x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
SIGNS = x509.KeyUsage(digital_signature=True, content_commitment=False, key_encipherment=False,
                      data_encipherment=False, key_agreement=False, key_cert_sign=True, crl_sign=True,
                      encipher_only=False, decipher_only=False)
CLIENT = x509.SubjectAlternativeName([x509.DNSName("client")])
Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey


def key_bytes(key: Key, password: str = "", encoding: Encoding = Encoding.PEM) -> bytes:
    return key.private_bytes(encoding, serialization.PrivateFormat.PKCS8,
                             serialization.BestAvailableEncryption(password.encode()) if password
                             else serialization.NoEncryption())


class Certificates:
    """Files in one folder, at first those of the authority `ca`, and of `broker` and `client`.

    Each name has NAME.key, .crt, .der, and .pem with the key and the chain; ca.pem has no key. `bits` is the
    size of the RSA keys of these three. With 0, they are on the curve P-256, which takes less time.
    """

    def __init__(self, folder: Path, bits: int = 2048) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)
        self.chains: dict[str | None, str] = {None: ""}
        self.signers: dict[str | None, tuple[x509.Name, Key]] = {}
        self.authority = self.issue("ca", None, extensions=[AUTHORITY], bits=bits)
        self.issue("broker", bits=bits)
        self.issue("client", extensions=[CLIENT], bits=bits)
        for file, encoding in (("client.encrypted.key", Encoding.PEM), ("client.key.der", Encoding.DER)):
            (self / file).write_bytes(key_bytes(self.signers["client"][1], PASSWORD, encoding))

    def __truediv__(self, name: str) -> Path:
        return self.folder / name

    def run(self, call: str) -> None:
        done = subprocess.run(shlex.split(call), cwd=self.folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{call}: {done.stdout}{done.stderr}"

    def issue(self, name: str, issuer: str | None = "ca", subject: str | x509.Name | None = None,
              extensions: Sequence[x509.ExtensionType] = (LOCAL,), bits: int = 0, digest: str = "sha256",
              days: int = 30) -> Path:
        """Without an issuer, it signs itself. Without extensions, it has version 1. Returns NAME.pem."""
        key = rsa.generate_private_key(65537, bits) if bits else ec.generate_private_key(ec.SECP256R1())
        if not isinstance(subject, x509.Name):
            subject = x509.Name.from_rfc4514_string(f"CN={name}" if subject is None else subject)
        self.signers[name] = subject, key
        (self / f"{name}.key").write_bytes(key_bytes(key))
        issuer_name, issuer_key = self.signers[issuer or name]
        now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(1)
        builder = x509.CertificateBuilder(issuer_name, subject, key.public_key(), x509.random_serial_number(),
                                          now - 2 * day, now + days * day)
        for extension in extensions:
            builder = builder.add_extension(extension, critical=extension == AUTHORITY or not subject)
        if extensions:  # Python's own checks demand these.
            usual = [x509.SubjectKeyIdentifier.from_public_key(key.public_key()),
                     x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key.public_key()),
                     *([SIGNS] if AUTHORITY in extensions else [])]
            for extension in usual:
                if all(given.oid != extension.oid for given in extensions):
                    builder = builder.add_extension(extension, critical=extension == SIGNS)
        made = builder.sign(issuer_key, hashes.SHA256())
        (self / f"{name}.crt").write_bytes(made.public_bytes(Encoding.PEM))
        if digest != "sha256" or not extensions:  # the library does not write these any more
            (self / "extensions").write_text("subjectKeyIdentifier=none\nauthorityKeyIdentifier=none")
            signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else f"-key {name}.key"
            self.run(f"openssl x509 -x509toreq -copy_extensions copy -in {name}.crt -key {name}.key -out csr")
            self.run(f"openssl x509 -req -in csr {signer} -days {days} -{digest} -out {name}.crt "
                     f"{'-copy_extensions copy -extfile extensions' if extensions else ''}")
            made = x509.load_pem_x509_certificate((self / f"{name}.crt").read_bytes())
        (self / f"{name}.der").write_bytes(made.public_bytes(Encoding.DER))
        self.chains[name] = (self / f"{name}.crt").read_text() + self.chains[issuer]
        secret = "" if name == "ca" else key_bytes(key).decode()
        (self / f"{name}.pem").write_text(secret + self.chains[name])
        return self / f"{name}.pem"

    def export(self, name: str, options: str = "", password: str = PASSWORD) -> Path:
        """Writes NAME.p12 with the key and its chain."""
        self.run(f"openssl pkcs12 -export -in {name}.pem -inkey {name}.key -name {name} "
                 f"-passout pass:{password} {options} -out {name}.p12")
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
