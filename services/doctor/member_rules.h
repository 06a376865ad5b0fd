// The rules about how consumers have set up their group. All give notes. See rules.h for what all rules have
// in common.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/monitoring/client_events.h"
#include "common/topic_partition.h"
#include "services/admin/model.h"
#include "services/doctor/finding.h"

namespace barnabas::services::doctor {

// `topics` are sorted. Both rules ignore all other topics, which the user may not describe.
std::optional<Finding> mixed_subscriptions(const Group& group, std::span<const Topic> topics);
std::optional<Finding> idle_members(const Group& group, std::span<const Topic> topics);

// A member has found no commit in the partition, and has asked only for its latest offset.
struct LateStart {
  std::string group, client;
  TopicPartition partition;
  std::int64_t offset = 0;
};
std::vector<LateStart> late_starts(std::span<const ClientEvent> steps);
// One finding for each group and topic. `earliest`: the present starts of the logs.
Findings skipped_records(std::span<const LateStart> starts,
                         const std::map<TopicPartition, std::int64_t>& earliest);

// Clients that commit for one partition at the same time, without being members. One finding for each group
// and topic.
Findings shared_partitions(std::span<const ClientEvent> steps);

}  // namespace barnabas::services::doctor
