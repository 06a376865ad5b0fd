#!/bin/bash
# install.sh LANGUAGE: fetches its library into build/testcontainers, unless that is done.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
BARNABAS_ROOT=$here/../../..
. "$BARNABAS_ROOT/dev.d/lib.sh"
home=$PWD/build/testcontainers
mkdir -p "$home"
case $1 in
  python) python_tools "$home/python" testcontainers==4.16.0 packaging==26.4 ;;
  node)
    need compat
    [ -d "$home/node_modules/@testcontainers/kafka" ] ||
      npm install --silent --ignore-scripts --prefix "$home" @testcontainers/kafka@12.2.0 ;;
  java)
    need java
    [ "$home/jars" -nt "$here/pom.xml" ] || mvn -q -B -f "$here/pom.xml" -DoutputDirectory="$home/jars" \
      org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies
    touch "$home/jars" ;;
  go) go_build "$here" build/testcontainers/start ;;
esac
