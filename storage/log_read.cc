// Reads: find the segment and the position, find the end, return a slice of the file. Recent small
// batches come from memory.
#include <algorithm>
#include <cerrno>

#include "common/text.h"
#include "storage/log.h"
#include "storage/remote_tier.h"
#include "storage/segment.h"

namespace barnabas::storage {

struct Log::ReadPlan {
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
  std::uint64_t cuts = 0;  // if `is_remote`

  bool lost_a_segment() const {
    const auto is_deleted = [](const SegmentPtr& one) { return one->is_deleted(); };
    return segment->is_deleted() || std::any_of(from_here.begin(), from_here.end(), is_deleted);
  }

  IoResult<void> check_order(const Log& log, std::int64_t start, std::int64_t stop) const {
    if (segment->order().is_checked(start, stop) || is_damaged) return {};
    const auto position = segment->position_before(std::max(offset - 1, log.local_start_offset()));
    if (!position) return std::unexpected(position.error());
    const auto file = segment->file();
    if (!file) return std::unexpected(file.error());
    const FileRange range{*position, segment_end, segment->base_offset(), next_base};
    const auto wrong = segment->order().check(**file, range, offset, stop);
    if (!wrong) return std::unexpected(wrong.error());
    if (!*wrong) return {};
    log.suspect(std::max(**wrong, offset - 1));
    return std::unexpected(IoError{EILSEQ, concat("the offsets after ", **wrong, " are out of order")});
  }
};

StorageResult<Log::ReadPlan> Log::plan_read(std::int64_t offset, ReadBound bound) const {
  const MutexLock state(state_);
  ReadPlan plan{.segment = nullptr, .offset = offset, .bound = log_end_offset()};
  if (offset < log_start_offset() || offset > plan.bound)
    return fail(StorageErrorCode::kOffsetOutOfRange,
                concat("offset ", offset, " is outside [", log_start_offset(), ", ", plan.bound, "] of ",
                       partition_));
  if (bound == ReadBound::kHighWatermark) plan.bound = high_watermark();
  if (bound == ReadBound::kLastStable) plan.bound = last_stable_offset();
  if (damage_ && !damage_->is_cut && damage_->from < damage_->to &&
      offset < std::min(damage_->to, log_end_offset())) {
    if (offset >= damage_->from)
      return fail(StorageErrorCode::kDamaged,
                  concat("offset ", offset, " of ", partition_, " is damaged here"));
    plan.bound = std::min(plan.bound, damage_->from);
  }
  if (offset >= plan.bound) return plan;
  if (offset < local_start_offset()) {
    if (bound == ReadBound::kLogEnd || environment_.remote == nullptr)
      return fail(
          bound == ReadBound::kLogEnd ? StorageErrorCode::kOnlyRemote : StorageErrorCode::kOffsetOutOfRange,
          concat("offset ", offset, " of ", partition_, " is only in the object store"));
    plan.is_remote = true;
    plan.cuts = cuts_;
    return plan;
  }
  const auto above = std::upper_bound(
      segments_.begin(), segments_.end(), offset,
      [](std::int64_t at, const SegmentPtr& segment) { return at < segment->base_offset(); });
  if (above == segments_.begin()) return plan;
  plan.segment = *std::prev(above);
  plan.segment_end = plan.segment->size();
  plan.last = above == segments_.end();
  plan.forgotten = forgotten_;
  if (plan.last) plan.newest = newest_;
  plan.next_base = plan.last ? log_end_offset() : (*above)->base_offset();
  plan.is_damaged = damage_ && !damage_->is_cut && damage_->from <= plan.next_base &&
                    damage_->to >= plan.segment->base_offset();
  if (bound == ReadBound::kLastStable) plan.from_here.assign(std::prev(above), segments_.end());
  return plan;
}

StorageResult<ReadResult> Log::read(std::int64_t offset, std::int64_t max_bytes, bool min_one_batch,
                                    ReadBound bound) const {
  if (is_offline()) return fail(StorageErrorCode::kDirectoryOffline, partition_.to_string());
  ReadResult result;
  result.first_offset = result.next_offset = offset;
  result.log_start_offset = log_start_offset();
  result.high_watermark = high_watermark();
  result.last_stable_offset = last_stable_offset();
  // Half of all reads only find that the reader has everything.
  if (offset == log_end_offset()) return result;
  for (std::int64_t from = offset;;) {
    const std::uint32_t renames = renames_;
    auto plan = plan_read(from, bound);
    if (!plan) return std::unexpected(plan.error());
    if (plan->is_remote) {
      const RemoteRead wanted{
          from, plan->bound, max_bytes, min_one_batch, bound == ReadBound::kLastStable, plan->cuts};
      if (auto done = environment_.remote->read(*this, wanted, result); !done)
        return std::unexpected(done.error());
      if (!result.records.empty() || result.next_offset <= from) return result;
      from = result.next_offset;  // after a gap that a compaction has left
      continue;
    }
    if (!plan->segment) return result;
    IoResult<void> done;
    if (!read_recent(*plan, max_bytes, result)) done = read_segment(*plan, max_bytes, min_one_batch, result);
    if (done && bound == ReadBound::kLastStable && !result.records.empty()) done = add_aborted(*plan, result);
    if (!done &&
        ((done.error().is_not_found() && plan->lost_a_segment()) || moved_since(renames, done.error()))) {
      // If retention deleted the segment, the next plan reports it. If a compaction replaced it, another
      // segment has the remaining records.
      result.records = {};
      result.aborted.clear();
      result.next_offset = from;
      continue;
    }
    // The check finds out whether a segment was removed, or the whole directory is gone.
    if (!done && done.error().is_not_found() && !closed_ && environment_.on_suspicion) {
      suspect(from);
      return fail(StorageErrorCode::kDamaged, concat(partition_, ": ", done.error().to_string()));
    }
    if (!done && done.error().code == EILSEQ)
      return fail(StorageErrorCode::kDamaged, concat(partition_, ": ", done.error().what));
    if (!done && done.error().code == EBADMSG) {
      suspect(from);
      return fail(is_damaged() ? StorageErrorCode::kDamaged : StorageErrorCode::kCorruptRecord,
                  concat(partition_, ": ", done.error().to_string()));
    }
    if (!done) return io_failure(done.error());
    // A compacted segment may have no records from here on; continue with the next segment.
    if (!result.records.empty() || plan->last || result.next_offset < plan->next_base) return result;
    from = plan->next_base;
  }
}

bool Log::read_recent(const ReadPlan& plan, std::int64_t max_bytes, ReadResult& result) const {
  if (!environment_.recent) return false;
  auto found = environment_.recent->read(plan.newest, plan.offset, plan.bound, max_bytes);
  if (!found) return false;
  result.records.append(SharedBytes::own(std::move(found->bytes)));
  result.next_offset = found->next_offset;
  remember_position(plan, found->next_offset, found->next_position);
  return true;
}

IoResult<void> Log::read_segment(ReadPlan& plan, std::int64_t max_bytes, bool min_one_batch,
                                 ReadResult& result) const {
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
  if (const auto hint = hinted_position(segment, plan.offset)) {
    start = *hint;
  } else {
    const auto first = segment.find(plan.offset, end);
    if (!first) return std::unexpected(first.error());
    start = *first ? (*first)->position : end;
  }
  if (start >= end) {
    result.next_offset = std::max(result.next_offset, next_at_end);
    return plan.check_order(*this, end, end);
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
  if (auto done = plan.check_order(*this, start, stop); !done) return done;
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
  remember_position(plan, next, stop);
  return {};
}

// KIP-98: all aborted transactions that end at or above the first offset and begin below the next one.
IoResult<void> Log::add_aborted(const ReadPlan& plan, ReadResult& result) const {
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

std::optional<std::int64_t> Log::hinted_position(const Segment& segment, std::int64_t offset) const {
  // The look-up checks the first header. A consumer would take a damaged length for an incomplete batch.
  if (offset <= segment.base_offset()) return std::nullopt;
  const MutexLock state(state_);
  for (const PositionHint& hint : hints_)
    if (hint.offset == offset && hint.segment_base == segment.base_offset() && hint.segment == &segment)
      return hint.position;
  return std::nullopt;
}

// A consumer's next read usually continues at `offset`; the stored position saves its look-up.
void Log::remember_position(const ReadPlan& plan, std::int64_t offset, std::int64_t position) const {
  const Segment& segment = *plan.segment;
  const MutexLock state(state_);
  if (plan.forgotten != forgotten_) return;  // the position may be from before a truncation
  for (const PositionHint& hint : hints_)
    if (hint.offset == offset && hint.segment_base == segment.base_offset() && hint.segment == &segment)
      return;
  // Ignores a segment that was removed meanwhile: another segment may get the same address.
  if (segment_of(segment.base_offset()).get() != &segment) return;
  hints_[next_hint_] = {offset, segment.base_offset(), &segment, position};
  next_hint_ = (next_hint_ + 1) % hints_.size();
}

void Log::forget_positions() {
  hints_ = {};
  newest_ = {};
  ++forgotten_;
}

}  // namespace barnabas::storage
