"""Confluent's serializers for Python; see README.md."""
import json
import sys
from pathlib import Path
from typing import Any

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

url, prefix, file = sys.argv[1:]
given = json.loads(Path(file).read_text())
client = SchemaRegistryClient({"url": url})


def with_reference(kind: str) -> Any:
    part = given[kind]
    subject = f"{prefix}-{kind}-customer"
    client.register_schema(subject, Schema(json.dumps(part["customer"]), kind.upper()))
    return Schema(json.dumps(part["order"]), kind.upper(), [SchemaReference(part["name"], subject, 1)])


def context(kind: str) -> Any:
    return SerializationContext(f"{prefix}-{kind}", MessageField.VALUE)


files = json_format.ParseDict(given["protobuf"], descriptor_pb2.FileDescriptorSet()).file
Order = message_factory.GetMessages(files)["shop.Order"]
order = {"id": "1", "customer": {"name": "python"}}
print("avro", AvroSerializer(client, with_reference("avro"))(order, context("avro")).hex())
print("json", JSONSerializer(with_reference("json"), client)(order, context("json")).hex())
print("protobuf", ProtobufSerializer(Order, client)(Order(**order), context("protobuf")).hex())
readers = {"avro": AvroDeserializer(client), "json": JSONDeserializer(None, schema_registry_client=client),
           "protobuf": ProtobufDeserializer(Order, schema_registry_client=client)}
for line in sys.stdin:
    kind, digits = line.split()
    value = readers[kind](bytes.fromhex(digits), context(kind))
    print(value.customer.name if kind == "protobuf" else value["customer"]["name"])
