"""Certificates, stores and algorithms that Java takes or refuses."""
import contextlib
import socket
import ssl

import pytest
from gate import context_with, eventually, principal
from pki import AUTHORITY, LOCAL, PASSWORD, store
from token_client import Visitor

RSA = "rsa:2048"
SCSV = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"


def served(port, context=None):
    """The server's certificate in PEM."""
    context = context or context_with()
    with socket.create_connection(("127.0.0.1", port)) as plain, context.wrap_socket(plain) as tls:
        return ssl.DER_cert_to_PEM_cert(tls.getpeercert(True))


@pytest.mark.kafka
def test_certificates_of_clients(new_gate, pki):
    pki.issue("old-ca", None, extensions="", key=RSA, options="-sha1")
    pki.issue("no-ca", None)
    pki.issue("only-usage", None, extensions="keyUsage=keyCertSign")
    pki.issue("middle", extensions=f"{AUTHORITY}\nextendedKeyUsage=serverAuth")
    pki.issue("false-ca", None, "/CN=ca", AUTHORITY)
    for_servers = "extendedKeyUsage=serverAuth"
    wanted = {
        pki.issue("sha1", "old-ca", options="-sha1"): "CN=sha1",
        pki.issue("md5", "old-ca", options="-md5"): None,
        pki.issue("version-1", extensions=""): "CN=version-1",
        pki.issue("rsa-1024", key="rsa:1024"): "CN=rsa-1024",
        pki.issue("like-ca", subject="/CN=ca"): "CN=ca",
        pki.issue("like-old-ca", "old-ca", "/CN=old-ca", "", RSA, "-sha1"): "CN=old-ca",
        pki.issue("like-ca-md5", "old-ca", "/CN=old-ca", "", RSA, "-md5"): None,
        pki.issue("like-ca-expired", subject="/CN=ca", options="-days -1"): None,
        pki.issue("like-ca-forged", "false-ca", "/CN=ca"): None,
        pki.issue("like-ca-self-signed", None, "/CN=ca"): None,
        pki.issue("like-ca-for-servers", subject="/CN=ca", extensions=for_servers): None,
        pki.issue("like-no-ca", "no-ca", "/CN=no-ca"): None,
        pki.issue("of-no-ca", "no-ca"): None,
        pki.issue("of-only-usage", "only-usage"): None,
        pki.issue("of-alice", "alice"): None,
        pki.issue("of-middle", "middle"): "CN=of-middle",
        pki.issue("for-servers", extensions=for_servers): None,
        pki.issue("pinned", None, extensions=for_servers): "CN=pinned",
        pki.issue("no-subject", subject="/", extensions="subjectAltName=critical,DNS:client"): "",
        pki / "no-ca.pem": "CN=no-ca",
        pki / "stranger.pem": None,
    }
    (pki / "all.crt").write_text(
        "".join(pki.chains[name] for name in ("ca", "old-ca", "no-ca", "only-usage", "pinned")))
    gate = new_gate("SSL", pki.settings(trusted="all")).start()
    found = {path.stem: gate.name_of(path) for path in wanted}
    assert found == {path.stem: name for path, name in wanted.items()}


@pytest.mark.parametrize(("known", "is_served"), [("User:ANONYMOUS", False), ("User:", True)])
def test_an_empty_subject_is_not_anonymous_at_the_proxy(new_gate, new_proxy, pki, known, is_served):
    pki.issue("nameless", subject="/", extensions="subjectAltName=critical,DNS:client")
    gate = new_gate("SSL", pki.settings()).start()
    proxy = new_proxy(gate, client=pki.settings(), identities={known: pki.settings("alice")})
    answer = None
    with contextlib.suppress(OSError):
        answer = Visitor(proxy.port, context_with(pki / "nameless.pem")).ask("Metadata", {"Topics": []}, 1)
    assert (answer is not None) == is_served


@pytest.mark.kafka
@pytest.mark.parametrize(("subject", "digest"), [("/CN=broker", "-sha1"), ("/CN=old-ca", "-sha256")])
def test_nodes_connect_with_an_old_certificate(new_gate, pki, subject, digest):
    pki.issue("old-ca", None, extensions="", key=RSA, options=digest)
    pki.issue("broker", "old-ca", subject, LOCAL, RSA, digest)
    gate = new_gate("SSL", {**pki.settings(trusted="old-ca"), "inter.broker.listener.name": "GATE"}).start()
    assert gate.name_of(pki / "broker.pem") == subject[1:]
    client = pki / "client.properties"
    client.write_text("".join(f"{key}={value}\n" for key, value in
                              {**pki.settings(trusted="old-ca"), "security.protocol": "SSL"}.items()))
    gate.broker.address = f"127.0.0.1:{gate.port}"
    assert gate.tool(f"topics --list --command-config {client}").returncode == 0
    assert gate.broker.name == "kafka" or ("which is weak" in gate.log()) == (digest == "-sha1")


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
@pytest.mark.parametrize("kind", KEY_STORES)
def test_key_stores(new_gate, pki, kind):
    gate = new_gate("SSL", {**pki.settings(), **KEY_STORES[kind](pki)}).start()
    chosen = {"two-in-jks": "alice", "two-in-pkcs12": "stranger"}.get(kind, "broker")  # by the alias
    assert served(gate.port) == (pki / f"{chosen}.crt").read_text()
    assert gate.name_of(pki / "alice.pem") == "CN=alice"


@pytest.mark.kafka
def test_a_server_with_two_kinds_of_keys_serves_both(new_gate, pki):
    pki.issue("rsa", key=RSA)
    keys = store("keystore", pki.keytool("s", "PKCS12", ("broker", "rsa")), "PKCS12")
    gate = new_gate("SSL", {**pki.settings(), **keys, "ssl.client.auth": "none"}).start()
    for name, ciphers in (("broker", "ECDSA"), ("rsa", "aRSA")):
        context = context_with()
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers)
        assert served(gate.port, context) == (pki / f"{name}.crt").read_text()


@pytest.mark.parametrize("trusted", ["alice", "stranger"])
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
@pytest.mark.parametrize("kind", TRUST_STORES)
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
def test_lists_with_names_that_are_switched_off(new_gate, pki, settings, versions):
    gate = new_gate("SSL", {**pki.settings(), **settings}).start()

    def connects(version):
        context = context_with(pki / "alice.pem")
        context.minimum_version = context.maximum_version = ssl.TLSVersion[version]
        return principal(gate.port, context)

    assert [version for version in ("TLSv1_2", "TLSv1_3") if connects(version)] == versions


def test_one_listener_may_change_its_subject(new_gate, pki):
    gate = new_gate("SSL", {**pki.settings(), "listener.name.gate.ssl.allow.dn.changes": "true"}).start()
    pki.issue("broker", subject="/CN=renamed")
    eventually(lambda: served(gate.port) == (pki / "broker.crt").read_text(), 10)
