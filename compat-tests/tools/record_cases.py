"""Invocations of the tools that write, read and print records, and of kafka-reassign-partitions."""
from tools.tool_cases import Case

_BLOCK = (("p.properties", "max.block.ms=1500\n"),)
_PARTITION = "{data}/orders-0/00000000000000000000"
_TOPICS = (("t.json", '{"version":1,"topics":[{"topic":"orders"}]}'),)

_VERIFIABLE = [
    Case("verifiable-producer", bare=True),
    Case("verifiable-producer --help", bare=True),
    Case("verifiable-producer --topic orders", bare=True),
    Case("verifiable-producer"),
    Case("verifiable-producer --topic"),
    Case("verifiable-producer --topic orders --xyz"),
    Case("verifiable-producer --topic orders more"),
    Case("verifiable-producer --topic orders --acks 2"),
    Case("verifiable-producer --topic orders --max-messages x"),
    Case("verifiable-producer --topic orders --message-create-time x"),
    Case("verifiable-producer --topic orders --command-config /missing"),
    Case("verifiable-producer --topic orders --command-config a --producer.config b"),
    Case("verifiable-producer --topic orders --bootstrap-server localhost", bare=True),
    Case("verifiable-producer --topic 'a b' --max-messages 1 --command-config {dir}/p.properties",
         files=_BLOCK),
    Case("verifiable-consumer", bare=True),
    Case("verifiable-consumer --help", bare=True),
    Case("verifiable-consumer --topic orders"),
    Case("verifiable-consumer --topic orders --group-id {g}", bare=True),
    Case("verifiable-consumer --topic orders --group-id {g} --xyz"),
    Case("verifiable-consumer --topic orders --group-id {g} --session-timeout x"),
    Case("verifiable-consumer --topic orders --group-id {g} --reset-policy soon"),
    Case("verifiable-consumer --topic orders --group-id {g} --group-protocol none"),
    Case("verifiable-consumer --topic orders --group-id {g} --bootstrap-server localhost", bare=True),
    Case("verifiable-consumer --topic orders --group-id {g} --command-config a --consumer.config b"),
]

_LATENCY = [
    Case("e2e-latency", bare=True),
    Case("e2e-latency --help", bare=True),
    Case("e2e-latency {broker} orders 3", bare=True),
    Case("e2e-latency {broker} orders x all 10", bare=True),
    Case("e2e-latency {broker} orders 1 all 10 {dir}/missing.properties", bare=True),
    Case("e2e-latency localhost orders 1 all 10", bare=True),
    Case("e2e-latency --topic orders"),
    Case("e2e-latency --topic orders --xyz"),
    Case("e2e-latency --topic"),
    Case("e2e-latency --topic orders --num-records 1 --producer-acks 0 --record-size 1"),
    Case("e2e-latency --topic orders --num-records 0 --producer-acks 1 --record-size 1"),
    Case("e2e-latency --topic orders --num-records 1 --producer-acks 1 --record-size -1"),
    Case("e2e-latency --topic orders --num-records 1 --producer-acks 1 --record-size 1 --num-headers -1"),
    Case("e2e-latency --topic orders --num-records 1 --producer-acks 1 --record-size 1 "
         "--record-header-size -2"),
    Case("e2e-latency --topic 'a b' --num-records 1 --producer-acks 1 --record-size 1"),
]

_PERFORMANCE = [
    Case("producer-perf-test", bare=True),
    Case("producer-perf-test --help", bare=True),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1", bare=True),
    Case("producer-perf-test --topic orders --num-records 5 --throughput x --record-size 1"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 0"),
    Case("producer-perf-test --topic orders --num-records 0 --throughput -1 --record-size 1"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--payload-monotonic"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--warmup-records 5"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--reporting-interval 0"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--transaction-duration-ms 0"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--transactional-id {t} "
         "--command-property acks=1"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --payload-file {dir}/missing"),
    Case("producer-perf-test --topic orders --num-records 5 --throughput -1 --record-size 1 "
         "--command-property a"),
]

_DUMP = [
    Case("dump-log", bare=True),
    Case("dump-log --help", bare=True),
    Case("dump-log --deep-iteration", bare=True),
    Case("dump-log --files", bare=True),
    Case("dump-log --files a.log --xyz", bare=True),
    Case("dump-log --files a,b.c,,d,", bare=True),
    Case("dump-log --files {dir}/a.log", bare=True),
    Case("dump-log --files {dir}/00000000000000000000.log", bare=True),
    Case("dump-log --files {dir}/00000000000000000007.log", bare=True,
         files=(("00000000000000000007.log", ""),)),
    Case("dump-log --files {dir}/00000000000000000007.log", bare=True,
         files=(("00000000000000000007.log", "not a record"),)),
    Case(f"dump-log --files {_PARTITION}.log", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --deep-iteration", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --print-data-log", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --print-data-log --skip-record-metadata", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --max-bytes 80", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --max-bytes x", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --value-decoder-class a.b", bare=True),
    Case(f"dump-log --files {_PARTITION}.log --offsets-decoder", bare=True),
    Case("dump-log --files {data}/bootstrap.checkpoint --cluster-metadata-decoder", bare=True),
    Case("dump-log --files {data}/orders-0/partition.metadata", bare=True),
]

_REASSIGN = [
    Case("reassign-partitions", bare=True),
    Case("reassign-partitions --help", bare=True),
    Case("reassign-partitions --list", bare=True),
    Case("reassign-partitions --xyz"),
    Case("reassign-partitions --list --verify"),
    Case("reassign-partitions --verify"),
    Case("reassign-partitions --execute"),
    Case("reassign-partitions --generate --broker-list 1"),
    Case("reassign-partitions --list --timeout 5"),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/missing.json"),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/r.json", files=(("r.json", "{}"),)),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/r.json",
         files=(("r.json", '{"version":2}'),)),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/r.json",
         files=(("r.json", '{"partitions":[{"topic":"orders","partition":0,"replicas":[1,1]}]}'),)),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/r.json",
         files=(("r.json", '{"partitions":[{"topic":"orders","partition":0,"replicas":[]}]}'),)),
    Case("reassign-partitions --execute --reassignment-json-file {dir}/r.json",
         files=(("r.json", ('{"partitions":[{"topic":"a","partition":0,"replicas":[1],'
                            '"log_dirs":["a","b"]}]}')),)),
    Case("reassign-partitions --generate --broker-list 1 --topics-to-move-json-file {dir}/t.json",
         files=_TOPICS),
    Case("reassign-partitions --generate --broker-list 1,1 --topics-to-move-json-file {dir}/t.json",
         files=_TOPICS),
    Case("reassign-partitions --generate --broker-list x --topics-to-move-json-file {dir}/t.json",
         files=_TOPICS),
    Case("reassign-partitions --generate --broker-list 1 --topics-to-move-json-file {dir}/t.json",
         files=(("t.json", '{"topics":[{"topic":"no-such-topic"}]}'),)),
]

READING = [*_VERIFIABLE, *_LATENCY, *_PERFORMANCE, *_DUMP, *_REASSIGN]

_TOPIC = ("topics --create --topic {t} --partitions 2",)
_RECORDS = (*_TOPIC, "verifiable-producer --topic {t} --max-messages 20 --repeating-keys 4")
_OFFSETS = "get-offsets --topic {t}"
_LOG = "{data}/{t}-0/00000000000000000000"

# The name of the topic replaces {t} in files, too.
_PLAN = '{"version":1,"partitions":[{"topic":"{t}","partition":0,"replicas":[BROKER],"log_dirs":["any"]}]}'

WRITING = [
    *(Case(f"reassign-partitions --{action} --reassignment-json-file {{dir}}/r.json", before=_TOPIC,
           files=(("r.json", _PLAN.replace("BROKER", broker)),), after="topics --describe --topic {t}")
      for action, broker in (("execute", "1"), ("execute", "7"), ("verify", "1"), ("cancel", "1"))),
    Case("reassign-partitions --list"),
    Case("verifiable-producer --topic {t} --max-messages 0", before=_TOPIC, after=_OFFSETS),
    Case("verifiable-producer --topic {t} --max-messages 5 --repeating-keys 3 --value-prefix 7",
         before=_TOPIC,
         after=_OFFSETS),
    Case("verifiable-producer --topic {t} --max-messages 1 --acks 1 --repeating-keys 1 "
         "--message-create-time 5000",
         before=_TOPIC,
         after="console-consumer --topic {t} --from-beginning --max-messages 1 "
               "--property print.timestamp=true"),
    Case("verifiable-producer --topic {t} --max-messages 2 --acks 0 --repeating-keys 1", before=_TOPIC),
    Case("verifiable-consumer --topic {t} --group-id {g} --max-messages 20", before=_RECORDS,
         after="consumer-groups --describe --offsets --group {g}"),
    Case("verifiable-consumer --topic {t} --group-id {g} --max-messages 20 --verbose --group-instance-id {g}",
         before=_RECORDS),
    Case("verifiable-consumer --topic {t} --group-id {g} --max-messages 20 --enable-autocommit",
         before=_RECORDS,
         after="consumer-groups --describe --offsets --group {g}"),
    Case("verifiable-consumer --topic {t} --group-id {g} --max-messages 20 --group-protocol consumer",
         before=_RECORDS, after="consumer-groups --describe --offsets --group {g}"),
    Case("verifiable-consumer --topic {t} --group-id {g} --max-messages 0", before=_TOPIC),
    Case("verifiable-consumer --topic {t} --group-id {g} --reset-policy none", before=_TOPIC),
    Case("e2e-latency --topic {t} --num-records 3 --producer-acks all --record-size 10", before=_TOPIC),
    Case("e2e-latency {broker} {t} 3 1 10", bare=True),
    Case("e2e-latency --topic {t} --num-records 2 --producer-acks 1 --record-size 0 --record-key-size 4 "
         "--num-headers 2 --record-header-key-size 3 --record-header-size -1",
         after="topics --describe --topic {t}"),
    Case("producer-perf-test --topic {t} --num-records 50 --throughput -1 --record-size 10", before=_TOPIC),
    Case("producer-perf-test --topic {t} --num-records 5 --throughput -1 --payload-monotonic "
         "--key-distribution range --record-key-range 2", before=_TOPIC,
         after="console-consumer --topic {t} --from-beginning --max-messages 5 --property print.key=true"),
    Case("producer-perf-test --topic {t} --num-records 5 --throughput -1 --record-size 1 "
         "--record-key-range 2"),
    Case("producer-perf-test --topic {t} --num-records 5 --throughput -1 --record-size 1 "
         "--key-distribution x"),
    Case("producer-perf-test --topic {t} --num-records 50 --throughput -1 --record-size 10 "
         "--transactional-id {t}",
         before=_TOPIC, after="transactions describe --transactional-id {t}"),
    Case("producer-perf-test --topic {t} --num-records 50 --throughput 200 --payload-monotonic "
         "--transaction-duration-ms 50 --warmup-records 20", before=_TOPIC),
    Case(f"dump-log --files {_LOG}.log --print-data-log", bare=True,
         files=(("p.properties", "linger.ms=1000"),),
         before=(*_TOPIC, ("verifiable-producer --topic {t} --max-messages 20 --repeating-keys 4 "
                           "--command-config {dir}/p.properties"))),
    Case(f"dump-log --files {_LOG}.log --deep-iteration", bare=True,
         before=("topics --create --topic {t} --partitions 1",
                 ("producer-perf-test --topic {t} --num-records 9 --throughput -1 --record-size 9 "
                  "--transactional-id {t} --command-property compression.type=gzip linger.ms=1000"))),
]
