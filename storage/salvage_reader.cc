#include "storage/salvage_reader.h"

#include <algorithm>
#include <array>

#include "common/logging.h"
#include "common/text.h"
#include "storage/segment.h"

namespace barnabas::storage {
namespace {

const Logger salvage_logger("storage.SalvageReader");

constexpr std::size_t kSearchBytes = 64 << 10;

}  // namespace

StorageResult<const records::BatchView*> SalvageReader::next() {
  for (;;) {
    if (!scanner_) {
      const auto opened = open_segment();
      if (!opened) return std::unexpected(opened.error());
      if (!*opened) return nullptr;
    }
    const auto outcome = scanner_->next();
    if (!outcome) return std::unexpected(log_.report_io_error(outcome.error()));
    if (*outcome == ScanOutcome::kEnd) {
      close_segment();
      continue;
    }
    if (*outcome == ScanOutcome::kBatch) {
      const records::BatchView& batch = scanner_->batch();
      const bool is_old =
          batch.base_offset() >= segment_->base_offset() && batch.last_offset() < next_offset_;
      if (is_old) continue;
      if (is_sound(batch)) {
        last_offset_ = batch.last_offset();
        return &batch;
      }
    }
    if (auto done = pass_over(*outcome); !done) return std::unexpected(done.error());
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
    if (!file && file.error().is_not_found() && segment->is_deleted()) continue;
    if (!file) return std::unexpected(log_.report_io_error(file.error()));
    segment_ = segment;
    segment_bytes_ = segment->size();
    is_active_ = above == view.segments.end();
    end_offset_ = is_active_ ? view.log_end_offset : (*above)->base_offset();
    file_ = std::move(*file);
    scanner_.emplace(*file_, from, segment_bytes_, BatchScanner::Depth::kWhole, window_bytes_);
    return true;
  }
}

void SalvageReader::close_segment() {
  next_offset_ = std::max(next_offset_, end_offset_);
  scanner_.reset();
  file_.reset();
}

// The CRC does not cover the base offset.
bool SalvageReader::is_sound(const records::BatchView& batch) const {
  if (batch.base_offset() < segment_->base_offset() || batch.last_offset_delta() < 0) return false;
  const bool fits = batch.last_offset() < end_offset_ ||
                    (is_active_ && batch.last_offset() < log_.cleaning_view().log_end_offset);
  return fits && batch.crc_is_valid();
}

StorageResult<void> SalvageReader::pass_over(ScanOutcome outcome) {
  const std::int64_t from = scanner_->position();
  std::int64_t to = -1;
  if (outcome == ScanOutcome::kBatch) {  // a damaged batch may still have a valid length
    const std::int64_t after = scanner_->batch_end();
    const auto continues = after == segment_bytes_ ? IoResult<bool>(true) : begins_sound_batch(after);
    if (!continues) return std::unexpected(log_.report_io_error(continues.error()));
    if (*continues) to = after;
  }
  if (to < 0) {
    const auto found = find_sound_batch(from + 1);
    if (!found) return std::unexpected(log_.report_io_error(found.error()));
    to = *found;
  }
  ++damages_;
  salvage_logger.error("Skipping ", to - from, " damaged bytes at position ", from, " of ",
                       segment_->path(".log"), ", after offset ", last_offset_);
  scanner_.emplace(*file_, to, segment_bytes_, BatchScanner::Depth::kWhole, window_bytes_);
  return {};
}

IoResult<bool> SalvageReader::begins_sound_batch(std::int64_t position) const {
  BatchScanner scanner(*file_, position, segment_bytes_, BatchScanner::Depth::kWhole,
                       records::kBatchHeaderBytes);
  const auto outcome = scanner.next();
  if (!outcome) return std::unexpected(outcome.error());
  return *outcome == ScanOutcome::kBatch && is_sound(scanner.batch());
}

// Returns the first position from `position` on with a valid batch that continues the offsets read so far, or
// the end of the segment. The check of the offsets is needed because a record's content may look like a
// batch.
IoResult<std::int64_t> SalvageReader::find_sound_batch(std::int64_t position) const {
  constexpr auto kHeader = static_cast<std::int64_t>(records::kBatchHeaderBytes);
  const auto bytes = std::make_unique<std::array<std::uint8_t, kSearchBytes>>();
  while (position + kHeader <= segment_bytes_) {
    const auto wanted = std::min<std::int64_t>(kSearchBytes, segment_bytes_ - position);
    const auto got = file_->read_at(position, {bytes->data(), static_cast<std::size_t>(wanted)});
    if (!got) return std::unexpected(got.error());
    const auto candidates = static_cast<std::int64_t>(*got) - kHeader + 1;
    for (std::int64_t i = 0; i < candidates; ++i) {
      const ByteView rest = ByteView(*bytes).subspan(static_cast<std::size_t>(i));
      if (rest[records::kMagicPosition] != records::kCurrentMagic) continue;
      const auto peek = records::peek_batch(rest);
      if (peek.outcome != records::SplitOutcome::kBatch ||
          static_cast<std::int64_t>(peek.size) > segment_bytes_ - position - i ||
          load_be<std::int64_t>(rest.data()) <= last_offset_)
        continue;
      const auto sound = begins_sound_batch(position + i);
      if (!sound) return std::unexpected(sound.error());
      if (*sound) return position + i;
    }
    if (candidates <= 0) break;
    position += candidates;
  }
  return segment_bytes_;
}

}  // namespace barnabas::storage
