"""Record batches and Produce requests written by hand."""
from wire import Response, call, i8, i16, i32, i64, items, size, text

PRODUCE, PRODUCE_VERSION = 0, 9
ALL_REPLICAS = -1  # acks
CRC32C = [0] * 256
for index in range(256):
    crc = index
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    CRC32C[index] = crc


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC32C[(crc ^ byte) & 255] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def length(value: int) -> bytes:
    """A length within a record. The lowest bit is the sign."""
    return size(value << 1)


def batch_of(value_bytes: int, time_ms: int = 1, producer: int = -1, sequence: int = -1) -> bytes:
    """A record batch with one record."""
    record = b"\0\0\0" + b"\1" + length(value_bytes) + b"x" * value_bytes + b"\0"
    rest = (i16(0) + i32(0) + i64(time_ms) + i64(time_ms) + i64(producer) + i16(min(producer, 0))
            + i32(sequence) + i32(1) + length(len(record)) + record)
    return i64(0) + i32(len(rest) + 9) + i32(-1) + i8(2) + crc32c(rest).to_bytes(4, "big") + rest


def produce_request(topic: str, batch: bytes, acks: int) -> bytes:
    """The body of a request for partition 0."""
    return b"\0" + i16(acks) + i32(10_000) + items(text(topic) + items(i32(0) + text(batch)))


def produce_error(response: Response) -> int:
    """Reads the response up to the error code of its first partition, and returns that."""
    response.size()
    response.text()
    response.size()
    response.number(4)
    return response.number(2)


def produce_one(address: str, topic: str) -> int | None:
    """Sends a small record with acks=all. Returns the error code; None without a response."""
    response = call(address, PRODUCE, PRODUCE_VERSION, produce_request(topic, batch_of(100), ALL_REPLICAS))
    return None if response is None else produce_error(response)
