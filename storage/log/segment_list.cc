#include "storage/log/segment_list.h"

#include <algorithm>

#include "storage/log/segment.h"

namespace barnabas::storage {

std::size_t CleaningView::index_of(std::int64_t offset) const {
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  return static_cast<std::size_t>(std::max<std::ptrdiff_t>(above - segments.begin() - 1, 0));
}

std::int64_t CleaningView::end_of(std::size_t index) const {
  return index + 1 < segments.size() ? segments[index + 1]->base_offset() : log_end_offset;
}

std::vector<SegmentPtr> SegmentList::copy() const {
  const MutexLock state(locks_.state());
  return segments_;
}

SegmentPtr SegmentList::segment_of(std::int64_t offset) const {
  const auto above = std::upper_bound(
      segments_.begin(), segments_.end(), offset,
      [](std::int64_t at, const SegmentPtr& segment) { return at < segment->base_offset(); });
  return above == segments_.begin() ? nullptr : *std::prev(above);
}

std::int64_t SegmentList::first_base_offset() const {
  const MutexLock state(locks_.state());
  return segments_.empty() ? 0 : segments_.front()->base_offset();
}

void SegmentList::push_back(SegmentPtr segment) {
  const MutexLock state(locks_.state());
  segments_.push_back(std::move(segment));
  newest_ = {};
}

void SegmentList::replace(std::span<const SegmentPtr> sources, std::span<const SegmentPtr> cleaned) {
  // Appends read the list of segments with only the writer mutex locked.
  const MutexLock writer(locks_.writer());
  const MutexLock state(locks_.state());
  const auto first = std::find(segments_.begin(), segments_.end(), sources.front());
  const auto after = segments_.erase(first, first + static_cast<std::ptrdiff_t>(sources.size()));
  segments_.insert(after, cleaned.begin(), cleaned.end());
  forget_positions();
}

void SegmentList::note_truncation(std::optional<std::int64_t> offset) {
  ++truncations_;
  forget_positions();
  if (offset) lowest_truncation_ = std::min(lowest_truncation_.value_or(*offset), *offset);
}

void SegmentList::set_being_cut(bool is_being_cut) {
  const MutexLock state(locks_.state());
  is_being_cut_ = is_being_cut;
  ++truncations_;
}

std::optional<std::int64_t> SegmentList::take_lowest_truncation() {
  const MutexLock state(locks_.state());
  return std::exchange(lowest_truncation_, std::nullopt);
}

// Readers that hold a segment continue to read its files under their new names.
StorageResult<void> SegmentList::remove(std::span<const SegmentPtr> removed, const LogConfig& config) {
  if (removed.empty()) return {};
  const std::int64_t due = folder_.environment().clock.monotonic_ms() + config.file_delete_delay_ms;
  const bool truncates_end = removed.back() == for_writer().back();
  {
    const MutexLock state(locks_.state());
    std::erase_if(segments_, [&](const SegmentPtr& segment) {
      return std::find(removed.begin(), removed.end(), segment) != removed.end();
    });
  }
  for (const SegmentPtr& segment : removed) subtract_bytes(segment->size());
  // What a kill leaves of a cut log is its beginning, so that no segments seem to be missing before it.
  for (std::size_t i = 0; i < removed.size(); ++i) {
    const SegmentPtr& segment = removed[truncates_end ? removed.size() - 1 - i : i];
    auto renamed = segment->files().mark_deleted();
    // A file that stays would return at the next start, with records that were cut off or before a gap.
    if (!renamed) return folder_.fatal_failure(renamed.error());
    const std::string snapshot = snapshot_path(folder_.directory(), segment->base_offset());
    auto done = folder_.files().rename(snapshot, snapshot + ".deleted");
    if (done) renamed->push_back(snapshot + ".deleted");
    if (!done && done.error().is_no_space()) done = folder_.files().remove_file(snapshot);
    if (!done && !done.error().is_not_found()) return folder_.fatal_failure(done.error());
    for (std::string& path : *renamed) folder_.environment().deletions.add_file(std::move(path), due);
    segment->files().close();
  }
  folder_.note_new_names();
  return {};
}

std::optional<std::int64_t> SegmentList::hinted_position(const Segment& segment, std::int64_t offset) const {
  // The look-up checks the first header. A consumer would take a damaged length for an incomplete batch.
  if (offset <= segment.base_offset()) return std::nullopt;
  const MutexLock state(locks_.state());
  for (const PositionHint& hint : hints_)
    if (hint.offset == offset && hint.segment_base == segment.base_offset() && hint.segment == &segment)
      return hint.position;
  return std::nullopt;
}

// A consumer's next read usually continues at `offset`; the stored position saves its look-up.
void SegmentList::remember_position(const Segment& segment, std::uint32_t forgotten, std::int64_t offset,
                                    std::int64_t position) const {
  const MutexLock state(locks_.state());
  if (forgotten != forgotten_) return;  // the position may be from before a truncation
  for (const PositionHint& hint : hints_)
    if (hint.offset == offset && hint.segment_base == segment.base_offset() && hint.segment == &segment)
      return;
  // Ignores a segment that was removed meanwhile: another segment may get the same address.
  if (segment_of(segment.base_offset()).get() != &segment) return;
  hints_[next_hint_] = {offset, segment.base_offset(), &segment, position};
  next_hint_ = (next_hint_ + 1) % hints_.size();
}

void SegmentList::forget_positions() {
  hints_ = {};
  newest_ = {};
  ++forgotten_;
}

}  // namespace barnabas::storage
