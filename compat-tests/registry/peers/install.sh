#!/bin/bash
# install.sh PEER: fetches its libraries into build/registry, unless that is done.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
BARNABAS_ROOT=$here/../../..
. "$BARNABAS_ROOT/dev.d/lib.sh"
home=$PWD/build/registry
mkdir -p "$home"
case $1 in
  python) python_tools "$home/python" 'confluent-kafka[avro,json,protobuf,schemaregistry]==2.16.2' ;;
  node)
    need compat
    [ -d "$home/node_modules/@confluentinc/schemaregistry" ] ||
      npm install --silent --ignore-scripts --prefix "$home" @confluentinc/schemaregistry@1.10.1 ;;
  go) go_build "$here" build/registry/orders 1 ;; # the serializers import the client
  avro)
    need java
    [ -f "$home/jars/jackson-datatype-json-org-2.23.1.jar" ] ||
      mvn -q -B -f "$here/pom.xml" -DoutputDirectory="$home/jars" \
      org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies ;;
esac
