// Assigns the replicas of new partitions to brokers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/random.h"
#include "controller/api_error.h"

namespace barnabas::controller {

struct UsableBroker {
  std::int32_t id = -1;
  std::optional<std::string> rack;
  bool fenced = false;
};

struct PlacementRequest {
  std::int32_t partitions = 1;
  std::int16_t replication_factor = 1;
};

// Returns the replicas of each partition, preferred leader first, spread over the racks and the brokers. The
// first replica is always an unfenced broker; within a rack, fenced brokers come last. The error is a message
// for the user.
ApiResult<std::vector<std::vector<std::int32_t>>> place_replicas(const PlacementRequest& request,
                                                                 std::vector<UsableBroker> brokers,
                                                                 Random& random);

}  // namespace barnabas::controller
