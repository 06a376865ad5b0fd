// A log's use of the journal of its directory. log_append.cc adds the entries.
#include <algorithm>
#include <utility>
#include <vector>

#include "common/logging.h"
#include "common/text.h"
#include "storage/journal.h"
#include "storage/log.h"

namespace barnabas::storage {
namespace {
const Logger replay_logger("storage.Journal");
}

StorageResult<void> Log::replay(Journal& journal) {
  use_journal(&journal, false);
  const std::int64_t end_before = log_end_offset();
  std::int64_t lost_until = -1;
  std::vector<records::BatchView> missing;
  const auto replayed = journal.replay(partition_, [&](const JournalEntry& entry) -> StorageResult<void> {
    if (!topic_id().is_zero() && entry.topic_id != topic_id()) return {};
    if (entry.from > log_end_offset()) {
      lost_until = entry.from;
      return {};
    }
    missing.clear();
    records::BatchSplitter batches(entry.batches);
    for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
      if (batch.base_offset() >= log_end_offset()) missing.push_back(batch);
    if (missing.empty()) return {};
    const std::int32_t epoch = missing.front().leader_epoch();
    // These records were never committed, or were truncated and their cancellation is damaged.
    if (epoch >= 0 && epoch < epoch_of(log_end_offset() - 1).value_or(-1)) {
      lost_until = entry.from;
      return {};
    }
    if (epoch >= 0 && epoch < latest_epoch())
      if (auto done = assign_epoch(epoch); !done) return done;
    if (auto done = append_as_follower(missing); !done) return std::unexpected(done.error());
    return {};
  });
  if (!replayed) return replayed;
  if (log_end_offset() > end_before)
    replay_logger.info("Restored offsets ", end_before, " to ", log_end_offset() - 1, " of ", partition_);
  if (lost_until < 0) return {};
  // Usual if a large append was not synced. Then none of the later ones was acknowledged.
  replay_logger.warn("The journal continues ", partition_, " at offset ", lost_until,
                     ", but the log ends at ", log_end_offset());
  const MutexLock writer(writer_);
  return leave_journal();  // new records will get these offsets
}

void Log::use_journal(Journal* journal, bool adds_entries) {
  const MutexLock state(state_);
  journaling_.journal = journal;
  journaling_.adds_entries = adds_entries;
}

bool Log::is_journaling() const {
  const MutexLock state(state_);
  return journaling_.is_active() || (journaling_.journal != nullptr && journaling_.journal->has(partition_));
}

StorageResult<void> Log::leave_journal() {
  Journal* journal = nullptr;
  {
    const MutexLock state(state_);
    journal = journaling_.journal;
  }
  if (journal == nullptr || !journal->has(partition_)) return {};
  if (auto done = flush_to(log_end_offset()); !done) return done;
  return journal->forget(partition_);
}

void Log::suspend_journal() {
  const MutexLock state(state_);
  journaling_ = {.journal = journaling_.journal,
                 .adds_entries = journaling_.adds_entries,
                 .suspensions = journaling_.suspensions + 1};
  journaled_end_.store(0, std::memory_order_release);
}

Log::Commit Log::begin_commit() {
  const MutexLock state(state_);
  Journaling& now = journaling_;
  now.is_bulk = std::exchange(now.uncommitted_bytes, 0) > kJournaledBytesMax;
  // The file of epochs needs space. If it waited, a full disk would prevent the checkpoint that frees some.
  if (!now.is_active() || recovery_point() < now.omitted_end || epochs_dirty_) return {};
  return {now.journal, now.added_end, now.suspensions};
}

StorageResult<void> Log::end_commit(const Commit& commit, bool is_journaled) {
  if (is_journaled && !is_offline()) {
    const MutexLock state(state_);
    if (commit.suspensions == journaling_.suspensions) {
      journaled_end_.store(std::max(journaled_end_.load(), commit.end), std::memory_order_release);
      return {};
    }
  }
  return flush_to(log_end_offset());
}

StorageResult<void> Log::commit() {
  const Commit commit = begin_commit();
  return end_commit(commit, commit.journal != nullptr && commit.journal->sync());
}

}  // namespace barnabas::storage
