"""The parts of ./dev compat: names for selections of the tests."""
from dataclasses import dataclass
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[1]


@dataclass(frozen=True)
class Part:
    tests: str  # folders or patterns of files, below compat-tests
    needs: str  # words for `./dev compat install`
    about: str  # for docs/compatibility.md
    jobs: int = 1  # default of -j
    whole: tuple[str, ...] = ("",)  # the options of each run that --all makes
    quick: tuple[str, ...] = ("",)  # the same for CI, which adds --quick-part

    def paths(self) -> list[Path]:
        return sorted(path for pattern in self.tests.split() for path in FOLDER.glob(pattern))


BOTH_PROTOCOLS = ("", "--group-protocol consumer")
PARTS = {
    "harness": Part("report/tests", "", "the rules of the test suite, and the generator of this page"),
    "behavior": Part("behavior/tests", "barnabas kafka",
                     "records, groups, transactions, topics and HTTP on every layout", jobs=2),
    "testing": Part("testing/tests", "barnabas java migrants",
                    "the controls for tests, and the Python wheel", jobs=2),
    "kits": Part("kits/tests", "barnabas kits",
                 "the kits for Python, Java, Node and Go, installed from their packages", jobs=2),
    "console": Part("console/tests", "barnabas kafka browser prometheus",
                    "the console in Chromium; the doctor with real clients", jobs=2),
    "alerts": Part("alerts/tests", "barnabas cluster prometheus",
                   "outages of real nodes start and end the alerts of a real Prometheus", jobs=2),
    "rest-proxy": Part("rest_proxy/tests", "barnabas kafka chroot cluster",
                       "the REST Proxy, in a broker and beside every layout", jobs=2),
    "manual": Part("manual/tests", "barnabas kafka-python chroot cluster compose",
                   "the commands of the guide, and the messages of troubleshooting.md", jobs=2),
    # Clients and tools.
    "clients": Part("clients/tests", "clients", "librdkafka's C and C++ API", jobs=2),
    "tools": Part("tools/tests", "barnabas kafka",
                  "Kafka's command-line tools, and the built-in tools compared with Kafka's", jobs=3,
                  whole=("", "--native"), quick=("", "--native")),
    "suite": Part("librdkafka/tests/suite*_test.py", "barnabas kafka librdkafka",
                  "librdkafka's own test suite", jobs=4, whole=BOTH_PROTOCOLS, quick=BOTH_PROTOCOLS),
    "proxy": Part("librdkafka/tests/proxy*_test.py proxy/tests", "barnabas kafka librdkafka proxy-peers",
                  "librdkafka's test suite and a rolling restart through the proxy; the recipes of "
                  "proxy-operations.md and proxy-switch.md", jobs=4),
    "logins": Part("librdkafka/tests/logins*_test.py", "barnabas kafka librdkafka",
                   "librdkafka's own tests of TLS and SASL", jobs=2),
    "kafka-suite": Part("kafka_suite/tests", "barnabas kafka-suite cluster",
                        "Apache Kafka's own integration tests of clients, server, tiering, tools and "
                        "Streams, without [those that are not run](#tests-that-are-not-run)"),
    "requests": Part("equivalence/tests/requests*_test.py", "kafka apps-tests",
                     "all APIs of Apache Kafka through the proxy"),
    "nodes": Part("equivalence/tests/nodes*_test.py", "barnabas kafka",
                  "the responses of three nodes, compared with three nodes of Apache Kafka"),
    "java": Part("java/tests", "barnabas java kafka",
                 "Kafka's Java clients and Kafka Streams, also with kill -9 of the broker"),
    "migration": Part("migration/tests", "barnabas java migrants kafka",
                      "a group of librdkafka, franz-go and Java moves to the consumer protocol and back",
                      quick=("--layout one",)),
    "old-clients": Part("old_clients/tests", "barnabas old-clients kafka", "old clients, from Kafka 0.9 on",
                        quick=("", "--peer --proxy")),
    "registry": Part("registry/tests", "barnabas kafka java chroot cluster",
                     "the schema registry with serializers of Python, Node and Go, and with Avro's library"),
    # Clusters and data.
    "verifier": Part("verifier/tests", "workload java cluster", "transactions under faults",
                     whole=("", "--nodes 3")),
    "volumes": Part("volumes/tests/volumes*_test.py", "barnabas java kafka",
                    "a log directory moves from Apache Kafka to Barnabas and back"),
    "versions": Part("volumes/tests/versions*_test.py", "barnabas java",
                     "log directories of Apache Kafka 3.3 to 4.3 move to Barnabas and back"),
    "compaction": Part("compaction/tests", "barnabas java kafka",
                       "log compaction, compared with Apache Kafka batch by batch"),
    "cluster": Part("cluster/tests/cluster*_test.py", "barnabas kafka cluster",
                    "brokers and controllers of Barnabas and Apache Kafka in one cluster",
                    whole=("", "--partitions 10", "--bad-input")),
    "failover": Part("cluster/tests/failover*_test.py", "barnabas kafka",
                     "the time until a partition's new leader accepts records"),
    "levels": Part("cluster/tests/levels*_test.py", "barnabas kafka", "each level of metadata.version"),
    "voters": Part("cluster/tests/voters*_test.py", "barnabas kafka", "controllers join and leave a quorum"),
    "moves": Part("cluster/tests/moves*_test.py", "barnabas kafka",
                  "replicas move between directories and brokers"),
    "quotas": Part("cluster/tests/quotas*_test.py", "barnabas kafka", "client quotas in a cluster"),
    "faults": Part("faults/tests/*disks_test.py faults/tests/damage_*_test.py faults/tests/[ciprsw]*_test.py",
                   "barnabas kafka cluster disks gcc java zookeeper",
                   "lost, full and restored disks, pauses and cuts of the network, on whole nodes", jobs=2),
    "tiered": Part("tiered/tests drop_in/tests/tiered_test.py", "barnabas minio tiered-kafka compose",
                   "tiered storage with MinIO and a folder: faults, kills, restores, Apache Kafka's answers",
                   jobs=2),
    "upgrade": Part("faults/tests/upgrade_test.py", "workload released kafka cluster java zookeeper",
                    "clusters of the last release are upgraded to this version", quick=()),
    "zookeeper": Part("zookeeper/tests", "barnabas kafka zookeeper",
                      "brokers that find each other through ZooKeeper"),
    "races": Part("races/tests", "tsan kafka", "clusters and the proxy under ThreadSanitizer",
                  quick=()),
    # Security and the image.
    "access": Part("access/tests", "barnabas java zookeeper kerberos chroot cluster",
                   "certificates, stores, JAAS, tokens and the image's files, compared with Java", jobs=3),
    "security": Part("security/tests/recipes*_test.py", "barnabas kerberos", "the recipes of security.md"),
    "admissions": Part("security/tests/admissions*_test.py", "barnabas",
                       "right and wrong passwords, certificates and tokens"),
    "vulnerabilities": Part("security/tests/vulnerabilities*_test.py", "barnabas",
                            "inputs from the published vulnerabilities of other brokers"),
    "acls": Part("security/tests/acls*_test.py", "barnabas kafka",
                 "every kind of ACL, compared with Apache Kafka"),
    "tokens": Part("security/tests/tokens*_test.py", "barnabas kafka",
                   "delegation tokens, compared with Apache Kafka"),
    "throttling": Part("security/tests/throttling*_test.py", "barnabas kafka",
                       "client quotas, compared with Apache Kafka"),
    "kerberos": Part("security/tests/kerberos*_test.py", "barnabas kafka librdkafka kerberos",
                     "logins with Kerberos"),
    "proxy-logins": Part("security/tests/proxy*_test.py", "barnabas", "logins to and from the proxy"),
    "guards": Part("guards/tests", "barnabas kafka",
                   "rules, tenants, limits, audit and encryption of the proxy; each route for each caller"),
    "half-open": Part("security/tests/half_open*_test.py", "barnabas", "10,000 unfinished logins"),
    "kernel-tls": Part("security/tests/kernel_tls*_test.py", "barnabas compat cluster emulator",
                       "TLS in the kernel of an emulated machine", quick=()),
    "compose": Part("drop_in/tests/stacks*_test.py", "barnabas migrants chroot cluster compose zookeeper",
                    "the Docker image in place of other images of Kafka"),
    "testcontainers": Part("drop_in/tests/testcontainers*_test.py", "barnabas",
                           "Testcontainers for Java, Go, Node and Python starts the Docker image"),
    "secured-stacks": Part("drop_in/tests/secured*_test.py", "barnabas chroot cluster java",
                           "the Docker image in stacks with TLS, SASL and ACLs"),
    "cluster-example": Part("drop_in/tests/cluster*_test.py", "barnabas compose",
                            "the cluster of docker/compose-cluster.yml loses each broker in turn"),
}
