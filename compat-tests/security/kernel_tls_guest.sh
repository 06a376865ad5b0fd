#!/bin/bash
# The first process of the machine that kernel_tls.sh starts. Records of many sizes must come back unchanged, and the
# kernel must have encrypted the connections, unless a setting forbids that.
export PATH=/usr/bin:/bin
mkdir -p /proc /dev
mount -t proc proc /proc
mount -t devtmpfs dev /dev
ip link set lo up
cd /tmp || exit
for module in gf128mul ghash-generic ctr gcm tls; do [ ! -f $module.ko ] || insmod $module.ko; done
cat key.pem certificate.pem >broker.pem
for width in 100 16384 900000; do
  head -c $((width < 1000 ? 100000 : 6000000)) /dev/urandom | base64 -w $width
done >sent
printf '%s\n' security.protocol=SSL ssl.truststore.type=PEM ssl.truststore.location=/tmp/certificate.pem >client

connections() { awk '$1 == "TlsTxSw" { print $2 }' /proc/net/tls_stat; }

# check VERSION USES_KERNEL
check() {
  local before used=false same=false topic=(--bootstrap-server 127.0.0.1:9092 --command-config client --topic records)
  before=$(connections)
  printf '%s\n' listeners=SSL://127.0.0.1:9092 security.inter.broker.protocol=SSL ssl.keystore.type=PEM \
    ssl.keystore.location=/tmp/broker.pem "ssl.enabled.protocols=$1" "barnabas.ssl.kernel.enable=$2" \
    "log.dirs=/tmp/$1-$2" socket.send.buffer.bytes=100000 >server.properties
  barnabas server server.properties &
  barnabas console-producer "${topic[@]}" <sent
  barnabas console-consumer "${topic[@]}" --partition 0 --offset earliest --max-messages "$(wc -l <sent)" \
    --timeout-ms 120000 >received
  [ "$(connections)" = "$before" ] || used=true
  kill $!
  if wait $! && cmp sent received; then same=true; fi
  echo "$1, enabled: $2, unchanged: $same, encrypted by the kernel: $used"
}
check TLSv1.3 true
check TLSv1.2 true
check TLSv1.3 false
cat /proc/net/tls_stat
poweroff -f
