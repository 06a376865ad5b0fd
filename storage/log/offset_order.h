// No checksum covers the offset of a batch. A consumer would take a changed one for a gap, and skip records.
// So a read of the bytes that a start has found on the disk checks the order of their offsets.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>

#include "storage/log/sound_batches.h"

namespace barnabas::storage {

// Belongs to one segment. Any thread may call it.
class OffsetOrder {
 public:
  void distrust_first(std::int64_t bytes) { unchecked_to_ = bytes; }
  void truncate(std::int64_t bytes) { unchecked_to_ = std::min<std::int64_t>(unchecked_to_, bytes); }
  bool is_checked(std::int64_t start, std::int64_t stop) const {
    return start > unchecked_to_ || checked_to_ >= std::min<std::int64_t>(stop + 1, unchecked_to_);
  }

  // Checks the batches of `range` up to the one at position `stop`, for a reader at `offset`. If they are out
  // of order, it returns an offset shortly before the damage.
  IoResult<std::optional<std::int64_t>> check(File& file, const FileRange& range, std::int64_t offset,
                                              std::int64_t stop);

 private:
  // Only a reader from the beginning of the segment spares later ones the work.
  std::atomic<std::int64_t> checked_to_{0}, unchecked_to_{0};
};

}  // namespace barnabas::storage
