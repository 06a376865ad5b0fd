"""Record encryption with Vault itself, and beside Kroxylicious. Too slow for the quick part."""
import shutil
import string

import pytest

from guards.encrypted import MARK, SECRET, fetch, files_with, read, shown, vault_lines, write
from guards.stage import Guard, create, errors, succeed, writing
from guards.vault import Vault
from harness.broker import ROOT, Proxy, broker_kind, run
from harness.codec import frame, parse
from harness.layouts import TOKEN
from harness.records import batch_of
from harness.wire import Connection

POLICY = "".join(f'path "transit/{path}/*" {{capabilities = ["update"]}}\n'
                 for path in ("datakey/plaintext", "decrypt"))


class Kroxylicious(Proxy):
    name = "kroxylicious"
    ready_seconds = 90

    def command(self):
        run(ROOT / "dev", "compat", "install", "kroxylicious", seconds=900)
        home, file = ROOT / "build/kroxylicious", self.folder / "kroxylicious.yaml"
        text = "".join((ROOT / f"bench/kroxylicious/{name}.yaml").read_text()
                       for name in ("cluster", "encryption"))
        file.write_text(string.Template(text).substitute(
            upstream=self.upstream, address=self.address, broker_port=self.controller_port,
            vault=self.options[0], token=TOKEN, key="KEK_$(topicName)"))
        return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", f"{home}:{home}/libs/*", "Kroxylicious",
                file]


@pytest.fixture
def broker(options, tmp_path):
    with broker_kind(options.peer)(tmp_path / "broker", {"log.retention.ms": -1}) as started:
        with Connection(started.address) as admin:
            create(admin, "orders")
        yield started
    assert not files_with(SECRET, tmp_path)


def test_vault_with_tls_rotation_a_pause_and_a_lost_key(broker, tmp_path, stack):
    vault = stack.enter_context(Vault(tmp_path / "vault", tls=True))
    vault.write("sys/policies/acl/proxy", f"policy={POLICY}")
    shutil.copy(vault.folder / "vault-ca.pem", tmp_path / "ca.crt")
    (tmp_path / "keys.properties").write_text(
        shown("Use Vault", tmp_path).replace("vault:8200", vault.address))
    token, request = tmp_path / "vault-token", writing("orders", batch_of(len(SECRET)))

    def new_proxy(name):
        proxy = Guard(tmp_path / name, broker.address, shown("Choose the topics", tmp_path), "threads: 1")
        return stack.enter_context(Connection(stack.enter_context(proxy).address, seconds=30))

    token.write_text("expired\n")
    client = new_proxy("first")
    assert errors(client.call("Produce", request, 9)) == [19]
    token.write_text(vault.write("-field=token", "auth/token/create", "policies=proxy", "policies=default"))
    assert errors(new_proxy("early").call("Produce", request, 9)) == [91]
    vault.write("transit/keys/shop")
    succeed(client, "Produce", request, 9)
    vault.write("transit/keys/shop/rotate")

    client = new_proxy("rotated")
    vault.pause()
    stack.callback(vault.resume)
    waiting = frame("Produce", 9, request)
    client.socket.sendall(len(waiting).to_bytes(4) + waiting)
    with Connection(client.port, seconds=3) as other:  # the only I/O thread is free
        assert other.call("Metadata", {"Topics": None})["Topics"]
    assert errors(parse("Produce", 9, client.stream.read(int.from_bytes(client.stream.read(4))))) == [19]
    vault.resume()
    succeed(client, "Produce", request, 9)
    assert fetch(client, "orders")[0][1].count(SECRET) == 2

    vault.write("transit/keys/shop/config", "min_decryption_version=2")
    client = new_proxy("late")
    assert fetch(client, "orders") == [(91, b"")]
    assert SECRET in fetch(client, "orders", offset=1)[0][1]


def test_kroxylicious_in_both_directions(broker, tmp_path, stack):
    vault = stack.enter_context(Vault(tmp_path / "vault"))
    vault.write("transit/keys/KEK_orders")
    (tmp_path / "keys").write_text(vault_lines(vault.url))
    theirs = stack.enter_context(Kroxylicious(tmp_path / "theirs", broker.address, options=[vault.url]))
    ours = stack.enter_context(Proxy(tmp_path / "ours", broker.address, options=[
        "--encrypt", "key=KEK_{topic}", "--encryption-keys", tmp_path / "keys"]))
    values = [SECRET, None, b"", SECRET * 1000]
    for proxy in (theirs, ours):
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            write(proxy.address, "orders", values, codec)
        vault.write("transit/keys/KEK_orders/rotate")
    assert sum(MARK in one.headers() for one in read(broker.address, "orders")) == 30
    for proxy in (theirs, ours):
        assert [(one.key(), one.value(), one.headers()) for one in read(proxy.address, "orders")] == [
            (b"key", value, [("own", b"header")]) for value in values * 10], proxy.name
