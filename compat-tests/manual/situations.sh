# The situations that pages of docs/guide begin with. guide.py runs this file in namespaces of its own.
hostname localhost
ip link set lo up
ip address add 127.0.0.2/8 dev lo # otherwise glibc resolves no name for IPv4

tool() { barnabas "$@" --bootstrap-server localhost:9092; }
ready() { for n; do until curl -sf "127.0.0.$n:9080/readyz"; do sleep 0.05; done; done; }
stop() { kill "${pid[$1]}"; wait "${pid[$1]}"; }
described() { until tool topics --describe --topic orders | grep -P "$1"; do sleep 0.1; done; }
three_records() { printf 'first\nsecond\nthird\n' | tool console-producer --topic "${1:-orders}" --sync; }

one_broker() {
  barnabas server "$@" >broker.log &
  pid[1]=$!
  ready 1
}

# node ID ROLES VOTERS
node() {
  local listeners=()
  [[ $2 != *broker* ]] || listeners+=("PLAINTEXT://127.0.0.$1:9092")
  [[ $2 != *controller* ]] || listeners+=("CONTROLLER://127.0.0.$1:9093")
  printf '%s\n' "node.id=$1" "process.roles=$2" "controller.quorum.voters=$3" "log.dirs=data-$1" \
    "listeners=$(IFS=,; echo "${listeners[*]}")" "admin.listeners=http://127.0.0.$1:9080" \
    controller.listener.names=CONTROLLER >"node-$1.properties"
  barnabas server "node-$1.properties" >"node-$1.log" &
  pid[$1]=$!
}
voter() { node "$1" broker,controller 1@127.0.0.1:9093,2@127.0.0.2:9093,3@127.0.0.3:9093; }

# three_nodes [REPLICAS]
three_nodes() {
  for n in 1 2 3; do voter $n; done
  ready 1 2 3
  tool topics --create --topic orders --replica-assignment "${1:-1:2:3}"
  three_records
}

a_dead_broker() {
  three_nodes
  kill -9 "${pid[3]}"
  described 'Isr: \d,\d\s'
}

a_lost_disk() {
  a_dead_broker
  rm -r data-3
}

no_leader() {
  three_nodes 3:2
  stop 2
  three_records
  stop 3
  voter 2
  ready 2
}

a_full_disk() {
  mkdir data
  mount -t tmpfs -o size=24m tmpfs data
  one_broker
  tool topics --create --topic orders --config segment.bytes=1048576
  until [ -s data/barnabas.reserve ]; do sleep 0.1; done
  fill_the_disk
}

one_segment_fills_the_disk() {
  tool configs --alter --topic orders --delete-config segment.bytes,retention.bytes
  fill_the_disk
}

fill_the_disk() {
  tool producer-perf-test --topic orders --num-records 300 --record-size 100000 --throughput -1 \
    --producer-props retries=0 enable.idempotence=false || true
  until grep 'is full' broker.log; do sleep 0.1; done
}

a_damaged_segment() {
  one_broker
  three_records
  stop 1
  sed -i s/second/broken/ data/orders-0/*.log
}

a_group_at_offset_1() {
  one_broker "$@"
  three_records
  tool consumer-groups --group billing --reset-offsets --topic orders --to-offset 1 --execute
}

an_old_controller() {
  local voters=1@127.0.0.1:9093
  node 1 controller $voters
  node 2 broker $voters
  ready 1 2
  cp -a data-1 backup
  barnabas topics --bootstrap-server 127.0.0.2:9092 --create --topic orders
  stop 2
  stop 1
  rm -r data-1
  mv backup data-1
  node 1 controller $voters
  node 2 broker $voters
}

# Waits until the last point has so many offsets of orders, and the commits from before this call.
backed_up() {
  until barnabas storage points --config server.properties 2>&1 | grep -q "orders .* $1 offsets"; do sleep 0.1; done
  local began=$SECONDS younger='$1 == "barnabas_backup_age_seconds" && $2 < most { ok = 1 } END { exit !ok }'
  until awk -v most=$((SECONDS - began - 1)) "$younger" <(curl -s localhost:9080/metrics); do sleep 0.1; done
}

a_backup() {
  mkdir store
  printf '%s\n' log.dirs=data remote.log.storage.system.enable=true "barnabas.remote.url=file://$PWD/store" \
    barnabas.backup.interval.ms=200 >server.properties
  a_group_at_offset_1 server.properties
  backed_up 3
}

a_deleted_topic() {
  a_backup
  tool topics --delete --topic orders
  until barnabas storage points --config server.properties | grep -q Deleted; do sleep 0.1; done
}

a_bad_release() {
  a_backup
  export RELEASED_AT
  RELEASED_AT=$(date -u +%FT%T.%3NZ)
  three_records orders
  backed_up 6
}

only_the_store() {
  mkdir store
  printf '%s\n' log.dirs=data remote.log.storage.system.enable=true "barnabas.remote.url=file://$PWD/store" \
    remote.log.manager.task.interval.ms=100 >server.properties
  one_broker server.properties
  tool topics --create --topic events --config remote.storage.enable=true --config segment.ms=1
  until tool get-offsets --topic events --time latest-tiered | grep 'events:0:[0-9]'; do
    three_records events
    sleep 0.2
  done
  stop 1
  rm -r data
  one_broker server.properties
}

# Barnabas at the levels of Kafka 3.9 stands in for it. The part `versions` swaps the real one.
a_cluster_of_kafka_3_9() {
  printf '%s\n' log.dirs=data controller.quorum.voters=1@127.0.0.1:9093 >server.properties
  barnabas storage format --config server.properties --cluster-id 4L6g3nShT-eMCtK--X86sw --release-version 3.9
  a_group_at_offset_1 server.properties
}

a_new_cluster_instead() {
  kill $!
  wait
  rm -r data
  one_broker
}
