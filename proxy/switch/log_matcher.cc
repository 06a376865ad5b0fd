#include "proxy/switch/log_matcher.h"

#include <algorithm>
#include <utility>

namespace barnabas::proxy {
namespace {

std::int64_t cleaned_before(const MarkQueue& queue) {
  return queue.marks.empty() ? queue.cleaned : queue.marks.front().cleaned;
}

}  // namespace

bool LogMatcher::advance(MarkQueue& originals, MarkQueue& copies) {
  while (!originals.needs_more() && !copies.needs_more()) {
    const bool has_original = !originals.marks.empty();
    if (copies.marks.empty()) {
      // A gap at the very end, where the cleaner has removed a tombstone, stands for as many originals.
      if (!has_original || cleaned_ - cleaned_at_match_ >= copies.cleaned - last_copy_.cleaned ||
          !may_be_cleaned(originals.marks.front(), copies.cleaned))
        return false;
      pass_original(originals.marks.front());
      originals.marks.pop_front();
      continue;
    }
    const RecordMark& copy = copies.marks.front();
    if (has_original && fits(originals.marks.front(), copy) && !fits_later(originals, copy)) {
      match(originals.marks.front(), copy);
      originals.marks.pop_front();
      copies.marks.pop_front();
    } else if (has_original && original_goes_first(originals, copies)) {
      pass_original(originals.marks.front());
      originals.marks.pop_front();
    } else if (pass_copy(copy, cleaned_before(originals))) {
      copies.marks.pop_front();
    } else {
      return false;
    }
  }
  return true;
}

void LogMatcher::note_aborted(const RecordMark& original) {
  if (!has_match() && aborted_.size() < options_.memory) aborted_.insert(original.content);
}

bool LogMatcher::fits(const RecordMark& original, const RecordMark& copy) const {
  constexpr std::int64_t kClockErrorMs = 1000;
  // A replay that breaks off leaves old values as the latest ones. Only compaction can remove its end.
  if (replay_ && copy.cleaned == last_copy_.cleaned) return false;
  // The copy of a deleted record may look the same.
  if (!has_match() && options_.source_first > 0 && original.has_append_time &&
      copy.timestamp_ms < std::max<std::int64_t>(original.timestamp_ms, 0) - kClockErrorMs)
    return false;
  return copy.is_copy_of(original);
}

void LogMatcher::match(const RecordMark& original, const RecordMark& copy) {
  if (!has_match() && options_.source_first > 0)
    forgotten_ms_ = std::max(forgotten_ms_, original.timestamp_ms);
  if (!has_match())
    expired_end_ -= std::max<std::int64_t>(unused_gap(original, copy), 0);  // these were cleaned
  // If both logs had unmatched records, some of them may belong together.
  if (const std::int64_t before = original.offset - 1; unmatched_copies_ > 0 && cleaned_ > cleaned_at_match_)
    runs_.push_back({before, before, next_copy_, before - next_copy_});
  const std::int64_t shift = original.offset - copy.offset;
  if (!has_match() || runs_.back().shift != shift) runs_.push_back({original.offset, 0, copy.offset, shift});
  runs_.back().last_original = original.offset;
  if (runs_.size() > options_.memory) {  // the older half loses precision, because few readers are there
    const auto pairs = std::ssize(runs_) / 4;
    const auto run = runs_.begin();
    for (std::ptrdiff_t at = 0; at < pairs; ++at) {
      const Run left = run[2 * at], right = run[2 * at + 1];
      run[at] = {left.first_original, right.last_original, left.first_copy,
                 std::max(left.shift, right.shift)};
    }
    runs_.erase(run + pairs, run + 2 * pairs);
  }
  missing_.erase(original.key);
  surplus_.erase(original.key);
  if (latest_.size() == options_.memory) latest_.clear();
  if (original.cleaned > 0) latest_[original.key] = {original.offset, original.content};
  remember(original);
  replay_.reset();
  last_original_ = original;
  last_copy_ = copy;
  cleaned_at_match_ = cleaned_;
  unmatched_copies_ = 0;
  next_copy_ = copy.offset + 1;
}

// No later record vouches for a tombstone, so its gap must be at this very place.
bool LogMatcher::may_be_cleaned(const RecordMark& original, std::int64_t cleaned) const {
  return original.key != 0 && cleaned > cleaned_ && (!original.is_tombstone || cleaned > last_copy_.cleaned);
}

bool LogMatcher::may_be_expired() const {
  return !has_match() && older_end_ == 0 && expired_ < options_.target_first &&
         options_.longer != Longer::kTarget;
}

// How many originals come before that of the copy, if the gaps since the latest match tell the truth. They
// do not if the mirror has read a cleaned log, or if the cleaner has removed duplicates.
std::int64_t LogMatcher::unused_gap(const RecordMark& original, const RecordMark& copy) const {
  return (copy.cleaned - last_copy_.cleaned + unmatched_copies_) -
         (original.cleaned - last_original_.cleaned + cleaned_ - cleaned_at_match_);
}

// Among equal originals, the size of the gap shows which one the target's cleaner has kept.
bool LogMatcher::fits_later(const MarkQueue& originals, const RecordMark& copy) const {
  const RecordMark& next = originals.marks.front();
  if (copy.cleaned == last_copy_.cleaned || !may_be_cleaned(next, copy.cleaned)) return false;
  const auto end = copy.is_copy_of(next) ? originals.marks.size()
                                         : std::min(originals.marks.size(), MarkQueue::kLookahead);
  bool has_equal = false;
  for (std::size_t ahead = 1; ahead < end; ++ahead) {
    const RecordMark& later = originals.marks[ahead];
    const std::int64_t rest = unused_gap(later, copy) - static_cast<std::int64_t>(ahead);
    if (rest <= 0) return rest == 0 && copy.is_copy_of(later);
    has_equal |= copy.is_copy_of(later);
  }
  return has_equal;
}

// The two next records differ. Decides which of them the other log does not have at this place.
bool LogMatcher::original_goes_first(const MarkQueue& originals, const MarkQueue& copies) const {
  const RecordMark &original = originals.marks.front(), &copy = copies.marks.front();
  if (!may_be_expired() && !may_be_cleaned(original, copy.cleaned)) return false;
  if (replay_ && copy.cleaned == last_copy_.cleaned) return false;
  if (may_be_expired() && options_.longer == Longer::kSource) return true;
  const bool may_be_extra = original.cleaned > 0 || remembers(copy) || may_be_forgotten(copy) || !has_match();
  if (!may_be_extra || fits_later(originals, copy)) return true;
  for (std::size_t ahead = 1; ahead < MarkQueue::kLookahead; ++ahead) {
    if (ahead < originals.marks.size() && copy.is_copy_of(originals.marks[ahead])) return true;
    if (ahead < copies.marks.size() && copies.marks[ahead].is_copy_of(original)) return false;
  }
  if (originals.marks.size() < MarkQueue::kLookahead) return false;  // no original is left for the copy
  if (!has_match() && options_.source_first == 0 && original.cleaned == 0) return true;
  if (copy.timestamp_ms < original.timestamp_ms) return false;
  if (copy.timestamp_ms > original.timestamp_ms && !copy.has_append_time) return true;
  return unused_gap(original, copy) > 0 || (!remembers(copy) && original.cleaned == 0);
}

void LogMatcher::pass_original(const RecordMark& original) {
  remember(original);
  if (may_be_expired()) {
    ++expired_;
    expired_end_ = original.offset + 1;
  } else {
    ++cleaned_;
    await_replacement(missing_, original, original.is_tombstone);
  }
}

bool LogMatcher::pass_copy(const RecordMark& copy, std::int64_t cleaned) {
  const bool may_be_replaced = cleaned > 0 && copy.key != 0;
  if (!has_match() && (!may_be_replaced || options_.source_first > 0)) {
    if (expired_ > 0 && !may_be_replaced) return false;  // only one log can begin earlier
    // Beyond the number of deleted originals, an equal content is no coincidence.
    if (copy.offset >= options_.source_first && aborted_.contains(copy.content)) return false;
    older_end_ = copy.offset + 1;
    remember(copy);
  } else if (has_match() && copy.is_copy_of(last_original_)) {
    count_extra(copy, cleaned);
    if (may_be_replaced)  // they were part of this replay
      std::erase_if(surplus_, [this](const auto& one) { return one.second.offset > last_copy_.offset; });
    surplus_.erase(copy.key);
    replay_.reset();
    last_copy_ = copy;
    cleaned_at_match_ = cleaned_;
    unmatched_copies_ = 0;
    next_copy_ = copy.offset + 1;
  } else if (const auto owed = missing_.find(copy.key);
             owed != missing_.end() && owed->second.content == copy.content) {
    missing_.erase(owed);  // the cleaner has kept only its duplicate
    surplus_.erase(copy.key);
  } else if (may_be_replaced) {
    ++unmatched_copies_;
    count_extra(copy, cleaned);
    const auto latest = latest_.find(copy.key);
    // A cleaned tombstone leaves a gap here, and no earlier record of its key. Any other may be a replay.
    const bool is_key_gone = cleaned > last_original_.cleaned && latest == latest_.end() && !remembers(copy);
    if (latest != latest_.end() && latest->second.content == copy.content)
      surplus_.erase(copy.key);  // an earlier, equal copy was matched in its place
    else
      await_replacement(surplus_, copy, copy.is_tombstone && is_key_gone);
  } else if (remembers(copy) || may_be_forgotten(copy)) {
    count_extra(copy, cleaned);
    replay_ = replay_.value_or(copy.offset);
  } else {
    return false;
  }
  return true;
}

// Each cleaned original explains one copy, unless that copy goes back in time to a known record.
void LogMatcher::count_extra(const RecordMark& copy, std::int64_t cleaned) {
  const bool goes_back =
      !copy.has_append_time && copy.timestamp_ms < last_original_.timestamp_ms && remembers(copy);
  if (!goes_back && copies_of_cleaned_ < cleaned) {
    ++copies_of_cleaned_;
    return;
  }
  ++duplicates_;
  last_duplicate_ = copy.offset;
}

void LogMatcher::await_replacement(Keys& keys, const RecordMark& record, bool may_be_last) {
  keys.erase(record.key);
  if (may_be_last) return;
  if (keys.size() < options_.memory)
    keys[record.key] = {record.offset, record.content};
  else
    has_dropped_keys_ = true;
}

void LogMatcher::remember(const RecordMark& record) {
  if (recent_.size() == options_.memory) {
    std::swap(recent_, earlier_);
    recent_.clear();
    forgotten_ms_ = std::max(forgotten_ms_, std::exchange(earlier_ms_, recent_ms_));
  }
  recent_.insert(record.content);
  recent_ms_ = std::max(recent_ms_, record.timestamp_ms);
}

bool LogMatcher::remembers(const RecordMark& copy) const {
  return (copy.has_append_time || copy.timestamp_ms <= recent_ms_) &&
         (recent_.contains(copy.content) || earlier_.contains(copy.content));
}

bool LogMatcher::may_be_forgotten(const RecordMark& copy) const {
  return forgotten_ms_ != INT64_MIN && (copy.has_append_time || copy.timestamp_ms <= forgotten_ms_);
}

std::optional<std::int64_t> LogMatcher::missing_original() const {
  return missing_.empty() ? std::nullopt : std::optional(missing_.begin()->second.offset);
}

std::optional<std::int64_t> LogMatcher::surplus_copy() const {
  return surplus_.empty() ? std::nullopt : std::optional(surplus_.begin()->second.offset);
}

std::int64_t LogMatcher::place_of(std::int64_t position) const {
  const auto run = std::ranges::lower_bound(runs_, position, {}, &Run::last_original);
  return run == runs_.end() ? next_copy_ : std::max(run->first_copy, position - run->shift);
}

std::int64_t LogMatcher::least_shift(std::int64_t first) const {
  std::int64_t shift = INT64_MIN;
  for (const Run& run : runs_)
    if (run.last_original >= first) shift = std::max(shift, run.shift);
  return shift;
}

std::int64_t LogMatcher::shift_error(std::int64_t first, std::int64_t end, std::int64_t shift) const {
  if (least_shift(first) == INT64_MIN) return 0;
  std::int64_t lowest = end - next_copy_;
  for (const Run& run : runs_)
    if (run.last_original >= first) lowest = std::min(lowest, run.shift);
  return std::max({shift, end - next_copy_, least_shift(first)}) - lowest;
}

std::int64_t LogMatcher::expired_end(std::int64_t target_first) const {
  std::int64_t end = expired_end_;
  for (const Run& run : runs_)
    if (run.first_copy < target_first) end = std::min(run.last_original + 1, target_first + run.shift);
  return end;
}

std::int64_t LogMatcher::older_end(std::int64_t source_first) const {
  return has_match() && runs_.front().first_original < source_first ? place_of(source_first) : older_end_;
}

}  // namespace barnabas::proxy
