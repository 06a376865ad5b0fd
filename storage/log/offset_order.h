// No checksum covers the offset of a batch. A consumer would take a changed one for a gap, and skip records.
// So a read of the bytes that a start has found on the disk checks the order of their offsets. It also
// checks their leader epochs, because a consumer would wait for a leader with a changed one.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/log/sound_batches.h"

namespace barnabas::storage {

struct WrongEpoch {
  std::int64_t position = 0;  // of the batch
  std::int64_t offset = 0;
};

struct OrderFindings {
  std::optional<std::int64_t> disorder = {};  // an offset shortly before batches that are out of order
  std::vector<WrongEpoch> wrong_epochs = {};
};

// Belongs to one segment. Any thread may call it.
class OffsetOrder {
 public:
  void distrust_first(std::int64_t bytes) { unchecked_to_ = bytes; }
  void truncate(std::int64_t bytes) {
    unchecked_to_ = std::min<std::int64_t>(unchecked_to_, bytes);
    sum_ = Sum::kRight;
  }
  bool is_checked(std::int64_t start, std::int64_t stop) const {
    return start > unchecked_to_ || checked_to_ >= std::min<std::int64_t>(stop + 1, unchecked_to_);
  }

  // Checks the batches of `range` up to the one at position `stop`, for a reader at `offset`.
  IoResult<OrderFindings> check(File& file, const FileRange& range, std::int64_t offset, std::int64_t stop,
                                const LeaderEpochCache& epochs);

  // In the gap that a compaction has left, a batch can move and stay in order. Only the sum of all offsets
  // shows that; see Segment::offsets_sum(). Until this check has passed, may_have_moved() is true for a file
  // that may have gaps and still has its size from the start.
  void note_gap() { has_gaps_ = true; }
  bool has_gaps() const { return has_gaps_; }
  bool may_have_moved(std::int64_t bytes) const {
    return has_gaps_ && bytes == unchecked_to_ && sum_ != Sum::kRight;
  }
  IoResult<bool> has_moved(File& file, const FileRange& whole, std::optional<std::uint32_t> expected_sum);

 private:
  enum class Sum : std::uint8_t { kUnknown, kRight, kWrong };

  std::atomic<bool> has_gaps_{false};
  std::atomic<Sum> sum_{Sum::kUnknown};
  // Only a reader from the beginning of the segment spares later ones the work.
  std::atomic<std::int64_t> checked_to_{0}, unchecked_to_{0};
};

}  // namespace barnabas::storage
