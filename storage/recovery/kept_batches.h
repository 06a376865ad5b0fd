// The batches of a segment that a start keeps after a crash: all before the first one that is not sound.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/log/batch_scanner.h"
#include "storage/recovery/stored_segment.h"

namespace barnabas::storage {

// Only reads. Single-threaded; the file outlives it.
class KeptBatches {
 public:
  // `position` is 0, or the end of a batch whose offsets end at `offset`.
  KeptBatches(File& file, const StoredSegment& segment, std::int64_t position, std::int64_t offset);

  // Returns null after the last one. The batch is valid until the next call. ENOTSUP at a message set of
  // magic 0 or 1.
  IoResult<const records::BatchView*> next();
  // After the last batch: why the segment ends there. Empty if the whole segment is kept.
  std::string_view fault() const { return fault_; }
  // Where the batch that next() has returned begins. After the last one, where the kept bytes end.
  std::int64_t position() const { return scanner_.position(); }
  // The offset after the batches so far.
  std::int64_t next_offset() const { return next_offset_; }

 private:
  IoResult<std::string_view> find_fault(ScanOutcome outcome);
  IoResult<std::string_view> compare_with_neighbors();

  File& file_;
  const StoredSegment segment_;
  BatchScanner scanner_;
  std::int64_t next_offset_;
  std::string_view fault_;
  bool has_gap_ = false;          // between the offsets of the batches so far
  std::int32_t last_epoch_ = -1;  // of the batch before
};

}  // namespace barnabas::storage
