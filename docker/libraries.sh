#!/bin/bash
# libraries.sh PROGRAM: prints the Debian 12 packages of the shared libraries that PROGRAM needs and this machine
# lacks.
set -euo pipefail
# Not piped into grep -q: that ends at the first match, and the broken pipe would count as no match.
installed=$(ldconfig -p)
objdump -p "$1" | sed -n 's/^ *NEEDED *//p' | while read -r library; do
  if [[ $installed == *"$library "* ]]; then continue; fi
  case $library in
    libssl.so.3 | libcrypto.so.3) echo libssl3 ;;
    libz.so.1) echo zlib1g ;;
    libzstd.so.1) echo libzstd1 ;;
    liblz4.so.1) echo liblz4-1 ;;
    libsnappy.so.1) echo libsnappy1v5 ;;
    libre2.so.9) echo libre2-9 ;;
    libpcre2-8.so.0) echo libpcre2-8-0 ;;
    libprotobuf.so.32) echo libprotobuf32 ;;
    libxxhash.so.0) echo libxxhash0 ;;
    libstdc++.so.6) echo libstdc++6 ;;
    libgcc_s.so.1) echo libgcc-s1 ;;
    *) echo "libraries.sh: no package known for $library" >&2; exit 1 ;;
  esac
done | sort -u
