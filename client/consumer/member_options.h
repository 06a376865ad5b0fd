// The settings of a member of a consumer group.
#pragma once

#include <chrono>
#include <optional>

#include "client/consumer/assignors.h"

namespace barnabas::client {

// Names in comments are those of Kafka's consumer, with its defaults.
struct MemberOptions {
  std::optional<std::string> instance_id = {};                             // group.instance.id
  std::chrono::milliseconds session_timeout{45'000};                       // session.timeout.ms
  std::chrono::milliseconds rebalance_timeout{300'000};                    // max.poll.interval.ms
  std::optional<std::string> assignor = {};                                // group.remote.assignor
  std::vector<Assignor> offered = {kAssignors.begin(), kAssignors.end()};  // partition.assignment.strategy
};

}  // namespace barnabas::client
