#!/bin/bash
# Starts the broker with the file of setup.sh, or else with the settings in the environment.
export BARNABAS_SERVICE=broker
[ ! -e /tmp/.kafka-set-up ] || exec barnabas container launch /opt/kafka/config/server.properties
exec barnabas container "$@"
