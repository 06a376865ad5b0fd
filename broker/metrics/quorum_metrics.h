// Metrics of the metadata quorum, the active controller and its thread.
#pragma once

#include "broker/cluster/metadata_follower.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "controller/controller.h"

namespace barnabas::broker {

struct QuorumSources {
  const Clock& clock;
  const controller::Controller& controller;  // not started on a node that is only a broker
  const QuorumTraffic& traffic;
  MetadataFollower* follower;  // null unless a broker gets its metadata over the network
};

// kafka_server_raft_*, kafka_controller_controllereventmanager_*, kafka_controller_controllerstats_*, and
// those of kafka_controller_kafkacontroller_* that are not in the metadata.
void write_quorum_metrics(MetricsWriter& writer, const QuorumSources& sources);

}  // namespace barnabas::broker
