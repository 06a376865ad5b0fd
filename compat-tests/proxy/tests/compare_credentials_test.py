"""The second cluster of compare_with has no TLS."""
import ssl

import pytest

from guards.stage import Guard, create, succeed
from harness.broker import Broker, write_properties
from harness.certificates import Certificates
from harness.secured import Security
from harness.waiting import wait
from harness.wire import Connection

LOGIN = {"SaslHandshake": {"Mechanism": "PLAIN"}, "SaslAuthenticate": {"AuthBytes": b"\0alice\0alice-secret"}}
CHANGES = {
    "AlterUserScramCredentials": {"Upsertions": [
        {"Name": "bob", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": bytes(32)}]},
    "RenewDelegationToken": {"Hmac": b"secret"},
    "IncrementalAlterConfigs": {"Resources": [
        {"ResourceType": 4, "Configs": [{"Name": "ssl.key.password", "Value": "secret"}]}]}}


@pytest.mark.parametrize("has_tls", [True, False])
def test_credentials_that_arrive_with_tls_are_not_copied(tmp_path, stack, has_tls):
    security = Security(tmp_path, "SASL_PLAINTEXT")
    first, second = Broker(tmp_path / "first"), Broker(tmp_path / "second")
    security.secure(first)
    if not has_tls:
        security.secure(second)
    for broker in (first, second):
        stack.enter_context(broker)
    tracer = stack.enter_context(Guard(tmp_path / "tracer", second.address, "trace: true"))
    settings, tls = f"compare_with: {tracer.address}\n", None
    if has_tls:
        certificates = Certificates(tmp_path / "tls", 0)
        settings += f"client_security: {write_properties(tmp_path / 'own', certificates.settings())}"
        tls = ssl.create_default_context(cafile=certificates.folder / "ca.pem")
    proxy = stack.enter_context(Guard(tmp_path / "proxy", first.address, settings))
    with Connection(proxy.address, tls) as client:
        for api, values in LOGIN.items():
            succeed(client, api, values, 1)
        for api, values in CHANGES.items():
            client.call(api, values)
        create(client, "orders")
        wait("the last request is copied", lambda: '"CreateTopics"' in tracer.log())
    assert {f'"{api}"' in tracer.log() for api in LOGIN | CHANGES} == {not has_tls}
    assert ("gets no logins" in proxy.log()) == has_tls
