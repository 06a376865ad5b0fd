// Settings of streams groups (group_options.cc).
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <vector>

namespace barnabas::groups::streams {

class DescriptionMemory;

// Settings of the broker. Read-only, as in Kafka.
struct Settings {
  Settings() = default;

  bool enabled = true;  // group.coordinator.rebalance.protocols
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();
  // Null unless group.streams.topology.description.plugin.class names Kafka's in-memory plugin.
  std::shared_ptr<DescriptionMemory> descriptions;
};

// The effective settings of one group.
struct GroupConfig {
  std::int32_t session_timeout_ms = 45'000;
  std::int32_t heartbeat_interval_ms = 5'000;
  std::int32_t assignment_interval_ms = 1'000;
  std::int32_t initial_rebalance_delay_ms = 3'000;
  std::int32_t standby_replicas = 0;
  std::int32_t task_offset_interval_ms = 60'000;
  std::int64_t acceptable_recovery_lag = 10'000;
  std::vector<std::string> rack_aware_tags = {};  // the client tags that members should have
  bool prompt = false;                            // barnabas.group.prompt.rebalance
};

}  // namespace barnabas::groups::streams
