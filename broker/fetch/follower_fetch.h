// Fetches of the followers of this broker's partitions.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "broker/fetch/fetch_partition.h"
#include "broker/partition/partition_manager.h"
#include "controller/node_commands.h"

namespace barnabas::broker {

// A broker that fetches as a follower.
struct Follower {
  std::int32_t broker = -1;
  std::int64_t epoch = -1;  // -1: unknown
  SessionTime session = {};
};

// Sends a leader's proposal to the controller.
using ProposeReplicas =
    std::function<void(const std::shared_ptr<Partition>& partition, controller::AlterPartition wanted)>;

// Takes a fetch as the acknowledgement of everything below its offsets. Where the follower's log differs from
// this one, it acknowledges nothing. No lock may be held: producers get their answers here.
void note_follower(const PartitionManager& manager, const std::vector<FetchPartition>& wanted,
                   const Follower& follower, const ProposeReplicas& propose);

}  // namespace barnabas::broker
