#include "storage/log/log_tiering.h"

#include "storage/log/log.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_truncation.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

bool LogTiering::has_remote_part() const {
  const MutexLock state(log_.parts().locks.state());
  return log_.log_start_offset() < log_.local_start_offset();
}

std::optional<std::int64_t> LogTiering::remote_start() const {
  if (!log_.parts().config->is_tiered && log_.log_start_offset() == log_.local_start_offset())
    return std::nullopt;
  return log_.log_start_offset();
}

void LogTiering::set_copied_end(const CleaningView& view, std::int64_t offset, Buffer producers) {
  const MutexLock state(log_.parts().locks.state());
  if (view.truncations != log_.parts().segments.truncations() || !log_.parts().config->is_tiered) return;
  copied_end_ = offset;
  if (offset > log_.log_start_offset())
    last_copied_ = offset - 1;
  else if (offset <= last_copied_)
    last_copied_ = -1;  // the store has lost the copies
  copied_producers_ = std::move(producers);
}

Buffer LogTiering::copied_producers_at(std::int64_t offset) const {
  const MutexLock state(log_.parts().locks.state());
  return offset == copied_end() ? copied_producers_ : Buffer();
}

bool LogTiering::is_original() const {
  return log_.files().info(join_path(log_.directory(), kOriginalName)).has_value();
}

void LogTiering::mark_original() {
  if (log_.remote_tier() != nullptr && log_.log_end_offset() == 0)
    (void)log_.files().open(join_path(log_.directory(), kOriginalName), OpenMode::kCreate);
}

constexpr std::string_view kLoadingName = "barnabas.loading";

bool LogTiering::is_loading() const {
  return exists(log_.files(), join_path(log_.directory(), kLoadingName));
}

StorageResult<void> LogTiering::begin_loading() {
  const auto done = replace_file(log_.files(), join_path(log_.directory(), kLoadingName), {});
  return done ? StorageResult<void>() : fail(StorageErrorCode::kIo, done.error().to_string());
}

StorageResult<void> LogTiering::end_loading() {
  const auto done = log_.files().remove_file(join_path(log_.directory(), kLoadingName));
  return done || done.error().is_not_found() ? StorageResult<void>()
                                             : fail(StorageErrorCode::kIo, done.error().to_string());
}

void LogTiering::drop_unwanted_remote_part() {
  if (!has_remote_part()) return;
  const MutexLock writer(log_.parts().locks.writer());
  if (!log_.config()->is_tiered) advance_log_start(log_, log_.local_start_offset());
}

StorageResult<std::vector<AbortedEntry>> LogTiering::local_aborts(std::int64_t from,
                                                                  std::int64_t until) const {
  std::vector<AbortedEntry> found;
  for (const SegmentPtr& segment : log_.parts().segments.copy()) {
    const auto entries = segment->aborted(from, until);
    if (!entries) return std::unexpected(to_storage_error(entries.error()));
    for (const AbortedEntry& entry : *entries) {
      if (entry.last_offset >= from && entry.first_offset < until) found.push_back(entry);
      if (entry.last_stable_offset >= until) return found;
    }
  }
  return found;
}

StorageResult<RemotePrefix> LogTiering::prefix_until(std::int64_t end) const {
  RemotePrefix prefix{log_.log_start_offset(), end};
  {
    const MutexLock state(log_.parts().locks.state());
    prefix.epochs = log_.parts().epochs.cache();
  }
  prefix.epochs.truncate_from_end(end);
  auto snapshot = read_file(log_.files(), snapshot_path(log_.directory(), end));
  if (!snapshot && !snapshot.error().is_not_found())
    return std::unexpected(to_storage_error(snapshot.error()));
  if (snapshot && ProducerState().load_snapshot(*snapshot, 0, INT64_MAX)) {
    prefix.producers = std::move(*snapshot);
    return prefix;
  }
  // Without the snapshot, a replica must at least learn where the aborted transactions began.
  const auto aborts = local_aborts(end, end);
  if (!aborts) return std::unexpected(aborts.error());
  ProducerState producers;
  for (const AbortedEntry& entry : *aborts)
    producers.add_open_transaction(entry.producer_id, entry.first_offset);
  prefix.producers = producers.to_snapshot();
  return prefix;
}

StorageResult<void> LogTiering::continue_after(const RemotePrefix& prefix) {
  ProducerState producers;
  if (auto done = producers.load_snapshot(prefix.producers, log_.clock().wall_ms(),
                                          log_.environment().producer_expiration_ms);
      !done)
    return done;
  const MutexLock swap(log_.parts().locks.swap());
  const MutexLock writer(log_.parts().locks.writer());
  if (auto done = truncate_fully_locked(log_, prefix.start); !done || prefix.start >= prefix.end) return done;
  const MutexLock flusher(log_.parts().locks.flusher());
  auto stored = store_prefix(prefix);
  {
    const MutexLock state(log_.parts().locks.state());
    if (!stored) {
      log_.parts().epochs.replace({});
      return stored;
    }
    log_.parts().offsets.reset(prefix.start, prefix.end, prefix.end, prefix.end);
    log_.parts().producers.state() = std::move(producers);
    log_.parts().producers.state().set_end_offset(prefix.end);
    update_stable_offset(log_);
  }
  log_.parts().producers.set_snapshot_offset(prefix.end);
  log_.parts().folder.report_change();
  if (auto done = log_.parts().folder.sync_metadata_locked(); !done) return done;
  return log_.parts().inventory.refresh();
}

// The new segment comes last. After a crash without it, the log is empty and ends at its start.
StorageResult<void> LogTiering::store_prefix(const RemotePrefix& prefix) {
  if (auto done = log_.parts().inventory.write(INT64_MAX, {}, true); !done) return done;
  if (auto done = log_.parts().segments.remove(log_.parts().segments.copy(), *log_.config()); !done)
    return done;
  const std::string snapshot = snapshot_path(log_.directory(), prefix.end);
  if (auto done = replace_file(log_.files(), snapshot, prefix.producers); !done)
    return log_.parts().folder.io_failure(done.error());
  {
    const MutexLock state(log_.parts().locks.state());
    log_.parts().epochs.replace(prefix.epochs);
    log_.parts().epochs.truncate_from_start(prefix.start);
    log_.parts().epochs.truncate_from_end(prefix.end);
  }
  if (auto done = log_.parts().epochs.write(true); !done) return done;
  if (auto done = log_.parts().folder.sync_metadata_locked(); !done) return done;
  return add_segment(log_, prefix.end);
}

}  // namespace barnabas::storage
