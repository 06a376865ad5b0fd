// The local side of tiered storage: a log whose oldest records are in an object store.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/log/log_locks.h"
#include "storage/log/log_types.h"
#include "storage/log/transaction_index.h"

namespace barnabas::storage {

class Log;

// Knows how far the object store has copies. Thread-safe; owned by the log.
class LogTiering {
 public:
  explicit LogTiering(Log& log) : log_(log) {}

  bool has_remote_part() const EXCLUDES(log_state);
  // The log start of a tiered log.
  std::optional<std::int64_t> remote_start() const REQUIRES(log_state);
  // The object store has all local records below this offset, so retention may delete them. -1 if unknown.
  std::int64_t copied_end() const { return copied_end_.load(); }
  // The highest offset that was known to be in the store, even if it has been deleted since; or -1.
  std::int64_t last_copied() const { return last_copied_.load(); }
  // Does nothing if the log was truncated since the view. A damaged log may have lost its snapshots, and
  // needs `producers`, the store's snapshot at the offset.
  void set_copied_end(const CleaningView& view, std::int64_t offset, Buffer producers = {});
  void forget_copies() REQUIRES(log_state) { copied_end_ = last_copied_ = -1; }
  // The object store's producer snapshot, if it is for this offset.
  Buffer copied_producers_at(std::int64_t offset) const;
  // An empty log with this mark replaces no lost one. The mark is a file; its loss costs a look at the store.
  bool is_original() const;
  void mark_original();
  // With this mark, the log has only a part of its backup. It is a file, too.
  bool is_loading() const;
  StorageResult<void> begin_loading();
  StorageResult<void> end_loading();
  // Lets the log begin with its local records if it is no longer tiered.
  void drop_unwanted_remote_part();
  // The aborted transactions that overlap [from, until) and have a local marker.
  StorageResult<std::vector<AbortedEntry>> local_aborts(std::int64_t from, std::int64_t until) const;
  StorageResult<RemotePrefix> prefix_until(std::int64_t end) const;
  // Removes all local records, and continues after `prefix`.
  StorageResult<void> continue_after(const RemotePrefix& prefix);

 private:
  StorageResult<void> store_prefix(const RemotePrefix& prefix) REQUIRES(log_swap, log_writer, log_flusher);

  Log& log_;
  std::atomic<std::int64_t> copied_end_{-1};
  std::atomic<std::int64_t> last_copied_{-1};
  Buffer copied_producers_ GUARDED_BY(log_state);
};

}  // namespace barnabas::storage
