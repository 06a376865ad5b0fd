"""Invocations of kafka-transactions that change or search, and of tools with --bootstrap-controller."""
from tools.tool_cases import Case

_TRANSACTIONS = "transactions --bootstrap-server {broker} "
_CONTROLLER = "--bootstrap-controller {controller}"

READING = [
    *(Case(_TRANSACTIONS + call, bare=True) for call in (
        "find-hanging", "find-hanging --broker-id 1", "find-hanging --broker-id 1 --partition 0",
        "find-hanging --topic no-such-topic", "abort --topic orders --partition 0",
        "abort --topic orders --partition 0 --start-offset 1",
        "abort --topic orders --partition 0 --producer-id 1")),
    *(Case(call, bare=True) for call in (
        f"cluster cluster-id {_CONTROLLER}", f"cluster list-endpoints {_CONTROLLER}",
        f"cluster list-endpoints {_CONTROLLER} --include-fenced-brokers",
        "cluster cluster-id --bootstrap-controller {broker}", f"features {_CONTROLLER} describe",
        f"metadata-quorum {_CONTROLLER} describe --status", f"reassign-partitions {_CONTROLLER} --list",
        f"configs {_CONTROLLER} --describe --entity-type brokers --entity-name 1")),
    *(Case(f"{call} {_CONTROLLER}") for call in ("acls --list", "configs --describe --broker 1",
                                                 "reassign-partitions --list")),
]

WRITING = [
    Case(_TRANSACTIONS + "forceTerminateTransaction --transactionalId {t}", bare=True),
    Case(f"acls {_CONTROLLER} --add --allow-principal User:{{u}} --operation Read --topic {{t}}", bare=True,
         after="acls --list --topic {t}"),
]
