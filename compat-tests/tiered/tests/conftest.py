"""One S3 server for each process; a relay and a bucket for each test."""
import itertools
import os

import pytest

from harness.layouts import running
from tiered.log import Log, settings_for
from tiered.minio import Minio
from tiered.relay import Relay
from tiered.seaweed import Seaweed
from tiered.stores import Bucket


@pytest.fixture(scope="session")
def minio(tmp_path_factory):
    kind = {"minio": Minio, "seaweedfs": Seaweed}[os.environ.get("S3_SERVER", "minio")]
    with kind(tmp_path_factory.mktemp("minio")) as server:
        yield server


@pytest.fixture
def relay(minio, tmp_path, stack):
    made = stack.enter_context(Relay(minio.address))
    yield made
    (tmp_path / "requests.log").write_text("\n".join(made.requests))


@pytest.fixture
def bucket(minio, relay):
    return Bucket(minio, relay.url)


@pytest.fixture
def start(bucket, tmp_path, stack):
    """Starts a new cluster. Returns a Log whose topic does not exist yet."""
    numbers = itertools.count(1)

    def started(layout="one", settings=None, store=bucket):
        settings = {**settings_for(layout, store), **(settings or {})}
        return Log(stack.enter_context(running(layout, tmp_path / str(next(numbers)), settings)), store)
    return started
