"""Like OldClient.java, with the librdkafka of an old wheel of confluent-kafka, through its C API.

    old_librdkafka_client.py LIBRARY ADDRESS TOPIC NAME TOTAL CODEC...
"""
import ctypes
import sys
from ctypes import POINTER, Structure, c_char_p, c_int, c_int32, c_int64, c_size_t, c_void_p
from typing import Any

RECORDS = 20
PRODUCER, CONSUMER = 0, 1
ANY_PARTITION = -1
COPY = 2  # the library copies key and value


class Message(Structure):
    _fields_ = [("error", c_int), ("topic", c_void_p), ("partition", c_int32), ("value", c_void_p),
                ("value_size", c_size_t), ("key", c_void_p), ("key_size", c_size_t), ("offset", c_int64),
                ("private", c_void_p)]


class Partition(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("offset", c_int64), ("metadata", c_void_p),
                ("metadata_size", c_size_t), ("opaque", c_void_p), ("error", c_int), ("private", c_void_p)]


class Partitions(Structure):
    _fields_ = [("count", c_int), ("size", c_int), ("items", POINTER(Partition))]


class Library:
    """Calls the functions by their names without rd_kafka_."""

    def __init__(self, path: str) -> None:
        self.library = ctypes.CDLL(path)
        for name, result in (("conf_new", c_void_p), ("new", c_void_p), ("topic_new", c_void_p),
                             ("topic_partition_list_new", POINTER(Partitions)),
                             ("topic_partition_list_add", c_void_p), ("consumer_poll", POINTER(Message))):
            getattr(self.library, f"rd_kafka_{name}").restype = result

    def call(self, name: str, *arguments: Any) -> Any:
        return getattr(self.library, f"rd_kafka_{name}")(*arguments)

    def client(self, kind: int, settings: dict[str, str]) -> c_void_p:
        conf = c_void_p(self.call("conf_new"))
        error = ctypes.create_string_buffer(512)
        for key, value in settings.items():
            if self.call("conf_set", conf, key.encode(), value.encode(), error, c_size_t(512)) != 0:
                sys.exit(error.value.decode())
        client = c_void_p(self.call("new", kind, conf, error, c_size_t(512)))
        if not client:
            sys.exit(error.value.decode())
        return client


def produce(library: Library, address: str, topic: str, name: str, codec: str) -> None:
    client = library.client(PRODUCER, {"bootstrap.servers": address, "compression.codec": codec,
                                       "queue.buffering.max.ms": "50"})
    handle = c_void_p(library.call("topic_new", client, topic.encode(), None))
    key = f"{name}-{codec}".encode()
    for value in (str(i).encode() for i in range(RECORDS)):
        if library.call("produce", handle, c_int32(ANY_PARTITION), COPY, value, c_size_t(len(value)), key,
                        c_size_t(len(key)), None) != 0:
            sys.exit("a record was refused")
    if library.call("flush", client, 20000) != 0:
        sys.exit(f"no answer for records with {codec}")


def consume(library: Library, address: str, topic: str, name: str, total: int) -> None:
    client = library.client(CONSUMER, {"bootstrap.servers": address, "group.id": name,
                                       "auto.offset.reset": "earliest", "enable.auto.commit": "false"})
    library.call("poll_set_consumer", client)
    partitions = library.call("topic_partition_list_new", 1)
    library.call("topic_partition_list_add", partitions, topic.encode(), c_int32(ANY_PARTITION))
    library.call("subscribe", client, partitions)
    read = 0
    while read < total:
        message = library.call("consumer_poll", client, 1000)
        if message and message.contents.error == 0:
            found = message.contents
            print("read", ctypes.string_at(found.key, found.key_size).decode(),
                  ctypes.string_at(found.value, found.value_size).decode())
            read += 1
        if message:
            library.call("message_destroy", message)
    if error := library.call("commit", client, None, 0):
        sys.exit(f"not committed: error {error}")
    partitions.contents.items[0].partition = 0
    library.call("committed", client, partitions, 10000)
    print("committed", partitions.contents.items[0].offset)
    library.call("consumer_close", client)


def main() -> None:
    path, address, topic, name, total, *codecs = sys.argv[1:]
    library = Library(path)
    for codec in codecs:
        produce(library, address, topic, name, codec)
    consume(library, address, topic, name, int(total))


main()
