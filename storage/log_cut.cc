// Removal of records: DeleteRecords, truncation, retention.
#include <algorithm>

#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/log_repair.h"
#include "storage/log.h"
#include "storage/log_loader.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {
const Logger cut_logger("storage.Log");
}

void Log::advance_log_start(std::int64_t offset) {
  const MutexLock state(state_);
  if (offset <= log_start_offset()) return;
  log_start_offset_.store(offset, std::memory_order_release);
  if (local_start_offset() < offset) local_start_offset_.store(offset, std::memory_order_release);
  if (high_watermark() < offset) high_watermark_.store(offset, std::memory_order_release);
  if (recovery_point() < offset) recovery_point_.store(offset, std::memory_order_release);
  epochs_dirty_ |= epochs_.truncate_from_start(offset);
  producers_.on_log_start_offset(offset);
  update_stable_offset();
  report_change();
}

StorageResult<std::int64_t> Log::delete_records_before(std::int64_t offset) {
  const MutexLock writer(writer_);
  if (auto done = check_open(); !done) return std::unexpected(done.error());
  if (offset < 0 || offset > high_watermark())
    return fail(
        StorageErrorCode::kOffsetOutOfRange,
        concat("offset ", offset, " is above the high watermark ", high_watermark(), " of ", partition_));
  // The new start raises the recovery point, which must not pass records that only the journal has.
  if (is_journaling())
    if (auto done = flush_to(offset); !done) return std::unexpected(done.error());
  advance_log_start(offset);
  return log_start_offset();
}

// Readers that hold a segment continue to read its files under their new names.
StorageResult<void> Log::remove_segments(std::span<const SegmentPtr> removed) {
  if (removed.empty()) return {};
  const std::int64_t due = environment_.clock.monotonic_ms() + config()->file_delete_delay_ms;
  // Files that stay beyond the new end would return at the next start, with records that were cut off.
  const bool cuts_end = removed.back() == segments_for_writer().back();
  const auto failure = [&](const IoError& error) {
    return cuts_end ? fatal_failure(error) : io_failure(error);
  };
  {
    const MutexLock state(state_);
    std::erase_if(segments_, [&](const SegmentPtr& segment) {
      return std::find(removed.begin(), removed.end(), segment) != removed.end();
    });
  }
  for (const SegmentPtr& segment : removed) size_bytes_.fetch_sub(segment->size(), std::memory_order_relaxed);
  // What a kill leaves of a cut log is its beginning, so that no segments seem to be missing before it.
  for (std::size_t i = 0; i < removed.size(); ++i) {
    const SegmentPtr& segment = removed[cuts_end ? removed.size() - 1 - i : i];
    auto renamed = segment->mark_deleted();
    if (!renamed) return failure(renamed.error());
    const std::string snapshot = concat(directory(), '/', offset_name(segment->base_offset()), ".snapshot");
    if (auto done = environment_.files.rename(snapshot, snapshot + ".deleted"); done)
      renamed->push_back(snapshot + ".deleted");
    else if (!done.error().is_not_found())
      return failure(done.error());
    for (std::string& path : *renamed) environment_.deletions.add_file(std::move(path), due);
    segment->close_files();
  }
  names_unsynced_.store(true);
  return {};
}

// Returns how many of the oldest segments can be deleted. Stops at the first one to keep and at the high
// watermark.
StorageResult<std::size_t> Log::count_deletable(const LogConfig& config) const {
  const auto segments = copy_segments();
  const bool copies = config.copies_segments();
  const std::int64_t most_ms = copies ? config.local_retention_ms : config.retention_ms;
  const std::int64_t most_bytes = copies ? config.local_retention_bytes : config.retention_bytes;
  const std::int64_t now = clock().wall_ms() + clock().skipped_ms(most_ms);
  // Without a copy, a segment goes only after the older ones in the object store.
  const bool deletes = copies || (config.cleanup_delete && !has_remote_part());
  const bool by_time = deletes && most_ms >= 0;
  const bool by_size = deletes && most_bytes >= 0;
  std::int64_t excess = by_size ? size_bytes() - most_bytes : -1;
  const std::optional<Damage> known = damage();
  std::size_t count = 0, dated = 0;
  for (; count < segments.size(); ++count) {
    const Segment& segment = *segments[count];
    const bool active = count + 1 == segments.size();
    const std::int64_t end = active ? log_end_offset() : segments[count + 1]->base_offset();
    if (high_watermark() < end || (active && segment.size() == 0)) break;
    if (copies && !active && end > std::max(copied_end(), local_start_offset())) break;
    // As in Kafka, DeleteRecords leaves the active segment, but not on a full disk.
    bool goes =
        ((!active || lacks_space()) && end <= local_start_offset()) || (by_size && excess >= segment.size());
    const auto is_expired = [&](const Segment& one) -> IoResult<bool> {
      auto newest = one.newest_ms();
      // A damaged time index must not delete records.
      if (newest && now - *newest > most_ms) newest = one.verified_newest_ms();
      // One timestamp in the future must not keep all later segments on the disk.
      if (copies && newest && *newest > now) newest = one.modified_ms();
      return newest ? IoResult<bool>(now - *newest > most_ms) : std::unexpected(newest.error());
    };
    // The age of damaged and lost records is unknown. They are not younger than the next intact ones.
    const auto is_damaged = [&](std::size_t index) {
      return index + 1 < segments.size() && known && !known->is_cut && known->from < known->to &&
             segments[index]->base_offset() < known->to && known->from < segments[index + 1]->base_offset();
    };
    const auto is_hollow = [&](std::size_t index) {
      return index + 1 < segments.size() &&
             segments[index]->size() <= std::int64_t{records::kBatchHeaderBytes};
    };
    for (dated = std::max(dated, count); by_time && (is_damaged(dated) || is_hollow(dated));) ++dated;
    if (!goes && by_time) {
      auto expired = is_expired(*segments[dated]);
      if (expired && !*expired && dated > count && !is_damaged(count)) expired = is_expired(segment);
      if (!expired) return io_failure(expired.error());
      goes = *expired;
    }
    if (!goes) break;
    // Counts for every reason of deletion.
    excess -= segment.size();
  }
  return count;
}

StorageResult<std::size_t> Log::enforce_retention() {
  drop_unwanted_remote_part();
  if (auto done = LogRepair(*this).notice_removed_segments(); !done) return std::unexpected(done.error());
  const MutexLock swap(swap_);
  // The first count may read much, and the inventory is synced. Appends do not wait for these steps.
  auto deletable = closed_ || is_offline() ? StorageResult<std::size_t>(1) : count_deletable(*config());
  if (!deletable || *deletable == 0) return deletable;
  std::vector<SegmentPtr> removed;
  {
    const MutexLock writer(writer_);
    if (auto done = check_open(); !done) return std::unexpected(done.error());
    const auto settings = config();
    deletable = count_deletable(*settings);
    if (!deletable || *deletable == 0) return deletable;
    const auto& segments = segments_for_writer();
    if (*deletable == segments.size()) {
      auto rolled = roll_to(log_end_offset());
      const auto is_full = [&rolled] { return !rolled && rolled.error().code == StorageErrorCode::kNoSpace; };
      if (is_full() && *deletable == 1 && !settings->is_tiered && !is_journaling()) {
        // The indexes of deleted records are not needed, so the roll can use their disk space.
        advance_log_start(log_end_offset());
        segments.back()->reset_indexes();
        segments.back()->set_offsets_sum(std::nullopt);
        rolled = roll_to(log_end_offset());
      }
      if (!rolled && (!is_full() || *deletable == 1)) return std::unexpected(rolled.error());
      // The segment that was active must be copied first. Without space for a roll, the others go first.
      if ((!rolled || settings->copies_segments()) && --*deletable == 0) return deletable;
    }
    removed.assign(segments.begin(), segments.begin() + static_cast<std::ptrdiff_t>(*deletable));
    const std::int64_t start = segments[*deletable]->base_offset();
    cut_logger.info("Deleting ", *deletable, settings->is_tiered ? " local" : "", " segments of ", partition_,
                    " up to offset ", start);
    if (settings->copies_segments() || has_remote_part()) {
      // The producer snapshot and the epochs must be on disk before the records that they stand for go.
      if (auto done = flush_to(start); !done) return std::unexpected(done.error());
      const MutexLock state(state_);
      local_start_offset_ = std::max(local_start_offset(), start);
    } else {
      advance_log_start(start);
    }
  }
  if (auto done = refresh_inventory(); !done) return std::unexpected(done.error());
  {
    const MutexLock writer(writer_);
    if (auto done = remove_segments(removed); !done) return std::unexpected(done.error());
  }
  // A power loss can tear the next inventory. Nothing would then show that a segment which returns is
  // deleted.
  if (auto done = sync_metadata(); !done) return std::unexpected(done.error());
  return deletable;
}

// Invalidates the view of a compaction in progress.
void Log::note_cut(std::int64_t offset) {
  const MutexLock state(state_);
  ++cuts_;
  copied_end_ = -1;
  forget_positions();
  lowest_cut_ = std::min(lowest_cut_.value_or(offset), offset);
}

StorageResult<void> Log::truncate_to(std::int64_t offset) {
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  if (auto done = check_open(); !done) return done;
  if (offset < 0) return fail(StorageErrorCode::kOffsetOutOfRange, "truncation to a negative offset");
  return truncate_locked(offset);
}

StorageResult<void> Log::truncate_locked(std::int64_t offset) {
  if (offset >= log_end_offset()) {
    // A leader that has written nothing leaves an epoch at the end, which the next leader does not know.
    const MutexLock state(state_);
    epochs_dirty_ |= epochs_.truncate_from_end(log_end_offset());
    return {};
  }
  if (auto done = leave_journal(); !done) return done;
  const MutexLock flusher(flusher_);
  suspend_journal();
  touched_ = true;
  note_cut(offset);
  const auto& segments = segments_for_writer();
  // The log start must not rise, because a leader deletes the objects below it.
  if (has_remote_part() && offset < local_start_offset())
    return restart_at(std::min(offset, log_start_offset()));
  if (segments.empty() || offset < segments.front()->base_offset()) return restart_at(offset);
  if (auto done = truncate_segments(offset); !done) return done;
  // For Apache Kafka, whose recovery keeps the epochs in the file.
  if (auto done = write_epochs(true); !done && done.error().code != StorageErrorCode::kNoSpace) return done;
  // Without an intact inventory, a recovery would trust the recovery point from before the truncation.
  return write_inventory(INT64_MAX, {}, true);
}

StorageResult<void> Log::truncate_segments(std::int64_t offset) {
  const auto& segments = segments_for_writer();
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  Segment& active = **std::prev(above);
  if (inventory_.listed().end > offset)
    if (auto done = unlist_from(active.base_offset()); !done) return done;
  if (auto done = remove_segments(std::vector<SegmentPtr>(above, segments.end())); !done) return done;
  active.set_durable(false);
  const auto cut = active.find(offset, active.size());
  if (!cut) return fatal_failure(cut.error());
  const std::int64_t before = active.size();
  // Without a batch to remove, the indexes may still have entries of records that were lost.
  const FoundBatch first = cut->value_or(FoundBatch{.position = before, .base_offset = offset});
  if (auto done = active.truncate(first.base_offset, first.position); !done)
    return fatal_failure(done.error());
  size_bytes_.fetch_sub(before - active.size(), std::memory_order_relaxed);
  const auto found_end = active.find_end();
  if (!found_end) return fatal_failure(found_end.error());
  const std::int64_t records_end = std::min(found_end->value_or(offset), offset);
  {
    const MutexLock state(state_);
    forget_positions();
    high_watermark_.store(std::min(high_watermark(), offset), std::memory_order_release);
    set_offsets(std::min(log_start_offset(), offset), std::min(local_start_offset(), offset), offset);
    recovery_point_.store(std::min(recovery_point(), records_end), std::memory_order_release);
    epochs_dirty_ |= epochs_.truncate_from_end(offset);
  }
  if (auto done = LogLoader(*this, {}).rebuild_producers(offset); !done) return done;
  {
    const MutexLock state(state_);
    // The replay has marked every ended transaction as unreplicated.
    producers_.on_high_watermark(high_watermark());
    update_stable_offset();
  }
  report_change();
  // After a power loss, the removed records must not return beside those that follow.
  if (auto done = sync_metadata_locked(); !done) return done;
  if (auto done = active.sync_log(); !done) return sync_failure(done.error());
  // The offset lies in a gap, or was inside a batch. The name of a new segment preserves it.
  if (records_end >= offset) return {};
  if (auto done = roll_to(offset); !done) return done;
  return sync_gap();
}

StorageResult<void> Log::truncate_fully_and_start_at(std::int64_t offset) {
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  return cut_all(offset);
}

StorageResult<void> Log::cut_all(std::int64_t offset) {
  if (auto done = check_open(); !done) return done;
  if (auto done = leave_journal(); !done) return done;
  const MutexLock flusher(flusher_);
  suspend_journal();
  note_cut(offset);
  return restart_at(offset);
}

StorageResult<void> Log::restart_at(std::int64_t offset) {
  touched_ = true;
  if (auto done = unlist_from(0); !done) return done;
  if (auto done = remove_segments(copy_segments()); !done) return done;
  {
    const MutexLock state(state_);
    forget_positions();
    set_offsets(offset, offset, offset);
    high_watermark_.store(offset, std::memory_order_release);
    recovery_point_.store(offset, std::memory_order_release);
    epochs_.clear();
    epochs_dirty_ = true;
    producers_.clear();
    producers_.set_end_offset(offset);
    update_stable_offset();
  }
  report_change();
  if (auto done = LogLoader(*this, {}).delete_snapshots(); !done) return done;
  last_snapshot_offset_ = -1;
  // A start would miss the segments between the listed start and the new file.
  if (const auto& listed = inventory_.listed(); listed.start != offset || listed.remote_start)
    if (auto done = refresh_inventory(); !done) return done;
  // The name of the new file preserves the offset after a crash.
  if (auto done = add_segment(offset); !done) return done;
  return sync_metadata_locked();
}

}  // namespace barnabas::storage
