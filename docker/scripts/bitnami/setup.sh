#!/bin/bash
# Writes the settings to the file that run.sh then reads, so that a stack can change them between the two.
file=/opt/kafka/config/server.properties
[ -w $file ] || [ ! -e $file ] || exit 0 # a read-only mount, which run.sh reads as it is
barnabas container configure $file && touch /tmp/.kafka-set-up
