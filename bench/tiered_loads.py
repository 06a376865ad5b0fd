"""Reads from the object store of tiered storage. The stores are those of compat-tests/tiered."""
import contextlib
import shutil
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING

from brokers import ROOT, Broker, Failure, Kafka

sys.path.append(str(ROOT / "compat-tests"))
from tiered.minio import Minio
from tiered.stores import Bucket, Folder, KafkaFolder, Store, tiering

if TYPE_CHECKING:
    from scenarios import Figures, Load

OFFLOAD = ["remote.storage.enable=true", "local.retention.bytes=1"]


def start_tiered(stack: contextlib.ExitStack, broker: Broker, uses_s3: bool) -> Store:
    folder = broker.folder / "store"
    stack.callback(shutil.rmtree, folder, ignore_errors=True)
    store: Store
    if uses_s3:
        store = Bucket(stack.enter_context(Minio(folder)))
    else:
        store = KafkaFolder(folder) if isinstance(broker, Kafka) else Folder(folder)
    with broker.config.open("a") as config:
        config.writelines(f"{key}={value}\n" for key, value in {**tiering(), **store.settings}.items())
    stack.enter_context(broker)
    return store


def wait_offloaded(broker: Broker) -> int:
    """Returns the first offset that is still on the disk."""
    deadline = time.monotonic() + 600
    while len(left := list(broker.folder.glob("data/old-0/*.log"))) > 1:
        if time.monotonic() > deadline:
            raise Failure(f"{broker.name} still has {len(left)} segments; its log is {broker.log}")
        time.sleep(0.1)
    return int(left[0].stem)


def download_mb_per_second(store: Store) -> float:
    keys = [key for key in store.objects() if key.endswith(".log")]
    size, begun = 0, time.monotonic()
    for key in keys:
        with store.open(key) as content:
            while piece := content.read(1 << 20):
                size += len(piece)
    return size / 1e6 / (time.monotonic() - begun)


def old_records(load: "Load", broker: Broker, uses_s3: bool) -> "Figures":
    """Reads the same records from the broker's disk, and then from the store."""
    topic = {"bootstrap": broker.address, "topic": "old", "records": int(60_000 * load.scale)}

    def live_p99_us(beside_reader: bool) -> float:
        with ThreadPoolExecutor() as pool:
            live = pool.submit(load.run, "latency", {
                "bootstrap": broker.address, "topic": load.fresh_topic(), "size": 1024, "rate": 1000,
                "seconds": max(1, int(8 * load.scale))})
            while beside_reader and not live.done():
                load.run("consume", topic)
        return float(live.result()["p99_us"])

    with contextlib.ExitStack() as stack:
        store = start_tiered(stack, broker, uses_s3)
        segments = f"segment.bytes={int(128e6 * load.scale)}"
        load.run("topics", {"bootstrap": broker.address, "create": "old", "config": segments})
        load.run("produce", {**topic, "create": "no", "size": 16_384, "batch": 1_000_000})
        beside_local, local = live_p99_us(True), load.run("consume", topic)
        cpu = broker.cpu_seconds()
        load.run("topics", {"bootstrap": broker.address, "change": "old", "config": [segments, *OFFLOAD]})
        topic["records"] = wait_offloaded(broker) // 1000 * 1000  # the consumer waits for whole thousands
        copy_cpu = broker.cpu_seconds() - cpu
        load.run("consume", topic)  # warm-up
        alone, beside = live_p99_us(False), live_p99_us(True)
        plain, cpu = download_mb_per_second(store), broker.cpu_seconds()
        read = load.run("consume", topic)
        rate, gigabytes = read["later_bytes"] / 1e6 / read["later_seconds"], read["bytes"] / 1e9
        peak_kib = Path(f"/proc/{broker.process.pid}/status").read_text().partition("VmHWM:")[2].split()[0]
        return {"MB/s": rate, "download MB/s": plain, "rate / download": rate / plain,
                "local MB/s": local["later_bytes"] / 1e6 / local["later_seconds"],
                "broker CPU s/GB": (broker.cpu_seconds() - cpu) / gigabytes,
                "copy CPU s/GB": copy_cpu / gigabytes, "live p99 us": alone, "meanwhile p99 us": beside,
                "meanwhile / live p99": beside / alone, "beside local p99 us": beside_local,
                "peak RSS MiB": int(peak_kib) / 1024}


def many_segments(load: "Load", on_disk: Broker) -> "Figures":
    """Each record fills a segment. Compares the costs after the first and the last of 100 steps."""
    step = int(1000 * load.scale)
    figures: Figures = {}
    with contextlib.ExitStack() as stack:
        # On a disk, the syncs of so many segments take hours.
        broker = type(on_disk)(Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))))
        broker.log = on_disk.log
        topic = {"bootstrap": broker.address, "topic": "old", "records": step}
        start_tiered(stack, broker, uses_s3=False)
        load.run("topics", {"bootstrap": broker.address, "create": "old",
                            "config": ["internal.segment.bytes=2000", f"retention.bytes={10**12}", *OFFLOAD]})
        for number in range(1, 101):
            begun = broker.cpu_seconds()
            load.run("produce", {**topic, "create": "no", "size": 1024, "batch": 1, "linger": 0})
            wait_offloaded(broker)
            if number not in (1, 100):
                continue
            copied = broker.cpu_seconds()
            time.sleep(2)  # the files are deleted
            settled = broker.cpu_seconds()
            time.sleep(5)
            idled = broker.cpu_seconds()
            load.run("consume", topic)
            costs = {"copy CPU us": (copied - begun) * 1e6 / step, "idle CPU %": (idled - settled) * 100 / 5,
                     "read CPU us": (broker.cpu_seconds() - idled) * 1e6 / step, "RSS MiB": broker.rss_mib()}
            figures |= {f"{number * step:,}: {name}": value for name, value in costs.items()}
    return figures
