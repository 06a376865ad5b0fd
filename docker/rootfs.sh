#!/bin/bash
# rootfs.sh PROGRAM FOLDER: creates the file system of the broker's image in FOLDER: PROGRAM stripped, the shared
# libraries it loads, bash, busybox and a few other programs, the settings, and the users, folders, scripts and tools
# of Kafka's images.
# Run it in the Debian release that PROGRAM was built on.
set -euo pipefail
program=$1
root=$2
here=$(cd "$(dirname "$0")" && pwd)

mkdir -p "$root"/{usr/bin,usr/sbin,usr/local/bin,etc/barnabas,etc/kafka/secrets,etc/ssl/certs,var/lib/barnabas}
mkdir -p "$root"/opt/kafka/{bin,config/kraft}
ln -s usr/bin "$root/bin"
mkdir -m 1777 "$root/tmp"
strip -o "$root/usr/bin/barnabas" "$program"
chmod 755 "$root/usr/bin/barnabas"
install "$(command -v bash)" "$root/bin/bash"
others=(curl ss pgrep openssl) # for health checks and init containers
for name in "${others[@]}"; do install "$(command -v "$name")" "$root/usr/bin/"; done
ln -s pgrep "$root/usr/bin/pkill"

# The libraries of curl include that of Kerberos, which the program loads when it needs it.
# Debian has /lib and /lib64 inside /usr, but the program names its loader without /usr.
# The loader may prefer the runtime of a newer GCC, which is of no package.
LD_LIBRARY_PATH=/lib/$(uname -m)-linux-gnu ldd "$program" "$root/bin/bash" "${others[@]/#/$root/usr/bin/}" |
  sed -n 's/.*=> \(\/[^ ]*\).*/\1/p; s/^[[:space:]]*\(\/[^ ]*ld-linux[^ ]*\).*/\1/p' | sort -u |
  while read -r library; do install -D "$(realpath "$library")" "$root$library"; done

install "$(command -v busybox)" "$root/bin/busybox"
"$root/bin/busybox" --list | while read -r name; do
  [[ $name = nc || -e $root/bin/$name ]] || ln -s busybox "$root/bin/$name" # see scripts/bin/nc
done
ln -sf bash "$root/bin/sh" # the shell of busybox would run its own nc
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
# OpenSSL looks here for the public authorities, and loads the ciphers of older PKCS #12 stores from a module.
mkdir -p "$root/usr/lib/ssl"
ln -s /etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"
cp --parents /usr/lib/*/ossl-modules/legacy.so "$root"

# The license notices of the Debian packages that these files come from, and their versions, to find the sources.
mkdir -p "$root/usr/share/doc"
cp -r /usr/share/common-licenses "$root/usr/share/"
find "$root" -type f -name '*.so*' -printf '%P\n' | while read -r library; do
  file=$(realpath "/$library")
  # dpkg-query -S with patterns takes seconds.
  grep -lxF -e "$file" -e "${file#/usr}" -e "/usr/$library" /var/lib/dpkg/info/*.list
done | xargs basename -s .list | sort -u |
  xargs dpkg-query -W -f '${Package} ${Version}\n' bash busybox-static ca-certificates curl iproute2 openssl procps |
  sort >"$root/usr/share/doc/packages.txt"
while read -r package _; do
  install -D -m 644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done <"$root/usr/share/doc/packages.txt"

# The users of other images. 1001 is that of Bitnami and Strimzi.
printf '%s:/bin/bash\n' root:x:0:0:root:/root barnabas:x:1000:1000::/var/lib/barnabas \
  appuser:x:1000:1000::/home/appuser kafka:x:1001:0::/opt/kafka redpanda:x:101:101::/var/lib/redpanda \
  nobody:x:65534:65534::/ >"$root/etc/passwd"
printf '%s\n' root:x:0: barnabas:x:1000: appuser:x:1000: kafka:x:1001: redpanda:x:101: nogroup:x:65534: \
  >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"

# /usr/share has copies of the settings, to recognize changed ones. See also apps/container/sample_file.h.
shipped=$root/usr/share/barnabas
install -D -m 644 "$here/server.properties" "$shipped/server.properties"
sed 's|^log.dirs=.*|log.dirs=/tmp/kraft-combined-logs|' "$here/server.properties" >"$shipped/sample.properties"
for folder in etc/barnabas etc/kafka; do cp "$shipped/server.properties" "$root/$folder/"; done
for folder in config config/kraft; do cp "$shipped/sample.properties" "$root/opt/kafka/$folder/server.properties"; done
for folder in opt/kafka/config etc/kafka; do echo clientPort=2181 >"$root/$folder/zookeeper.properties"; done

# The start scripts of other images
place() { # SCRIPT PATH...
  local script=$1 path
  shift
  for path in "$@"; do install -D "$here/scripts/$script" "$root$path"; done
}
place start.sh /etc/kafka/docker/{run,launch} /usr/bin/start-kafka.sh
place entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh /entrypoint.sh /__cacert_entrypoint.sh
place apache/configureDefaults /etc/kafka/docker/configureDefaults
place confluent/bash-config /etc/kafka/docker/{bash-config,configure} # the broker checks its variables itself
place bitnami/run.sh /opt/bitnami/scripts/kafka/run.sh /run.sh
place bitnami/setup.sh /opt/bitnami/scripts/kafka/setup.sh
place bitnami/kafka-env.sh /opt/bitnami/scripts/kafka-env.sh
place zkServer.sh /usr/bin/zkServer.sh /opt/bitnami/zookeeper/bin/zkServer.sh
place debezium-entrypoint.sh /docker-entrypoint.sh
place supervisord /usr/local/bin/supervisord
for name in create-topics.sh broker-list.sh versions.sh; do place "wurstmeister/$name" "/usr/bin/$name"; done
place bitnami/library.sh /opt/bitnami/scripts/lib{bitnami,kafka,os,file,fs,log,net,validations}.sh
place service.sh {/app,/opt/kafka}/{console,akhq} /kafdrop.sh /usr/bin/{java,kafka-mirror-maker}
for name in connect-{distributed,standalone,mirror-maker}; do
  place service.sh "/usr/bin/$name"{,.sh} "/opt/kafka/bin/$name.sh"
done
install -d -o 1000 -g 0 -m 775 "$root/app"
for name in bash-config run configure ensure launch; do place "confluent/$name" "/etc/confluent/docker/$name"; done

# Kafka's tools: with and without .sh, on the PATH and in the folders of other images
for script in "$here"/scripts/bin/*; do install "$script" "$root/usr/bin/"; done
ln -s cub "$root/usr/bin/dub"
ln -s cub "$root/usr/bin/ub"
"$program" tools | while read -r name; do ln -s barnabas "$root/usr/bin/$name"; done
for tool in "$root"/usr/bin/{kafka-,zookeeper-}*; do
  name=$(basename "$tool")
  ln -s "$name" "$root/usr/bin/$name.sh"
  for link in "$name" "$name.sh"; do ln -s "/usr/bin/$name" "$root/opt/kafka/bin/$link"; done
done
mkdir -p "$root/opt/bitnami" "$root/opt/redpanda"
ln -s /opt/kafka "$root/opt/bitnami/kafka"
ln -s /usr/bin "$root/opt/redpanda/bin"
for folder in kafka opt/{landoop/kafka,lensesio/kafka,kafka_2.13-2.8.1,kafka_2.11-0.10.1.0}; do
  mkdir -p "$root/$folder"
  ln -s /opt/kafka/bin "$root/$folder/bin"
done
# Most other images have / as their working folder, and stacks use paths relative to it.
for name in opt usr etc kafka {entrypoint,run,__cacert_entrypoint}.sh; do ln -s "/$name" "$root/opt/kafka/$name"; done

# Start scripts edit these as user 1000, or as any user with group 0.
mkdir -p "$root"/{home/appuser,var/log/kafka,opt/kafka/logs,mnt/shared/config,etc/redpanda,kafka/logs}
for folder in etc/kafka etc/confluent opt/kafka home/appuser var/log/kafka mnt/shared/config etc/redpanda kafka; do
  chown -hR 1000:0 "$root/$folder"
  chmod -R g+w "$root/$folder"
done
# A new volume gets the owner and the mode of its folder, and containers may have any user.
for folder in var/lib/{barnabas,kafka{,/data,/remote},redpanda{,/data}} bitnami{,/kafka,/kafka/data} kafka/data \
  var/lib/zookeeper/{data,log} var/lib/proxy; do
  install -d -o 1000 -g 1000 -m 777 "$root/$folder"
done
