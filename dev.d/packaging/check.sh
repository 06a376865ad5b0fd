#!/bin/bash
# check.sh OUT [RELEASE]: installs the package and the archive from the folder OUT on a new Debian (default: bookworm)
# and tests them there. The last line is `N passed, N failed`.
#
# debootstrap creates the system in memory. It boots with its own systemd, network, processes and file system, so that
# nothing changes on this machine. Needs root.
set -euo pipefail
if [ "${BARNABAS_CHECK:-}" != "own mounts" ]; then
  BARNABAS_CHECK="own mounts" exec unshare --mount "$0" "$@"
fi
here=$(cd "$(dirname "$0")" && pwd)
out=$(realpath "$1")
release=${2:-bookworm}
package=$(ls "$out"/*.deb)
archive=$(ls "$out"/*.tar.gz)
root=$(mktemp -d)
mount -t tmpfs tmpfs "$root"
groups=$(findmnt -nt cgroup2 -o TARGET | head -n 1)
group=$groups/barnabas-check-$$
parent=
first= # the first process of the booted system; all others end with it

finish() {
  { [ -z "$parent" ] || kill -9 ${first:-$parent} && wait; } 2>/dev/null || true
  if [ -d "$group" ]; then find "$group" -depth -type d -exec rmdir {} \;; fi
  rm -f "$root.log"
  umount --lazy "$root" && rmdir "$root"
}
trap finish EXIT

# quietly COMMAND...: prints the command's output only if it fails.
quietly() { "$@" >"$root.log" 2>&1 </dev/null || { tail -n 30 "$root.log" >&2; echo "failed: $*" >&2; exit 1; }; }

quietly debootstrap --variant=minbase "$release" "$root" "$("$here/../../docker/debian-mirror.sh")"
cp /etc/resolv.conf "$root/etc/resolv.conf"
cp "$package" "$root/barnabas.deb"
cp "$archive" "$root/barnabas.tar.gz"
cp "$here/check-service.sh" "$root/"
mount -t proc proc "$root/proc" # the loader finds the archive's libraries with it
# The archive must include everything it needs: nothing else is installed yet.
tar -C "$root/usr/local" --strip-components 1 -xzf "$archive"
quietly chroot "$root" /usr/local/bin/barnabas --version
rm -rf "$root"/usr/local/{bin,etc,lib,share}
quietly chroot "$root" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
  systemd kcat /barnabas.deb

mkdir "$group"
# Starts systemd as the first process of new namespaces; this process becomes its parent.
boot() {
  echo 0 >"$group/cgroup.procs"
  exec unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child bash -c '
    set -e
    mount -t proc proc "$0/proc"
    mount -t sysfs sysfs "$0/sys"
    mount -t cgroup2 cgroup2 "$0/sys/fs/cgroup"
    mount -t tmpfs tmpfs "$0/run"
    ip link set lo up
    exec env -i container=check PATH="$PATH" chroot "$0" /lib/systemd/systemd' "$root"
}
boot >"$root/boot.log" 2>&1 </dev/null &
parent=$!
for _ in $(seq 100); do
  first=$(pgrep -P "$parent" -x systemd || true)
  if [ -n "$first" ] && [ -S "/proc/$first/root/run/systemd/private" ]; then break; fi
  sleep 0.1
done
[ -n "$first" ] || { cat "$root/boot.log" >&2; echo "systemd did not start" >&2; exit 1; }
nsenter --target "$first" --all chroot "$root" bash /check-service.sh
