# Functions for the option --arm64 of the verbs. Source it after lib.sh.
arm64_root=$PWD/build/arm64-root

# Lets the kernel start programs for arm64 with qemu, also in a chroot or a container. systemd has done that already, if
# it runs.
emulate_arm64() {
  local formats=/proc/sys/fs/binfmt_misc
  [ -e $formats/register ] || as_root mount -t binfmt_misc binfmt_misc $formats
  [ -e $formats/qemu-aarch64 ] || as_root tee $formats/register </usr/lib/binfmt.d/qemu-aarch64.conf >/dev/null
}

# Makes a system of this Debian release for arm64. It has the libraries for the compiler and the tools for packing.
make_arm64_root() {
  local release packages=(cmake dpkg-dev busybox-static ca-certificates curl iproute2) group package command
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  while read -r group package command; do
    [ "$group" != build ] || [ -n "$command" ] || packages+=("$(choose_package "$package")")
  done <dev.d/packages.txt
  [ "$(cat "$arm64_root.packages" 2>/dev/null)" != "${packages[*]}" ] || [ ! -d "$arm64_root" ] || return 0
  say "installing Debian $release for arm64 in build/arm64-root"
  mkdir -p build
  as_root rm -rf "$arm64_root.new"
  as_root mmdebstrap --arch=arm64 --variant=apt --include="${packages[*]}" "$release" "$arm64_root.new" \
    "$(docker/debian-mirror.sh)" >"$arm64_root.log" 2>&1 </dev/null ||
    { tail -20 "$arm64_root.log" >&2; die "mmdebstrap failed"; }
  as_root rm -rf "$arm64_root"
  as_root mv "$arm64_root.new" "$arm64_root"
  echo "${packages[*]}" >"$arm64_root.packages"
}

# build_arm64 TARGET...: cross-compiles in build/arm64. Afterwards, this shell can start the programs.
build_arm64() {
  need build arm64
  emulate_arm64
  make_arm64_root
  export QEMU_LD_PREFIX=$arm64_root
  build_preset arm64 -- "$@"
}

# in_arm64 COMMAND...: runs the command as root of that system, in the project's folder.
in_arm64() {
  as_root unshare --mount bash -ec 'mkdir -p "$0$PWD"; mount --bind "$PWD" "$0$PWD"
    exec unshare --root="$0" --wd="$PWD" env -i PATH=/usr/sbin:/usr/bin "$@"' "$arm64_root" "$@"
}
