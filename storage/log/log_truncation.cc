#include "storage/log/log_truncation.h"

#include <cerrno>

#include "storage/log/cut_point.h"
#include "storage/log/folder_listing.h"
#include "storage/log/producer_loader.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

StorageResult<void> truncate_segments(Log& log, std::int64_t offset)
    REQUIRES(log_swap, log_writer, log_flusher) {
  LogParts& parts = log.parts();
  const auto& segments = parts.segments.for_writer();
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  Segment& active = **std::prev(above);
  if (parts.inventory.listed().end > offset)
    if (auto done = parts.inventory.unlist_from(active.base_offset()); !done) return done;
  if (auto done = parts.segments.remove(std::vector<SegmentPtr>(above, segments.end()), *log.config()); !done)
    return done;
  active.set_durable(false);
  const auto cut = find_cut_point(active, offset, log.log_end_offset());
  if (!cut) return parts.folder.fatal_failure(cut.error());
  const std::int64_t before = active.size();
  // Without a batch to remove, the indexes may still have entries of records that were lost.
  if (auto done = active.truncate(cut->offset, cut->position); !done)
    return parts.folder.fatal_failure(done.error());
  parts.segments.subtract_bytes(before - active.size());
  const auto found_end = active.find_end();
  if (!found_end) return parts.folder.fatal_failure(found_end.error());
  const std::int64_t records_end = cut->damage ? offset : std::min(found_end->value_or(offset), offset);
  {
    const MutexLock state(parts.locks.state());
    parts.segments.forget_positions();
    parts.segments.note_truncation(offset);  // again, for a move that has begun to read meanwhile
    parts.offsets.truncate(offset, records_end);
    parts.epochs.truncate_from_end(offset);
  }
  // Without its producers, the log would take open transactions for committed ones.
  if (auto done = reload_producers(log, offset); !done)
    return log.is_offline() ? done : parts.folder.fatal_failure({EIO, done.error().message});
  {
    const MutexLock state(parts.locks.state());
    // The replay has marked every ended transaction as unreplicated.
    parts.producers.state().on_high_watermark(log.high_watermark());
    update_stable_offset(log);
  }
  if (cut->damage) log.suspect(*cut->damage);
  // After a power loss, the removed records must not return beside those that follow.
  const auto names = parts.folder.sync_metadata_locked();  // After a shortage, the next flush repeats this.
  if (auto done = active.files().sync_log(); !done) return parts.folder.sync_failure(done.error());
  if (!names) return names;
  // The offset lies in a gap, or was inside a batch. The name of a new segment preserves it.
  if (records_end >= offset) return {};
  if (auto done = roll_to(log, offset); !done) return done;
  return parts.flusher.sync_gap();
}

}  // namespace

void advance_log_start(Log& log, std::int64_t offset) {
  LogParts& parts = log.parts();
  const MutexLock state(parts.locks.state());
  if (offset <= log.log_start_offset()) return;
  parts.offsets.advance_log_start(offset);
  parts.epochs.truncate_from_start(offset);
  parts.producers.state().on_log_start_offset(offset);
  update_stable_offset(log);
  parts.folder.report_change();
}

void note_truncation(Log& log, std::int64_t offset) {
  LogParts& parts = log.parts();
  const MutexLock state(parts.locks.state());
  parts.segments.note_truncation(offset);
  parts.inventory.distrust_checkpoints_to(log.log_end_offset());
  parts.tiering.forget_copies();
}

StorageResult<void> truncate_locked(Log& log, std::int64_t offset) {
  LogParts& parts = log.parts();
  if (offset >= log.log_end_offset()) {
    // A leader that has written nothing leaves an epoch at the end, which the next leader does not know.
    const MutexLock state(parts.locks.state());
    parts.epochs.truncate_from_end(log.log_end_offset());
    return {};
  }
  if (auto done = parts.journal.leave(); !done) return done;
  const MutexLock flusher(parts.locks.flusher());
  parts.journal.suspend();
  parts.segments.touch();
  note_truncation(log, offset);
  const auto& segments = parts.segments.for_writer();
  // The log start must not rise, because a leader deletes the objects below it.
  if (parts.tiering.has_remote_part() && offset < log.local_start_offset())
    return restart_at(log, std::min(offset, log.log_start_offset()));
  if (segments.empty() || offset < segments.front()->base_offset()) return restart_at(log, offset);
  parts.segments.set_being_cut(true);
  auto cut = truncate_segments(log, offset);
  parts.segments.set_being_cut(false);
  parts.folder.report_change();
  if (!cut) return cut;
  // For Apache Kafka, whose recovery keeps the epochs in the file.
  if (auto done = parts.epochs.write(true); !done && done.error().code != StorageErrorCode::kNoSpace)
    return done;
  // Without an intact inventory, a recovery would trust the recovery point from before the truncation.
  return parts.inventory.write(INT64_MAX, {}, true);
}

StorageResult<void> truncate_fully_locked(Log& log, std::int64_t offset) {
  LogParts& parts = log.parts();
  if (auto done = parts.folder.check_open(); !done) return done;
  if (auto done = parts.journal.leave(); !done) return done;
  const MutexLock flusher(parts.locks.flusher());
  parts.journal.suspend();
  note_truncation(log, offset);
  const std::int64_t reached = std::min(offset, log.log_end_offset());
  auto done = restart_at(log, offset);
  // Until a file has the new offset, a follower must not report it.
  if (!done && parts.segments.for_writer().empty()) {
    const MutexLock state(parts.locks.state());
    parts.offsets.reset(reached, reached, reached, reached);
    parts.producers.state().set_end_offset(reached);
    update_stable_offset(log);
  }
  return done;
}

StorageResult<void> restart_at(Log& log, std::int64_t offset) {
  LogParts& parts = log.parts();
  parts.segments.touch();
  if (auto done = parts.inventory.unlist_from(0); !done) return done;
  if (auto done = parts.segments.remove(parts.segments.copy(), *log.config()); !done) return done;
  {
    const MutexLock state(parts.locks.state());
    parts.segments.forget_positions();
    parts.offsets.reset(offset, offset, offset, offset);
    parts.epochs.replace({});
    parts.producers.state().clear();
    parts.producers.state().set_end_offset(offset);
    update_stable_offset(log);
  }
  parts.folder.report_change();
  if (auto done = FolderListing(parts.folder).delete_snapshots(); !done) return done;
  parts.producers.set_snapshot_offset(-1);
  // A start would miss the segments between the listed start and the new file.
  if (const auto& listed = parts.inventory.listed(); listed.start != offset || listed.remote_start)
    if (auto done = parts.inventory.refresh(); !done) return done;
  // The name of the new file preserves the offset after a crash.
  if (auto done = add_segment(log, offset); !done) return done;
  return parts.folder.sync_metadata_locked();
}

}  // namespace barnabas::storage
