"""Clients of every age. They are fetched from Maven Central and PyPI to build/old-clients.

A client writes records with every codec that it knows. Then it reads the whole topic as the only member of a
group, and commits. It prints `read KEY VALUE` for each record, then `committed OFFSET`.
"""
import fcntl
import shutil
import subprocess
import sys
import venv
from dataclasses import dataclass
from pathlib import Path

from harness import jvm
from harness.broker import ROOT

HERE = Path(__file__).resolve().parent
HOME = ROOT / "build/old-clients"
WHEELS = ("kafka-python==1.3.5", "lz4==4.4.5", "python-snappy==0.7.3", "six==1.17.0", "xxhash==4.1.0")
# Wheels whose librdkafka is used through its C API, since they are for older versions of Python.
OLD_WHEELS = ("0.11.4", "1.0.1")
RECORDS = 20  # of each codec


@dataclass
class Client:
    library: str
    version: str  # of the client or, with librdkafka and kafka-python, of the broker that it expects
    codecs: tuple[str, ...] = ("none", "gzip", "snappy", "lz4")

    @property
    def name(self) -> str:
        return f"{self.library}-{self.version}"

    def command(self) -> list[str | Path]:
        if self.library == "confluent-kafka":
            folder = HOME / f"confluent-kafka-{self.version}/confluent_kafka/.libs"
            return ["env", f"LD_LIBRARY_PATH={folder}", sys.executable, "-B",
                    HERE / "old_librdkafka_client.py", next(folder.glob("librdkafka-*"))]
        if self.library == "librdkafka":
            return [sys.executable, "-B", HERE / "librdkafka_client.py", self.version]
        if self.library == "kafka-python":
            return [HOME / "python/bin/python", "-B", HERE / "kafka_python_client.py", self.version]
        lz4 = "1.2.0" if self.version.startswith("0.9.") else "1.3.0"
        jars = [HOME / f"jars/kafka-clients-{self.version}.jar", HOME / f"jars/lz4-{lz4}.jar",
                *(HOME / "jars").glob("s*.jar")]
        return [*jvm.JAVA, "-cp", ":".join(map(str, jars)), HERE / "OldClient.java"]


# The first and the last are current, so that old clients read current batches and the other way round.
CLIENTS = [
    Client("librdkafka", "current"),
    Client("librdkafka", "0.9.0.1"),
    Client("librdkafka", "0.10.0.0"),
    # Its lz4 frames have linked blocks, which Kafka does not accept.
    Client("kafka-python", "0.9", ("none", "gzip", "snappy")),
    Client("kafka-python", "0.10", ("none", "gzip", "snappy")),
    *(Client("confluent-kafka", version) for version in OLD_WHEELS),
    *(Client("java", version) for version in ("0.9.0.1", "0.10.2.2", "0.11.0.3", "1.0.2")),  # as in pom.xml
    Client("librdkafka", "current", ()),
]


def pip_install(*words: str) -> None:
    subprocess.run([HOME / "python/bin/pip", "install", "-q", "--disable-pip-version-check", *words],
                   stdin=subprocess.DEVNULL, check=True)


def install() -> None:
    """Fetches the clients unless they are there."""
    stamp, wanted = HOME / "stamp", "\n".join((*WHEELS, *OLD_WHEELS, (HERE / "pom.xml").read_text()))
    with HOME.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text() == wanted:
            return
        shutil.rmtree(HOME, ignore_errors=True)
        venv.create(HOME / "python", with_pip=True)
        pip_install(*WHEELS)
        for version in OLD_WHEELS:
            pip_install("--no-deps", "--only-binary=:all:", "--platform=manylinux1_x86_64",
                        "--python-version=36", "--implementation=cp", "--abi=cp36m",
                        f"--target={HOME}/confluent-kafka-{version}", f"confluent-kafka=={version}")
        jvm.maven("dependency:copy", f"-DoutputDirectory={HOME}/jars", pom="old_clients/pom.xml")
        stamp.write_text(wanted)
