"""Requests of any API and version, made from the schemas."""
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from harness.codec import APIS, Values, name_of
from harness.records import batch_of
from harness.wire import Connection

ENTITIES = ("topicName", "groupId", "transactionalId")
OTHER_NAMES = ("ResourceName", "ResourceNameFilter", "Key", "CoordinatorKeys")
# With these, a broker does what a request says, and soon.
PLAUSIBLE: Values = {
    "Acks": 1, "TimeoutMs": 1000, "Records": batch_of(3), "NumPartitions": 1, "ReplicationFactor": 1,
    "Count": 3,
    "Offset": -1, "Timestamp": -1, "CommittedOffset": 7, "PartitionMaxBytes": 10_000, "MaxRecords": 10,
    "BatchSize": 10, "SessionTimeoutMs": 20, "RebalanceTimeoutMs": 20, "ProtocolType": "consumer",
    "TransactionTimeoutMs": 10_000, "Assignments": [], "Operation": 3, "PermissionType": 3, "Host": "*",
    "Principal": "User:guest", "PrincipalFilter": None, "HostFilter": None, "ConfigurationKeys": None,
    "ReplicaId": -1, "BrokerId": 99, "VoterId": 99, "StatesFilter": [], "TypesFilter": [], "StateFilters": [],
    "ProducerIdFilters": [], "ResourceTypes": [2, 32], "ResponsePartitionLimit": 1, "ForgottenTopicsData": [],
    "GroupInstanceId": None, "InstanceId": None, "RackId": "rack", "ServerAssignor": None, "Replicas": [1],
    "SubscribedTopicRegex": None, "TransactionalIdPattern": None, "Cursor": None,
    "AcknowledgementBatches": []}


def offered(client: Connection) -> Iterator[tuple[str, int]]:
    """Each API with each version that the server offers, apart from those of the login."""
    names = {api.key: name for name, api in APIS.items() if not name.startswith("Sasl")}
    for api in client.call("ApiVersions", {}, 0)["ApiKeys"]:
        if name := names.get(api["ApiKey"]):
            yield from ((name, version) for version in range(api["MinVersion"], api["MaxVersion"] + 1))


def is_name(field: Any) -> bool:
    return field.entity in ENTITIES or (name_of(field) in OTHER_NAMES and field.type == "string")


def may_be_null(field: Any, version: int) -> bool:
    return bool(field.nullable and version in field.nullable)


@dataclass(frozen=True)
class Filling:
    """What a generated request names."""

    name: str | None = "orders"  # None: null where that is possible, otherwise empty
    topic_id: uuid.UUID | None = None  # takes the place of the name where it can
    lists: str = "one"  # lists of topics and groups have one item, or are "empty" or "null"
    kind: int = 0  # chooses the types of resources, patterns and coordinators

    def request(self, api: str, version: int) -> Values:
        message = APIS[api].request
        return self.of_struct(message, message.body, version)

    def of_struct(self, message: Any, struct: Any, version: int) -> Values:
        is_acl = message.name.endswith("AclsRequest")
        resource = (2, 3, 5)[self.kind] if is_acl else (2, 32, 2)[self.kind]
        pattern = (3, 4, 2 if message.name != "CreateAclsRequest" else 3)[self.kind]
        setting = "consumer.session.timeout.ms" if self.kind == 1 else "retention.ms"
        fixed = {**PLAUSIBLE, "ResourceType": resource, "ResourceTypeFilter": resource,
                 "KeyType": self.kind % 2,
                 "ResourcePatternType": pattern, "PatternTypeFilter": pattern,
                 "Configs": [{"Name": setting, "Value": "50000"}]}
        if message.name.startswith(("Share", "Consumer", "Streams")):
            fixed["MemberId"] = "AAAAAAAAAAAAAAAAAAAAzw"
        values = {}
        for field in struct.fields:
            key = name_of(field)
            if version not in field.versions or field.tag is not None:
                continue
            if key in fixed:
                values[key] = fixed[key]
            elif field.is_array or field.is_struct or is_name(field) or field.type == "uuid":
                values[key] = self.of_field(message, field, version)
        return values

    def of_field(self, message: Any, field: Any, version: int) -> Any:
        one: Any = 0
        if field.is_struct:
            one = self.of_struct(message, message.structs[field.type], version)
        elif field.type == "uuid":
            one = self.topic_id or uuid.UUID(int=0)
        elif field.type == "string":
            is_null = self.name is None or (self.topic_id and field.entity == "topicName")
            one = None if is_null and may_be_null(field, version) and not field.is_array else self.name or ""
        if not field.is_array:
            return one
        if self.lists == "null" and may_be_null(field, version):
            return None
        return [] if self.lists == "empty" else [one]


def varied(api: str, version: int, values: Values, variant: str) -> Values:
    """The request with "empty names", with "empty lists" or with "null" wherever that is possible."""
    message = APIS[api].request

    def of_struct(struct: Any, given: Values) -> Values:
        fields = {name_of(field): field for field in struct.fields}
        return {key: of_field(fields[key], value) for key, value in given.items()}

    def of_field(field: Any, value: Any) -> Any:
        is_of_names = is_name(field) or (field.is_array and field.is_struct)
        if value is None or (variant == "null" and is_of_names and may_be_null(field, version)):
            return None
        if variant == "empty lists" and is_of_names and field.is_array:
            return []
        if field.is_struct:
            struct = message.structs[field.type]
            if variant == "empty names" and field.is_array:  # the same name twice would be invalid
                value = list({one.get("ResourceType"): one for one in value}.values())
            return [of_struct(struct, one) for one in value] if field.is_array else of_struct(struct, value)
        if variant == "empty names" and is_name(field):
            return [""] if field.is_array else ""
        return value

    return of_struct(message.body, values)
