#include "storage/log/log_journal.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "storage/journal/journal.h"
#include "storage/log/log.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {
namespace {

const Logger replay_logger("storage.Journal");

}  // namespace

StorageResult<void> LogJournal::replay(Journal& journal) {
  use(&journal, false);
  const std::int64_t end_before = log_.log_end_offset();
  std::int64_t lost_until = -1;
  std::vector<records::BatchView> missing;
  const auto replayed =
      journal.replay(log_.partition(), [&](const JournalEntry& entry) -> StorageResult<void> {
        // The crash may have come before the first sync of partition.metadata.
        if (log_.topic_id().is_zero() && !entry.topic_id.is_zero())
          if (auto done = log_.parts().folder.set_topic_id(entry.topic_id); !done) return done;
        if (entry.topic_id != log_.topic_id()) return {};
        if (entry.from > log_.log_end_offset()) {
          lost_until = entry.from;
          return {};
        }
        missing.clear();
        records::BatchSplitter batches(entry.batches);
        for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
          if (batch.base_offset() >= log_.log_end_offset()) missing.push_back(batch);
        if (missing.empty()) return {};
        const std::int32_t epoch = missing.front().leader_epoch();
        // These records were never committed, or were truncated and their cancellation is damaged.
        if (epoch >= 0 && epoch < log_.epoch_of(log_.log_end_offset() - 1).value_or(-1)) {
          lost_until = entry.from;
          return {};
        }
        if (epoch >= 0 && epoch < log_.latest_epoch())
          if (auto done = log_.assign_epoch(epoch); !done) return done;
        if (auto done = log_.append_as_follower(missing); !done) return std::unexpected(done.error());
        return {};
      });
  if (!replayed) return replayed;
  if (log_.log_end_offset() > end_before)
    replay_logger.info("Restored offsets ", end_before, " to ", log_.log_end_offset() - 1, " of ",
                       log_.partition());
  if (lost_until < 0) return {};
  // Usual if a large append was not synced. Then none of the later ones was acknowledged.
  replay_logger.warn("The journal continues ", log_.partition(), " at offset ", lost_until,
                     ", but the log ends at ", log_.log_end_offset());
  const MutexLock writer(log_.parts().locks.writer());
  return leave();  // new records will get these offsets
}

void LogJournal::use(Journal* journal, bool adds_entries) {
  const MutexLock state(log_.parts().locks.state());
  journal_ = journal;
  adds_entries_ = adds_entries;
}

void LogJournal::use_from_start(Journal& journal) {
  use(&journal, true);
  journal.note_new_folder();
  const MutexLock state(log_.parts().locks.state());
  period_.is_new = true;
}

void LogJournal::set_paused(bool is_paused) {
  const MutexLock state(log_.parts().locks.state());
  is_paused_ = is_paused;
}

// A checkpoint of the journal that sees the entry also sees the new log end, because the caller has set that.
void LogJournal::add(std::int64_t from, std::int64_t bytes, FunctionRef<void(Buffer&)> append_batches) {
  Period& now = period_;
  now.uncommitted_bytes += bytes;
  const bool is_added =
      is_active() && !is_paused_ && !now.is_bulk && now.uncommitted_bytes <= kMaxJournaledBytes &&
      journal_->add(
          {log_.partition().topic, log_.partition().partition, log_.parts().folder.topic_id_locked(), from},
          append_batches);
  (is_added ? now.added_end : now.omitted_end) = log_.log_end_offset();
}

bool LogJournal::may_have_records() const {
  const MutexLock state(log_.parts().locks.state());
  return is_active() || (journal_ != nullptr && journal_->has(log_.partition()));
}

StorageResult<void> LogJournal::leave() {
  Journal* journal = nullptr;
  {
    const MutexLock state(log_.parts().locks.state());
    journal = journal_;
  }
  if (journal == nullptr || !journal->has(log_.partition())) return {};
  if (auto done = log_.flush_to(log_.log_end_offset()); !done) return done;
  return journal->forget(log_.partition());
}

void LogJournal::suspend() {
  const MutexLock state(log_.parts().locks.state());
  period_ = {};
  ++suspensions_;
  journaled_end_.store(0, std::memory_order_release);
}

LogJournal::Commit LogJournal::begin_commit() {
  const MutexLock state(log_.parts().locks.state());
  Period& now = period_;
  now.is_bulk = std::exchange(now.uncommitted_bytes, 0) > kMaxJournaledBytes;
  // The file of epochs needs space. If it waited, a full disk would prevent the checkpoint that frees some.
  // For a new log, the directory's reserve has that space.
  const bool owes_epochs = log_.parts().epochs.is_dirty() && !now.is_new;
  if (!is_active() || log_.recovery_point() < now.omitted_end || owes_epochs) return {};
  return {journal_, now.added_end, suspensions_};
}

StorageResult<void> LogJournal::end_commit(const Commit& commit, bool is_journaled) {
  if (is_journaled && !log_.is_offline()) {
    const MutexLock state(log_.parts().locks.state());
    if (commit.suspensions == suspensions_) {
      journaled_end_.store(std::max(journaled_end_.load(), commit.end), std::memory_order_release);
      return {};
    }
  }
  return log_.flush_to(log_.log_end_offset());
}

StorageResult<void> LogJournal::commit() {
  const Commit commit = begin_commit();
  return end_commit(commit, commit.journal != nullptr && commit.journal->sync());
}

}  // namespace barnabas::storage
