#!/bin/bash
# debian-base.sh: makes the image of this Debian release, such as debian:bookworm, with debootstrap. It is for machines
# that have a Docker engine but cannot pull from a registry. Uses the mirror of this machine's apt. Needs root.
set -euo pipefail
. /etc/os-release
mirror=$("$(dirname "$0")/debian-mirror.sh")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
debootstrap --variant=minbase "$VERSION_CODENAME" "$folder/root" "$mirror" >"$folder/log" 2>&1 ||
  { tail -5 "$folder/log" >&2; exit 1; }
cp /etc/resolv.conf "$folder/root/etc/resolv.conf"
tar -C "$folder/root" -c . | docker import - "$ID:$VERSION_CODENAME"
