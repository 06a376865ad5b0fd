// Topics, the leaders of their partitions, and offsets.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/topic_partition.h"
#include "common/uuid.h"

namespace barnabas::client {

using Brokers = std::vector<std::int32_t>;

struct Partition {
  std::int32_t index = 0;
  std::int32_t leader = -1;  // -1: none
  Brokers replicas;
  Brokers isr;
  // ELR (KIP-966); only DescribeTopicPartitions tells these two.
  std::optional<Brokers> eligible_leaders = {};
  std::optional<Brokers> last_known_eligible = {};
};

struct Topic {
  std::string name;
  Uuid id;  // zero with servers before Kafka 2.8
  bool internal = false;
  std::vector<Partition> partitions;  // by index
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
};

// The topics with these names, or all; sorted by name. A missing topic has its error. With `create`, the
// server may create missing topics, as it does for producers and consumers; a later call finds them.
void find_topics(const Admin& admin, const std::optional<std::vector<std::string>>& names, bool create,
                 Callback<std::vector<Topic>> done);

// Timestamps with a meaning of their own: the offset behind the last record, and the first offset.
inline constexpr std::int64_t kLatest = -1;
inline constexpr std::int64_t kEarliest = -2;

using Leaders = std::map<TopicPartition, std::int32_t>;
using FoundOffsets = std::map<TopicPartition, Result<std::int64_t, Error>>;

// The first offset at or after `timestamp_ms` of each partition; -1 if there is none. Asks all leaders at
// once, and has an entry for each partition. With `committed_only`, a partition ends where its first open
// transaction begins.
void list_offsets(const Admin& admin, const Leaders& partitions, std::int64_t timestamp_ms,
                  bool committed_only, Callback<FoundOffsets> done);

}  // namespace barnabas::client
