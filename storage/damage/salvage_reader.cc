#include "storage/damage/salvage_reader.h"

#include <algorithm>
#include <cerrno>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/log/log_parts.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger salvage_logger("storage.SalvageReader");

}  // namespace

StorageResult<const records::BatchView*> SalvageReader::next() {
  for (;;) {
    if (!batches_) {
      const auto opened = open_segment();
      if (!opened) return std::unexpected(opened.error());
      if (!*opened) return nullptr;
    }
    const auto batch = batches_->next();
    if (!batch && batch.error().code == ENOTSUP)
      return fail(StorageErrorCode::kUnsupportedFormat,
                  concat(segment_->path(".log"), " has ", batch.error().what));
    if (!batch) return std::unexpected(log_.parts().folder.report_io_error(batch.error()));
    if (const auto& skipped = batches_->skipped()) {
      if (damages_++ == 0) first_damage_ = skipped->offset;
      salvage_logger.error("Skipping ", skipped->end_position - skipped->position,
                           " damaged bytes at position ", skipped->position, " of ", segment_->path(".log"),
                           ", after offset ", skipped->offset - 1);
    }
    if (*batch == nullptr)
      close_segment();
    else if ((*batch)->last_offset() >= next_offset_)
      return *batch;
  }
}

// Returns false at the end of the log. Reads the list of segments each time: a compaction may have replaced
// them with segments that start below the current position.
StorageResult<bool> SalvageReader::open_segment() {
  for (;;) {
    if (log_.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log_.partition().to_string());
    const CleaningView view = log_.cleaning_view();
    next_offset_ = std::max(next_offset_, view.log_start_offset);
    if (next_offset_ >= view.log_end_offset || view.segments.empty()) return false;
    auto above = std::upper_bound(
        view.segments.begin(), view.segments.end(), next_offset_,
        [](std::int64_t offset, const auto& segment) { return offset < segment->base_offset(); });
    if (above == view.segments.begin()) ++above;
    const auto& segment = *std::prev(above);
    const std::int64_t from = segment == segment_ ? segment_bytes_ : 0;
    auto file = segment->file();
    if (!file && file.error().is_not_found() && segment->files().are_deleted()) continue;
    if (!file) return std::unexpected(log_.parts().folder.report_io_error(file.error()));
    segment_ = segment;
    segment_bytes_ = segment->size();
    // Read after the size, so that it includes the batches of an append in between.
    const bool is_active = above == view.segments.end();
    const std::int64_t bound = is_active ? log_.cleaning_view().log_end_offset : (*above)->base_offset();
    end_offset_ = is_active ? view.log_end_offset : bound;
    file_ = std::move(*file);
    batches_.emplace(*file_, FileRange{from, segment_bytes_, segment->base_offset(), bound}, window_bytes_);
    return true;
  }
}

void SalvageReader::close_segment() {
  next_offset_ = std::max(next_offset_, end_offset_);
  batches_.reset();
  file_.reset();
}

}  // namespace barnabas::storage
