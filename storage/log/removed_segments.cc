#include "storage/log/removed_segments.h"

#include <algorithm>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/log/log_parts.h"
#include "storage/log/partition_folder.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger removal_logger("storage.Log");

bool is_removed(FileSystem& files, const Segment& segment) {
  const bool had_records = segment.size() > 0;
  const auto info = files.info(segment.path(".log"));
  return info ? info->size == 0 && had_records : info.error().is_not_found();
}

Damage removal_of(const CleaningView& view, std::size_t index) {
  const std::int64_t base = view.segments[index]->base_offset();
  return {base, view.end_of(index), concat(offset_name(base), ".log is missing or empty")};
}

StorageResult<std::int64_t> close_removed_oldest(Log& log, const CleaningView& view) REQUIRES(log_swap) {
  const Damage known = log.damage().value_or(Damage());
  std::int64_t closed_bytes = 0;
  std::size_t i = view.index_of(view.log_start_offset);
  for (; i + 1 < view.segments.size(); ++i) {
    Segment& segment = *view.segments[i];
    if (!is_removed(log.files(), segment)) {
      if (segment.size() == 0 || (known.removed_bytes > 0 && view.end_of(i) <= known.to)) continue;
      break;
    }
    // It was removed while it was active, without room to put it back. The repair will write it again.
    if (i + 2 == view.segments.size() && known.removed_bytes == 0 && known.to > segment.base_offset() &&
        !log.lacks_space())
      break;
    Damage found = removal_of(view, i);
    const std::int64_t bytes = segment.size();
    closed_bytes += found.removed_bytes = std::max<std::int64_t>(bytes, 1);
    log.note_damage(found);
    segment.files().close();
    auto done = segment.move_records_to({});
    log.parts().segments.subtract_bytes(bytes - segment.size());
    if (!done && !done.error().is_no_space()) return log.parts().folder.io_failure(done.error());
  }
  // The operator has removed them in another order.
  if (auto now = log.damage(); closed_bytes > 0 && now && now->removed_bytes == 0 &&
                               now->to <= view.segments[i]->base_offset() && now->last_from < now->to) {
    now->removed_bytes = closed_bytes;
    log.parts().health.set_damage(std::move(now));
  }
  return closed_bytes;
}

}  // namespace

bool lacks_appends(FileSystem& files, const Segment& segment) {
  const std::int64_t bytes = segment.size();
  const auto info = files.info(segment.path(".log"));
  return info ? info->size < bytes : info.error().is_not_found();
}

bool lacks_only_oldest(const Log& log) {
  if (!log.is_damaged()) return false;
  const auto config = log.config();
  return log.damage().value_or(Damage()).removed_bytes > 0 && config->cleanup_delete && !config->is_tiered;
}

StorageResult<void> put_back_active(Log& log) {
  const auto& segments = log.parts().segments.for_writer();
  if (segments.empty() || !lacks_appends(log.files(), *segments.back())) return {};
  Segment& active = *segments.back();
  if (auto done = log.parts().folder.restore(); !done) return done;
  if (active.size() == 0) {
    // Its name is all that keeps the offsets of an emptied log.
    active.files().close();
    if (auto done = active.move_records_to({}); !done) return log.parts().folder.io_failure(done.error());
    log.parts().folder.note_new_names();
    return {};
  }
  if (check_room(log.files(), log.directory(), active.size())) {
    const auto is_back = active.put_back();
    if (!is_back) return log.parts().folder.io_failure(is_back.error());
    if (*is_back) {
      removal_logger.warn(active.path(".log"),
                          " was removed or replaced while it took records, and is written again. ",
                          "To delete records, use kafka-delete-records");
      return {};
    }
  }
  if (!is_removed(log.files(), active)) return {};  // the check of its batches finds what is lost
  const std::optional<Damage> known = log.damage();
  log.note_damage(removal_of(log.cleaning_view(), segments.size() - 1));
  if (log.damage() != known) log.parts().health.report_damage();
  return {};
}

StorageResult<void> notice_removed_segments(Log& log, std::optional<std::int64_t> offset) {
  const MutexLock swap(log.parts().locks.swap());
  if (log.parts().folder.is_closed() || log.is_offline()) return {};
  if (is_folder_removed(log.files(), log.directory())) {
    const MutexLock writer(log.parts().locks.writer());
    if (auto done = log.parts().folder.restore(); !done) return done;
  }
  const CleaningView view = log.cleaning_view();
  const std::optional<Damage> known = log.damage();
  const auto closed_bytes = close_removed_oldest(log, view);
  if (!closed_bytes) return std::unexpected(closed_bytes.error());
  if (!view.segments.empty() && lacks_appends(log.files(), *view.segments.back())) {
    const MutexLock writer(log.parts().locks.writer());
    if (auto done = put_back_active(log); !done) return done;
  }
  const std::size_t first = view.index_of(std::max(offset.value_or(0), view.log_start_offset));
  for (std::size_t i = first; i < view.segments.size() && (!offset || i == first); ++i) {
    Segment& segment = *view.segments[i];
    if (segment.size() == 0 || !is_removed(log.files(), segment)) continue;
    if (const auto file = segment.file(); !file && file.error().is_not_found())
      (void)segment.files().create_log();  // the repair reports a failure
    log.note_damage(removal_of(view, i));
  }
  if (*closed_bytes == 0 && log.damage() == known) return {};
  const auto stored = log.parts().inventory.write(INT64_MAX, {}, true);
  log.parts().health.report_damage();
  return stored;
}

}  // namespace barnabas::storage
