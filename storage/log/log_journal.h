// A log's use of the journal of its directory.
#pragma once

#include <atomic>
#include <cstdint>

#include "common/bytes.h"
#include "common/function_ref.h"
#include "storage/files/storage_error.h"
#include "storage/log/log_locks.h"

namespace barnabas::storage {

class Journal;
class Log;

// Decides for each commit whether the journal or the log is synced. Thread-safe; owned by the log.
class LogJournal {
 public:
  explicit LogJournal(Log& log) : log_(log) {}

  // Appends the records of the last run that only the journal has.
  StorageResult<void> replay(Journal& journal);
  // `journal` is that of the log's directory, and outlives the log. Call this before the first append.
  void use(Journal* journal, bool adds_entries);
  // The same for a log that was just created. The journal can restore all of it, so it needs no first sync.
  void use_from_start(Journal& journal);
  // The journal gets no entries while it is paused.
  void set_paused(bool is_paused) EXCLUDES(log_state);
  // Makes everything appended so far durable, in the journal if possible.
  StorageResult<void> commit();
  // The same in two steps, between which the caller syncs the journal unless that is null.
  struct Commit {
    Journal* journal = nullptr;
    std::int64_t end = 0;
    std::uint64_t suspensions = 0;
  };
  Commit begin_commit() EXCLUDES(log_state);
  StorageResult<void> end_commit(const Commit& commit, bool is_journaled) EXCLUDES(log_state);
  // All records below this offset are on disk, the last ones perhaps only in the journal.
  std::int64_t committed_end() const { return journaled_end_.load(std::memory_order_acquire); }

  std::uint64_t suspensions() const REQUIRES(log_state) { return suspensions_; }
  bool adds_entries() const REQUIRES(log_state) { return adds_entries_; }
  // Offers the journal an append that has moved the log end from `from` to where it is now.
  void add(std::int64_t from, std::int64_t bytes, FunctionRef<void(Buffer&)> append_batches)
      REQUIRES(log_state);
  void note_log_synced() REQUIRES(log_state) {
    period_.has_synced = true;
    period_.is_new = false;
  }
  // Call this after suspend(), when the log has moved to another directory.
  void switch_to(Journal* journal) REQUIRES(log_state) { journal_ = journal; }
  // Whether the journal may have records that the log has not synced.
  bool may_have_records() const EXCLUDES(log_state);
  // Call both before records are removed from the end, which the journal must not bring back.
  StorageResult<void> leave() REQUIRES(log_writer) EXCLUDES(log_flusher);
  void suspend() REQUIRES(log_writer, log_flusher) EXCLUDES(log_state);

 private:
  // With more between two commits, a sync of the log's own file costs less than writing the records twice.
  static constexpr std::int64_t kMaxJournaledBytes = 64 << 10;
  // The time since the log was opened or suspended.
  struct Period {
    // Before the log's first sync, a crash could leave other records than those that the entries continue.
    bool has_synced = false;
    bool is_new = false;           // the log was created empty, and has not synced yet
    std::int64_t added_end = 0;    // of the last append that the journal has taken
    std::int64_t omitted_end = 0;  // of the last one that it lacks
    std::int64_t uncommitted_bytes = 0;
    bool is_bulk = false;  // the last commit had more than kMaxJournaledBytes
  };
  bool is_active() const REQUIRES(log_state) {
    return adds_entries_ && (period_.has_synced || period_.is_new);
  }

  Log& log_;
  Journal* journal_ GUARDED_BY(log_state) = nullptr;
  bool adds_entries_ GUARDED_BY(log_state) = false;
  bool is_paused_ GUARDED_BY(log_state) = false;
  std::uint64_t suspensions_ GUARDED_BY(log_state) = 0;
  Period period_ GUARDED_BY(log_state);
  std::atomic<std::int64_t> journaled_end_{0};
};

}  // namespace barnabas::storage
