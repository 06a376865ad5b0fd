#include "storage/remote/segment_export.h"

#include <algorithm>

#include "common/strings/text.h"
#include "storage/damage/log_check.h"
#include "storage/log/log_parts.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

StorageResult<ExportedSegment> export_segment(Log& log, const Segment& segment, std::int64_t end) {
  constexpr std::int64_t kCheckedAtOnce = 16 << 20;
  {
    const MutexLock flusher(log.parts().locks.flusher());
    if (auto done = log.parts().flusher.flush_locked(FlushExtent::kClosedSegments); !done)
      return std::unexpected(done.error());
  }
  for (std::int64_t offset = segment.base_offset();
       offset < std::min(end, log.log_end_offset()) && !log.damage();) {
    const auto checked = check_records(log, offset, kCheckedAtOnce);
    if (!checked) return std::unexpected(checked.error());
    offset = checked->next_offset;
  }
  if (log.damage())
    return fail(StorageErrorCode::kDamaged, concat("this replica of ", log.partition(), " is damaged"));

  const MutexLock swap(log.parts().locks.swap());
  if (log.parts().folder.is_closed() || segment.files().are_deleted())
    return fail(StorageErrorCode::kClosed, "the segment was deleted");
  auto prefix = log.tiering().prefix_until(end);
  if (!prefix) return std::unexpected(prefix.error());
  auto file = segment.file();
  if (!file) return std::unexpected(to_storage_error(file.error()));
  ExportedSegment files{.records = std::move(*file), .prefix = std::move(*prefix)};
  for (const auto& [extension, into] :
       {std::pair(".index", &files.offset_index), {".timeindex", &files.time_index}}) {
    auto content = read_file(log.files(), segment.path(extension));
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

}  // namespace barnabas::storage
