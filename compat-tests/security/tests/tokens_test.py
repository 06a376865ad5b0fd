"""Delegation tokens: the same steps on Apache Kafka and on Barnabas, and clusters that share tokens."""
import time

import pytest

from cluster.layouts import LAYOUTS, Cluster
from harness.broker import Broker, Kafka
from harness.certificates import Certificates
from harness.layouts import AUTHORIZER
from harness.waiting import wait
from harness.wire import TokenUser, User
from security.guarded_broker import listen
from security.token_steps import changes, creations, descriptions, ends, logins, refusals, without_secret
from security.token_world import SECRET, USERS, World, create, credentials, expire, log_in

STEPS = [creations, refusals, logins, descriptions, changes, ends]  # later ones use the earlier tokens
KEY = "delegation.token.secret.key"
TOKENS = {KEY: SECRET, "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"}
PASSWORDS = {name: name for name in USERS}
HOUR = 3_600_000


def answers_of(broker):
    ports = listen(broker, {name: name for name in ("SASL_PLAINTEXT", "PLAINTEXT", "SSL")}, PASSWORDS,
                   controller="SASL_PLAINTEXT")
    broker.change({**TOKENS, **AUTHORIZER, "super.users": "User:admin;User:ANONYMOUS",
                   "ssl.keystore.type": "PEM",
                   "ssl.keystore.location": Certificates(broker.folder / "certificates") / "broker.pem",
                   "delegation.token.max.lifetime.ms": 1_000_000, "delegation.token.expiry.time.ms": 500_000,
                   "delegation.token.expiry.check.interval.ms": 1000})
    with broker:
        world = World(ports)
        found = {steps: dict(steps(world)) for steps in STEPS}
    del broker.settings[KEY]
    broker.change({})
    with broker:
        return {**found, without_secret: dict(without_secret(world))}


@pytest.fixture(scope="module")
def sides(options, tmp_path_factory):
    return [answers_of(kind(tmp_path_factory.mktemp(kind.name)))
            for kind in (Kafka, Broker) if options.side in (None, kind.name)]


@pytest.mark.xdist_group("tokens")
@pytest.mark.parametrize("steps", [*STEPS, without_secret])
def test_same_answers(sides, steps, options, note):
    kafka, barnabas = sides[0][steps], sides[-1][steps]
    if options.show:
        note("".join(f"\n  {name}: {answer}" for name, answer in kafka.items()))
    assert barnabas == kafka


@pytest.mark.quick
@pytest.mark.parametrize("layout", LAYOUTS)
def test_all_nodes_know_all_tokens(layout, tmp_path, stack):
    def all_logins(succeed):
        return all(isinstance(log_in(port, *credentials(token)), int) == succeed
                   for port in ports for token in tokens)

    cluster = stack.enter_context(Cluster(tmp_path, LAYOUTS[layout]))
    ports = [listen(broker, {"PLAINTEXT": "PLAINTEXT", "USERS": "SASL_PLAINTEXT"}, PASSWORDS)["USERS"]
             for broker in cluster.brokers.values()]
    for node in cluster.nodes():
        node.change(TOKENS)
    cluster.start()
    tokens = [create(User(port, "alice"), may_renew=("User:bob",)) for port in ports]
    assert [token["ErrorCode"] for token in tokens] == [0] * len(ports)
    wait("each broker takes each token", lambda: all_logins(succeed=True))
    for port in ports:
        assert TokenUser(port, *credentials(tokens[0])).call("CreateDelegationToken", {})["ErrorCode"] == 64
    for port, token in zip(ports[1:] + ports[:1], tokens, strict=True):
        bob = User(port, "bob")
        renewed = bob.call("RenewDelegationToken", {"Hmac": token["Hmac"], "RenewPeriodMs": HOUR})
        assert renewed["ErrorCode"] == 0
        assert abs(renewed["ExpiryTimestampMs"] - time.time() * 1000 - HOUR) < 60_000
        assert expire(bob, token, -1)["ErrorCode"] == 0
    wait("no broker takes any token", lambda: all_logins(succeed=False))
