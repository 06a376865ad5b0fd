// The local side of tiered storage: segments for the object store, and a log that begins after them.
#include <algorithm>

#include "common/text.h"
#include "storage/log.h"
#include "storage/partition_metadata.h"
#include "storage/segment.h"

namespace barnabas::storage {

bool Log::has_remote_part() const {
  const MutexLock state(state_);
  return log_start_offset() < local_start_offset();
}

std::optional<std::int64_t> Log::remote_start() const {
  if (!config_->is_tiered && log_start_offset() == local_start_offset()) return std::nullopt;
  return log_start_offset();
}

void Log::set_copied_end(const CleaningView& view, std::int64_t offset, Buffer producers) {
  const MutexLock state(state_);
  if (view.cuts != cuts_ || !config_->is_tiered) return;
  copied_end_ = offset;
  copied_producers_ = std::move(producers);
}

bool Log::is_original() const {
  return environment_.files.info(join_path(directory(), kOriginalName)).has_value();
}

void Log::mark_original() {
  if (remote_tier() != nullptr && log_end_offset() == 0)
    (void)environment_.files.open(join_path(directory(), kOriginalName), OpenMode::kCreate);
}

void Log::drop_unwanted_remote_part() {
  if (!has_remote_part()) return;
  const MutexLock writer(writer_);
  if (!config()->is_tiered) advance_log_start(local_start_offset());
}

StorageResult<std::vector<AbortedEntry>> Log::local_aborts(std::int64_t from, std::int64_t until) const {
  std::vector<AbortedEntry> found;
  for (const SegmentPtr& segment : copy_segments()) {
    const auto entries = segment->aborted(from, until);
    if (!entries) return std::unexpected(to_storage_error(entries.error()));
    for (const AbortedEntry& entry : *entries) {
      if (entry.last_offset >= from && entry.first_offset < until) found.push_back(entry);
      if (entry.last_stable_offset >= until) return found;
    }
  }
  return found;
}

StorageResult<LogPast> Log::past_until(std::int64_t end) const {
  LogPast past{log_start_offset(), end};
  {
    const MutexLock state(state_);
    past.epochs = epochs_;
  }
  past.epochs.truncate_from_end(end);
  auto snapshot = read_file(environment_.files, concat(directory(), '/', offset_name(end), ".snapshot"));
  if (!snapshot && !snapshot.error().is_not_found())
    return std::unexpected(to_storage_error(snapshot.error()));
  if (snapshot && ProducerState().load_snapshot(*snapshot, 0, INT64_MAX)) {
    past.producers = std::move(*snapshot);
    return past;
  }
  // Without the snapshot, a replica must at least learn where the aborted transactions began.
  const auto aborts = local_aborts(end, end);
  if (!aborts) return std::unexpected(aborts.error());
  ProducerState producers;
  for (const AbortedEntry& entry : *aborts)
    producers.add_open_transaction(entry.producer_id, entry.first_offset);
  past.producers = producers.to_snapshot();
  return past;
}

StorageResult<ExportedSegment> Log::export_segment(const Segment& segment, std::int64_t end) {
  constexpr std::int64_t kCheckedAtOnce = 16 << 20;
  {
    const MutexLock flusher(flusher_);
    if (auto done = flush_locked(Extent::kClosedSegments); !done) return std::unexpected(done.error());
  }
  for (std::int64_t offset = segment.base_offset(); offset < std::min(end, log_end_offset()) && !damage();) {
    const auto checked = check(offset, kCheckedAtOnce);
    if (!checked) return std::unexpected(checked.error());
    offset = checked->next_offset;
  }
  if (damage())
    return fail(StorageErrorCode::kDamaged, concat("this replica of ", partition_, " is damaged"));

  const MutexLock swap(swap_);
  if (closed_ || segment.is_deleted()) return fail(StorageErrorCode::kClosed, "the segment was deleted");
  auto past = past_until(end);
  if (!past) return std::unexpected(past.error());
  auto file = segment.file();
  if (!file) return std::unexpected(to_storage_error(file.error()));
  ExportedSegment files{.records = std::move(*file), .past = std::move(*past)};
  for (const auto& [extension, into] :
       {std::pair(".index", &files.offset_index), {".timeindex", &files.time_index}}) {
    auto content = read_file(environment_.files, segment.path(extension));
    if (!content) return std::unexpected(to_storage_error(content.error()));
    *into = std::move(*content);
  }
  const auto aborted = segment.aborted();
  if (!aborted) return std::unexpected(to_storage_error(aborted.error()));
  files.transaction_index.resize(aborted->size() * AbortedEntry::kBytes);
  for (std::size_t i = 0; i < aborted->size(); ++i)
    (*aborted)[i].encode(&files.transaction_index[i * AbortedEntry::kBytes]);
  return files;
}

StorageResult<void> Log::continue_after(const LogPast& past) {
  ProducerState producers;
  if (auto done =
          producers.load_snapshot(past.producers, clock().wall_ms(), environment_.producer_expiration_ms);
      !done)
    return done;
  const MutexLock swap(swap_);
  const MutexLock writer(writer_);
  if (auto done = cut_all(past.start); !done || past.start >= past.end) return done;
  const MutexLock flusher(flusher_);
  auto stored = store_past(past);
  {
    const MutexLock state(state_);
    if (!stored) {
      epochs_.clear();
      epochs_dirty_ = true;
      return stored;
    }
    set_offsets(past.start, past.end, past.end);
    high_watermark_ = recovery_point_ = past.end;
    producers_ = std::move(producers);
    producers_.set_end_offset(past.end);
    update_stable_offset();
  }
  last_snapshot_offset_ = past.end;
  report_change();
  if (auto done = sync_metadata_locked(); !done) return done;
  return refresh_inventory();
}

// The new segment comes last. After a crash without it, the log is empty and ends at its start.
StorageResult<void> Log::store_past(const LogPast& past) {
  if (auto done = write_inventory(INT64_MAX, {}, true); !done) return done;
  if (auto done = remove_segments(copy_segments()); !done) return done;
  const std::string snapshot = concat(directory(), '/', offset_name(past.end), ".snapshot");
  if (auto done = replace_file(environment_.files, snapshot, past.producers); !done)
    return io_failure(done.error());
  {
    const MutexLock state(state_);
    epochs_ = past.epochs;
    epochs_.truncate_from_start(past.start);
    epochs_.truncate_from_end(past.end);
    epochs_dirty_ = true;
  }
  if (auto done = write_epochs(true); !done) return done;
  if (auto done = sync_metadata_locked(); !done) return done;
  return add_segment(past.end);
}

}  // namespace barnabas::storage
