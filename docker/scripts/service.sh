#!/bin/bash
# Stands in for the programs of consoles, and for those that need Java. apps/container/services.cc has their names.
exec barnabas container in-place-of "$0" "$@"
