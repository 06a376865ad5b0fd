// A segment as a start finds it, and what must be in it.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/damage/inventory.h"
#include "storage/damage/segment_check.h"

namespace barnabas::storage {

struct StoredSegment {
  std::int64_t base_offset = 0;
  std::int64_t bytes = 0;
  std::optional<std::int64_t> next_base;  // of the following segment
  const Inventory* inventory = nullptr;   // null if the log has none
  // Records below this offset cannot have been lost in a crash. INT64_MAX after a clean stop.
  std::int64_t synced_offset = INT64_MAX;

  bool is_resized() const;
  // The whole file, and the offsets that it may have.
  FileRange range() const;
  // The segment is known to have reached this offset.
  std::int64_t reached_offset() const;

  // Finds the damage below the synced offset. What is wrong above it is the usual result of a crash.
  IoResult<SegmentFindings> check(File& file, const LeaderEpochCache& epochs) const;
};

}  // namespace barnabas::storage
