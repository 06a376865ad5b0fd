#!/usr/bin/env python3
"""Checks a broker of its own for the mistakes that other brokers have published as vulnerabilities.

Each check also shows that the legitimate form of its request works. The last line is `N passed, N failed,
N skipped`.
"""
import base64
import contextlib
import gzip
import http.client
import re
import socket
import statistics
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from acl_cases import ALLOW, DENY, TOPIC, batch
from any_message import User, Values, frame, varint
from check_list import expect, run_checks
from guarded_broker import SECRET, Guarded
from identity_provider import encoded
from secured import PASSWORD
from token_client import LoginFailed, TokenUser, Visitor

from broker import ROOT, Broker

READ, WRITE = 3, 4
BROKER, CLIENT_METRICS = 4, 16  # resources with settings
TOPIC_REFUSED, TRANSACTION_REFUSED, INVALID_REQUEST = 29, 53, 42
MOST_MEMORY_MIB = 200


def ask(at: Guarded, user: str, api: str, values: Values, version: int | None = None) -> Values:
    with contextlib.closing(User(at.broker.port, user)) as client:
        answer = client.ask(api, values, version)
    assert answer is not None, f"{api}: the connection was closed"
    return answer


def is_answered(connection: socket.socket, request: bytes, length: int | None = None) -> bool:
    try:
        connection.sendall(struct.pack(">i", length or len(request)) + request)
        return bool(connection.recv(4))
    except ConnectionError:
        return False


def stays_small(at: Guarded) -> str:
    status = Path(f"/proc/{at.broker.process.pid}/status").read_text()
    peak = int(status.split("VmHWM:")[1].split()[0]) >> 10
    assert peak < MOST_MEMORY_MIB, f"the broker has used {peak} MiB"
    ask(at, "alice", "Metadata", {"Topics": []})
    return f"at most {peak} MiB so far"


def add_rule(at: Guarded, user: str, operation: int, permission: int) -> None:
    answer = ask(at, "admin", "CreateAcls", {"Creations": [{
        "ResourceType": TOPIC, "ResourceName": "orders", "ResourcePatternType": 3, "Host": "*",
        "Principal": f"User:{user}", "Operation": operation, "PermissionType": permission}]})
    expect(answer["Results"][0]["ErrorCode"], 0, "CreateAcls")


def configure(at: Guarded, kind: int, name: str, key: str, value: str) -> int:
    answer = ask(at, "admin", "IncrementalAlterConfigs", {"Resources": [
        {"ResourceType": kind, "ResourceName": name, "Configs": [{"Name": key, "Value": value}]}]})
    return int(answer["Responses"][0]["ErrorCode"])


def fetch_error(at: Guarded, user: str, replica: int = -1) -> int:
    answer = ask(at, user, "Fetch", {"ReplicaId": replica, "Topics": [
        {"Topic": "orders", "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}]}, 12)
    return int(answer["Responses"][0]["Partitions"][0]["ErrorCode"])


def refusal_to_start(at: Guarded, setting: str) -> str:
    """Starts a second broker with one other setting, and returns its log."""
    listeners = re.sub(r":\d+", ":0", str(at.broker.settings["listeners"]))
    changes = (setting, f"listeners={listeners}", f"log.dirs={at.broker.folder}/second", "admin.listeners=")
    overrides = [word for one in changes for word in ("--override", one)]
    done = subprocess.run([*at.broker.enter, *at.broker.command(), *overrides], capture_output=True,
                          text=True, timeout=20, check=False)
    expect(done.returncode, 1, "exit code")
    return done.stdout + done.stderr


def over_http(at: Guarded, method: str, path: str, has_token: bool) -> tuple[int, str]:
    token = (at.broker.data / "admin.token").read_text().strip()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", at.broker.admin_port, 10)) as client:
        client.request(method, path, headers={"Authorization": f"Bearer {token}"} if has_token else {})
        response = client.getresponse()
        return response.status, response.read().decode()


def cluster_path(at: Guarded) -> str:
    return f"/v3/clusters/{ask(at, 'admin', 'Metadata', {'Topics': []})['ClusterId']}"


def counts_of_arrays(at: Guarded) -> str:
    """CVE-2026-111108: memory was reserved for as many elements as a request declared."""
    request = frame("Metadata", 1, {"Topics": []})[:-4]
    for count in (0, 2**31 - 1):
        expect(is_answered(User(at.broker.port, "alice").socket, request + struct.pack(">i", count)),
               count == 0, f"{count} topics")
    return stays_small(at)


def tagged_fields(at: Guarded) -> str:
    """CVE-2026-111115: millions of unknown tags in a header were stored, also before a login."""
    request = frame("ApiVersions", 3, {"ClientSoftwareName": "a", "ClientSoftwareVersion": "1"})
    for count in (1, 20_000_000):
        tagged = request[:14] + varint(count) + b"\x01\x00" * count + request[15:]
        expect(is_answered(Visitor(at.broker.port).socket, tagged), count == 1, f"{count} tags")
        is_answered(User(at.broker.port, "alice").socket, tagged)
    return stays_small(at)


def compressed_metrics(at: Guarded) -> str:
    """CVE-2026-111073: only the compressed size of a client's metrics had a limit."""
    expect(configure(at, CLIENT_METRICS, "all", "metrics", "*"), 0, "subscription")
    given = ask(at, "alice", "GetTelemetrySubscriptions", {})
    answer = ask(at, "alice", "PushTelemetry", {
        "ClientInstanceId": given["ClientInstanceId"], "SubscriptionId": given["SubscriptionId"],
        "CompressionType": 1, "Metrics": gzip.compress(bytes(1 << 20)) * 900})
    expect(answer["ErrorCode"], 0, "PushTelemetry")
    return stays_small(at)


def declared_lengths(at: Guarded) -> str:
    """CVE-2022-34917: memory was reserved by the declared length of a frame, before a login."""
    expect(is_answered(Visitor(at.broker.port).socket, b"\0\x12", 100_000_000), False, "100 MB")
    with contextlib.ExitStack() as stack:
        for _ in range(600):
            client = stack.enter_context(contextlib.closing(Visitor(at.broker.port)))
            client.socket.sendall(struct.pack(">ih", 500_000, 18))
        return stays_small(at)


def signatures_of_tokens(at: Guarded) -> None:
    """CVE-2026-110985, CVE-2026-33557: signatures were not checked."""
    header, _, signature = at.token().split(".")
    claims = at.token(sub="admin").split(".")[1]
    unsigned = encoded(b'{"alg":"none","kid":"one"}')
    expect(at.admits_token(at.token()), True, "a signed token")
    for forged in (f"{header}.{claims}.{signature}", f"{header}.{claims}.", f"{unsigned}.{claims}."):
        expect(at.admits_token(forged), False, forged)
    log = refusal_to_start(at, "sasl.oauthbearer.jwks.endpoint.url=")
    assert "needs sasl.oauthbearer.jwks.endpoint.url" in log, log


def addresses_of_providers(at: Guarded) -> None:
    """CVE-2025-27817, CVE-2025-27818: settings from clients made the server read files and addresses."""
    other = (at.broker.folder / "other.json").as_uri()
    key = "sasl.oauthbearer.jwks.endpoint.url"
    expect(configure(at, BROKER, "1", key, other), INVALID_REQUEST, key)
    for prefix in ("listener.name.tokens.", "listener.name.tokens.oauthbearer."):
        configure(at, BROKER, "1", prefix + key, other)  # stored, but never used
    expect(at.admits_token(at.token()), True, "the operator's keys")
    at.broker.stop()
    at.broker.start()
    ask(at, "alice", "Metadata", {"Topics": []})  # answered when all listeners are open
    expect(at.admits_token(at.token()), True, "the operator's keys after a restart")
    log = refusal_to_start(at, f"{key}={other}")
    assert "allowed.urls" in log, log


def nonces(at: Guarded) -> None:
    """CVE-2024-56128: the last message of SCRAM could have another nonce."""
    class WithOwnNonce(TokenUser):
        def last_nonce(self, given: str) -> str:
            return given[::-1]

    TokenUser(at.broker.port, "carol", SECRET, "").close()
    with contextlib.suppress(LoginFailed):
        WithOwnNonce(at.broker.port, "carol", SECRET, "")
        raise AssertionError("a proof for another nonce is accepted")


def fail_login(at: Guarded, mechanism: str, user: str, password: str) -> tuple[str, float]:
    """Returns what the client learns, and how many seconds it has waited."""
    with contextlib.closing(Visitor(at.broker.port)) as client:
        client.ask("SaslHandshake", {"Mechanism": mechanism}, 1)
        message = f"\0{user}\0{password}"
        began = time.perf_counter()
        if mechanism != "PLAIN":
            first = client.ask("SaslAuthenticate", {"AuthBytes": f"n,,n={user},r=a".encode()}, 1) or {}
            nonce, salt, _ = first["AuthBytes"].decode().split(",")
            assert re.fullmatch(rb"[0-9a-z]{20,26}", base64.b64decode(salt[2:])), f"{user} has {salt}"
            message = f"c=biws,{nonce},p={base64.b64encode(bytes(32)).decode()}"
        answer = client.ask("SaslAuthenticate", {"AuthBytes": message.encode()}, 1) or {}
        return f"{answer['ErrorCode']} {answer['ErrorMessage']}", time.perf_counter() - began


def time_of_failures(at: Guarded) -> str:
    """CVE-2021-38153: the time of a failure depended on the secret. Finds differences as large as the hashing
    of a password; smaller ones are below the noise of a socket."""
    attempts = (("carol", SECRET[:-1] + "x"), ("carol", "x" * len(SECRET)), ("chuck", SECRET))
    notes = []
    for mechanism in ("PLAIN", "SCRAM-SHA-256"):
        rounds = [[fail_login(at, mechanism, *attempt) for attempt in attempts] for _ in range(200)]
        expect(len({told for one in rounds for told, _ in one}), 1, "different errors")
        times = [statistics.quantiles([seconds for _, seconds in one], n=10)[0] * 1e6
                 for one in zip(*rounds, strict=True)]
        notes.append(f"{mechanism} {', '.join(f'{one:.0f}' for one in times)} us")
        assert max(times) - min(times) < 300, notes[-1]
    return "; ".join(notes)


def impersonation(at: Guarded) -> None:
    """CVE-2017-12610: a user could ask for the rights of another one."""
    for other in ("alice", "admin"):
        expect(at.admits("USERS", "PLAIN", f"{other}\0alice\0alice"), other == "alice", f"PLAIN as {other}")
        expect(at.admits_token(at.token(), acts_as=f"a={other}"), other == "alice", f"a token as {other}")


def clients_as_replicas(at: Guarded) -> None:
    """CVE-2018-1288: a client could fetch as a follower."""
    expect(fetch_error(at, "alice"), 0, "as a consumer")
    expect(fetch_error(at, "alice", replica=2), TOPIC_REFUSED, "as a replica")


def transactional_records(at: Guarded) -> None:
    """CVE-2018-17196: a request could write transactional records without the right to a transaction."""
    for transactional, name in ((False, None), (True, None), (True, "theirs")):
        answer = ask(at, "alice", "Produce", {"TransactionalId": name, "Acks": 1, "TopicData": [
            {"Name": "orders", "PartitionData": [{"Index": 0, "Records": batch(transactional)}]}]}, 9)
        expect(answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"],
               TRANSACTION_REFUSED if transactional else 0, f"transaction {name}")


def denials_after_a_removal(at: Guarded) -> None:
    """CVE-2024-27309: the removal of one entry also ended other entries of the resource."""
    for user in ("bob", "alice", "carol"):
        add_rule(at, user, READ, DENY)
    ask(at, "admin", "DeleteAcls", {"Filters": [{
        "ResourceTypeFilter": TOPIC, "ResourceNameFilter": "orders", "PrincipalFilter": "User:alice",
        "HostFilter": None, "Operation": READ, "PermissionType": DENY}]})
    expect([fetch_error(at, user) for user in ("alice", "bob")], [0, TOPIC_REFUSED], "alice and bob")


def open_http(at: Guarded) -> None:
    """CVE-2026-82266 of Redpanda: HTTP gave rights that the Kafka port refused."""
    records = "/barnabas/v1/topics/orders/records?offset=0"
    expect(over_http(at, "GET", records, False)[0], 401, "reading")
    expect(over_http(at, "DELETE", f"{cluster_path(at)}/topics/orders", False)[0], 401, "a change")
    expect(over_http(at, "GET", records, True)[0], 200, "reading with the token")


def secrets_in_output(at: Guarded) -> None:
    """Failures name the peer and the reason. No log and no API has a secret, even with the request log."""
    expect(configure(at, 8, "1", "kafka.request.logger", "TRACE"), 0, "the request log")
    expect(configure(at, BROKER, "1", "listener.name.both.ssl.key.password", PASSWORD), 0, "a password")
    token = at.token(aud="other")
    at.admits_token(token)
    at.admits("USERS", "PLAIN", f"\0carol\0{SECRET}")
    fail_login(at, "SCRAM-SHA-256", "eve\nforged line", "")
    settings = ask(at, "admin", "DescribeConfigs", {"IncludeSynonyms": True, "Resources": [
        {"ResourceType": BROKER, "ResourceName": "1", "ConfigurationKeys": None}]})
    outputs = [str(settings), over_http(at, "GET", f"{cluster_path(at)}/brokers/1/configs", True)[1]]
    assert all("ssl.keystore.password" in text for text in outputs), outputs
    outputs += [refusal_to_start(at, f"ssl.keystore.password={SECRET}"), at.log()]
    assert re.search(r"127\.0\.0\.1:\d+.*another audience", at.log()), "the log lacks the peer or the reason"
    for secret in (SECRET, PASSWORD, token, "\nforged line"):
        expect([secret in text for text in outputs], [False] * len(outputs), repr(secret))


CHECKS = (counts_of_arrays, tagged_fields, compressed_metrics, declared_lengths, signatures_of_tokens,
          addresses_of_providers, nonces, time_of_failures, impersonation, clients_as_replicas,
          transactional_records, denials_after_a_removal, open_http, secrets_in_output)


def main() -> int:
    guarded = Guarded(Broker, ROOT / "build/compat/vulnerabilities")
    with guarded.broker:
        ask(guarded, "admin", "CreateTopics", {"TimeoutMs": 10_000, "Topics": [
            {"Name": "orders", "NumPartitions": 1, "ReplicationFactor": 1}]})
        for operation in (READ, WRITE):
            add_rule(guarded, "*", operation, ALLOW)
        return run_checks(CHECKS, guarded)


if __name__ == "__main__":
    sys.exit(main())
