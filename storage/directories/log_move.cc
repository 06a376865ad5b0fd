#include "storage/directories/log_move.h"

#include <algorithm>
#include <cerrno>

#include "common/strings/text.h"
#include "storage/damage/log_repair.h"
#include "storage/log/log_parts.h"
#include "storage/log/partition_folder.h"
#include "storage/log/segment.h"
#include "storage/log/sound_batches.h"

namespace barnabas::storage {
namespace {

using records::BatchView;

constexpr std::int64_t kRestChunkBytes = 4 << 20;

// The logs agree up to the end of their last common epoch (KIP-101).
StorageResult<void> cut_to_common(const Log& log, Log& copy) {
  const auto restart = [&]() -> StorageResult<void> {
    if (!log.tiering().has_remote_part()) return copy.truncate_fully_and_start_at(log.log_start_offset());
    const auto prefix = log.tiering().prefix_until(log.local_start_offset());
    return prefix ? copy.tiering().continue_after(*prefix) : std::unexpected(prefix.error());
  };
  for (;;) {
    const std::int64_t end = copy.log_end_offset();
    if (end < log.local_start_offset()) return restart();
    std::int64_t common = std::min(end, log.log_end_offset());
    if (const std::int32_t latest = copy.latest_epoch(); latest >= 0) {
      EpochEndOffset own = log.end_of_epoch(latest);
      if (own.epoch < 0) own = log.end_of_epoch(log.latest_epoch());
      if (own.epoch < 0) return restart();
      const EpochEndOffset other = copy.end_of_epoch(own.epoch);
      common = std::min({common, other.end_offset, own.epoch == other.epoch ? own.end_offset : common});
    }
    if (common >= end) return {};
    if (auto done = copy.truncate_to(common); !done) return done;
  }
}

// The batches from `offset` on. The scan begins before them, because only its neighbors show that the offset
// of a batch is damaged. The copy would take that for a gap.
StorageResult<Buffer> read_sound(const Log& log, const Segment& segment, std::int64_t size,
                                 std::int64_t offset, std::int64_t end_offset, std::int64_t max_bytes) {
  const auto start = segment.position_before(offset - 1);
  if (!start) return std::unexpected(log.parts().folder.report_io_error(start.error()));
  const auto file = segment.file();
  if (!file) return std::unexpected(log.parts().folder.report_io_error(file.error()));
  SoundBatches batches(**file, {std::min(*start, size), size, segment.base_offset(), end_offset});
  Buffer bytes;
  while (batches.next_offset() < end_offset) {
    const auto batch = batches.next();
    if (!batch && batch.error().code == ENOTSUP)
      return fail(StorageErrorCode::kCorruptRecord, concat(log.partition(), " has records of an old format"));
    if (!batch) return std::unexpected(log.parts().folder.report_io_error(batch.error()));
    if (const auto& skipped = batches.skipped(); skipped && skipped->end_offset > offset) {
      log.suspect(skipped->offset);
      return fail(StorageErrorCode::kCorruptRecord,
                  concat("the batch at offset ", skipped->offset, " of ", log.partition(), " is damaged"));
    }
    if (*batch == nullptr) break;
    if ((*batch)->next_offset() <= offset) continue;
    const ByteView whole = (*batch)->bytes();
    if (!bytes.empty() && std::ssize(bytes) + std::ssize(whole) > max_bytes) break;
    bytes.insert(bytes.end(), whole.begin(), whole.end());
  }
  return bytes;
}

// At least one batch, if there is any.
StorageResult<Buffer> read_from(const Log& log, std::int64_t offset, std::int64_t max_bytes) {
  const std::int64_t log_end = log.log_end_offset();  // first, because an append publishes its size before it
  const auto segments = log.parts().segments.copy();
  for (auto segment = segments.begin(); segment != segments.end(); ++segment) {
    const auto next = std::next(segment);
    const std::int64_t end = next == segments.end() ? log_end : std::min(log_end, (*next)->base_offset());
    if (end <= offset || (*segment)->size() == 0) continue;
    const std::int64_t size = (*segment)->size();
    auto bytes = read_sound(log, **segment, size, offset, end, max_bytes);
    if ((*segment)->size() < size) break;  // The next round follows the truncation.
    if (!bytes || !bytes->empty()) return bytes;
  }
  return Buffer();
}

// Segments that retention deletes meanwhile look like the gap of a compaction, so it then begins again.
// After a truncation, too, the records may not continue the copy.
StorageResult<Buffer> read_next_for(const Log& log, Log& copy, std::int64_t max_bytes) {
  for (;;) {
    const std::int64_t local_start = log.local_start_offset();
    const std::uint64_t truncations = log.cleaning_view().truncations;
    if (auto done = cut_to_common(log, copy); !done) return std::unexpected(done.error());
    auto bytes = read_from(log, copy.log_end_offset(), max_bytes);
    if (log.local_start_offset() == local_start && log.cleaning_view().truncations == truncations)
      return bytes;
  }
}

// After a crash between the two names, only the copy is left, and its directory is the one that the
// controller knows. A start then completes the move.
StorageResult<void> exchange_directories(Log& log, Log& copy, const std::string& directory,
                                         const std::string& retired)
    REQUIRES(log_swap, log_writer, log_flusher) {
  FileSystem& files = log.files();
  const std::string before = log.directory();
  // A lack of descriptors shows here, where the move can still wait.
  if (auto done = files.sync_directory(parent_path(before)); !done)
    return log.parts().folder.sync_failure(done.error());
  if (auto done =
          rename_partition_folder(files, log.parts().segments.copy(), before, retired, FolderFate::kNeeded);
      !done)
    return log.parts().folder.io_failure(done.error());
  // The log must take no record until it durably has a name again that a start does not delete.
  if (auto done = files.sync_directory(parent_path(before)); !done)
    return log.parts().folder.fatal_failure(done.error());
  if (auto done = copy.rename_directory(directory); !done) {
    auto back = files.rename(retired, before);
    if (back) back = files.sync_directory(parent_path(before));
    return back ? done : log.parts().folder.fatal_failure(back.error());
  }
  log.environment().deletions.directory_renamed(before, retired);
  return {};
}

StorageResult<void> complete_copy(const Log& log, Log& copy) {
  // A crash at the beginning of the move may have left the copy without the id.
  if (const Uuid id = log.topic_id(); !id.is_zero() && copy.topic_id() != id)
    if (auto done = copy.parts().folder.set_topic_id(id); !done) return done;
  for (;;) {
    const auto copied = extend_copy(log, copy, kRestChunkBytes);
    if (!copied) return std::unexpected(copied.error());
    if (*copied == 0) break;
  }
  for (const SegmentPtr& segment : copy.parts().segments.copy())
    if (log.files().info(segment->path(".log")).value_or(FileInfo()).size < segment->size())
      return fail(StorageErrorCode::kCorruptRecord,
                  concat(segment->path(".log"), " is missing or too short"));
  // What is on disk here must be on disk there before the old files go. That can be far more than the records
  // below the recovery point.
  if (auto done = copy.flush(); !done) return done;
  // A start takes the log start offset from the inventory, not from the checkpoint.
  return copy.store_inventory();
}

struct ReleasedFiles {
  std::vector<SegmentPtr> segments;
  std::int64_t last_snapshot_offset = -1;
};

ReleasedFiles release_files(Log& log) {
  const MutexLock swap(log.parts().locks.swap());
  const MutexLock writer(log.parts().locks.writer());
  const MutexLock flusher(log.parts().locks.flusher());
  log.parts().folder.abandon();
  const MutexLock state(log.parts().locks.state());
  return {log.parts().segments.exchange({}), log.parts().producers.snapshot_offset()};
}

}  // namespace

StorageResult<std::int64_t> extend_copy(const Log& log, Log& copy, std::int64_t max_bytes) {
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  copy.set_config(log.config());
  if (is_folder_removed(log.files(), copy.directory()))
    return fail(StorageErrorCode::kCorruptRecord, concat(copy.directory(), " was removed"));
  if (copy.is_damaged() && copy.damage() != log.damage()) {
    if (auto done = copy.truncate_fully_and_start_at(log.log_start_offset()); !done)
      return std::unexpected(done.error());
  }
  if (log.is_damaged() || copy.is_damaged()) copy.parts().health.set_damage(log.damage());
  auto bytes = read_next_for(log, copy, max_bytes);
  if (!bytes) return std::unexpected(bytes.error());
  std::vector<BatchView> batches;
  records::BatchSplitter splitter(*bytes);
  BatchView batch;
  while (splitter.next(batch) == records::SplitOutcome::kBatch) batches.push_back(batch);
  if (auto done = append_copies(copy, batches); !done) return std::unexpected(done.error());
  copy.raise_high_watermark(log.high_watermark());
  const std::int64_t start = std::min(log.log_start_offset(), copy.high_watermark());
  if (start > copy.log_start_offset())
    if (auto done = copy.delete_records_before(start); !done) return std::unexpected(done.error());
  return std::ssize(*bytes);
}

StorageResult<void> continue_in(Log& log, Log& copy, const std::string& directory, const std::string& retired,
                                Journal* journal) {
  const MutexLock swap(log.parts().locks.swap());
  const MutexLock writer(log.parts().locks.writer());
  if (auto done = log.parts().folder.check_open(); !done) return done;
  if (auto done = complete_copy(log, copy); !done) return done;
  const MutexLock flusher(log.parts().locks.flusher());
  if (auto done = exchange_directories(log, copy, directory, retired); !done) return done;
  log.parts().journal.suspend();
  const std::int64_t copied_end = copy.log_end_offset();
  ReleasedFiles files = release_files(copy);
  std::vector<SegmentPtr> old;
  {
    const MutexLock state(log.parts().locks.state());
    old = log.parts().segments.exchange(std::move(files.segments));
    log.parts().folder.set_directory(std::make_shared<const std::string>(directory));
    log.parts().journal.switch_to(journal);
    log.parts().epochs.mark_dirty();
    log.parts().segments.note_truncation(std::nullopt);  // ends a compaction of the old files
    log.parts().offsets.set_recovery_point(copy.recovery_point());
  }
  const auto old_directory = std::make_shared<const std::string>(retired);
  for (const SegmentPtr& segment : old) {
    segment->files().set_directory(old_directory);
    segment->files().close();
  }
  log.parts().producers.set_snapshot_offset(files.last_snapshot_offset);
  log.parts().inventory.forget();
  log.parts().segments.set_bytes(copy.size_bytes());
  log.parts().folder.note_new_metadata();
  log.parts().folder.note_new_names();
  log.parts().segments.touch();
  log.parts().flusher.note_roll();
  log.parts().folder.note_rename();
  // Offsets at the end whose records were compacted away: the name of a new segment preserves them.
  if (copied_end >= log.log_end_offset() || log.parts().segments.for_writer().empty()) return {};
  auto done = roll_to(log, log.log_end_offset());
  if (done) done = log.parts().flusher.sync_gap();
  return done || log.is_offline() ? done : log.parts().folder.fatal_failure({EIO, done.error().message});
}

}  // namespace barnabas::storage
