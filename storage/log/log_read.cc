#include "storage/log/log_read.h"

#include <cerrno>

#include "common/strings/text.h"
#include "storage/log/log_parts.h"
#include "storage/log/read_checks.h"
#include "storage/log/remote_tier.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

struct ReadPlan {
  SegmentPtr segment;            // null if there is nothing to read
  std::int64_t offset = 0;       // requested
  std::int64_t bound = 0;        // exclusive end of what may be read
  std::int64_t segment_end = 0;  // bytes
  std::int64_t next_base = 0;    // offset after the segment's last record
  bool last = true;              // no segment follows
  // For read_committed only: `segment` and all segments after it. A compaction that replaces them meanwhile
  // may write the abort entries of this segment's transactions to a segment with a lower base offset.
  std::vector<SegmentPtr> from_here = {};
  std::uint32_t forgotten = 0;
  RecentBatches::Link newest = {};  // if `last`
  bool is_damaged = false;          // The segment has known damage, which `bound` leaves out.
  bool is_remote = false;
  std::uint64_t truncations = 0;

  bool lost_a_segment() const {
    const auto is_deleted = [](const SegmentPtr& one) { return one->files().are_deleted(); };
    return segment->files().are_deleted() || std::any_of(from_here.begin(), from_here.end(), is_deleted);
  }
  SegmentRead for_checks(const Log& log) const {
    return {log, *segment, offset, segment_end, next_base, last, is_damaged};
  }
};

StorageResult<ReadPlan> plan_read(const Log& log, std::int64_t offset, ReadBound bound) {
  const LogParts& parts = log.parts();
  const MutexLock state(parts.locks.state());
  const auto& segments = parts.segments.all();
  const auto& damage = parts.health.damage_locked();
  ReadPlan plan{.segment = nullptr, .offset = offset, .bound = log.log_end_offset()};
  if (offset < log.log_start_offset() || offset > plan.bound)
    return fail(StorageErrorCode::kOffsetOutOfRange,
                concat("offset ", offset, " is outside [", log.log_start_offset(), ", ", plan.bound, "] of ",
                       log.partition()));
  if (bound == ReadBound::kHighWatermark) plan.bound = log.high_watermark();
  if (bound == ReadBound::kLastStable) plan.bound = log.last_stable_offset();
  if (damage && !damage->copying && damage->from < damage->to &&
      offset < std::min(damage->to, log.log_end_offset())) {
    if (offset >= damage->from)
      return fail(StorageErrorCode::kDamaged,
                  concat("offset ", offset, " of ", log.partition(), " is damaged here"));
    plan.bound = std::min(plan.bound, damage->from);
  }
  if (offset >= plan.bound || (bound == ReadBound::kLastStable && parts.segments.is_being_cut())) return plan;
  plan.truncations = parts.segments.truncations();
  if (offset < log.local_start_offset()) {
    if (bound == ReadBound::kLogEnd || log.environment().remote == nullptr)
      return fail(
          bound == ReadBound::kLogEnd ? StorageErrorCode::kOnlyRemote : StorageErrorCode::kOffsetOutOfRange,
          concat("offset ", offset, " of ", log.partition(), " is only in the object store"));
    plan.is_remote = true;
    return plan;
  }
  const auto above = std::upper_bound(
      segments.begin(), segments.end(), offset,
      [](std::int64_t at, const SegmentPtr& segment) { return at < segment->base_offset(); });
  if (above == segments.begin()) return plan;
  plan.segment = *std::prev(above);
  plan.segment_end = plan.segment->size();
  plan.last = above == segments.end();
  plan.forgotten = parts.segments.forgotten();
  if (plan.last) plan.newest = parts.segments.newest();
  plan.next_base = plan.last ? log.log_end_offset() : (*above)->base_offset();
  plan.is_damaged = damage && !damage->copying && damage->from <= plan.next_base &&
                    damage->to >= plan.segment->base_offset();
  if (bound == ReadBound::kLastStable) plan.from_here.assign(std::prev(above), segments.end());
  return plan;
}

bool read_recent(const Log& log, const ReadPlan& plan, std::int64_t max_bytes, ReadResult& result) {
  const LogParts& parts = log.parts();
  if (!log.environment().recent) return false;
  auto found = log.environment().recent->read(plan.newest, plan.offset, plan.bound, max_bytes);
  if (!found) return false;
  result.records.append(std::move(found->bytes));
  result.next_offset = found->next_offset;
  parts.segments.remember_position(*plan.segment, plan.forgotten, found->next_offset, found->next_position);
  return true;
}

IoResult<void> read_segment(const Log& log, ReadPlan& plan, std::int64_t max_bytes, bool min_one_batch,
                            ReadResult& result) {
  const LogParts& parts = log.parts();
  const Segment& segment = *plan.segment;
  std::int64_t end = plan.segment_end;
  std::int64_t next_at_end = plan.next_base;
  if (plan.bound < plan.next_base) {
    const auto beyond = segment.find(plan.bound, end);
    if (!beyond) return std::unexpected(beyond.error());
    if (*beyond) end = (*beyond)->position;
    next_at_end = plan.bound;
  }
  std::int64_t start = 0;
  if (const auto hint = parts.segments.hinted_position(segment, plan.offset)) {
    start = *hint;
  } else {
    const auto first = segment.find(plan.offset, end);
    if (!first) return std::unexpected(first.error());
    start = *first ? (*first)->position : end;
  }
  if (start >= end) {
    result.next_offset = std::max(result.next_offset, next_at_end);
    return check_read(plan.for_checks(log), end, end);
  }
  std::int64_t stop = end, next = next_at_end;
  const std::int64_t limit = max_bytes < end - start ? start + std::max<std::int64_t>(0, max_bytes) : end;
  if (limit < end) {
    const auto beyond = segment.first_beyond(start, limit, end);
    if (!beyond) return std::unexpected(beyond.error());
    if (*beyond) {
      const bool nothing_fits = (*beyond)->position == start;
      if (nothing_fits && !min_one_batch) return {};
      stop = nothing_fits ? start + (*beyond)->size : (*beyond)->position;
      next = nothing_fits ? (*beyond)->next_offset : (*beyond)->base_offset;
    }
  }
  if (auto done = check_read(plan.for_checks(log), start, stop); !done) return done;
  auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  if ((*file)->can_be_sent()) {
    result.records.append(FileSlice{*file, (*file)->descriptor(), start, stop - start});
  } else {
    Buffer bytes(static_cast<std::size_t>(stop - start));
    const auto got = (*file)->read_at(start, bytes);
    if (!got) return std::unexpected(got.error());
    bytes.resize(*got);
    result.records.append(SharedBytes::own(std::move(bytes)));
  }
  result.next_offset = next;
  parts.segments.remember_position(*plan.segment, plan.forgotten, next, stop);
  return {};
}

// KIP-98: all aborted transactions that end at or above the first offset and begin below the next one.
IoResult<void> add_aborted(const ReadPlan& plan, ReadResult& result) {
  for (const SegmentPtr& segment : plan.from_here) {
    const auto entries = segment->aborted(plan.offset, result.next_offset);
    if (!entries) return std::unexpected(entries.error());
    for (const AbortedEntry& entry : *entries) {
      if (entry.last_offset >= plan.offset && entry.first_offset < result.next_offset)
        result.aborted.push_back({entry.producer_id, entry.first_offset});
      // Transactions that end later begin at or above this offset.
      if (entry.last_stable_offset >= result.next_offset) return {};
    }
  }
  return {};
}

}  // namespace

StorageResult<ReadResult> read_from_log(const Log& log, std::int64_t offset, std::int64_t max_bytes,
                                        bool min_one_batch, ReadBound bound, Waiting waiting) {
  const LogParts& parts = log.parts();
  if (log.is_offline()) return fail(StorageErrorCode::kDirectoryOffline, log.partition().to_string());
  ReadResult result;
  result.first_offset = result.next_offset = offset;
  result.log_start_offset = log.log_start_offset();
  result.high_watermark = log.high_watermark();
  result.last_stable_offset = log.last_stable_offset();
  // Half of all reads only find that the reader has everything.
  if (offset == log.log_end_offset()) return result;
  for (std::int64_t from = offset;;) {
    const std::uint32_t renames = parts.folder.renames();
    auto plan = plan_read(log, from, bound);
    if (!plan) return std::unexpected(plan.error());
    // A truncation may have removed an abort marker of these records.
    const auto may_lack_aborts = [&] {
      if (bound != ReadBound::kLastStable) return false;
      const MutexLock state(parts.locks.state());
      return plan->truncations != parts.segments.truncations();
    };
    const auto discard = [&] {
      result.records = {};
      result.aborted.clear();
      result.next_offset = from;
    };
    if (plan->is_remote) {
      const RemoteRead wanted{
          from, plan->bound, max_bytes, min_one_batch, bound == ReadBound::kLastStable, plan->truncations};
      if (auto done = log.environment().remote->read(log, wanted, result); !done)
        return std::unexpected(done.error());
      if (may_lack_aborts()) {
        discard();
        continue;
      }
      if (!result.records.empty() || result.next_offset <= from) return result;
      from = result.next_offset;  // after a gap that a compaction has left
      continue;
    }
    if (!plan->segment) return result;
    IoResult<void> done;
    if (!read_recent(log, *plan, max_bytes, result))
      done = read_segment(log, *plan, max_bytes, min_one_batch, result);
    if (done && bound == ReadBound::kLastStable && !result.records.empty()) done = add_aborted(*plan, result);
    const bool lacks_file = !done && done.error().is_not_found();
    std::optional<bool> has_moved = lacks_file && plan->lost_a_segment();
    if (lacks_file && !*has_moved) has_moved = parts.folder.try_moved_since(renames, waiting);
    if (has_moved != false || may_lack_aborts()) {
      // If retention deleted the segment, the next plan reports it. If a compaction replaced it, another
      // segment has the remaining records.
      discard();
      if (!has_moved) return result;
      continue;
    }
    // The check finds out whether a segment was removed, or the whole directory is gone.
    if (!done && done.error().is_not_found() && !parts.folder.is_closed() && log.environment().on_suspicion) {
      log.suspect(from);
      return fail(StorageErrorCode::kDamaged, concat(log.partition(), ": ", done.error().to_string()));
    }
    if (!done && done.error().code == EILSEQ)
      return fail(StorageErrorCode::kDamaged, concat(log.partition(), ": ", done.error().what));
    if (!done && done.error().code == EBADMSG) {
      log.suspect(from);
      return fail(log.is_damaged() ? StorageErrorCode::kDamaged : StorageErrorCode::kCorruptRecord,
                  concat(log.partition(), ": ", done.error().to_string()));
    }
    if (!done) return parts.folder.io_failure(done.error());
    // A compacted segment may have no records from here on; continue with the next segment.
    if (!result.records.empty() || plan->last || result.next_offset < plan->next_base) return result;
    from = plan->next_base;
  }
}

}  // namespace barnabas::storage
