#include "storage/remote/remote_log.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace barnabas::storage {
namespace {

constexpr std::size_t kMaxAbandoned = 16;
constexpr std::size_t kMaxGarbage = 100;

// Two logs that have an offset in the same epoch are equal up to it (KIP-101). A log that has lost its
// epochs knows only those of its local records.
bool agrees(const RemoteSegment& segment, std::int64_t log_end, const std::vector<EpochEntry>& epochs) {
  if (segment.end > log_end) return false;
  const auto later = std::ranges::lower_bound(epochs, segment.end, {}, &EpochEntry::start_offset);
  return later == epochs.begin() || std::prev(later)->epoch == segment.epochs.back().epoch;
}

std::int64_t bytes_from(const RemoteSegment& segment, std::int64_t offset) {
  const double share =
      static_cast<double>(segment.end - offset) / static_cast<double>(segment.end - segment.start);
  return static_cast<std::int64_t>(share * segment.bytes);
}

auto first_ending_after(const auto& ordered, std::int64_t offset) {
  RemoteSegment probe{.id = {}, .end = offset};
  probe.id.bytes.fill(0xff);
  return ordered.upper_bound(&probe);
}

std::pair<std::int32_t, std::int64_t> recency(const RemoteSegment& segment) {
  return {segment.epochs.back().epoch, segment.end};
}

}  // namespace

bool RemoteLog::ByEnd::operator()(const RemoteSegment* left, const RemoteSegment* right) const {
  return std::tie(left->end, left->id) < std::tie(right->end, right->id);
}

void RemoteLog::apply(const RemoteSegment& event) {
  using enum SegmentState;
  const MutexLock lock(mutex_);
  const auto found = segments_.find(event.id);
  if (found == segments_.end()) {
    if (event.state == kCopying) unfinished_.insert(&segments_.emplace(event.id, event).first->second);
    return;
  }
  RemoteSegment& segment = found->second;
  if (event.state <= segment.state) return;
  if (segment.state == kCopied) {
    unlink(segment);
    deleted_end_ = std::max(deleted_end_, segment.end);
  } else if (segment.state == kCopying && event.state != kCopied) {
    if (abandoned_.size() == kMaxAbandoned) abandoned_.erase(abandoned_.begin());
    abandoned_.push_back(segment);
  }
  (segment.state == kCopied ? copied_ : unfinished_).erase(&segment);
  segment.state = event.state;
  segment.deleting_ms = event.deleting_ms;
  if (event.state == kDeleted) {
    segments_.erase(found);
    return;
  }
  (event.state == kCopied ? copied_ : unfinished_).insert(&segment);
  // The copy may fill a gap.
  if (event.state == kCopied && !chain_.empty() && chain_.back().gaps > 0 &&
      segment.start < chain_.back().from)
    drop_links(chain_.size());
}

void RemoteLog::unlink(const RemoteSegment& segment) {
  const auto link = link_after(segment.end - 1);
  if (link == chain_.end() || link->segment != &segment) return;
  // Another segment may have the same offsets. Retention rarely comes here, since the log start moves first.
  drop_links(chain_.size());
}

void RemoteLog::drop_links(std::size_t count) {
  for (; count > 0; --count) {
    linked_with_aborts_.erase(chain_.front().segment);
    chain_.pop_front();
  }
}

void RemoteLog::note_no_aborts(const Uuid& id) {
  const MutexLock lock(mutex_);
  const auto found = segments_.find(id);
  if (found == segments_.end()) return;
  found->second.may_have_aborts = false;
  linked_with_aborts_.erase(&found->second);
}

SegmentState RemoteLog::state_of(const Uuid& id) const {
  const MutexLock lock(mutex_);
  const auto found = segments_.find(id);
  return found == segments_.end() ? SegmentState::kDeleted : found->second.state;
}

std::size_t RemoteLog::size() const {
  const MutexLock lock(mutex_);
  return segments_.size();
}

std::vector<RemoteSegment> RemoteLog::garbage(std::int64_t start, std::int64_t copied_end,
                                              Released released) const {
  const MutexLock lock(mutex_);
  std::vector<RemoteSegment> found;
  for (const RemoteSegment* segment : unfinished_)
    if (found.size() < kMaxGarbage &&
        (segment->state == SegmentState::kDeleting ? released.has(segment->deleting_ms)
                                                   : segment->end <= std::max(start, copied_end)))
      found.push_back(*segment);
  for (const RemoteSegment* segment : copied_) {
    if (found.size() == kMaxGarbage || segment->end > start) break;
    found.push_back(*segment);
  }
  return found;
}

std::vector<RemoteSegment> RemoteLog::take_abandoned() {
  const MutexLock lock(mutex_);
  return std::exchange(abandoned_, {});
}

std::vector<RemoteSegment> RemoteLog::all_with(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  std::vector<RemoteSegment> found;
  for (auto at = first_ending_after(copied_, offset); at != copied_.end(); ++at)
    if ((*at)->start <= offset) found.push_back(**at);
  std::ranges::sort(found, std::greater(), recency);
  return found;
}

std::optional<RemoteSegment> RemoteLog::newest() const {
  const MutexLock lock(mutex_);
  if (copied_.empty()) return std::nullopt;
  return **std::ranges::max_element(copied_, {}, [](const RemoteSegment* one) { return recency(*one); });
}

void RemoteLog::align(std::int64_t start, std::int64_t end, const std::vector<EpochEntry>& epochs) {
  const MutexLock lock(mutex_);
  if (start < aligned_start_ || (!chain_.empty() && !agrees(*chain_.back().segment, end, epochs)))
    drop_links(chain_.size());
  aligned_start_ = start;
  aligned_end_ = end;
  aligned_epochs_ = epochs;
  while (!chain_.empty() && chain_.front().segment->end <= start) drop_links(1);
  extend();
}

void RemoteLog::extend() const {
  for (;;) {
    Link link = chain_.empty() ? Link() : chain_.back();
    const std::int64_t offset = chain_.empty() ? aligned_start_ : link.segment->end;
    const RemoteSegment* best = nullptr;
    for (auto at = first_ending_after(copied_, offset); at != copied_.end() && (*at)->end <= aligned_end_;
         ++at) {
      if (agrees(**at, aligned_end_, aligned_epochs_) && (best == nullptr || (*at)->start < best->start))
        best = *at;
      if (best != nullptr && best->start <= offset) break;
    }
    if (best == nullptr) return;
    link.segment = best;
    link.from = std::max(offset, best->start);
    link.bytes += bytes_from(*best, link.from);
    link.max_timestamp = std::max(link.max_timestamp, best->max_timestamp);
    link.gaps += best->start > offset ? 1 : 0;
    chain_.push_back(link);
    if (best->may_have_aborts) linked_with_aborts_.insert(best);
  }
}

RemoteLog::Chain::const_iterator RemoteLog::link_after(std::int64_t offset) const {
  return std::ranges::upper_bound(chain_, offset, {}, [](const Link& link) { return link.segment->end; });
}

std::optional<RemoteSegment> RemoteLog::at_or_after(std::int64_t offset) const {
  return next_since(offset, INT64_MIN);
}

std::optional<RemoteSegment> RemoteLog::next_with_aborts(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  if (chain_.empty()) extend();
  const auto found = first_ending_after(linked_with_aborts_, offset);
  return found == linked_with_aborts_.end() ? std::nullopt : std::optional(**found);
}

std::optional<RemoteSegment> RemoteLog::next_since(std::int64_t offset, std::int64_t timestamp) const {
  const MutexLock lock(mutex_);
  if (chain_.empty()) extend();
  auto link =
      std::ranges::lower_bound(link_after(offset), chain_.cend(), timestamp, {}, &Link::max_timestamp);
  while (link != chain_.end() && link->segment->max_timestamp < timestamp) ++link;
  return link == chain_.end() ? std::nullopt : std::optional(*link->segment);
}

std::int64_t RemoteLog::covered_until(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  if (chain_.empty()) extend();
  const auto first = link_after(offset);
  if (first == chain_.end() || first->segment->start > offset) return offset;
  return std::prev(std::ranges::upper_bound(first, chain_.cend(), first->gaps, {}, &Link::gaps))
      ->segment->end;
}

std::int64_t RemoteLog::bytes_below(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  if (chain_.empty()) extend();
  if (chain_.empty()) return 0;
  const auto total_at = [this](std::int64_t at) REQUIRES(mutex_) {
    const auto link = link_after(at);
    if (link == chain_.end()) return chain_.back().bytes;
    return link->bytes - bytes_from(*link->segment, std::max(at, link->from));
  };
  return total_at(std::max(offset, aligned_start_)) - total_at(aligned_start_);
}

std::int64_t RemoteLog::deleted_end() const {
  const MutexLock lock(mutex_);
  return deleted_end_;
}

}  // namespace barnabas::storage
