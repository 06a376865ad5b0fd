#include "proxy/encryption/batch_cutter.h"

#include <algorithm>
#include <utility>

#include "proxy/encryption/batch_search.h"
#include "records/batch_builder.h"
#include "records/sequences.h"

namespace barnabas::proxy {
namespace {

// In a piece, the difference between a record's timestamp and the first one may take more bytes.
constexpr std::size_t kMaxRecordGrowth = 10;

// The margin is for a codec, here or in the broker, which adds to what it cannot shrink.
std::size_t piece_bytes_for(std::size_t limit_bytes) {
  return limit_bytes - std::min(limit_bytes, limit_bytes / 128 + 64);
}

std::vector<std::uint32_t> sizes_in(const records::BatchView& batch) {
  std::vector<std::uint32_t> sizes;
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = walk.next())
    sizes.push_back(static_cast<std::uint32_t>(record->size_in_bytes + kMaxRecordGrowth));
  return sizes;
}

}  // namespace

BatchCutter::BatchCutter(Payload batch, std::size_t limit_bytes, bool marks)
    : bytes_(std::move(batch)), batch_(bytes_.contiguous()), piece_bytes_(piece_bytes_for(limit_bytes)) {
  if (marks) sizes_ = sizes_in(batch_);
}

bool BatchCutter::allows_marks(const records::BatchView& batch, std::size_t limit_bytes) {
  constexpr std::size_t kWindow = kLeastMark;
  const std::vector<std::uint32_t> sizes = sizes_in(batch);
  std::size_t bytes = records::kBatchHeaderBytes;
  for (std::size_t index = 0; index < sizes.size(); ++index) {
    bytes += sizes[index];
    if (index >= kWindow) bytes -= sizes[index - kWindow];
    if (bytes > piece_bytes_for(limit_bytes)) return false;
  }
  return true;
}

bool BatchCutter::has_all_timestamps(const records::BatchView& batch) {
  records::BatchRecords walk(batch);
  while (walk.next() != nullptr)
    if (walk.timestamp() < 0) return false;
  return true;
}

std::int32_t BatchCutter::most_records_from(std::int32_t first) const {
  std::size_t bytes = records::kBatchHeaderBytes;
  std::int32_t mark = INT32_MAX;
  for (auto index = static_cast<std::size_t>(first); index < sizes_.size(); ++index) {
    bytes += sizes_[index];
    if (bytes > piece_bytes_) return mark;
    if (const std::int32_t count = static_cast<std::int32_t>(index) - first + 1; is_mark(count)) mark = count;
  }
  return INT32_MAX;
}

Buffer BatchCutter::cut(std::int32_t first) {
  if (!walk_ || first < index_) {
    record_ = walk_.emplace(batch_).next();
    index_ = 0;
  }
  for (; index_ < first; ++index_) record_ = walk_->next();
  const auto fits_after = [this](std::size_t bytes) {
    return bytes + record_->size_in_bytes <= piece_bytes_;
  };
  records::BatchOptions options;
  if (fits_after(records::kBatchHeaderBytes)) options.codec = batch_.codec();
  options.level = 1;
  options.producer_id = batch_.producer_id();
  options.producer_epoch = batch_.producer_epoch();
  options.transactional = batch_.is_transactional();
  if (batch_.base_sequence() >= 0)
    options.base_sequence = records::sequence_after(batch_.base_sequence(), first);
  records::BatchBuilder piece(options);
  const std::int32_t most = most_records_from(first);
  while (record_ != nullptr && index_ - first < most &&
         (piece.empty() || fits_after(piece.uncompressed_size()))) {
    piece.add_copy(index_++ - first, walk_->timestamp(), *record_);
    record_ = walk_->next();
  }
  return piece.build();
}

}  // namespace barnabas::proxy
