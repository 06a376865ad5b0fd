// The limits for copying replicas, which are configurations of brokers and topics.
#pragma once

#include <cstdint>
#include <set>

#include "tools/commands/reassign_plan.h"

namespace barnabas::tools {

// Limits the copying between the brokers of these moves, in bytes per second.
void set_throttles(AdminClient& admin, const PartitionMoves& moves, std::int64_t rate);
// Limits the copying between the log directories of the brokers of these replicas.
void set_log_dir_throttle(AdminClient& admin, const std::set<Replica>& replicas, std::int64_t rate);
// Removes all limits of the running brokers, and those of the topics in the assignment.
void clear_throttles(AdminClient& admin, const Assignment& assignment);

}  // namespace barnabas::tools
