// Counters and times of the controller, for metrics.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "common/monitoring/metrics.h"
#include "common/mutex.h"

namespace barnabas::controller {

// A node's place in the quorum.
struct QuorumStatus {
  std::string_view
      state;  // a literal, as in Kafka's metric current-state; empty: the controller does not run
  std::int32_t leader_id = -1;
  std::int32_t epoch = 0;
  std::int32_t voted_id = -1;
  std::int64_t high_watermark = -1;
  std::int64_t log_end_offset = 0;
  std::int64_t fetched_records = 0;
  std::int64_t current_at_ms = 0;  // monotonic: when this node last had all committed records
  bool is_joining = false;         // it wants to become a voter
  // Only on the leader: each voter, and the time since its last fetch or since the election.
  std::vector<std::pair<std::int32_t, std::int64_t>> silences_ms = {};
};

// Written by the controller's thread, read by any thread. Times are recorded in microseconds and shown in
// milliseconds.
struct ControllerMeasurements {
  ControllerMeasurements() = default;
  ControllerMeasurements(const ControllerMeasurements&) = delete;

  Summary queue_time{0.001};       // from queuing a command until the thread took it
  Summary processing_time{0.001};  // of a command, without its commit
  Summary commit_time{0.001};      // from a batch's append until it was committed
  Summary election_time{0.001};    // from the start or the loss of a leader until the next one was known
  Counter appended_records;        // as the leader
  Counter errors;                  // failures to write or apply metadata; excludes invalid requests
  Counter unclean_elections;       // elections of replicas that were not in sync

  mutable Mutex mutex;
  QuorumStatus quorum GUARDED_BY(mutex);
};

}  // namespace barnabas::controller
