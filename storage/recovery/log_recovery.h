// Recovery after an unclean stop: verifies every batch from the recovery point on.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "common/mutex.h"
#include "storage/log/segment.h"
#include "storage/recovery/log_loader.h"

namespace barnabas::storage {

// Verifies several segments at once, each on a thread of its own: CRCs, indexes and offsets do not depend on
// other segments. Producers, snapshots and the end of the log do. The thread that read a segment handles
// these when all segments before it are done. Exists only during LogLoader::recover.
class LogLoader::Recovery {
 public:
  Recovery(LogLoader& loader, std::size_t first);

  // Sets the loader's end offset. Returns how many segments remain; the others come after damaged records.
  StorageResult<std::size_t> run();

 private:
  struct Scan {
    std::size_t index = 0;
    SegmentPtr segment;
    std::int64_t end_offset = 0;   // after the last good batch
    std::int64_t good_bytes = 0;   // the file's prefix that has only good batches
    std::string_view fault;        // why the scan stopped; empty if the whole segment is good
    std::int64_t first_last = -1;  // last offset of the first batch; -1 without one
    struct EpochRun {
      EpochEntry entry;
      bool is_confirmed = false;  // by a second batch
    };
    std::vector<EpochRun> epochs;
    // The headers of batches with a producer id, in log order; for markers, the whole batch.
    Buffer producers;
    bool joined = false;  // the segments before are done, and `producers` is applied
  };

  void work();
  StorageResult<void> recover(Scan& scan);
  StorageResult<void> read(Scan& scan);
  StorageResult<void> note(Scan& scan, const records::BatchView& batch);
  // Waits until all segments before are done, then checks that this one continues them. False if the log ends
  // before this segment.
  StorageResult<bool> join(Scan& scan);
  StorageResult<void> apply_producers(Scan& scan);
  StorageResult<void> finish(Scan& scan);
  void end_log_at(std::size_t segments);

  LogLoader& loader_;
  Log& log_;
  const std::size_t first_;
  const std::vector<SegmentPtr> segments_;
  std::atomic<std::size_t> next_;

  Mutex mutex_;
  Condition done_;
  std::size_t turn_ GUARDED_BY(mutex_);  // index of the segment whose predecessors are done
  std::size_t kept_ GUARDED_BY(mutex_);
  std::optional<StorageError> error_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
