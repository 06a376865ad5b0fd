// Deadlines of a group shard.
#pragma once

#include <cstdint>
#include <string>

#include "coordinators/runtime/deadlines.h"

namespace barnabas::groups {

enum class DeadlineKind : std::uint8_t {
  kSession,        // a member sent no heartbeat, or a pending member did not join
  kInitialDelay,   // end of the delay in which a new group waits for more members
  kJoin,           // rebalance timeout of the join phase
  kSync,           // rebalance timeout of the sync phase
  kLeaderAnswer,   // end of the leader's wait for the other members to sync
  kExpireOffsets,  // periodic check for expired offsets and groups
  kFindOrphans     // after the load: removes offsets of deleted topics
};

struct DeadlineEvent {
  DeadlineKind kind{};
  std::string group_id = {};
  std::string member_id = {};       // kSession
  std::int32_t delay_ms = 0;        // kInitialDelay: length of the delay that ends
  std::int32_t remaining_ms = 0;    // kInitialDelay: how much longer it may be extended
  std::int32_t generation_id = -1;  // kSync
};

using Deadline = coordinators::Deadline;
using Deadlines = coordinators::Deadlines<DeadlineEvent>;

}  // namespace barnabas::groups
