#!/bin/bash
# Writes the settings to the file that run.sh then reads, so that a stack can change them between the two.
barnabas container configure /opt/kafka/config/server.properties && touch /opt/kafka/config/.set-up
