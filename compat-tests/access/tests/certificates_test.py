"""Certificates, stores and algorithms that Java takes or refuses."""
import contextlib
import ssl

import pytest
from cryptography import x509

from access.gate import context_with, principal
from harness.broker import write_properties
from harness.certificates import AUTHORITY, CLIENT, LOCAL, PASSWORD, store
from harness.waiting import wait
from harness.wire import Connection

RSA = 2048
FOR_SERVERS = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH])
ONLY_SIGNS_CERTIFICATES = x509.KeyUsage(*(bit == 5 for bit in range(9)))
SCSV = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"


def with_quick(names, *quick):
    return [pytest.param(name, marks=[pytest.mark.quick] if name in quick else []) for name in names]


def served(port, context=None):
    """The server's certificate in PEM."""
    with Connection(port, context or context_with()) as client:
        return ssl.DER_cert_to_PEM_cert(client.socket.getpeercert(True))


@pytest.mark.kafka
@pytest.mark.quick
def test_certificates_of_clients(new_gate, pki):
    pki.issue("old-ca", None, extensions=[], bits=RSA, digest="sha1")
    pki.issue("no-ca", None)
    pki.issue("only-usage", None, extensions=[ONLY_SIGNS_CERTIFICATES])
    pki.issue("middle", extensions=[AUTHORITY, FOR_SERVERS])
    pki.issue("false-ca", None, "CN=ca", [AUTHORITY])
    for name, issuer in (("short-ca", None), ("short-middle", "ca")):
        pki.issue(name, issuer, extensions=[x509.BasicConstraints(ca=True, path_length=0)])
        pki.issue(f"below-{name}", name, extensions=[AUTHORITY])
    wanted = {
        pki.issue("deep", "below-short-ca"): "CN=deep",
        pki.issue("too-deep", "below-short-middle"): None,
        pki.issue("sha1", "old-ca", digest="sha1"): "CN=sha1",
        pki.issue("md5", "old-ca", digest="md5"): None,
        pki.issue("version-1", extensions=[]): "CN=version-1",
        pki.issue("rsa-1024", bits=1024): "CN=rsa-1024",
        pki.issue("like-ca", subject="CN=ca"): "CN=ca",
        pki.issue("like-old-ca", "old-ca", "CN=old-ca", [], RSA, "sha1"): "CN=old-ca",
        pki.issue("like-ca-md5", "old-ca", "CN=old-ca", [], RSA, "md5"): None,
        pki.issue("like-ca-expired", subject="CN=ca", days=-1): None,
        pki.issue("like-ca-forged", "false-ca", "CN=ca"): None,
        pki.issue("like-ca-self-signed", None, "CN=ca"): None,
        pki.issue("like-ca-for-servers", subject="CN=ca", extensions=[FOR_SERVERS]): None,
        pki.issue("like-no-ca", "no-ca", "CN=no-ca"): None,
        pki.issue("of-no-ca", "no-ca"): None,
        pki.issue("of-only-usage", "only-usage"): None,
        pki.issue("of-alice", "alice"): None,
        pki.issue("of-middle", "middle"): "CN=of-middle",
        pki.issue("for-servers", extensions=[FOR_SERVERS]): None,
        pki.issue("pinned", None, extensions=[FOR_SERVERS]): "CN=pinned",
        pki.issue("no-subject", subject="", extensions=[CLIENT]): "",
        pki / "no-ca.pem": "CN=no-ca",
        pki / "stranger.pem": None,
    }
    (pki / "all.crt").write_text(
        "".join(pki.chains[name] for name in ("ca", "old-ca", "no-ca", "only-usage", "pinned", "short-ca")))
    gate = new_gate("SSL", pki.settings(trusted="all")).start()
    found = {path.stem: gate.name_of(path) for path in wanted}
    assert found == {path.stem: name for path, name in wanted.items()}


@pytest.mark.parametrize(("known", "is_served"), [("User:ANONYMOUS", False), ("User:", True)])
@pytest.mark.quick
def test_an_empty_subject_is_not_anonymous_at_the_proxy(new_gate, new_proxy, pki, known, is_served):
    pki.issue("nameless", subject="", extensions=[CLIENT])
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, client=pki.settings(), identities={known: pki.settings("alice")})
    answer = None
    with contextlib.suppress(OSError):
        answer = Connection(proxy.port, context_with(pki / "nameless.pem")).ask("Metadata", {"Topics": []}, 1)
    assert (answer is not None) == is_served


@pytest.mark.kafka
@pytest.mark.parametrize(("subject", "digest"), [("CN=broker", "sha1"), ("CN=old-ca", "sha256")])
@pytest.mark.quick
def test_nodes_connect_with_an_old_certificate(new_gate, pki, subject, digest):
    pki.issue("old-ca", None, extensions=[], bits=RSA, digest=digest)
    pki.issue("broker", "old-ca", subject, [LOCAL], RSA, digest)
    gate = new_gate("SSL", {**pki.settings(trusted="old-ca"), "inter.broker.listener.name": "GATE"}).start()
    assert gate.name_of(pki / "broker.pem") == subject
    client = write_properties(pki / "client.properties",
                              {**pki.settings(trusted="old-ca"), "security.protocol": "SSL"})
    gate.broker.address = f"127.0.0.1:{gate.port}"
    assert gate.tool(f"topics --list --command-config {client}").returncode == 0
    assert gate.broker.name == "kafka" or ("which is weak" in gate.log()) == (digest == "sha1")


KEY_STORES = {
    "openssl": lambda pki: store("keystore", pki.export("broker"), "PKCS12"),
    "legacy": lambda pki: store("keystore", pki.export("broker", "-legacy"), "PKCS12"),
    "no-mac": lambda pki: store("keystore", pki.export("broker", "-nomac"), "PKCS12"),
    "no-mac-encrypted": lambda pki:
        store("keystore", pki.export("broker", "-nomac -certpbe AES-256-CBC"), "JKS"),
    "empty-password": lambda pki: store("keystore", pki.export("broker", password=""), "PKCS12", ""),
    "jceks": lambda pki: store("keystore", pki.keytool("s", "JCEKS", ("broker",), ("ca",)), "JCEKS"),
    "key-password": lambda pki: {"ssl.key.password": "another",
        **store("keystore", pki.keytool("s", "JKS", ("broker",), options="-destkeypass another"), "JKS")},
    "two-in-jks": lambda pki: store("keystore", pki.keytool("s", "JKS", ("broker", "alice")), "JKS"),
    "two-in-pkcs12": lambda pki:
        store("keystore", pki.keytool("s", "PKCS12", ("stranger", "broker")), "PKCS12"),
}


@pytest.mark.kafka
@pytest.mark.parametrize("cipher", with_quick(["PBE-MD5-DES", "PBE-SHA1-RC2-40"], "PBE-MD5-DES"))
def test_encrypted_keys_in_pem(new_gate, pki, cipher):
    pki.run(f"openssl pkcs8 -topk8 -provider legacy -provider default -v1 {cipher} -in broker.key "
            f"-passout pass:{PASSWORD} -out encrypted.pem")
    with (pki / "encrypted.pem").open("a") as file:
        file.write((pki / "broker.crt").read_text())
    gate = new_gate("SSL", {**pki.settings("encrypted"), "ssl.key.password": PASSWORD}).start()
    assert gate.name_of(pki / "alice.pem") == "CN=alice"


@pytest.mark.kafka
@pytest.mark.parametrize("kind", with_quick(KEY_STORES, "openssl", "legacy", "no-mac", "key-password"))
def test_key_stores(new_gate, pki, kind):
    gate = new_gate("SSL", {**pki.settings(), **KEY_STORES[kind](pki)}).start()
    chosen = {"two-in-jks": "alice", "two-in-pkcs12": "stranger"}.get(kind, "broker")  # by the alias
    assert served(gate.port) == (pki / f"{chosen}.crt").read_text()
    assert gate.name_of(pki / "alice.pem") == "CN=alice"


@pytest.mark.kafka
def test_a_server_with_two_kinds_of_keys_serves_both(new_gate, pki):
    pki.issue("rsa", bits=RSA)
    keys = store("keystore", pki.keytool("s", "PKCS12", ("broker", "rsa")), "PKCS12")
    gate = new_gate("SSL", {**pki.settings(), **keys, "ssl.client.auth": "none"}).start()
    for name, ciphers in (("broker", "ECDSA"), ("rsa", "aRSA")):
        context = context_with()
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers)
        assert served(gate.port, context) == (pki / f"{name}.crt").read_text()


@pytest.mark.parametrize("trusted", ["alice", "stranger"])
@pytest.mark.quick
def test_a_client_chooses_the_key_that_its_server_trusts(new_gate, new_proxy, pki, trusted):
    gate = new_gate("SSL", pki.settings(trusted="ca" if trusted == "alice" else trusted)).start()
    keys = store("keystore", pki.keytool("s", "PKCS12", ("alice", "stranger")), "PKCS12")
    assert principal(new_proxy(gate, upstream={**pki.settings(), **keys}).port) == f"CN={trusted}"


# Each with the clients that it lets in, of alice and broker.
TRUST_STORES = {
    "jks-without-password":
        (lambda pki: store("truststore", pki.keytool("t", "JKS", (), ("ca",)), "JKS", None), 2),
    "jks-with-key-without-password":
        (lambda pki: store("truststore", pki.keytool("t", "JKS", ("broker",), ("ca",)), "JKS", None), 2),
    "pkcs12-without-password": (lambda pki: store("truststore", pki.keytool(
        "t", "PKCS12", (), ("ca",), "-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE"), "PKCS12", None), 2),
    "pkcs12-with-key-and-ca":
        (lambda pki: store("truststore", pki.keytool("t", "PKCS12", ("broker",), ("ca",)), "PKCS12"), 2),
    "key-store-of-openssl": (lambda pki: store("truststore", pki.export("broker"), "PKCS12"), 1),
    "key-store-in-jks": (lambda pki: store("truststore", pki.keytool("t", "JKS", ("broker",)), "JKS"), 1),
}


@pytest.mark.kafka
@pytest.mark.parametrize("kind", with_quick(TRUST_STORES, "jks-without-password", "key-store-of-openssl"))
def test_trust_stores(new_gate, pki, kind):
    make, count = TRUST_STORES[kind]
    gate = new_gate("SSL", {**pki.settings(), **make(pki)}).start()
    names = [gate.name_of(pki / f"{name}.pem") for name in ("broker", "alice", "stranger")]
    assert names == ["CN=broker", "CN=alice" if count == 2 else None, None]


@pytest.mark.kafka
def test_the_trust_store_of_the_jvm_replaces_that_of_the_system(new_gate, pki):
    settings = {key: value for key, value in pki.settings().items() if "truststore" not in key}
    trusted = pki.keytool("t", "PKCS12", (), ("ca",))
    gate = new_gate("SSL", settings, SSL_CERT_FILE=pki / "stranger.crt", JAVA_TOOL_OPTIONS=(
        f"-Djavax.net.ssl.trustStore={trusted} -Djavax.net.ssl.trustStorePassword={PASSWORD}")).start()
    assert [gate.name_of(pki / f"{name}.pem") for name in ("alice", "stranger")] == ["CN=alice", None]


@pytest.mark.kafka
@pytest.mark.parametrize(("settings", "versions"), [
    ({"ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1,SSLv3,SSLv2Hello"}, ["TLSv1_2"]),
    ({"ssl.cipher.suites": f"{SCSV},TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}, ["TLSv1_2"]),
    ({"ssl.cipher.suites": f"TLS_AES_256_GCM_SHA384,{SCSV},SSL_RSA_WITH_RC4_128_SHA"}, ["TLSv1_3"])])
@pytest.mark.quick
def test_lists_with_names_that_are_switched_off(new_gate, pki, settings, versions):
    gate = new_gate("SSL", {**pki.settings(), **settings}).start()

    def connects(version):
        context = context_with(pki / "alice.pem")
        context.minimum_version = context.maximum_version = ssl.TLSVersion[version]
        return principal(gate.port, context)

    assert [version for version in ("TLSv1_2", "TLSv1_3") if connects(version)] == versions


def test_one_listener_may_change_its_subject(new_gate, pki):
    gate = new_gate("SSL", {**pki.settings(), "listener.name.gate.ssl.allow.dn.changes": "true"}).start()
    pki.issue("broker", subject="CN=renamed")
    wait("the new certificate", lambda: served(gate.port) == (pki / "broker.crt").read_text(), 10)
