#!/bin/bash
# notices.sh: prints NOTICE, and the versions and license notices of the program's libraries. Run it on the Debian
# system that has built the program.
set -euo pipefail
cat "$(dirname "$0")/../../NOTICE"
printf '\nBarnabas contains code of the libraries below, under their own terms.\n'
for package in lib{re2,absl,pcre2,snappy,lz4,xxhash,zstd,google-perftools,yaml-cpp,pugixml,utfcpp,boost-url*}-dev \
  libprotobuf-dev libssl-dev zlib1g-dev nlohmann-json3-dev; do
  # shellcheck disable=SC2231 # a pattern
  for notice in /usr/share/doc/$package/copyright; do
    # Newer versions of RE2 need Abseil; tcmalloc is optional.
    case $package in libabsl-dev | libgoogle-perftools-dev) [ -e "$notice" ] || continue ;; esac
    name=$(basename "$(dirname "$notice")")
    printf '\n== %s %s\n\n' "${name%-dev}" "$(dpkg-query -W -f '${Version}\n' "$name" | head -n 1)"
    cat "$notice"
  done
done
