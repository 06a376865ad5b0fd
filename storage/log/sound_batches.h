// Reads the intact batches of a segment file, and tells where it has skipped damaged bytes.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/batch_scanner.h"
#include "storage/log/leader_epoch_cache.h"

namespace barnabas::storage {

// A range of a file, and the offsets that belong into it. Both ends are exclusive.
struct FileRange {
  std::int64_t position = 0;
  std::int64_t end_position = 0;
  std::int64_t offset = 0;
  std::int64_t end_offset = 0;
  std::int64_t boundary = INT64_MAX;  // if the range reaches this offset, a batch ends directly before it
};

// Whether this is an empty batch that a salvage has put in place of lost records.
bool is_filler(const records::BatchView& batch);

// True if the bytes at `position` are a message of magic 0 or 1, not damage that looks like one.
IoResult<bool> is_message_set(File& file, std::int64_t position, std::int64_t end);

// The CRC does not cover the leader epoch. Returns the right one if the scanner's batch differs from
// `epochs`. If a neighbor differs, too, and the epochs of the two fit together, then it is `epochs` that is
// wrong.
std::optional<std::int32_t> corrected_epoch(const LeaderEpochCache& epochs, const BatchScanner& scanner,
                                            const std::optional<BatchScanner::Header>& previous);

// A batch is sound if its CRC is right and its offsets, which the CRC does not cover, fit between those of
// its neighbors. Single-threaded; the file must outlive it.
class SoundBatches {
 public:
  // `window_bytes`: bytes per read; more only for a larger batch.
  SoundBatches(File& file, const FileRange& range, std::size_t window_bytes = 256 << 10);

  // Returns null at the end of the range. The batch is valid until the next call. ENOTSUP at a message set of
  // magic 0 or 1.
  IoResult<const records::BatchView*> next();
  // The damaged bytes directly before the last result of next().
  const std::optional<FileRange>& skipped() const { return skipped_; }
  // Where the batch that next() returned last begins and ends.
  std::int64_t position() const { return scanner_->position(); }
  std::int64_t end_position() const { return scanner_->batch_end(); }
  // The offset after the last sound batch.
  std::int64_t next_offset() const { return next_offset_; }
  // For the batch that next() returned last.
  std::optional<std::int32_t> corrected_epoch(const LeaderEpochCache& epochs) const;

 private:
  bool fits(const records::BatchView& batch) const;
  IoResult<bool> overlaps_next(const records::BatchView& batch) const;
  IoResult<bool> begins_sound_batch(std::int64_t position) const;
  IoResult<std::int64_t> end_of_damage(ScanOutcome outcome) const;
  IoResult<std::int64_t> find_sound_batch(std::int64_t position) const;

  File& file_;
  const FileRange range_;
  const std::size_t window_bytes_;
  std::int64_t next_offset_;
  std::optional<BatchScanner> scanner_;
  std::optional<FileRange> skipped_;
  std::optional<BatchScanner::Header> current_, previous_;
};

}  // namespace barnabas::storage
