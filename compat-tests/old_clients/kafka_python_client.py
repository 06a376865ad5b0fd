"""Like OldClient.java, with kafka-python, which uses the protocol of one version of Kafka.

    kafka_python_client.py VERSION ADDRESS TOPIC NAME TOTAL CODEC...
"""
import sys
import types
from typing import Any

import six

# Its own copy of six uses an import hook that Python no longer has.
sys.modules.update({"kafka.vendor.six": six, "kafka.vendor.six.moves": six.moves})
# Two modules for an old API use the name "async", a keyword since Python 3.7. Nothing here needs them.
for unused in ("simple", "keyed"):
    module: Any = types.ModuleType(f"kafka.producer.{unused}")
    module.SimpleProducer = module.KeyedProducer = None
    sys.modules[module.__name__] = module
from kafka import KafkaConsumer, KafkaProducer, TopicPartition

RECORDS = 20


def main() -> None:
    version, address, topic, name, total, *codecs = sys.argv[1:]
    common = {"bootstrap_servers": address, "api_version": tuple(map(int, version.split(".")))}
    for codec in codecs:
        producer = KafkaProducer(compression_type=None if codec == "none" else codec, linger_ms=50, **common)
        sent = [producer.send(topic, key=f"{name}-{codec}".encode(), value=str(i).encode())
                for i in range(RECORDS)]
        for one in sent:
            one.get(timeout=20)
        producer.close()
    consumer = KafkaConsumer(topic, group_id=name, auto_offset_reset="earliest", enable_auto_commit=False,
                             **common)
    for _ in range(int(total)):
        record = next(consumer)
        print("read", record.key.decode(), record.value.decode())
    consumer.commit()
    print("committed", consumer.committed(TopicPartition(topic, 0)))
    consumer.close()


main()
