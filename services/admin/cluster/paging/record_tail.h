// Finds the newest records of several partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "services/admin/cluster/paging/record_place.h"

namespace barnabas::services::cluster {

// A search reads the partitions and keeps an entry in memory for each record of the tail.
inline constexpr std::int64_t kMaxTail = 10'000;

// Sets the next offset of every range so that the last `count` records of all partitions follow; `count` is
// at most kMaxTail. There are fewer if the partitions have fewer, or if `bytes_left` is used up first.
// Blocks.
std::optional<ClusterError> find_tail(std::span<PartitionRange> ranges, std::int64_t count,
                                      std::int64_t& bytes_left);

}  // namespace barnabas::services::cluster
