// Helpers shared by the source files of SharePartition.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "coordinators/delivery/share_partition.h"

namespace barnabas::share {

inline std::size_t index_of(std::int64_t first, std::int64_t offset) {
  return static_cast<std::size_t>(offset - first);
}

// The state of a record that is rejected or has reached the delivery count limit.
inline RecordState undeliverable(const ShareLimits& limits) {
  return limits.has_dead_letters ? RecordState::kArchiving : RecordState::kArchived;
}

template <class See>
void SharePartition::for_each(std::int64_t first, std::int64_t last, See&& see) {
  first = std::max(first, start_offset_);
  if (last < first) return;
  cut(first);
  cut(last + 1);
  for (auto at = batch_at(first); at != in_flight_.end() && at->first <= last; ++at) {
    auto& [batch_first, batch] = *at;
    if (!batch.is_split()) {
      see(batch.whole, batch_first, batch.last);
      continue;
    }
    const std::int64_t end = std::min(last, batch.last);
    for (std::int64_t offset = std::max(first, batch_first); offset <= end; ++offset) {
      see(batch.each[index_of(batch_first, offset)], offset, offset);
    }
  }
}

}  // namespace barnabas::share
