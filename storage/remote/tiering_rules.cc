#include "storage/remote/tiering_rules.h"

#include <algorithm>

#include "storage/log/log_tiering.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

std::int64_t bytes_from_segment(const CleaningView& view, std::size_t first) {
  std::int64_t bytes = 0;
  for (std::size_t i = first; i < view.segments.size(); ++i) bytes += view.segments[i]->size();
  return bytes;
}

// The index of the first segment that begins after `offset`.
std::size_t index_above(const CleaningView& view, std::int64_t offset) {
  return static_cast<std::size_t>(std::ranges::upper_bound(view.segments, offset, {}, &Segment::base_offset) -
                                  view.segments.begin());
}

bool is_older(const Clock& clock, std::int64_t timestamp, std::int64_t age_ms) {
  return age_ms >= 0 && timestamp < clock.wall_ms() + clock.skipped_ms(age_ms) - age_ms;
}

// Expired segments need no copy. So a shorter retention frees the disk, also while the store fails.
std::int64_t retained_without_copies(const Log& log, const CleaningView& view, std::int64_t start) {
  const auto config = log.config();
  std::size_t next = std::max<std::size_t>(index_above(view, start), 1);
  for (std::int64_t rest = bytes_from_segment(view, next); next < view.segments.size();
       rest -= view.segments[next++]->size()) {
    const Segment& segment = *view.segments[next - 1];
    const auto has_expired = [&](const IoResult<std::int64_t>& newest_ms) {
      return newest_ms && is_older(log.clock(), *newest_ms, config->retention_ms);
    };
    const bool goes = (config->retention_bytes >= 0 && rest >= config->retention_bytes) ||
                      (has_expired(segment.newest_ms()) && has_expired(segment.verified_newest_ms()));
    if (!goes || view.segments[next]->base_offset() > log.high_watermark()) break;
    start = view.segments[next]->base_offset();
  }
  return start;
}

}  // namespace

std::optional<std::size_t> next_to_copy(const Log& log, const CleaningView& view, std::int64_t copied_end) {
  const auto config = log.config();
  const std::size_t next = index_above(view, copied_end);
  if (!config->copies_segments() || next == 0 || next == view.segments.size() ||
      view.segments[next]->base_offset() > view.last_stable_offset)
    return std::nullopt;
  const std::int64_t lag_ms = config->remote_copy_lag_ms, lag_bytes = config->remote_copy_lag_bytes;
  const std::int64_t newest_ms = view.segments[next - 1]->newest_ms().value_or(0);
  const bool is_due = lag_ms == 0 || (lag_ms < 0 && lag_bytes < 0) ||
                      (lag_bytes >= 0 && bytes_from_segment(view, next) >= lag_bytes) ||
                      is_older(log.clock(), newest_ms, lag_ms) ||
                      (lag_ms > 0 && newest_ms > log.clock().wall_ms());
  return is_due ? std::optional(next - 1) : std::nullopt;
}

CopyLag copy_lag(const Log& log) {
  const CleaningView view = log.cleaning_view();
  const std::size_t next = index_above(view, std::max(log.tiering().copied_end(), view.log_start_offset));
  CopyLag lag;
  for (std::size_t i = std::max<std::size_t>(next, 1); i < view.segments.size(); ++i) {
    ++lag.segments;
    lag.bytes += view.segments[i - 1]->size();
  }
  return lag;
}

std::int64_t retained_start(const Log& log, const RemoteLog& remote) {
  const auto config = log.config();
  const CleaningView view = log.cleaning_view();
  std::int64_t start = log.log_start_offset();
  // A former leader may have deleted segments before this replica learned of the new start.
  const auto first = remote.at_or_after(start);
  start = std::max(start,
                   std::min({remote.deleted_end(), first ? first->start : INT64_MAX, view.log_start_offset}));
  if (!config->cleanup_delete) return start;
  // Each record counts once: in the store up to the first local segment that is not wholly copied.
  const std::size_t uncopied =
      std::max<std::size_t>(index_above(view, remote.covered_until(view.log_start_offset)), 1) - 1;
  const std::int64_t boundary =
      view.segments.empty() ? view.log_end_offset : view.segments[uncopied]->base_offset();
  const std::int64_t total = remote.bytes_below(boundary) + bytes_from_segment(view, uncopied);
  while (const auto segment = remote.at_or_after(start)) {
    if (segment->end > log.high_watermark()) break;
    const bool is_excess =
        config->retention_bytes >= 0 && total - remote.bytes_below(segment->end) >= config->retention_bytes;
    if (!is_excess && !is_older(log.clock(), segment->max_timestamp, config->retention_ms)) break;
    start = segment->end;
  }
  return start < view.log_start_offset || remote.at_or_after(start)
             ? start
             : retained_without_copies(log, view, start);
}

}  // namespace barnabas::storage
