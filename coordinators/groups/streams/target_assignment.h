// Computes the next target assignment of a streams group.
#pragma once

#include <cstdint>
#include <string_view>

#include "coordinators/groups/streams/group.h"
#include "coordinators/groups/streams/internal_topics.h"

namespace barnabas::groups::streams {

// The names of these settings in records and in Kafka's assignors.
inline constexpr std::string_view kStandbyReplicasConfig = "num.standby.replicas";
inline constexpr std::string_view kRackAwareTagsConfig = "rack.aware.assignment.tags";

struct AssignmentInput {
  const Group& group;
  const ConfiguredTopology& topology;
  const AssignmentConfigs& configs;
  const GroupOffsets& reported;
  const Member* updated = nullptr;  // replaces the member `former_id`; null if no member changes
  std::string_view former_id = {};
};

// Computes the target assignment for group epoch `epoch`. Assigns nothing while the topology is not ready.
// Appends records for the targets that change and for the epoch. Returns the target of `updated`.
Tasks assign_target(const AssignmentInput& input, std::int32_t epoch, std::int64_t now_ms, Records& records);

}  // namespace barnabas::groups::streams
