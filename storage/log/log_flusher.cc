#include "storage/log/log_flusher.h"

#include <algorithm>

#include "storage/log/log.h"
#include "storage/log/log_parts.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

class FlushTimer {
 public:
  explicit FlushTimer(const LogEnvironment& environment)
      : environment_(environment), began_ns_(environment.clock.monotonic_ns()) {}
  ~FlushTimer() {
    if (environment_.flush_times)
      environment_.flush_times->record((environment_.clock.monotonic_ns() - began_ns_) / 1000);
  }

 private:
  const LogEnvironment& environment_;
  const std::int64_t began_ns_;
};

}  // namespace

StorageResult<void> LogFlusher::flush() {
  if (log_.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log_.partition().to_string());
  const MutexLock flusher(log_.parts().locks.flusher());
  const FlushTimer timer(log_.environment());
  return flush_locked(FlushExtent::kRecords);
}

StorageResult<void> LogFlusher::flush_to(std::int64_t offset) {
  if (log_.recovery_point() >= offset) return {};
  if (log_.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log_.partition().to_string());
  // The flush of an earlier caller may have covered `offset` while this call waited for the mutex.
  const MutexLock flusher(log_.parts().locks.flusher());
  if (log_.recovery_point() >= offset) return {};
  const FlushTimer timer(log_.environment());
  return flush_locked(FlushExtent::kRecords);
}

// Syncs before it locks the writer mutex. The journal is paused, so later records are committed only by syncs
// of the log, which include the closed segment.
StorageResult<void> LogFlusher::roll_beside_appends() {
  if (log_.parts().folder.is_closed()) return {};
  if (log_.parts().journal.may_have_records())
    if (auto done = flush_to(log_.log_end_offset()); !done) return done;
  if (log_.parts().segments.copy().size() == 1 && !log_.parts().inventory.is_missing())
    if (auto done = log_.parts().inventory.begin(); !done) return done;
  const MutexLock writer(log_.parts().locks.writer());
  owes_roll_ = false;
  if (auto done = log_.parts().folder.check_open(); !done) return done;
  const auto& segments = log_.parts().segments.for_writer();
  if (segments.empty() || segments.back()->size() == 0) return {};
  return roll_to(log_, log_.log_end_offset(), RollSyncs::kOfGap);
}

StorageResult<void> LogFlusher::flush_if_due() {
  if (owes_roll_) {
    const MutexLock swap(log_.parts().locks.swap());
    log_.parts().journal.set_paused(true);
    const auto done = roll_beside_appends();
    log_.parts().journal.set_paused(false);
    if (!done) return done;
  }
  // A removed file takes space for as long as it is open.
  if (log_.lacks_space())
    if (auto done = notice_removed_segments(log_); !done) return done;
  const std::int64_t since = unflushed_since_ms_.load();
  const auto config = log_.config();
  const bool due = since >= 0 && log_.environment().clock.monotonic_ms() - since >= config->flush_ms;
  if (due) {
    if (auto done = flush(); !done) return done;
  } else if (rolled_.load()) {
    // A sync of the active segment would lock its last page, and the next append would wait for the disk.
    const MutexLock flusher(log_.parts().locks.flusher());
    const FlushTimer timer(log_.environment());
    if (auto done = flush_locked(FlushExtent::kClosedSegments); !done) return done;
  }
  return log_.parts().inventory.has_news() ? log_.store_inventory() : StorageResult<void>();
}

std::optional<LogFlusher::JointFlush> LogFlusher::begin_joint_flush() {
  const MutexLock flusher(log_.parts().locks.flusher());
  if (log_.is_offline() || log_.parts().folder.is_closed()) return std::nullopt;
  JointFlush flush;
  {
    const MutexLock state(log_.parts().locks.state());
    flush = {log_.log_end_offset(), log_.parts().journal.suspensions(), log_.parts().folder.changes(),
             log_.parts().epochs.changes()};
  }
  return log_.parts().epochs.write(false) ? std::optional(flush) : std::nullopt;
}

// A truncation or a move suspends the journal, and the offsets may then have other records.
void LogFlusher::end_joint_flush(const JointFlush& flush) {
  const MutexLock flusher(log_.parts().locks.flusher());
  if (log_.is_offline() || log_.parts().folder.is_closed()) return;
  const MutexLock state(log_.parts().locks.state());
  if (log_.parts().journal.suspensions() != flush.suspensions) return;
  // These were closed before the beginning. A roll or a recovery had then written their indexes and
  // snapshots.
  const auto& segments = log_.parts().segments.all();
  for (std::size_t next = 1; next < segments.size() && segments[next]->base_offset() < flush.end; ++next) {
    if (!segments[next - 1]->is_durable()) log_.parts().inventory.note_news();
    segments[next - 1]->set_durable(true);
  }
  log_.parts().folder.note_synced(flush.folder_changes);
  log_.parts().epochs.note_synced(flush.epoch_changes);
  log_.parts().offsets.set_recovery_point(std::max(log_.recovery_point(), flush.end));
  log_.parts().journal.note_log_synced();
}

bool LogFlusher::has_unsynced_data() const {
  if (log_.recovery_point() < log_.log_end_offset() || log_.parts().folder.has_unsynced_metadata() ||
      log_.parts().folder.has_unsynced_names())
    return true;
  const MutexLock state(log_.parts().locks.state());
  return log_.parts().epochs.is_dirty();
}

std::int64_t LogFlusher::recovery_start() const {
  const MutexLock state(log_.parts().locks.state());
  const std::int64_t point = log_.recovery_point();
  for (std::size_t i = 0; i < log_.parts().segments.all().size(); ++i) {
    if (log_.parts().segments.all()[i]->is_durable()) continue;
    const std::int64_t base = log_.parts().segments.all()[i]->base_offset();
    if (i + 1 < log_.parts().segments.all().size()) return std::min(point, base);
    // Not at the end of the active segment either, because the next segment could start there.
    return std::min(point, std::max(base, log_.log_end_offset() - 1));
  }
  return point;
}

// Appends continue meanwhile; the next flush covers their records.
StorageResult<void> LogFlusher::flush_locked(FlushExtent extent) {
  if (log_.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log_.partition().to_string());
  if (log_.parts().folder.is_abandoned())
    return fail(StorageErrorCode::kClosed, log_.partition().to_string());
  const bool rolled = rolled_.exchange(false);
  const std::int64_t since = extent == FlushExtent::kClosedSegments ? -1 : unflushed_since_ms_.exchange(-1);
  auto done = sync_files(extent);
  // Restores the flags, so that a later attempt is still due.
  if (!done && rolled) rolled_.store(true);
  if (!done && since >= 0) unflushed_since_ms_.store(since);
  return done;
}

StorageResult<void> LogFlusher::sync_files(FlushExtent extent) {
  const bool with_active_indexes = extent == FlushExtent::kActiveIndexes;
  std::int64_t target = 0;
  std::vector<SegmentPtr> unsynced;
  SegmentPtr active;
  {
    const MutexLock state(log_.parts().locks.state());
    target = log_.log_end_offset();
    if (!log_.parts().segments.all().empty()) active = log_.parts().segments.all().back();
    if (active && extent == FlushExtent::kClosedSegments) target = active->base_offset();
    for (std::size_t i = log_.parts().segments.all().size();
         i-- > 1 && !log_.parts().segments.all()[i - 1]->is_durable();)
      unsynced.push_back(log_.parts().segments.all()[i - 1]);
  }
  std::int64_t snapshot = active ? active->base_offset() : 0;
  // Each segment needs four syncs. For a long backlog, one of the whole file system is much faster.
  constexpr std::size_t kSyncedTogetherFrom = 64;
  const bool syncs_all = unsynced.size() >= kSyncedTogetherFrom && !log_.files().is_shared(log_.directory());
  for (const SegmentPtr& segment : unsynced) {
    if (auto done = segment->store_indexes(); !done) return log_.parts().folder.io_failure(done.error());
    if (syncs_all) continue;
    if (auto done = segment->files().sync_log(); !done) return log_.parts().folder.sync_failure(done.error());
    if (auto done = segment->files().sync_indexes(); !done)
      return log_.parts().folder.sync_failure(done.error());
    // The producer snapshot taken when this segment was closed.
    auto file = log_.files().open(snapshot_path(log_.directory(), snapshot), OpenMode::kReadWrite);
    if (!file && !file.error().is_not_found()) return log_.parts().folder.io_failure(file.error());
    if (file)
      if (auto done = (*file)->sync(); !done) return log_.parts().folder.sync_failure(done.error());
    snapshot = segment->base_offset();
  }
  if (syncs_all)
    if (auto done = log_.files().sync_all(log_.directory()); !done)
      return log_.parts().folder.sync_failure(done.error());
  // Marked only after all of them are synced, because the next flush stops its search at the newest durable
  // segment.
  for (const SegmentPtr& segment : unsynced) segment->set_durable(true);
  const bool syncs_active = active && extent != FlushExtent::kClosedSegments &&
                            (target > log_.recovery_point() || with_active_indexes);
  if (syncs_active) {
    if (with_active_indexes)
      if (auto done = active->store_indexes(); !done) return log_.parts().folder.io_failure(done.error());
    if (auto done = active->files().sync_log(); !done) return log_.parts().folder.sync_failure(done.error());
    if (with_active_indexes)
      if (auto done = active->files().sync_indexes(); !done)
        return log_.parts().folder.sync_failure(done.error());
  }
  if (auto done = log_.parts().epochs.write(true); !done) return done;
  if (auto done = log_.parts().folder.sync_metadata_locked(); !done) return done;
  const MutexLock state(log_.parts().locks.state());
  // A truncation during the sync has lowered both offsets.
  log_.parts().offsets.set_recovery_point(std::max(log_.recovery_point(), target));
  if (!unsynced.empty()) log_.parts().inventory.note_news();
  if (syncs_active) log_.parts().journal.note_log_synced();
  return {};
}

StorageResult<void> LogFlusher::sync_gap() {
  if (auto done = flush_locked(FlushExtent::kClosedSegments); !done) return done;
  return log_.parts().inventory.write(INT64_MAX, {}, true);
}

}  // namespace barnabas::storage
