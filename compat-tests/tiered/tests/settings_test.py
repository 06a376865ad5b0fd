"""The settings of the broker and of its store."""
import ssl
import subprocess
import time

import pytest

from harness.broker import Broker
from harness.certificates import Certificates
from harness.layouts import running
from harness.waiting import wait
from tiered.log import SEGMENT_BYTES, Log, settings_for
from tiered.minio import KEY_ID, REGION, SECRET
from tiered.relay import Relay
from tiered.stores import Bucket


def of_aiven(bucket):
    keys = {"storage.backend.class": "io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
            "chunk.size": 4 << 20, "key.prefix": bucket.prefix, "storage.s3.bucket.name": bucket.name,
            "storage.s3.region": REGION, "storage.s3.endpoint.url": bucket.server.url,
            "storage.s3.path.style.access.enabled": "true", "storage.s3.storage.class": "STANDARD",
            "storage.aws.access.key.id": KEY_ID, "storage.aws.secret.access.key": SECRET}
    return {"remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "remote.log.storage.manager.class.path": "/opt/plugin/*",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            **{f"rsm.config.{key}": value for key, value in keys.items()}}


def refusal(node):
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=20, check=False)
    assert done.returncode > 0
    assert SECRET not in done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.parametrize("keys", ["own", pytest.param("aiven", marks=pytest.mark.quick)])
def test_both_kinds_of_keys_work_and_the_secret_is_not_shown(start, bucket, keys):
    if keys == "aiven":
        bucket.settings = of_aiven(bucket)
    log = start().create().write(22).offloaded()
    log.wait_remote(0, 10)
    log.check()
    node = log.leader()
    assert ("rsm.config.chunk.size" in node.log()) == (keys == "aiven")
    assert SECRET not in node.log() + node.tool("configs --describe --broker 1 --all")


@pytest.mark.quick
@pytest.mark.parametrize("key", ["rsm.config.compression.enabled", "rsm.config.encryption.enabled",
                                 "rsm.config.storage.backend.class", "barnabas.remote.endpiont",
                                 "remote.log.storage.manager.class.name"])
def test_a_setting_that_cannot_work_ends_the_start(bucket, tmp_path, key):
    bucket.settings = {**of_aiven(bucket), key: "true"}
    assert key in refusal(Broker(tmp_path, settings_for("one", bucket)))


@pytest.mark.parametrize("layout", ["one", "kafka"])
def test_a_tiered_topic_needs_the_brokers_switch(bucket, tmp_path, layout):
    with running(layout, tmp_path) as service:
        assert Log(service, bucket).try_create({}) == 40  # INVALID_CONFIG


def test_the_switch_stays_on_while_a_topic_is_tiered(start):
    log = start().create().write(22).offloaded()
    node = log.leader()
    node.stop()
    node.change({"remote.log.storage.system.enable": "false"})
    assert "remote.log.storage.system.enable" in refusal(node)
    node.change({"remote.log.storage.system.enable": "true"})
    node.start()
    log.check()


@pytest.mark.parametrize(("key", "value", "cause"), [
    ("secret.access.key", "another-secret", "SignatureDoesNotMatch"), ("url", "s3://absent", "NoSuchBucket"),
    ("region", "elsewhere", f"the bucket is in the region {REGION}")])
def test_the_log_names_the_cause_of_a_refusal(start, minio, key, value, cause):
    log = start("one", {f"barnabas.remote.{key}": value}).create().write(12)
    if (minio.name, key) == ("seaweedfs", "region"):  # it accepts any region
        log.offloaded()
    else:
        wait("the log has the cause", lambda: cause in log.leader().log())
    log.check()


def test_https_needs_a_trusted_certificate_and_keys_may_be_variables(start, minio, stack, tmp_path):
    certificates = Certificates(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificates / "broker.pem")
    relay = stack.enter_context(Relay(minio.address, tls))
    log = start(store=Bucket(minio, relay.url)).create({"internal.segment.bytes": 200_000}).write(500)
    node = log.leader()
    wait("the log names the certificate", lambda: "certificate" in node.log())
    assert not relay.requests
    node.stop()
    node.enter = ["env", f"SSL_CERT_FILE={certificates.authority}", f"AWS_ACCESS_KEY_ID={KEY_ID}",
                  f"AWS_SECRET_ACCESS_KEY={SECRET}", "AWS_EC2_METADATA_DISABLED=true"]
    node.change({"barnabas.remote.access.key.id": "", "barnabas.remote.secret.access.key": ""})
    node.start()
    log.offloaded().check()


@pytest.mark.parametrize("work", ["copy", "fetch"])
def test_a_quota_slows_the_work(start, work):
    log = start("one", {f"remote.log.manager.{work}.max.bytes.per.second": 2 * SEGMENT_BYTES,
                        f"remote.log.manager.{work}.quota.window.num": 2}).create()
    began = time.monotonic()
    log.write(162).offloaded().check()
    assert time.monotonic() - began > 5
