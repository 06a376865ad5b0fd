"""The second cluster of compare_with has no TLS."""
import ssl

import pytest

from guards.stage import Guard, create, succeed
from harness.broker import Broker, write_properties
from harness.secured import Security
from harness.waiting import wait
from harness.wire import Connection

ELSEWHERE = "0x7f.0.0.1"  # resolves to 127.0.0.1, but the proxy takes it for the name of another machine
LOGIN = {"SaslHandshake": {"Mechanism": "PLAIN"}, "SaslAuthenticate": {"AuthBytes": b"\0alice\0alice-secret"}}
CHANGES = {
    "AlterUserScramCredentials": {"Upsertions": [
        {"Name": "bob", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": bytes(32)}]},
    "RenewDelegationToken": {"Hmac": b"secret"},
    "IncrementalAlterConfigs": {"Resources": [
        {"ResourceType": 4, "Configs": [{"Name": "ssl.key.password", "Value": "secret"}]}]}}


@pytest.mark.parametrize(("tls_to", "host", "is_copied"), [
    ("clients", "127.0.0.1", False), ("upstream", ELSEWHERE, False), ("upstream", "127.0.0.1", True),
    ("nobody", ELSEWHERE, True)])
def test_credentials_that_tls_protects_are_not_copied(tmp_path, stack, tls_to, host, is_copied):
    security = Security(tmp_path, "SASL_SSL" if tls_to == "upstream" else "SASL_PLAINTEXT")
    first, second = Broker(tmp_path / "first"), Broker(tmp_path / "second")
    security.secure(first)
    if is_copied:
        Security(tmp_path / "plain", "SASL_PLAINTEXT").secure(second)
    for broker in (first, second):
        stack.enter_context(broker)
    tracer = stack.enter_context(Guard(tmp_path / "tracer", second.address, "trace: true"))
    login = write_properties(tmp_path / "login", security.of_java())
    settings, tls = f"compare_with: {host}:{tracer.port}\nupstream_security: {login}\n", None
    if tls_to == "clients":
        certificates = security.certificates
        settings += f"client_security: {write_properties(tmp_path / 'own', certificates.settings())}"
        tls = ssl.create_default_context(cafile=certificates.folder / "ca.pem")
        tls.load_cert_chain(certificates.folder / "client.pem")
    proxy = stack.enter_context(Guard(tmp_path / "proxy", first.address, settings))
    with Connection(proxy.address, tls) as client:
        for api, values in LOGIN.items():
            succeed(client, api, values, 1)
        for api, values in CHANGES.items():
            client.call(api, values)
        create(client, "orders")
        wait("the last request is copied", lambda: '"CreateTopics"' in tracer.log())
    assert {f'"{api}"' in tracer.log() for api in LOGIN | CHANGES} == {is_copied}
    assert ("gets no logins" in proxy.log()) != is_copied
