"""Barnabas, a broker for Apache Kafka's protocol, as a child process of your tests."""
from barnabas.kafka import Kafka, KafkaError
from barnabas.records import Record

__all__ = ["Kafka", "KafkaError", "Record"]
