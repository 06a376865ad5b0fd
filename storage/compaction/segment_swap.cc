#include "storage/compaction/segment_swap.h"

#include <algorithm>

#include "storage/log/log_parts.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

bool are_in_place(const Log& log, const CleaningView& view, std::span<const SegmentPtr> sources)
    REQUIRES(log_state) {
  const auto& segments = log.parts().segments.all();
  if (log.parts().folder.is_closed() || log.is_moving() ||
      log.parts().segments.truncations() != view.truncations)
    return false;
  const auto first = std::find(segments.begin(), segments.end(), sources.front());
  // At least the active segment must follow the last source.
  return segments.end() - first >= std::ssize(sources) + (view.is_loading ? 0 : 1) &&
         std::equal(sources.begin(), sources.end(), first);
}

// Readers that hold the segment continue under its new name.
StorageResult<void> retire_source(Log& log, const SegmentPtr& source, bool keeps_snapshot)
    REQUIRES(log_swap) {
  const std::int64_t due = log.environment().clock.monotonic_ms() + log.config()->file_delete_delay_ms;
  auto renamed = source->files().mark_deleted();
  if (!renamed) return log.parts().folder.fatal_failure(renamed.error());
  if (!keeps_snapshot) {
    const std::string snapshot = snapshot_path(log.directory(), source->base_offset());
    if (auto done = log.files().rename(snapshot, snapshot + ".deleted"); done)
      renamed->push_back(snapshot + ".deleted");
    else if (!done.error().is_not_found())
      return log.parts().folder.fatal_failure(done.error());
  }
  for (std::string& path : *renamed) log.environment().deletions.add_file(std::move(path), due);
  source->files().close();
  return {};
}

StorageResult<void> finish_swap(Log& log, std::span<const SegmentPtr> sources,
                                std::span<const SegmentPtr> cleaned) REQUIRES(log_swap) {
  FileSystem& files = log.files();
  const auto end = cleaned.back()->find_end();
  if (!end) return log.parts().folder.fatal_failure(end.error());
  const std::int64_t cleaned_end = end->value_or(cleaned.back()->base_offset());
  bool unsynced_beyond = false;
  for (const SegmentPtr& source : sources) {
    // Recovery finds the sources of a .swap file by the offsets in it. Sources beyond these offsets, of which
    // no record is left, must be removed strictly in order. Otherwise a record could outlive the tombstone
    // that follows it.
    const bool beyond = source->base_offset() >= cleaned_end;
    if (beyond && unsynced_beyond)
      if (auto done = files.sync_directory(log.directory()); !done)
        return log.parts().folder.fatal_failure(done.error());
    unsynced_beyond |= beyond;
    const bool keeps_snapshot = std::any_of(cleaned.begin(), cleaned.end(), [&](const SegmentPtr& segment) {
      return segment->base_offset() == source->base_offset();
    });
    if (auto done = retire_source(log, source, keeps_snapshot); !done) return done;
    // A start that finds the first source relies on all others being there.
    if (source == sources.front() && sources.size() > 1)
      if (auto done = files.sync_directory(log.directory()); !done)
        return log.parts().folder.fatal_failure(done.error());
  }
  if (auto done = files.sync_directory(log.directory()); !done)
    return log.parts().folder.fatal_failure(done.error());
  for (const SegmentPtr& segment : cleaned)
    if (auto renamed = segment->files().change_suffix(""); !renamed)
      return log.parts().folder.fatal_failure(renamed.error());
  if (auto done = files.sync_directory(log.directory()); !done)
    return log.parts().folder.fatal_failure(done.error());
  return {};
}

}  // namespace

bool allows_cleaning(const Log& log, const CleaningView& view) {
  const MutexLock state(log.parts().locks.state());
  return !log.parts().folder.is_closed() && !log.is_moving() && !log.is_offline() && !log.is_damaged() &&
         log.parts().segments.truncations() == view.truncations && log.parts().config->cleanup_compact;
}

StorageResult<std::shared_ptr<Segment>> make_cleaned_segment(Log& log, std::int64_t base_offset,
                                                             std::string_view suffix) {
  SegmentPtr segment = new_segment(log, base_offset, suffix);
  // Removes leftovers of an aborted cleaning, whose transaction index must not be used for this segment.
  if (auto done = segment->files().remove(); !done) return log.parts().folder.io_failure(done.error());
  segment->start_empty();
  if (auto file = segment->files().create_log(); !file)
    return std::unexpected(log.parts().folder.report_io_error(file.error()));
  return segment;
}

// The order is Kafka's, with syncs of the directory between the steps. After a crash, LogLoader finds either
// an incomplete set of .swap files and all sources, or a complete set, and can tell which files it replaces.
StorageResult<bool> replace_segments(Log& log, const CleaningView& view, std::span<const SegmentPtr> sources,
                                     std::span<const SegmentPtr> cleaned) {
  const MutexLock swap(log.parts().locks.swap());
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  {
    const MutexLock state(log.parts().locks.state());
    if (!are_in_place(log, view, sources)) return false;
  }
  if (!view.is_loading)
    if (auto done = log.parts().inventory.write(INT64_MAX, sources, true); !done)
      return std::unexpected(done.error());
  // The first segment is renamed last: LogLoader ignores all .swap files until every file of the set is
  // renamed.
  for (std::size_t i = cleaned.size(); i-- > 0;)
    if (auto renamed = cleaned[i]->files().change_suffix(".swap"); !renamed)
      return log.parts().folder.fatal_failure(renamed.error());
  if (auto done = log.files().sync_directory(log.directory()); !done)
    return log.parts().folder.fatal_failure(done.error());
  std::int64_t grown = 0;
  for (const SegmentPtr& segment : cleaned) grown += segment->size();
  for (const SegmentPtr& segment : sources) grown -= segment->size();
  log.parts().segments.replace(sources, cleaned);
  log.parts().segments.add_bytes(grown);
  // The results are listed before a source goes, so that a start notices if they are short or missing.
  if (!view.is_loading)
    if (auto done = log.parts().inventory.write(INT64_MAX, sources, true); !done && log.is_offline())
      return std::unexpected(done.error());
  if (auto done = finish_swap(log, sources, cleaned); !done) return std::unexpected(done.error());
  log.parts().inventory.note_news();  // so that the inventory becomes whole again
  return true;
}

}  // namespace barnabas::storage
