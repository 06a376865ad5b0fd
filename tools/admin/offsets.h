// Reads the offsets of partitions.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/topic_partition.h"
#include "tools/admin/client.h"

namespace barnabas::tools {

// Timestamps with a meaning of their own in ListOffsets.
inline constexpr std::int64_t kLatest = -1;
inline constexpr std::int64_t kEarliest = -2;

// The first offset at or after `timestamp` (milliseconds) of each partition; -1 if there is none. Asks the
// leaders. With `committed_only`, a partition ends where its first open transaction begins.
std::map<TopicPartition, Result<std::int64_t, Failure>> list_offsets(
    AdminClient& admin, const std::vector<TopicPartition>& partitions, std::int64_t timestamp,
    bool committed_only = false);

// The same, but throws the first error.
std::map<TopicPartition, std::int64_t> require_offsets(AdminClient& admin,
                                                       const std::vector<TopicPartition>& partitions,
                                                       std::int64_t timestamp);

}  // namespace barnabas::tools
