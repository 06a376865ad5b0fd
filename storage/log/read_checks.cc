#include "storage/log/read_checks.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/strings/text.h"
#include "storage/log/log_parts.h"

namespace barnabas::storage {
namespace {

IoResult<void> check_sum(const SegmentRead& read) {
  const Segment& segment = read.segment;
  const auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  const auto has_moved = segment.order().has_moved(
      **file, {0, read.size, segment.base_offset(), read.next_base}, segment.offsets_sum());
  if (!has_moved) return std::unexpected(has_moved.error());
  if (!*has_moved) return {};
  read.log.suspect(read.next_base - 1);
  return std::unexpected(
      IoError{EILSEQ, concat("a batch before offset ", read.next_base, " has another offset than it had")});
}

IoResult<OrderFindings> check_neighbors(const SegmentRead& read, OffsetOrder& order, std::int64_t stop) {
  const auto file = read.segment.file();
  if (!file) return std::unexpected(file.error());
  const LeaderEpochCache epochs = read.log.parts().epochs.copy();
  FileRange range{read.size, read.size, read.segment.base_offset(), read.next_base};
  for (std::int64_t from = std::max(read.offset - 1, read.log.local_start_offset());;) {
    const auto position = read.segment.position_before(from);
    if (!position) return std::unexpected(position.error());
    const bool is_earlier = *position < std::exchange(range.position, *position);
    auto found = order.check(**file, range, read.offset, stop, epochs);
    if (!found || found->wrong_epochs.empty() || *position == 0 || !is_earlier ||
        found->wrong_epochs.front().position != *position)
      return found;
    // Only the batch before the first one shows whether that has a wrong epoch.
    from = found->wrong_epochs.front().offset - 1;
  }
}

}  // namespace

IoResult<void> check_read(const SegmentRead& read, std::int64_t start, std::int64_t stop) {
  OffsetOrder& order = read.segment.order();
  OrderFindings findings;
  if (!order.is_checked(start, stop) && read.size > 0) {
    if (read.log.config()->cleanup_compact) order.note_gap();
    // Known damage would look like a gap, and need not be found again.
    OffsetOrder unnoted;
    auto found = check_neighbors(read, read.is_damaged ? unnoted : order, stop);
    if (!found && (!read.is_damaged || found.error().code == EAGAIN)) return std::unexpected(found.error());
    if (found) findings = std::move(*found);
  }
  if (findings.disorder && !read.is_damaged) {
    read.log.suspect(std::max(*findings.disorder, read.offset - 1));
    return std::unexpected(
        IoError{EILSEQ, concat("the offsets after ", *findings.disorder, " are out of order")});
  }
  if (!read.is_last && order.may_have_moved(read.size))
    if (auto done = check_sum(read); !done) return std::unexpected(done.error());
  if (!findings.wrong_epochs.empty()) read.log.suspect(findings.wrong_epochs.front().offset);
  for (const WrongEpoch& wrong : findings.wrong_epochs)
    if (start <= wrong.position && wrong.position < stop)
      return std::unexpected(
          IoError{EILSEQ, concat("the batch at offset ", wrong.offset, " has a wrong leader epoch")});
  return {};
}

}  // namespace barnabas::storage
