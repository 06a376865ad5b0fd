#include "storage/recovery/kept_batches.h"

#include <cerrno>
#include <utility>

#include "storage/log/sound_batches.h"

namespace barnabas::storage {

KeptBatches::KeptBatches(File& file, const StoredSegment& segment, std::int64_t position, std::int64_t offset)
    : file_(file),
      segment_(segment),
      scanner_(file, position, segment.bytes, BatchScanner::Depth::kWhole, /*window_bytes=*/1 << 20),
      next_offset_(offset) {}

IoResult<const records::BatchView*> KeptBatches::next() {
  const auto outcome = scanner_.next();
  if (outcome == ScanOutcome::kEnd) return nullptr;
  const auto fault = outcome ? find_fault(*outcome) : std::unexpected(outcome.error());
  if (!fault) return std::unexpected(fault.error());
  fault_ = *fault;
  if (!fault_.empty()) return nullptr;
  next_offset_ = scanner_.batch().next_offset();
  return &scanner_.batch();
}

IoResult<std::string_view> KeptBatches::find_fault(ScanOutcome outcome) {
  if (outcome == ScanOutcome::kLegacy) {
    const auto is_old = is_message_set(file_, position(), segment_.bytes);
    if (!is_old) return std::unexpected(is_old.error());
    if (*is_old) return std::unexpected(IoError{ENOTSUP, "a message set of magic 0 or 1"});
  }
  if (outcome != ScanOutcome::kBatch) return "a batch is truncated or invalid";
  const records::BatchView& batch = scanner_.batch();
  if (!batch.crc_is_valid()) return "a batch has a wrong CRC";
  if (batch.last_offset_delta() < 0 || batch.last_offset() < next_offset_ ||
      batch.last_offset() - segment_.base_offset > INT32_MAX)
    return "offsets do not continue the log";
  return compare_with_neighbors();
}

// The CRC covers neither the base offset nor the leader epoch. If one of them were too high, this log would
// win an election as the most recent one.
IoResult<std::string_view> KeptBatches::compare_with_neighbors() {
  const records::BatchView& batch = scanner_.batch();
  const bool is_after_gap = batch.base_offset() > next_offset_;
  const bool had_gap = std::exchange(has_gap_, has_gap_ || is_after_gap);
  const std::int32_t epoch = batch.leader_epoch(), before = std::exchange(last_epoch_, epoch);
  if (next_offset_ < segment_.synced_offset || (!is_after_gap && epoch == before)) return "";
  const auto next = scanner_.peek_next();
  if (!next) return std::unexpected(next.error());
  // Epochs can go back for good, after a restore of older metadata. A single batch out of line is damaged.
  const std::int32_t after = *next ? (*next)->leader_epoch : -1;
  if (epoch != -1 && after != -1 && before <= after && (epoch < before || epoch > after))
    return "a batch has a wrong leader epoch";
  if (is_after_gap && (*next ? (*next)->base_offset < batch.next_offset() : !segment_.next_base && !had_gap))
    return "a batch has a wrong offset";
  return "";
}

}  // namespace barnabas::storage
