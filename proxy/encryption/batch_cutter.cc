#include "proxy/encryption/batch_cutter.h"

#include <algorithm>
#include <utility>

#include "proxy/encryption/batch_search.h"
#include "records/batch_builder.h"

namespace barnabas::proxy {

// The margin is for a codec, here or in the broker, which adds to what it cannot shrink.
BatchCutter::BatchCutter(Payload batch, std::size_t limit_bytes)
    : bytes_(std::move(batch)),
      batch_(bytes_.contiguous()),
      piece_bytes_(limit_bytes - std::min(limit_bytes, limit_bytes / 128 + 64)) {}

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
  if (batch_.base_sequence() >= 0) options.base_sequence = sequence_after(batch_.base_sequence(), first);
  records::BatchBuilder piece(options);
  while (record_ != nullptr && (piece.empty() || fits_after(piece.uncompressed_size()))) {
    piece.add_copy(index_++ - first, walk_->timestamp(), *record_);
    record_ = walk_->next();
  }
  return piece.build();
}

}  // namespace barnabas::proxy
