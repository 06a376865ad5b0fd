#include "storage/log/log_parts.h"

#include "common/assert.h"
#include "storage/log/removed_segments.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

LogParts::LogParts(Log& log, LogOffsets& log_offsets, LogEnvironment& environment, LogIdentity identity,
                   std::shared_ptr<const LogConfig> first_config)
    : config(std::move(first_config)),
      offsets(log_offsets),
      folder(locks, environment, std::move(identity)),
      inventory(log),
      flusher(log),
      journal(log),
      tiering(log) {}

void update_stable_offset(Log& log) {
  LogParts& parts = log.parts();
  parts.offsets.update_last_stable(parts.producers.state().first_unstable_offset());
}

SegmentPtr new_segment(const Log& log, std::int64_t base_offset, std::string_view suffix) {
  const LogParts& parts = log.parts();
  const MutexLock state(parts.locks.state());
  return std::make_shared<Segment>(log.files(), log.environment().descriptors,
                                   parts.folder.shared_directory(), base_offset,
                                   parts.config->index_interval_bytes, log.clock().wall_ms(), suffix);
}

StorageResult<void> add_segment(Log& log, std::int64_t base_offset) {
  LogParts& parts = log.parts();
  SegmentPtr segment = new_segment(log, base_offset);
  segment->start_empty();
  if (auto file = segment->files().create_log(); !file) return parts.folder.io_failure(file.error());
  parts.segments.touch();
  parts.folder.note_new_names();
  parts.segments.push_back(std::move(segment));
  return {};
}

StorageResult<void> roll_to(Log& log, std::int64_t base_offset, RollSyncs syncs) {
  LogParts& parts = log.parts();
  Segment& active = *parts.segments.for_writer().back();
  if (active.size() == 0 && active.base_offset() == base_offset) {
    active.reset_indexes();
    return {};
  }
  ASSERT(base_offset > active.base_offset());
  if (auto done = put_back_active(log); !done) return done;
  // The journal restores only the end of a log.
  if (syncs == RollSyncs::kAll && parts.journal.may_have_records())
    if (auto done = parts.flusher.flush_to(log.log_end_offset()); !done) return done;
  if (auto done = active.store_indexes(); !done) return parts.folder.io_failure(done.error());
  if (syncs != RollSyncs::kNone && parts.inventory.may_hide_gap_at(base_offset)) {
    auto done = active.files().sync_log();
    if (done) done = log.files().sync_directory(log.directory());
    if (!done) return parts.folder.sync_failure(done.error());
  }
  if (syncs == RollSyncs::kAll && parts.segments.for_writer().size() == 1 && !parts.inventory.is_missing())
    if (auto done = parts.inventory.begin(); !done) return done;
  parts.producers.set_end_offset(base_offset);
  if (auto done = parts.producers.take_snapshot(base_offset); !done) return done;
  auto added = add_segment(log, base_offset);
  // Set after the new segment is added. Otherwise a flush that still sees the old segment as the active one
  // could clear the flag.
  if (added) parts.flusher.note_roll();
  return added;
}

}  // namespace barnabas::storage
