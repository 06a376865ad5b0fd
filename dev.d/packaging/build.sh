#!/bin/bash
# build.sh BUILD OUT: makes OUT/barnabas_VERSION_ARCHITECTURE.deb and OUT/barnabas-VERSION-ARCHITECTURE.tar.gz from
# the program in the build directory BUILD. Needs dpkg-dev.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
build=$(realpath "$1")
out=$2
version=$("$build/barnabas" --version | cut -d ' ' -f 2)
architecture=$(dpkg --print-architecture)
rm -rf "$out"
mkdir -p "$out"
out=$(realpath "$out")
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT

# install_to FOLDER PREFIX: installs for PREFIX, with all files below FOLDER.
install_to() {
  DESTDIR=$1 cmake --install "$build" --prefix "$2" --strip >"$out/install.log" ||
    { cat "$out/install.log" >&2; exit 1; }
  install -d "$1$2/share/doc/barnabas"
  "$here/notices.sh" >"$1$2/share/doc/barnabas/copyright"
}

# Prints the shared libraries that the archive must include; the Debian package declares them as dependencies. All
# other libraries are part of every Debian.
extra_libraries() {
  ldd "$1" | sed -n 's/.* => \(\/[^ ]*\) .*/\1/p' | grep -vE '/(libc|libm|libstdc\+\+|libgcc_s)\.so\.' || true
}

# The archive contains an installation for /usr/local.
tree=$stage/archive
install_to "$tree" /usr/local
for library in $(extra_libraries "$build/barnabas"); do
  install -D -m 644 "$library" "$tree/usr/local/lib/barnabas/$(basename "$library")"
done
mv "$tree/usr/local" "$tree/barnabas-$version"
tar -C "$tree" --owner=0 --group=0 -czf "$out/barnabas-$version-$architecture.tar.gz" "barnabas-$version"

tree=$stage/package
install_to "$tree" /usr
mv "$tree/usr/share/zsh/site-functions" "$tree/usr/share/zsh/vendor-completions"
gzip -9n "$tree/usr/share/man/man1/barnabas.1"
mkdir "$tree/DEBIAN" "$stage/debian"
cp "$here"/debian/{conffiles,postinst,prerm,postrm} "$tree/DEBIAN/"
printf 'Source: barnabas\n\nPackage: barnabas\nArchitecture: any\n' >"$stage/debian/control"
# The loader may prefer the runtime of a newer GCC, which is of no package.
debians=/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)
libraries=$(cd "$stage" && dpkg-shlibdeps -O --warnings=0 "-l$debians" "$tree/usr/bin/barnabas" |
  sed 's/^shlibs:Depends=//')
sed "s/@version@/$version/; s/@architecture@/$architecture/; s/@libraries@/$libraries/
     s/@size@/$(du -sk --exclude=DEBIAN "$tree" | cut -f 1)/" "$here/debian/control.in" >"$tree/DEBIAN/control"
(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
chmod -R g-w,o+rX "$tree"
dpkg-deb --root-owner-group -Zxz --build "$tree" "$out/barnabas_${version}_$architecture.deb" >/dev/null
rm "$out/install.log"
