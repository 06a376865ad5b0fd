#!/bin/bash
# kernel_tls.sh PROGRAM FOLDER: checks TLS in the kernel, which many machines for tests do not have. Starts Debian's
# kernel in an emulator without a network, with the files of the Docker image; kernel_tls_guest.sh runs there.
# Its output is FOLDER/console.log.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
program=$(realpath "$1")
mkdir -p "$2"
cd "$2"
if [ ! -d kernel ]; then
  apt-get download -qq "$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2 }')"
  dpkg-deb -x linux-image-*.deb kernel
fi
rm -rf root console.log
"$here/../../docker/rootfs.sh" "$program" "$PWD/root"
find kernel \( -name tls.ko -o -path '*/kernel/crypto/*.ko' \) -exec cp -t root/tmp {} +
install "$here/kernel_tls_guest.sh" root/init
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 \
  -keyout root/tmp/key.pem -out root/tmp/certificate.pem 2>/dev/null
(cd root && find . | busybox cpio -o -H newc 2>/dev/null) >root.cpio
timeout 900 qemu-system-x86_64 -m 1500 -cpu max -nic none -display none -no-reboot -serial file:console.log \
  -kernel kernel/boot/vmlinuz-* -initrd root.cpio -append 'console=ttyS0 quiet panic=-1' </dev/null
