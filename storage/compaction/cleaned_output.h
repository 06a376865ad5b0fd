// The output of a cleaning for one group of segments.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "records/batch.h"
#include "storage/compaction/cleaning_plan.h"
#include "storage/log/log.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

// Usually one segment; more if the offsets or bytes do not fit into it. Deletes its files in the destructor
// unless release() was called. Single-threaded.
class CleanedOutput {
 public:
  // `suffix`: see make_cleaned_segment().
  explicit CleanedOutput(Log& log, std::string_view suffix = ".cleaned") : log_(log), suffix_(suffix) {}
  ~CleanedOutput();
  CleanedOutput(const CleanedOutput&) = delete;
  CleanedOutput& operator=(const CleanedOutput&) = delete;

  StorageResult<void> begin(std::int64_t base_offset);
  // The batch's bytes must stay valid until the next write().
  StorageResult<void> add(const records::BatchView& batch);
  StorageResult<void> add(Buffer rewritten);
  StorageResult<void> add_aborted(const AbortedEntry& entry);
  // Writes out what was added.
  StorageResult<void> write();
  // Makes everything durable, with the time of the last source.
  StorageResult<void> finish(std::int64_t modified_ms);
  const SegmentRun& segments() const { return segments_; }
  std::int64_t bytes() const { return bytes_; }
  // Call this when the log has taken over the files.
  void release() { segments_.clear(); }

 private:
  struct Added {
    std::int64_t size;
    std::int64_t last_offset;
    std::int64_t max_timestamp;
  };
  StorageResult<void> note(const records::BatchView& batch);

  Log& log_;
  const std::string_view suffix_;
  SegmentRun segments_;
  std::vector<ByteView> pieces_;
  std::vector<Added> added_;
  std::deque<Buffer> rewritten_;
  std::int64_t added_bytes_ = 0;
  std::int64_t unsynced_bytes_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace barnabas::storage
