#include "storage/log/offset_order.h"

#include <utility>

namespace barnabas::storage {

IoResult<std::optional<std::int64_t>> OffsetOrder::check(File& file, const FileRange& range,
                                                         std::int64_t offset, std::int64_t stop) {
  BatchScanner scanner(file, range.position, range.end_position, BatchScanner::Depth::kHeaders);
  bool continues = range.position <= checked_to_;
  for (std::int64_t next = range.offset, before = next; scanner.batch_end() <= stop;) {
    const auto outcome = scanner.next();
    if (!outcome) return std::unexpected(outcome.error());
    if (*outcome != ScanOutcome::kBatch) break;
    const records::BatchView& batch = scanner.batch();
    const std::int64_t count = std::int64_t{batch.last_offset_delta()} + 1;
    // An append publishes its size before its offsets.
    const std::int64_t end = scanner.position() < unchecked_to_ ? range.end_offset : INT64_MAX;
    if (count > 0 && batch.base_offset() >= next && batch.base_offset() <= end - count) {
      before = std::exchange(next, batch.next_offset());
    } else if (batch.base_offset() >= next || next + count > offset) {
      return before;
    } else {
      continues = false;  // The reader skips this batch anyway.
    }
  }
  if (continues) checked_to_ = std::max<std::int64_t>(checked_to_, scanner.batch_end());
  return std::nullopt;
}

}  // namespace barnabas::storage
