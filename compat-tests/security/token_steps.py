"""What clients do with delegation tokens, step by step."""
from collections.abc import Iterator
from typing import Any

from access.gate import context_with
from harness.waiting import wait
from harness.wire import Connection, TokenUser, User
from security.token_world import SECOND, World, create, created, credentials, described, expire, log_in, renew

FOREVER = 2**63 - 1
Steps = Iterator[tuple[str, Any]]  # names, and what is compared of the answers


def creations(world: World) -> Steps:
    eve = world.eve
    yield "create", created(world.own)
    yield "create for another user, allowed", created(world.other)
    for version in (1, 2):
        yield f"create, version {version}", created(create(eve, version=version))
    for lifetime in (0, 1, 400 * SECOND, 600 * SECOND, 2000 * SECOND, FOREVER):
        yield f"create for {lifetime} ms", created(create(eve, lifetime=lifetime))
    yield "renewers of another type", created(create(eve, may_renew=("User:bob", "Group:all")))
    yield "the same renewer twice", created(create(eve, may_renew=("User:bob", "User:bob")))
    yield "create for another user", created(create(world.bob, "User:alice"))
    yield "create for another user, with renewers of another type", created(
        create(world.bob, "User:alice", may_renew=("Group:all",)))
    yield "create for oneself", created(create(eve, "User:eve"))
    yield "create for an owner of another type", created(create(world.admin, "Group:eve"))
    yield "create for an owner without a name", created(create(eve, "User:"))
    world.settle()


def refusals(world: World) -> Steps:
    """Clients that may not use tokens."""
    clients = {"PLAINTEXT": Connection(world.ports["PLAINTEXT"]),
               "TLS only": Connection(world.ports["SSL"], context_with()),
               "a token": TokenUser(world.port, *credentials(world.own))}
    for name, client in clients.items():
        yield f"{name}: create", created(create(client))
        yield f"{name}: create for another user", created(create(client, "User:alice"))
        yield f"{name}: renew", renew(client, world.own, -1)
        yield f"{name}: expire", expire(client, world.own, -1)
        yield f"{name}: describe", described(client, world.names, None)
    for topic in ("alices", "others"):
        answer = clients["a token"].ask("CreateTopics", {"TimeoutMs": 9000, "Topics": [
            {"Name": topic, "NumPartitions": 1, "ReplicationFactor": 1}]})
        yield f"create the topic {topic} with a token", answer and answer["Topics"][0]["ErrorCode"]


def logins(world: World) -> Steps:
    token, password = credentials(world.own)
    for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
        yield f"log in with {mechanism}", log_in(world.port, token, password, ",tokenauth=true", mechanism)
    for extension in ("", ",tokenauth=false", ",tokenauth=TRUE", ",other=true"):
        yield f"log in with '{extension}'", log_in(world.port, token, password, extension)
    yield "log in with a wrong HMAC", log_in(world.port, token, "x")
    yield "log in with an unknown token", log_in(world.port, "unknown", password)


def descriptions(world: World) -> Steps:
    for user in (world.alice, world.bob, world.carol, world.dave):
        for owners in (None, (), ("User:alice",), ("User:bob",), ("User:dave", "User:alice"),
                       ("Group:alice",)):
            yield f"{user.name} describes {owners}", described(user, world.names, owners)
    for version in (1, 2):
        yield f"describe, version {version}", described(world.alice, world.names, ("User:alice",), version)


def changes(world: World) -> Steps:
    users = {"owner": world.alice, "renewer": world.bob, "requester": world.carol, "stranger": world.dave,
             "admin": world.admin}
    for name, user in users.items():
        yield f"renew as {name}", renew(user, world.other, 100 * SECOND)
        for period in (300 * SECOND, 5000 * SECOND):
            yield f"expire in {period} ms as {name}", expire(user, world.other, period)
    for period in (-1, 0, 900 * SECOND, FOREVER):
        yield f"renew for {period} ms", renew(world.alice, world.own, period)
    for name, hmac_ in (("unknown", b"x" * 64), ("empty", b"")):
        yield f"renew an {name} HMAC", renew(world.alice, {"Hmac": hmac_}, -1)
        yield f"expire an {name} HMAC", expire(world.alice, {"Hmac": hmac_}, -1)


def ends(world: World) -> Steps:
    """Tokens are deleted, and expire."""
    yield "delete as stranger", expire(world.dave, world.other, -1)
    yield "delete", expire(world.bob, world.other, -1)
    short = create(world.alice, lifetime=100 * SECOND)
    world.settle()
    yield "delete again", expire(world.alice, world.other, -1)
    yield "log in with a deleted token", log_in(world.port, *credentials(world.other))
    yield "renew beyond the end", renew(world.alice, short, 200 * SECOND)
    names = {**world.names, short["TokenId"]: "short"}
    yield "describe after the deletion", described(world.alice, names, ("User:alice",))
    yield "expire in 0 ms", expire(world.alice, short, 0)
    wait("the controller deletes the expired token, as it does each second", lambda: all(
        token["TokenId"] != "short" for token in described(world.alice, names, ("User:alice",))["Tokens"]), 5)
    world.settle()
    yield "renew an expired token", renew(world.alice, short, -1)
    yield "describe after the expiry", described(world.alice, names, ("User:alice",))


def without_secret(world: World) -> Steps:
    """The broker has tokens, but its secret is gone."""
    alice = User(world.port, "alice")
    yield "no secret: create", created(create(alice))
    yield "no secret: create for another user", created(create(alice, "User:bob"))
    yield "no secret: renewers of another type", created(create(alice, may_renew=("Group:all",)))
    yield "no secret: renew", renew(alice, {"Hmac": b"x"}, -1)
    yield "no secret: expire", expire(alice, {"Hmac": b"x"}, -1)
    yield "no secret: describe", described(alice, {}, None)
    yield "no secret: describe nobody", described(alice, {}, ())
    yield "no secret: PLAINTEXT", created(create(Connection(world.ports["PLAINTEXT"])))
    yield "no secret: log in", log_in(world.port, "unknown", "x")
