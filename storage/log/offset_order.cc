#include "storage/log/offset_order.h"

#include <cerrno>
#include <utility>

#include "storage/files/cached_reads.h"

namespace barnabas::storage {
namespace {

bool is_within(const records::BatchView& batch, std::int64_t from, std::int64_t to) {
  return batch.last_offset_delta() >= 0 && batch.base_offset() >= from &&
         batch.base_offset() < to - batch.last_offset_delta();
}

// A damaged count of offsets makes the rest of a batch look like a gap, which a reader would skip.
IoResult<bool> has_right_count(File& file, std::int64_t position, std::int64_t end_position) {
  BatchScanner scanner(file, position, end_position, BatchScanner::Depth::kWhole);
  const auto outcome = scanner.next();
  if (!outcome) return std::unexpected(outcome.error());
  return *outcome == ScanOutcome::kBatch && scanner.batch().crc_is_valid();
}

}  // namespace

IoResult<OrderFindings> OffsetOrder::check(File& file, const FileRange& range, std::int64_t offset,
                                           std::int64_t stop, const LeaderEpochCache& epochs) {
  OrderFindings findings;
  std::optional<BatchScanner::Header> previous;
  BatchScanner scanner(file, range.position, range.end_position, BatchScanner::Depth::kHeaders);
  bool continues = range.position <= checked_to_;
  for (std::int64_t next = range.offset, before = next; scanner.batch_end() <= stop;) {
    const std::int64_t last_position = scanner.position();
    const auto outcome = scanner.next();
    if (!outcome) return std::unexpected(outcome.error());
    if (*outcome != ScanOutcome::kBatch && *outcome != ScanOutcome::kEnd) break;
    const bool is_end = *outcome == ScanOutcome::kEnd;
    const records::BatchView& batch = scanner.batch();
    if (previous && next < (is_end ? range.end_offset : batch.base_offset())) {
      const auto is_gap = has_right_count(file, last_position, scanner.position());
      if (!is_gap) return std::unexpected(is_gap.error());
      if (!*is_gap) return OrderFindings{.disorder = before};
    }
    if (is_end && next < range.end_offset) note_gap();
    if (is_end) break;
    const std::int64_t count = std::int64_t{batch.last_offset_delta()} + 1;
    // An append publishes its size before its offsets.
    const std::int64_t end = scanner.position() < unchecked_to_ ? range.end_offset : INT64_MAX;
    if (is_within(batch, next, end)) {
      if (batch.base_offset() > next && (scanner.position() > range.position || range.position == 0))
        note_gap();
      before = std::exchange(next, batch.next_offset());
      if (corrected_epoch(epochs, scanner, previous))
        findings.wrong_epochs.push_back({scanner.position(), batch.base_offset()});
      previous = {batch.base_offset(), batch.leader_epoch()};
    } else if (batch.base_offset() >= next || next + count > offset) {
      findings.disorder = before;
      return findings;
    } else {
      continues = false;  // The reader skips this batch anyway.
    }
  }
  if (continues && findings.wrong_epochs.empty())
    checked_to_ = std::max<std::int64_t>(checked_to_, scanner.batch_end());
  return findings;
}

IoResult<bool> OffsetOrder::has_moved(File& file, const FileRange& whole,
                                      std::optional<std::uint32_t> expected_sum) {
  constexpr std::int64_t kQuickBytes = 1 << 20;
  if (!expected_sum) sum_ = Sum::kRight;
  if (sum_ != Sum::kUnknown) return sum_ == Sum::kWrong;
  if (auto* const hurried = CachedReadsOnly::current();
      hurried != nullptr && whole.end_position > kQuickBytes) {
    hurried->miss();
    return std::unexpected(IoError{EAGAIN, "checking the offsets of a segment"});
  }
  BatchScanner scanner(file, 0, whole.end_position, BatchScanner::Depth::kHeaders);
  std::uint32_t sum = 0;
  auto outcome = scanner.next();
  for (std::int64_t next = whole.offset; outcome == ScanOutcome::kBatch; outcome = scanner.next()) {
    if (!is_within(scanner.batch(), next, whole.end_offset)) break;
    next = scanner.batch().next_offset();
    sum += static_cast<std::uint32_t>(next - 1);
  }
  if (!outcome) return std::unexpected(outcome.error());
  // Other damage has a known place, and the records around it stay readable.
  const bool is_in_order = *outcome == ScanOutcome::kEnd;
  sum_ = is_in_order && sum != expected_sum ? Sum::kWrong : Sum::kRight;
  return sum_ == Sum::kWrong;
}

}  // namespace barnabas::storage
