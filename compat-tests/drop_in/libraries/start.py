import sys

from testcontainers.kafka import KafkaContainer

container = KafkaContainer("barnabas:8.0.0")
with container.with_kraft() if sys.argv[1] == "kraft" else container as kafka:
    print("ready", kafka.get_bootstrap_server(), flush=True)
    sys.stdin.read()
