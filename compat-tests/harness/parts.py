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
    "harness": Part("report/tests", "", "the rules of this suite"),
    "behavior": Part("behavior/tests", "barnabas kafka",
                     "records, groups, transactions, topics and HTTP on every layout", jobs=2),
    "testing": Part("testing/tests", "barnabas languages", "the controls for tests, and the Python wheel",
                    jobs=2),
    "console": Part("console/tests", "barnabas kafka browser",
                    "the console in Chromium; the doctor with real clients", jobs=2),
    "rest-proxy": Part("rest_proxy/tests", "barnabas kafka chroot cluster",
                       "the REST Proxy, in a broker and beside every layout", jobs=2),
    # Clients and tools.
    "clients": Part("clients/tests", "clients", "librdkafka's C and C++ API", jobs=2),
    "tools": Part("tools/tests", "barnabas kafka", "Kafka's tools, and ours compared with them", jobs=3,
                  whole=("", "--native"), quick=("", "--native")),
    "suite": Part("librdkafka/tests/suite*_test.py", "barnabas kafka librdkafka", "librdkafka's own suite",
                  jobs=4, whole=BOTH_PROTOCOLS, quick=BOTH_PROTOCOLS),
    "proxy": Part("librdkafka/tests/proxy*_test.py proxy/tests", "barnabas kafka librdkafka proxy-peers",
                  "the same through the proxy; its recipes; a rolling restart behind it", jobs=4),
    "logins": Part("librdkafka/tests/logins*_test.py", "barnabas kafka librdkafka",
                   "its tests of TLS and SASL", jobs=2),
    "requests": Part("equivalence/tests/requests*_test.py", "kafka apps-tests",
                     "all APIs of Apache Kafka through the proxy"),
    "nodes": Part("equivalence/tests/nodes*_test.py", "barnabas kafka",
                  "each of three nodes responds as that of Apache Kafka"),
    "java": Part("java/tests", "barnabas java kafka", "Java's clients and Kafka Streams, with kill -9"),
    "migration": Part("migration/tests", "barnabas java migrants kafka",
                      "a group of three clients changes its protocol and back", quick=("--layout one",)),
    "old-clients": Part("old_clients/tests", "barnabas old-clients kafka", "clients from 0.9 on",
                        quick=("", "--peer --proxy")),
    "registry": Part("registry/tests", "barnabas kafka java chroot cluster",
                     "the schema registry with serializers of Python, Node and Go, and with Avro's library"),
    # Clusters and data.
    "verifier": Part("verifier/tests", "workload java cluster", "transactions under faults",
                     whole=("", "--nodes 3")),
    "volumes": Part("volumes/tests/volumes*_test.py", "barnabas java kafka",
                    "a log directory moves from Apache Kafka to Barnabas and back"),
    "versions": Part("volumes/tests/versions*_test.py", "barnabas java", "the same with Kafka 3.3 to 4.2"),
    "compaction": Part("compaction/tests", "barnabas java kafka", "both brokers compact the same log"),
    "cluster": Part("cluster/tests/cluster*_test.py", "barnabas kafka cluster",
                    "brokers and controllers of both in one cluster",
                    whole=("", "--partitions 10", "--bad-input")),
    "failover": Part("cluster/tests/failover*_test.py", "barnabas kafka",
                     "the time until a new leader serves"),
    "levels": Part("cluster/tests/levels*_test.py", "barnabas kafka-4.4.0", "each level of metadata.version"),
    "voters": Part("cluster/tests/voters*_test.py", "barnabas kafka", "controllers join and leave a quorum"),
    "moves": Part("cluster/tests/moves*_test.py", "barnabas kafka",
                  "replicas move between directories and brokers"),
    "quotas": Part("cluster/tests/quotas*_test.py", "barnabas kafka", "client quotas in a cluster"),
    "faults": Part("faults/tests/*disks_test.py faults/tests/[prs]*_test.py",
                   "workload kafka cluster java zookeeper",
                   "lost, full and restored disks, pauses and cuts of the network, on whole nodes", jobs=2),
    "upgrade": Part("faults/tests/upgrade_test.py", "workload released kafka cluster java zookeeper",
                    "clusters of the last release continue", quick=()),
    "zookeeper": Part("zookeeper/tests", "barnabas kafka zookeeper", "brokers that meet in ZooKeeper"),
    "races": Part("races/tests", "barnabas tsan kafka", "clusters and the proxy under ThreadSanitizer",
                  quick=()),
    # Security and the image.
    "access": Part("access/tests", "barnabas java zookeeper kerberos chroot cluster",
                   "certificates, stores, JAAS, tokens and the image's files, as in Java", jobs=3),
    "security": Part("security/tests/recipes*_test.py", "barnabas kerberos", "the recipes of security.md"),
    "admissions": Part("security/tests/admissions*_test.py", "barnabas", "right and wrong credentials"),
    "vulnerabilities": Part("security/tests/vulnerabilities*_test.py", "barnabas",
                            "the published mistakes of other brokers"),
    "acls": Part("security/tests/acls*_test.py", "barnabas kafka", "every kind of ACL, as in Apache Kafka"),
    "tokens": Part("security/tests/tokens*_test.py", "barnabas kafka", "delegation tokens, likewise"),
    "throttling": Part("security/tests/throttling*_test.py", "barnabas kafka", "client quotas, likewise"),
    "kerberos": Part("security/tests/kerberos*_test.py", "barnabas kafka librdkafka kerberos",
                     "tickets of a KDC"),
    "proxy-logins": Part("security/tests/proxy*_test.py", "barnabas", "logins to and from the proxy"),
    "guards": Part("guards/tests", "barnabas kafka", "rules, tenants, limits and audit of the proxy"),
    "half-open": Part("security/tests/half_open*_test.py", "barnabas", "10,000 unfinished logins"),
    "kernel-tls": Part("security/tests/kernel_tls*_test.py", "barnabas compat cluster emulator",
                       "TLS in the kernel of an emulated machine", quick=()),
    "compose": Part("drop_in/tests/stacks*_test.py", "barnabas migrants chroot cluster compose zookeeper",
                    "the image in place of other images of Kafka"),
    "testcontainers": Part("drop_in/tests/testcontainers*_test.py", "barnabas",
                           "its libraries for Java, Go, Node and Python"),
    "secured-stacks": Part("drop_in/tests/secured*_test.py", "barnabas chroot cluster java",
                           "the same with logins"),
    "cluster-example": Part("drop_in/tests/cluster*_test.py", "barnabas compose",
                            "docker/compose-cluster.yml loses each broker"),
}
