// The settings with which a controller starts.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "controller/managers/settings.h"
#include "controller/quorum/quorum_core.h"

namespace barnabas::controller {

class Arbiter;

struct ControllerConfig {
  std::string metadata_directory;  // metadata.log.dir; formatted already (controller/format.h)
  std::string cluster_id;
  std::int32_t node_id = -1;
  Uuid directory_id;  // of the metadata directory
  // controller.quorum.voters; empty when the voters are dynamic (KIP-853).
  std::vector<Voter> static_voters;
  // controller.quorum.bootstrap.servers, without ids: where to find the leader if no voters are known.
  std::vector<Voter> bootstrap_nodes;
  bool joins_voters = false;                   // adds itself to the voters once, as a new node does
  bool keeps_joining = false;                  // controller.quorum.auto.join.enable: whenever it is none
  std::vector<Endpoint> controller_endpoints;  // of this node's controller listeners
  QuorumTimes quorum_times;
  Arbiter* arbiter = nullptr;  // optional; must not call back after the end of the controller
  // Called on the controller's thread when an I/O error has ended its work. May be empty.
  std::function<void(const std::string& reason)> on_disk_failure;
  ControllerSettings settings;
  std::int64_t segment_bytes = 1 << 30;                // metadata.log.segment.bytes
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;    // metadata.log.segment.ms
  std::int64_t snapshot_after_bytes = 20 << 20;        // metadata.log.max.record.bytes.between.snapshots
  std::int64_t snapshot_after_ms = 3600 * 1000;        // metadata.log.max.snapshot.interval.ms, 0 never
  std::int64_t retention_bytes = 100 << 20;            // metadata.max.retention.bytes, -1 no limit
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;  // metadata.max.retention.ms, -1 no limit
  std::int64_t cut_damaged_log_at = -1;                // barnabas.metadata.log.cut.at
  // metadata.max.idle.interval.ms: writes a NoOp record after this time without other records; 0 writes none.
  // NoOp records show other nodes that the leader is alive; a quorum of one does not need them.
  std::int64_t no_op_after_ms = 0;
};

}  // namespace barnabas::controller
