"""Writes one record to the topic `orders`, and prints what the client reports.

    client.py LIBRARY SIZE [KEY=VALUE]...

The keys are librdkafka's. Each library is in an environment of its own, so only one can be imported.
"""
import logging
import sys


def librdkafka(value: bytes, settings: dict[str, str]) -> None:
    from confluent_kafka import Producer  # noqa: PLC0415

    producer = Producer(settings)
    producer.produce("orders", value, on_delivery=lambda error, _: print(error))
    producer.flush()


def kafka_python(value: bytes, settings: dict[str, str]) -> None:
    from kafka import KafkaProducer  # noqa: PLC0415

    logging.basicConfig()
    renamed = {"sasl.username": "sasl_plain_username", "sasl.password": "sasl_plain_password"}
    options = {renamed.get(key, key.replace(".", "_")): int(text) if text.isdigit() else text
               for key, text in settings.items()}
    KafkaProducer(**options).send("orders", value).get()


if __name__ == "__main__":
    library, size, *pairs = sys.argv[1:]
    write = {"librdkafka": librdkafka, "kafka-python": kafka_python}[library]
    write(b"x" * int(size), dict(pair.split("=", 1) for pair in pairs))
