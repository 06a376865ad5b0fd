// One cleaning of one log: builds the key map of the dirty part, then rewrites every group of segments
// without the records that are not needed.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>

#include "common/function_ref.h"
#include "storage/compaction/batch_filter.h"
#include "storage/compaction/cleaned_output.h"
#include "storage/compaction/cleaning_plan.h"
#include "storage/compaction/delete_horizons.h"
#include "storage/compaction/key_offsets.h"
#include "storage/log/log.h"

namespace barnabas::storage {

struct CleaningLimits {
  std::size_t key_bytes = std::size_t{128} << 20;  // for the key map
  double load_factor = 0.9;
  std::size_t io_bytes = std::size_t{512} << 10;  // size of one read
  HashSecret secret;
  // async: output is synced and put in place on a separate thread while the next group is read, and records
  // are read on threads with a low priority.
  std::launch exchanges = std::launch::deferred;
  bool keeps_expired = false;  // tombstones and markers
};

struct CleaningReport {
  std::int64_t first_dirty = 0;
  std::int64_t end = 0;  // the first dirty offset afterwards
  std::int64_t bytes_read = 0;
  std::int64_t bytes_written = 0;
  std::int64_t map_bytes_read = 0;
  FilterCounts records;
  double map_utilization = 0;
  std::int64_t horizon_ms = kNoHorizon;  // when the first of the remaining tombstones expires
};

// Called once, before the first segment is replaced or, if none is, before the cleaning ends. Returns when
// everything in the log is durable and no recovery can start inside the sources.
using SettleSources = std::function<StorageResult<void>()>;

// Called with the number of bytes after each read or write. May block (the throttle). Returning false aborts
// the cleaning.
using CleaningPace = std::function<bool(std::int64_t bytes)>;

// Errors:
// * kClosed: the cleaning was aborted, or the log does not allow it any more.
// * kNotFound: the log's directory was renamed.
// * kNoSpace: the disk is full.
// * kCorruptRecord: the log cannot be cleaned.
// * Others: the directory is offline.
// Segments replaced before an error stay replaced and are valid; a later cleaning starts again.
// Single-threaded.
class LogCleaning {
 public:
  LogCleaning(Log& log, CleaningPlan plan, const CleaningLimits& limits, std::int64_t now_ms,
              SettleSources settle, CleaningPace pace);

  StorageResult<CleaningReport> run();

 private:
  StorageResult<void> at_low_priority(FunctionRef<StorageResult<void>()> work) const;
  StorageResult<void> collect_aborted();
  StorageResult<void> build_map();
  // Returns false when the map is full.
  StorageResult<bool> map_segment(Segment& segment, CleanedTransactions& transactions);
  StorageResult<bool> map_batch(const records::BatchView& batch, CleanedTransactions& transactions);
  bool note(ByteView key, std::int64_t offset);
  bool put_noted();
  StorageResult<void> clean_group(const SegmentRun& group, CleanedTransactions& transactions);
  StorageResult<void> exchange();
  StorageResult<void> finish_exchange();
  StorageResult<void> settle();
  StorageResult<void> clean_segment(Segment& segment, BatchFilter& filter, CleanedTransactions& transactions,
                                    CleanedOutput& output);
  StorageResult<void> clean_run(ByteView run, BatchFilter& filter, CleanedTransactions& transactions,
                                CleanedOutput& output);
  void note_horizon(const records::BatchView& kept);
  void begin_offsets_of(const Segment& segment);
  StorageResult<void> check_offsets(const records::BatchView& batch);
  StorageResult<void> proceed(std::int64_t bytes);
  std::unexpected<StorageError> read_failure(const Segment& segment, const IoError& error) const;
  std::unexpected<StorageError> corrupt(std::int64_t offset, std::string_view why) const;

  Log& log_;
  const CleaningPlan plan_;
  const CleaningLimits limits_;
  const std::int64_t now_ms_;
  SettleSources settle_;  // null after the call
  const CleaningPace pace_;
  const std::shared_ptr<const LogConfig> config_;
  KeyOffsets keys_;
  struct Noted {
    KeyHash key;
    std::int64_t offset = 0;
  };
  std::array<Noted, KeyOffsets::kAtOnce> noted_;  // to be put into the map
  std::size_t noted_count_ = 0;
  std::vector<AbortedEntry> aborted_;
  LastRecords producers_;
  std::vector<EpochEntry> epochs_;
  Buffer chunk_;
  CleaningReport report_;
  std::int64_t rewritten_in_group_ = 0;
  std::int64_t gone_in_group_ = 0;
  std::uint32_t offsets_sum_ = 0;  // of the batches that were read from the current segment
  std::int64_t next_offset_ = 0;   // after the last of them
  std::int64_t segment_end_ = 0;   // the base offset of the next segment
  // The replacement in progress. Its data is in members, not in the task: if std::async cannot create a
  // thread, it has already moved the task's data away, and finish_exchange() runs the task.
  SegmentRun exchanged_group_;
  std::unique_ptr<CleanedOutput> exchanged_output_;
  std::future<StorageResult<void>> exchange_;  // the last member, because its task uses the others
};

}  // namespace barnabas::storage
