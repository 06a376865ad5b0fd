"""Users who send requests about delegation tokens, and what is compared of the answers."""
import hmac
import time
from typing import Any

from harness.codec import Values
from harness.waiting import wait
from harness.wire import Connection, LoginFailed, TokenUser, User, encoded

SECRET = "secret of all brokers"
USERS = ("alice", "bob", "carol", "dave", "eve")
SECOND = 1000
ALLOWED = [  # user, type and name of the resource, operation
    ("carol", 7, "User:alice", 13),  # CreateTokens
    ("carol", 7, "User:alice", 14),  # DescribeTokens
    ("alice", 2, "alices", 5),  # Create
]


def renewers(names: tuple[str, ...]) -> list[Values]:
    parts = [name.partition(":") for name in names]
    return [{"PrincipalType": kind, "PrincipalName": name} for kind, _, name in parts]


def create(user: Connection, owner: str | None = None, lifetime: int = -1, may_renew: tuple[str, ...] = (),
           version: int | None = None) -> Values:
    request: Values = {"Renewers": renewers(may_renew), "MaxLifetimeMs": lifetime}
    if version is None or version > 2:
        kind, _, name = (owner or ":").partition(":")
        request |= {"OwnerPrincipalType": kind if owner else None,
                    "OwnerPrincipalName": name if owner else None}
    return user.call("CreateDelegationToken", request, version)


def created(answer: Values) -> Values:
    """Without what differs each time."""
    token = answer["TokenId"].encode()
    issued = answer["IssueTimestampMs"]
    shown = {name: value for name, value in answer.items()
             if name not in ("TokenId", "Hmac", "IssueTimestampMs")}
    if issued > 0:
        shown["ExpiryTimestampMs"] -= issued
        shown["MaxTimestampMs"] -= issued
        shown["IsIssuedNow"] = abs(issued - time.time() * 1000) < 10 * SECOND
        shown["IsSigned"] = hmac.digest(SECRET.encode(), token, "sha512") == answer["Hmac"]
        shown["IdLength"] = len(token)
    return shown


def left(answer: Values | None) -> Values | None:
    """The token's remaining time, in steps of 100 seconds."""
    if answer and answer["ExpiryTimestampMs"] > 0:
        seconds = answer["ExpiryTimestampMs"] / 1000 - time.time()
        return {**answer, "ExpiryTimestampMs": round(seconds / 100) * 100}
    return answer


def renew(user: Connection, token: Values, period: int) -> Values | None:
    return left(user.ask("RenewDelegationToken", {"Hmac": token["Hmac"], "RenewPeriodMs": period}))


def expire(user: Connection, token: Values, period: int) -> Values | None:
    return left(user.ask("ExpireDelegationToken", {"Hmac": token["Hmac"], "ExpiryTimePeriodMs": period}))


def credentials(token: Values) -> tuple[str, str]:
    return token["TokenId"], encoded(token["Hmac"])


def described(user: Connection, names: dict[str, str], owners: tuple[str, ...] | None,
              version: int | None = None) -> Any:
    request = {"Owners": None if owners is None else renewers(owners)}
    answer = user.ask("DescribeDelegationToken", request, version)
    if answer is None:
        return "closed"
    tokens = [{name: value for name, value in token.items() if not name.endswith("Timestamp")}
              | {"TokenId": names.get(token["TokenId"], "unknown"), "Hmac": len(token["Hmac"])}
              for token in answer["Tokens"]]
    return {**answer, "Tokens": sorted(tokens, key=lambda token: str(token["TokenId"]))}


def log_in(port: int, *arguments: str) -> Any:
    """The session's length in steps of 100 seconds, or the error."""
    try:
        user = TokenUser(port, *arguments)
    except LoginFailed as failure:
        return str(failure)
    return round(user.session_ms / 100_000) * 100


class World:
    """Users with their connections, and two tokens of alice."""

    def __init__(self, ports: dict[str, int]) -> None:
        self.ports = ports
        self.port = ports["SASL_PLAINTEXT"]
        self.admin = User(self.port, "admin")
        answer = self.admin.call("CreateAcls", {"Creations": [
            {"ResourceType": kind, "ResourceName": name, "ResourcePatternType": 3, "Host": "*",
             "Principal": f"User:{user}", "Operation": operation, "PermissionType": 3}
            for user, kind, name, operation in ALLOWED]})
        assert all(one["ErrorCode"] == 0 for one in answer["Results"]), answer
        self.alice, self.bob, self.carol, self.dave, self.eve = (User(self.port, name) for name in USERS)
        self.own = create(self.alice, may_renew=("User:bob",))
        self.other = create(self.carol, "User:alice", may_renew=("User:bob",))
        self.names = {self.own["TokenId"]: "own", self.other["TokenId"]: "other"}
        self.settle()

    def settle(self) -> None:
        """Waits until the broker knows all tokens: Kafka's needs time for each."""
        last = create(self.admin)["TokenId"]
        request = {"Owners": renewers(("User:admin",))}
        wait("the broker knows the last token", lambda: last in [
            token["TokenId"] for token in self.admin.call("DescribeDelegationToken", request)["Tokens"]], 60)
