#include "controller/managers/placement.h"

#include <algorithm>

#include "common/strings/text.h"
#include "controller/planner/planner.h"

namespace barnabas::controller {

ApiResult<std::vector<std::vector<std::int32_t>>> place_replicas(const PlacementRequest& request,
                                                                 std::vector<UsableBroker> brokers,
                                                                 Random& random) {
  if (request.replication_factor <= 0) {
    return refuse(protocol::ErrorCode::kInvalidReplicationFactor,
                  concat("Invalid replication factor ", request.replication_factor,
                         ": a partition needs at least one replica."));
  }
  const bool any_unfenced =
      std::any_of(brokers.begin(), brokers.end(), [](const UsableBroker& broker) { return !broker.fenced; });
  if (!any_unfenced)
    return refuse(
        protocol::ErrorCode::kInvalidReplicationFactor,
        std::string("No broker can take a replica: each is fenced or has only cordoned log directories."));
  const auto count = static_cast<std::size_t>(request.replication_factor);
  if (brokers.size() < count) {
    return refuse(
        protocol::ErrorCode::kInvalidReplicationFactor,
        concat("The target replication factor of ", request.replication_factor,
               " cannot be reached because only ", brokers.size(),
               " broker(s) are registered or some brokers have all their log directories cordoned."));
  }
  // The planner sees only these partitions, so a random order spreads small topics over the cluster.
  for (std::size_t i = brokers.size(); i > 1; --i) std::swap(brokers[i - 1], brokers[random.below(i)]);
  std::vector<planner::Broker> candidates;
  for (const UsableBroker& broker : brokers) {
    candidates.push_back({broker.id, broker.rack.value_or(""),
                          broker.fenced ? planner::Standing::kResting : planner::Standing::kUsable});
  }
  return planner::place(std::move(candidates), static_cast<std::size_t>(request.partitions), count);
}

}  // namespace barnabas::controller
