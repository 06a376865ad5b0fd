"""The options of ./dev compat PART. `./dev compat --help` says which part reads which."""
from pathlib import Path
from typing import Any

FLAG: dict[str, Any] = {"action": "store_true"}
NUMBER: dict[str, Any] = {"type": int, "metavar": "N"}
SEVERAL: dict[str, Any] = {"action": "append", "default": []}
PATH: dict[str, Any] = {"type": lambda text: Path(text).resolve()}

# Without a default here, each part has its own.
OPTIONS: dict[str, tuple[dict[str, Any], str]] = {
    "--quick-part": (FLAG, "only the tests marked `quick`, each on one layout"),
    "--list": (FLAG, "prints the names of the tests"),
    "--out": (PATH, "folder for the logs and data of failed tests; default: build/compat/PART"),
    "--layout": (SEVERAL, "only on this layout"),
    "--against": ({"metavar": "HOST:PORT"}, "on a broker that runs already"),
    "--peer": (FLAG, "on Apache Kafka"),
    "--proxy": (FLAG, "through a proxy"),
    "--rounds": (NUMBER, "of a test with a seed"),
    "--seed": (NUMBER, "of the first round; the next ones count up"),
    "--nodes": ({**NUMBER, "default": 1}, "number of brokers"),
    "--only": (SEVERAL, "only the tests with this in their name"),
    "--regenerate": (FLAG, "writes docs/metrics.md"),
    # Clients and tools.
    "--group-protocol": ({**SEVERAL, "choices": ["classic", "consumer"]}, "of librdkafka's suite"),
    "--encrypt": (FLAG, "librdkafka's suite runs through a proxy that encrypts all topics"),
    "--mixed": (FLAG, "every second broker is Apache Kafka's"),
    "--protocol": ({"choices": ["SSL", "SASL_PLAINTEXT", "SASL_SSL"]}, "of clients and brokers"),
    "--mechanism": ({"default": "PLAIN"}, "of SASL"),
    "--session": ({**NUMBER, "default": 0}, "connections.max.reauth.ms"),
    "--limit": (NUMBER, "seconds for one test of librdkafka's or Kafka's suite"),
    "--resume": (FLAG, "does not repeat the tests of Kafka's suite that have passed with this program"),
    "--kafka-version": ({"default": "4.4.0"}, "that librdkafka's suite assumes"),
    "--runner-option": (SEVERAL, "for librdkafka's test-runner, such as -Q"),
    "--repeat": ({**NUMBER, "default": 4}, "runs of a test whose result differs through the proxy"),
    "--port": (NUMBER, "of Apache Kafka"),
    "--native": (FLAG, "compares our tools with Kafka's"),
    "--binary": (PATH, "the program with our tools"),
    "--reuse": (FLAG, "takes the output of Kafka's tools from the last run"),
    "--dump": (PATH, "only runs kafka-dump-log on this log directory"),
    "--assignors": ({"default": "range,cooperative-sticky"}, "of the classic protocol"),
    # Clusters and data.
    "--partitions": ({**NUMBER, "default": 0}, "rounds with failures of the network"),
    "--bad-input": (FLAG, "wrong settings and requests"),
    "--load": (FLAG, "while a producer writes"),
    "--seconds": ({"type": float, "default": 5}, "of faults in a round"),
    "--faults": ({"type": lambda text: text.split(",")}, "kinds of faults in a round"),
    "--variant": ({}, "of the broker's settings; otherwise the seed chooses"),
    "--set": ({**SEVERAL, "metavar": "KEY=VALUE"}, "a setting of the broker"),
    "--keep-going": (FLAG, "does not end with the first failing round"),
    "--workload": (PATH, "the verifier's program with librdkafka"),
    "--moves": ({"default": "clean,killed"}, "how a broker ends before its data moves"),
    "--kafka-only": (FLAG, "Apache Kafka takes the part of Barnabas, too"),
    # Security and the image.
    "--cases": ({**NUMBER, "default": 40}, "generated inputs of each kind"),
    "--connections": ({**NUMBER, "default": 10_000}, "that never finish their login"),
    "--side": ({"choices": ["kafka", "barnabas"]}, "runs only one side of a comparison"),
    "--show": (FLAG, "prints every answer"),
    "--manifest": (PATH, "of Kubernetes, in place of the project's own"),
    "--image": ({"default": "barnabas"}, "name of the Docker image"),
}
