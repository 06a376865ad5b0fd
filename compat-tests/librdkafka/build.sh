#!/bin/bash
# build.sh DIR: builds librdkafka 2.16.0 with its tests in DIR/librdkafka, from the npm package that contains its
# whole source tree. Does nothing if that is done. Needs the packages of `./dev deps build compat`.
set -euo pipefail
package=@confluentinc/kafka-javascript
version=1.11.1
sha256=9cd471605c9704625581c3b71d56d0d2af20793ef0d51a9a79549b654332716b

mkdir -p "$1"
cd "$1"
stamp="librdkafka of $package@$version"
[ "$(cat stamp 2>/dev/null)" != "$stamp" ] || exit 0

step() {
  echo "librdkafka: $1" >&2
  shift
  "$@" >>build.log 2>&1 </dev/null || { tail -30 build.log >&2; echo "librdkafka: failed: $*" >&2; exit 1; }
}
: >build.log
tarball=confluentinc-kafka-javascript-$version.tgz
step "fetching $package@$version" npm pack --loglevel error "$package@$version"
echo "$sha256  $tarball" | sha256sum --check --quiet
rm -rf librdkafka
step "unpacking" tar xzf "$tarball" --strip-components=3 --one-top-level=librdkafka package/deps/librdkafka
cd librdkafka
ln -sf ../build.log build.log
# GCC 15 and later refuse an unused function of RapidJSON 1.1, without which a test would skip itself.
step "configuring" ./configure --CXXFLAGS=-Wno-template-body --enable-ssl --enable-gssapi --enable-zstd \
  --enable-lz4-ext --enable-zlib --enable-curl
step "building the libraries" make -j"$(nproc)" libs
step "building its tests" make -j"$(nproc)" -C tests build
cd ..
echo "$stamp" >stamp
