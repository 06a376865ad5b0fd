// What the metadata says about a segment in the object store.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/topic_partition.h"
#include "common/uuid.h"
#include "storage/log/leader_epoch_cache.h"

namespace barnabas::storage {

struct RemotePartition {
  Uuid topic_id;
  TopicPartition name;
  auto operator<=>(const RemotePartition&) const = default;
};

// The numbers are Kafka's.
enum class SegmentState : std::uint8_t { kCopying, kCopied, kDeleting, kDeleted };

// The broker of a segment that a restore has found.
inline constexpr std::int32_t kOfLostCluster = -1;

struct RemoteSegment {
  Uuid id;
  std::int64_t start = 0;
  std::int64_t end = 0;  // the offset after the last record
  std::int64_t max_timestamp = -1;
  std::int32_t bytes = 0;
  std::int32_t broker = kOfLostCluster;  // that has copied it
  bool may_have_aborts = true;
  SegmentState state = SegmentState::kCopying;
  std::vector<EpochEntry> epochs = {};  // ascending
  std::int64_t deleting_ms = 0;         // the time of the event kDeleting

  // For a description from outside: sorts the epochs, and drops those after the end. False if it is invalid.
  bool normalize() {
    std::ranges::sort(epochs);
    std::erase_if(epochs, [this](const EpochEntry& entry) { return entry.start_offset >= end; });
    return start >= 0 && start < end && bytes >= 0 && !epochs.empty();
  }
  bool operator==(const RemoteSegment&) const = default;
};

}  // namespace barnabas::storage
