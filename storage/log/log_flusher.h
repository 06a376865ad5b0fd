// Makes a log durable in its own files.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "common/clock.h"
#include "storage/files/storage_error.h"
#include "storage/log/log_locks.h"

namespace barnabas::storage {

class Log;

// Each includes the one before it.
enum class FlushExtent : std::uint8_t { kClosedSegments, kRecords, kActiveIndexes };

// Knows when a flush is due, and raises the recovery point. Thread-safe; owned by the log.
class LogFlusher {
 public:
  explicit LogFlusher(Log& log) : log_(log) {}

  // Makes everything appended so far durable. Concurrent callers share one fdatasync. flush_to returns at
  // once if everything below `offset` is already durable.
  StorageResult<void> flush();
  StorageResult<void> flush_to(std::int64_t offset);
  // Flushes if flush.ms has passed since the first unflushed append. Otherwise flushes the segments that were
  // closed since the last flush. Before that, it carries out a postponed roll.
  StorageResult<void> flush_if_due();
  StorageResult<void> flush_locked(FlushExtent extent) REQUIRES(log_flusher);
  // Call this after a roll that has left a gap, at which a recovery would otherwise end the log.
  StorageResult<void> sync_gap() REQUIRES(log_swap, log_flusher);
  // A flush in two steps, between which the caller syncs the whole file system.
  struct JointFlush {
    std::int64_t end = 0;
    std::uint64_t suspensions = 0;
    std::uint32_t folder_changes = 0, epoch_changes = 0;
  };
  // Returns nullopt if the log needs a flush of its own.
  std::optional<JointFlush> begin_joint_flush();
  void end_joint_flush(const JointFlush& flush);
  bool has_unsynced_data() const;
  // The offset where a recovery can start: at or below the recovery point, and not after a segment whose
  // indexes may not be on disk yet.
  std::int64_t recovery_start() const;

  void note_append(const Clock& clock) {
    if (std::int64_t since = unflushed_since_ms_; since < 0)
      unflushed_since_ms_.compare_exchange_strong(since, clock.monotonic_ms());
  }
  void note_roll() { rolled_.store(true); }
  void postpone_roll() { owes_roll_.store(true); }

 private:
  StorageResult<void> sync_files(FlushExtent extent) REQUIRES(log_flusher);
  StorageResult<void> roll_beside_appends() REQUIRES(log_swap);

  Log& log_;
  std::atomic<std::int64_t> unflushed_since_ms_{-1};
  std::atomic<bool> rolled_{false};  // since the last flush
  std::atomic<bool> owes_roll_{false};
};

}  // namespace barnabas::storage
