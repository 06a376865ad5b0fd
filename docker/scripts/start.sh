#!/bin/bash
# Starts the broker with the settings in the environment. Stands in for the start scripts of other images.
BARNABAS_SERVICE=broker exec barnabas container "$@"
