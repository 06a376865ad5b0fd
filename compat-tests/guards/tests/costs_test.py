"""Small messages that unpack to many bytes, in a proxy with one I/O thread."""
import gzip
import struct
import time
import zlib
from pathlib import Path

import pytest

from guards.encrypted import fetch, key_line
from guards.stage import Guard, create, errors, writing
from harness.broker import Broker
from harness.codec import frame, parse, varint
from harness.records import crc32c
from harness.rest import call, cluster_url
from harness.wire import Connection
from security.guarded_broker import memory_mib

TOO_LARGE, INVALID_RECORD = 10, 87
MIB = 1 << 20
ENCRYPT, VALIDATE = "encrypt: key=shop", "validate: value=json"


def packed(value, count=1, key=b""):
    """A batch of equal records, with gzip."""
    tail = varint(len(key) << 1) + key + varint(len(value) << 1) + value + b"\0"
    records = (b"\0\0" + varint(offset << 1) + tail for offset in range(count))
    rest = struct.pack(">hiqqqhii", 1, count - 1, 1, 1, -1, -1, -1, count)
    rest += gzip.compress(b"".join(varint(len(one) << 1) + one for one in records), 4)
    return struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest


def message(codec, value):
    body = struct.pack(">bbii", 0, codec, -1, len(value)) + value
    return struct.pack(">qiI", 0, len(body) + 4, zlib.crc32(body)) + body


def text(size):
    return b'"' + b"x" * size + b'"'


def produce(client, *batches, version=9):
    """Each batch goes to a partition of its own."""
    request = writing("orders", b"")
    request["TopicData"][0]["PartitionData"] = [
        {"Index": index, "Records": one} for index, one in enumerate(batches)]
    return errors(client.call("Produce", request, version))


def io_share(proxy):
    """The I/O thread's part of the processor time. Unlike a latency, it is the same on a busy machine."""
    times = [((task / "comm").read_text(), sum(map(int, (task / "stat").read_text().split()[13:15])))
             for task in Path(f"/proc/{proxy.process.pid}/task").iterdir()]
    [own] = [ticks for name, ticks in times if name.strip() == "proxy-0"]
    return own / sum(ticks for _, ticks in times)


@pytest.fixture
def start(tmp_path, stack):
    """Returns a new proxy with these rules, and a connection to it."""
    settings = {"log.retention.ms": -1, "message.max.bytes": 90 * MIB}
    broker = stack.enter_context(Broker(tmp_path / "broker", settings))
    with Connection(broker.address) as admin:
        create(admin, "orders", 8)
    keys = tmp_path / "keys.properties"
    keys.write_text(key_line("shop.1"))

    def started(rules, name="proxy"):
        rules += f"\nencryption_keys: {keys}" if ENCRYPT in rules else ""
        proxy = stack.enter_context(Guard(tmp_path / name, broker.address, rules, "threads: 1"))
        return proxy, stack.enter_context(Connection(proxy.address, seconds=60))
    return started


@pytest.mark.parametrize("rules", [ENCRYPT, VALIDATE])
@pytest.mark.quick
def test_a_long_request_leaves_the_io_thread(rules, start):
    proxy, client = start(rules)
    assert not produce(client, packed(text(1000), 28_000, bytes(1000)))
    assert io_share(proxy) < 0.5


@pytest.mark.quick
def test_a_long_response_leaves_the_io_thread(start):
    assert not produce(start(ENCRYPT, "writer")[1], packed(b"secret", 6000, bytes(10_000)))
    proxy, client = start(ENCRYPT)
    [(error, batch)] = fetch(client, "orders")
    assert (error, gzip.decompress(batch[61:]).count(b"secret")) == (0, 6000)
    assert io_share(proxy) < 0.5


@pytest.mark.quick
def test_another_client_passes_many_short_requests(start):
    proxy, client = start(VALIDATE)
    request = frame("Produce", 9, writing("orders", packed(b"[" + b"1," * 100_000 + b"1]")))
    count = 100
    with Connection(proxy.address, seconds=60) as other:
        assert produce(client, packed(b"1")) == produce(other, packed(b"1")) == []
        client.socket.sendall((len(request).to_bytes(4) + request) * count)
        began = time.monotonic()
        other.call("ApiVersions", {}, 0)
        waited = time.monotonic() - began
    answers = [parse("Produce", 9, client.stream.read(int.from_bytes(client.stream.read(4))))
               for _ in range(count)]
    assert not errors(answers)
    assert waited < (time.monotonic() - began) / 2


@pytest.mark.quick
def test_a_value_has_a_limit_that_stored_records_do_not_have(start):
    proxy, client = start(ENCRYPT)
    large, before = packed(bytes(60 * MIB)), memory_mib(proxy, "VmHWM")
    assert produce(client, large, packed(b"small")) == [TOO_LARGE]
    assert memory_mib(proxy, "VmHWM") < before + 20
    with Connection(proxy.upstream, seconds=60) as direct:
        assert not produce(direct, large)
        assert fetch(client, "orders") == fetch(direct, "orders")


@pytest.mark.quick
def test_large_values_pass_all_filters_also_over_http(start):
    proxy, client = start(f"{ENCRYPT}\n{VALIDATE}\nname_prefix: red.")
    create(client, "orders")
    value = text(31 * MIB)
    assert not produce(client, packed(value))
    assert [(error, value in batch) for error, batch in fetch(client, "orders", version=13)] == [(0, True)]
    assert call("POST", f"{cluster_url(proxy.http)}/topics/orders/records",
                {"value": {"type": "JSON", "data": "y" * 3 * MIB}})["offset"] == 1
    assert "yyyy" in str(call("GET", f"{proxy.http}/barnabas/v1/topics/orders/records?partition=0&offset=1"))


@pytest.mark.quick
def test_validation_counts_all_batches_of_a_request(start):
    _, client = start(VALIDATE)
    assert produce(client, *[packed(b"1", 30, bytes(MIB))] * 8) == [INVALID_RECORD] * 4


@pytest.mark.quick
def test_validation_counts_the_values_before_it_parses(start):
    proxy, client = start(VALIDATE)
    before = memory_mib(proxy, "VmHWM")
    assert produce(client, packed(b"[" + b"[]," * 4_000_000 + b"1]")) == [INVALID_RECORD]
    assert memory_mib(proxy, "VmHWM") < before + 100  # with room for a sanitizer
    assert not produce(client, packed(b'"\\"' + b"," * 3 * MIB + b'"'))
    assert not produce(client, packed(b"1e999"), packed(rb'"\ud83d"'))


@pytest.mark.quick
def test_the_partitions_of_an_old_request_share_one_limit(start):
    _, client = start(ENCRYPT)
    messages = message(1, gzip.compress(message(0, bytes(MIB)) * 17, 4))
    assert not produce(client, messages, version=1)
    assert produce(client, *[messages] * 8, version=1) == [TOO_LARGE] * 8


def test_long_conversions_leave_the_io_thread(start):
    writer, client = start("", "writer")
    messages = message(1, gzip.compress(message(0, b"old!" + bytes(10_000)) * 6000, 4))
    assert not produce(client, messages, version=1)
    assert io_share(writer) < 0.5
    reader, client = start("", "reader")
    [(error, fetched)] = fetch(client, "orders", version=1)
    assert (error, gzip.decompress(fetched[26:]).count(b"old!")) == (0, 6000)
    assert io_share(reader) < 0.5
