"""Clients log in to a proxy, which logs in to the brokers: with librdkafka, and with our own tools."""
import time
import uuid

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient

from harness.broker import PROGRAM, Proxy, broker_kind, run, write_properties
from harness.identity_provider import EXPECTED_CLAIMS, IdentityProvider
from harness.layouts import running
from harness.secured import PLAIN, Security

SECONDS = 30
USERS = 'user_carol="carol-secret" user_dave="dave-secret"'
PLAIN_USERS = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": f"{PLAIN} required {USERS};"}


class Stage:
    """A broker with SASL_SSL, whose users are admin and alice. Sessions end after three seconds."""

    def __init__(self, kind, folder):
        self.folder = folder
        self.security = Security(folder, "SASL_SSL", "PLAIN", session_ms=3000)
        self.certificates = self.security.certificates
        self.broker = kind(folder / "broker")
        self.security.secure(self.broker)
        self.upstream = self.login("admin", "admin-secret")
        self.tls = {"ssl.keystore.type": "PEM", "ssl.keystore.location": self.certificates / "broker.pem"}

    def file(self, name, settings):
        return write_properties(self.folder / f"{name}.properties", settings)

    def login(self, user, password):
        """A file with the settings of a Java client."""
        entry = f'{PLAIN} required username="{user}" password="{password}";'
        return self.file(uuid.uuid4(), {**self.security.of_java(), "sasl.jaas.config": entry})

    def proxy(self, name, listener, *options):
        """A proxy for clients of this listener. The broker knows it as admin."""
        return Proxy(self.folder / name, self.broker.address, options=[
            "--client-security", self.file(name, {**self.tls, **listener}),
            "--upstream-security", self.upstream, *options])

    def client(self, proxy, mechanism, user="", password=""):
        """Settings of librdkafka."""
        return {"bootstrap.servers": proxy.address, "security.protocol": "SASL_SSL",
                "ssl.ca.location": str(self.certificates.authority), "sasl.mechanisms": mechanism,
                **({"sasl.username": user, "sasl.password": password} if user else {})}


@pytest.fixture(scope="module")
def stage(options, tmp_path_factory):
    made = Stage(broker_kind(options.peer), tmp_path_factory.mktemp("stage"))
    with made.broker:
        yield made


def write_and_read(settings, topic, seconds=0):
    """Writes for this time, reads everything back over the same proxy and compares."""
    producer = Producer({**settings, "enable.idempotence": True})
    expected = []
    end = time.monotonic() + seconds
    while not expected or time.monotonic() < end:
        expected.append(f"{len(expected)}".encode())
        producer.produce(topic, expected[-1], partition=0)
        producer.poll(0.01)
    assert producer.flush(SECONDS) == 0
    consumer = Consumer({**settings, "group.id": f"of-{topic}", "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    got = []
    end = time.monotonic() + SECONDS
    while len(got) < len(expected) and time.monotonic() < end:
        message = consumer.poll(1)
        if message and not message.error():
            got.append(message.value())
    consumer.close()
    assert got == expected


def refused(settings):
    """Returns librdkafka's reason why a client cannot log in."""
    reasons = []
    admin = AdminClient({**settings, "error_cb": reasons.append, "log_level": 0})
    try:
        admin.list_topics(timeout=5)
    except KafkaException:
        admin.poll(1)
    return "; ".join(reason.str() for reason in reasons)


def test_plain(stage):
    """Sessions of the client and of the proxy are renewed while records pass."""
    with stage.proxy("plain", {**PLAIN_USERS, "connections.max.reauth.ms": 2000}) as proxy:
        carol = stage.client(proxy, "PLAIN", "carol", "carol-secret")
        write_and_read(carol, "plain", 8)
        reason = refused(stage.client(proxy, "PLAIN", "alice", "alice-secret"))
        assert "Authentication failed" in reason, f"a user of the broker, not of the proxy: {reason}"


def test_scram(stage):
    printed = run(PROGRAM, "proxy", "--scram-user", "carol", stdin="\ufeffnew secret\r\n")
    users = dict(line.partition("=")[::2] for line in printed.splitlines())
    with stage.proxy("scram", {"sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512", **users}) as proxy:
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            write_and_read(stage.client(proxy, mechanism, "carol", "new secret"), mechanism.lower())
        reason = refused(stage.client(proxy, "SCRAM-SHA-512", "carol", "old secret"))
        assert "invalid credentials" in reason, reason


def test_tokens(stage, tmp_path, stack):
    """Signed tokens that end while records pass. A foreign provider's token is refused."""
    def token(provider, seconds):
        return provider.token(seconds, "carol"), int(time.time()) + seconds

    issuer, foreign = (IdentityProvider(tmp_path / name) for name in ("ours", "foreign"))
    stack.callback(issuer.stop)
    stack.callback(foreign.stop)
    listener = {"sasl.enabled.mechanisms": "OAUTHBEARER", **EXPECTED_CLAIMS,
                "sasl.oauthbearer.jwks.endpoint.url": issuer.keys_file.as_uri()}
    with stage.proxy("tokens", listener, "--access=allow principal=User:carol,deny") as proxy:
        client = stage.client(proxy, "OAUTHBEARER")
        write_and_read({**client, "oauth_cb": lambda _: token(issuer, 5)}, "tokens", 8)
        assert refused({**client, "oauth_cb": lambda _: token(foreign, 60)})


@pytest.mark.quick
def test_tools(stage):
    """Our tools, with the settings of a Java client."""
    with stage.proxy("tools", PLAIN_USERS) as proxy:
        words = ["--bootstrap-server", proxy.address, "--topic", "tools",
                 "--command-config", stage.login("carol", "carol-secret")]
        run(PROGRAM, "console-producer", *words, stdin="hello\n")
        read = run(PROGRAM, "console-consumer", *words, "--from-beginning", "--max-messages", "1")
    assert read == "hello\n"


def test_wrong_credentials(stage):
    """Clients try again until the proxy can log in, and the log says once why it cannot."""
    wrong = stage.login("admin", "wrong-secret")
    with stage.proxy("wrong-credentials", PLAIN_USERS, f"--upstream-identities=*={wrong}") as proxy:
        carol = stage.client(proxy, "PLAIN", "carol", "carol-secret")
        assert "Authentication failed" not in refused(carol), "the client's own login is right"
        log = proxy.log()
    assert log.count("The proxy cannot log in to") == 1
    assert "wrong-secret" not in log


@pytest.mark.quick
def test_rules_for_users(stage):
    """Each user has other credentials at the broker, and other rights at the proxy."""
    identities = f"User:carol={stage.upstream},*={stage.login('alice', 'alice-secret')}"
    with stage.proxy("rules", PLAIN_USERS, f"--upstream-identities={identities}",
                     "--access=allow principal=User:carol,deny Write topic=rules") as proxy:
        write_and_read(stage.client(proxy, "PLAIN", "carol", "carol-secret"), "rules")
        errors = []
        dave = Producer(stage.client(proxy, "PLAIN", "dave", "dave-secret"))
        dave.produce("rules", b"x", on_delivery=lambda error, _: errors.append(error))
        dave.flush(SECONDS)
        assert [error and error.code() for error in errors] == [KafkaError.TOPIC_AUTHORIZATION_FAILED]


def test_one_port(stage, tmp_path, stack):
    """A topic on three brokers, whose names lead to one port of the proxy."""
    cluster = stack.enter_context(running("three", tmp_path, {"num.partitions": 6}))
    any_name = {"ssl.endpoint.identification.algorithm": ""}
    proxy = Proxy(tmp_path / "proxy", cluster.address)
    proxy.options = ["--client-security", stage.file("one-port", {**stage.tls, **any_name}),
                     f"--advertised=broker-{{id}}.localhost:{proxy.port}"]
    stack.enter_context(proxy)
    client = stage.file("one-port-client", {
        "security.protocol": "SSL", "ssl.truststore.type": "PEM",
        "ssl.truststore.location": stage.certificates.authority, **any_name})
    words = ["--bootstrap-server", proxy.address, "--command-config", client, "--topic", "shared"]
    # The names exist for these two programs only.
    hosts = tmp_path / "hosts"
    hosts.write_text("127.0.0.1 localhost " + " ".join(f"broker-{node}.localhost" for node in (1, 2, 3)))
    inside = ["unshare", "-m", "bash", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts, PROGRAM]
    run(*inside, "console-producer", *words, "--reader-property", "parse.key=true", "--reader-property",
           "key.separator=:", stdin="".join(f"{number}:{number}\n" for number in range(60)))
    read = run(*inside, "console-consumer", *words, "--from-beginning", "--max-messages", "60")
    assert sorted(map(int, read.splitlines())) == list(range(60))
