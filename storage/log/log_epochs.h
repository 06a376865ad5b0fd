// The leader epochs of a log, and their file leader-epoch-checkpoint.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/log/leader_epoch_cache.h"
#include "storage/log/log_folder.h"
#include "storage/log/log_offsets.h"

namespace barnabas::storage {

// Knows when the file must be written. Thread-safe; owned by a Log.
class LogEpochs {
 public:
  LogEpochs(const LogLocks& locks, LogFolder& folder, const LogOffsets& offsets)
      : locks_(locks), folder_(folder), offsets_(offsets) {}

  std::int32_t latest() const { return latest_; }  // -1 if none
  std::optional<std::int32_t> epoch_of(std::int64_t offset) const;
  EpochEndOffset end_offset_for(std::int32_t epoch) const;
  std::vector<EpochEntry> entries() const;
  LeaderEpochCache copy() const;
  const LeaderEpochCache& cache() const REQUIRES(log_state) { return epochs_; }

  // Takes the epochs that the file has.
  void assume(LeaderEpochCache stored) REQUIRES(log_state) {
    epochs_ = std::move(stored);
    note_latest();
  }
  void replace(LeaderEpochCache epochs) REQUIRES(log_state) {
    epochs_ = std::move(epochs);
    note_change(true);
  }
  void assign(std::int32_t epoch, std::int64_t at) REQUIRES(log_state) {
    note_change(epochs_.assign(epoch, at));
  }
  void truncate_from_start(std::int64_t at) REQUIRES(log_state) {
    note_change(epochs_.truncate_from_start(at));
  }
  void truncate_from_end(std::int64_t at) REQUIRES(log_state) { note_change(epochs_.truncate_from_end(at)); }

  bool is_dirty() const REQUIRES(log_state) { return dirty_; }
  void mark_dirty() REQUIRES(log_state) { note_change(true); }
  std::uint32_t changes() const REQUIRES(log_state) { return changes_; }
  // Without `sync`, the file stays dirty until note_synced().
  StorageResult<void> write(bool sync) REQUIRES(log_flusher);
  // Call this after a sync of the whole file system, with the value of changes() from before write().
  void note_synced(std::uint32_t changes) REQUIRES(log_state) { dirty_ &= changes != changes_; }

 private:
  void note_latest() REQUIRES(log_state) { latest_ = epochs_.latest().value_or(EpochEntry{-1, 0}).epoch; }
  void note_change(bool is_changed) REQUIRES(log_state) {
    if (!is_changed) return;
    dirty_ = true;
    ++changes_;
    note_latest();
  }

  const LogLocks& locks_;
  LogFolder& folder_;
  const LogOffsets& offsets_;
  LeaderEpochCache epochs_ GUARDED_BY(log_state);
  std::atomic<std::int32_t> latest_ = -1;
  std::uint32_t changes_ GUARDED_BY(log_state) = 0;
  bool dirty_ GUARDED_BY(log_state) = false;
};

}  // namespace barnabas::storage
