#include "coordinators/delivery/share_partition.h"

#include <algorithm>
#include <utility>

#include "coordinators/delivery/share_partition_parts.h"

namespace barnabas::share {
namespace {

// The state of an acquired record that its member gives back.
RecordState released(const DeliveryState& state, const ShareLimits& limits) {
  return state.delivery_count < limits.delivery_count_limit ? RecordState::kAvailable : undeliverable(limits);
}

}  // namespace

void append_joined(std::vector<StateBatch>& batches, const StateBatch& batch) {
  if (!batches.empty()) {
    StateBatch& last = batches.back();
    if (last.last_offset + 1 == batch.first_offset && last.delivery_state == batch.delivery_state &&
        last.delivery_count == batch.delivery_count) {
      last.last_offset = batch.last_offset;
      return;
    }
  }
  batches.push_back(batch);
}

SharePartition::SharePartition(std::int64_t start_offset, std::span<const StateBatch> batches,
                               std::int64_t log_end_offset)
    : start_offset_(start_offset), next_new_offset_(start_offset) {
  std::vector<StateBatch> sorted(batches.begin(), batches.end());
  std::ranges::sort(sorted, {}, &StateBatch::first_offset);
  for (const StateBatch& batch : sorted) {
    const std::int64_t first = std::max(batch.first_offset, next_new_offset_);
    const std::int64_t last = std::min(batch.last_offset, log_end_offset - 1);
    if (last < first) continue;
    if (first > next_new_offset_) in_flight_[next_new_offset_].last = first - 1;
    InFlightBatch& added = in_flight_[first];
    added.last = last;
    const auto state = static_cast<RecordState>(batch.delivery_state);
    const bool is_archiving = state == RecordState::kArchiving;
    added.whole.state = is_final(state) || is_archiving ? state : RecordState::kAvailable;
    has_archiving_ |= is_archiving;
    added.whole.delivery_count = batch.delivery_count;
    next_new_offset_ = last + 1;
  }
  has_free_ = !in_flight_.empty();
  count_complete();
  advance();
}

std::int64_t SharePartition::next_fetch_offset() {
  if (!has_free_) return next_new_offset_;
  for (const auto& [first, batch] : in_flight_) {
    if (!batch.is_split()) {
      if (batch.whole.is_free()) return std::max(first, start_offset_);
      continue;
    }
    for (std::int64_t offset = std::max(first, start_offset_); offset <= batch.last; ++offset) {
      if (batch.each[index_of(first, offset)].is_free()) return offset;
    }
  }
  has_free_ = false;
  return next_new_offset_;
}

bool SharePartition::can_acquire(const ShareLimits& limits) {
  return next_fetch_offset() != next_new_offset_ || in_flight_count() < limits.max_in_flight;
}

void SharePartition::change_state(DeliveryState& state, std::int64_t first, std::int64_t last,
                                  RecordState to) {
  const std::int64_t counted = std::max<std::int64_t>(0, last - std::max(first, start_offset_) + 1);
  if (is_final(state.state)) complete_count_ -= counted;
  if (is_final(to)) complete_count_ += counted;
  state.state = to;
  if (to == RecordState::kAvailable) has_free_ = true;
  if (to == RecordState::kArchiving) has_archiving_ = true;
}

void SharePartition::begin_change(DeliveryState& state, std::int64_t first, std::int64_t last, RecordState to,
                                  const ShareLimits& limits, std::vector<StateBatch>& changed) {
  state.is_rejected = to == RecordState::kArchiving;
  if (to == RecordState::kAvailable) to = released(state, limits);
  state.before = state.state;
  state.is_changing = true;
  change_state(state, first, last, to);
  append_joined(changed, {first, last, static_cast<std::int8_t>(to), state.delivery_count});
}

void SharePartition::finish_change(DeliveryState& state, std::int64_t first, std::int64_t last,
                                   bool persisted, const ShareLimits& limits, std::int64_t now_ms) {
  if (!state.is_changing) return;  // archived in the meantime
  state.is_changing = false;
  if (!persisted) {
    state.is_rejected = false;
    change_state(state, first, last, now_ms >= state.deadline_ms ? released(state, limits) : state.before);
  }
  if (state.is_held()) {
    next_deadline_ms_ = std::min(next_deadline_ms_, state.deadline_ms);
  } else {
    state.holder.reset();
  }
  if (state.is_free()) has_free_ = true;
}

void SharePartition::finish(std::span<const StateBatch> changed, bool persisted, const ShareLimits& limits,
                            std::int64_t now_ms) {
  for (const StateBatch& batch : changed) {
    for_each(batch.first_offset, batch.last_offset, [&](DeliveryState& state, auto first, auto last) {
      finish_change(state, first, last, persisted, limits, now_ms);
    });
  }
  advance();
}

SharePartition::Change SharePartition::release(const std::string& member, const ShareLimits& limits) {
  Change change;
  for (auto& [first, batch] : in_flight_) {
    if (!batch.is_split()) {
      if (batch.whole.is_held_by(member)) {
        begin_change(batch.whole, first, batch.last, RecordState::kAvailable, limits, change.batches);
      }
      continue;
    }
    for (std::int64_t offset = std::max(first, start_offset_); offset <= batch.last; ++offset) {
      DeliveryState& state = batch.each[index_of(first, offset)];
      if (state.is_held_by(member)) {
        begin_change(state, offset, offset, RecordState::kAvailable, limits, change.batches);
      }
    }
  }
  return change;
}

void SharePartition::expire_one(DeliveryState& state, std::int64_t first, std::int64_t last,
                                const ShareLimits& limits, std::int64_t now_ms,
                                std::vector<StateBatch>& changed) {
  if (!state.is_held()) return;
  if (state.deadline_ms > now_ms) {
    next_deadline_ms_ = std::min(next_deadline_ms_, state.deadline_ms);
    return;
  }
  const RecordState to = released(state, limits);
  change_state(state, first, last, to);
  state.holder.reset();
  append_joined(changed, {first, last, static_cast<std::int8_t>(to), state.delivery_count});
}

std::vector<StateBatch> SharePartition::expire(const ShareLimits& limits, std::int64_t now_ms) {
  std::vector<StateBatch> changed;
  if (now_ms < next_deadline_ms_) return changed;
  next_deadline_ms_ = INT64_MAX;
  for (auto& [first, batch] : in_flight_) {
    if (!batch.is_split()) {
      expire_one(batch.whole, first, batch.last, limits, now_ms, changed);
      continue;
    }
    for (std::int64_t offset = std::max(first, start_offset_); offset <= batch.last; ++offset) {
      expire_one(batch.each[index_of(first, offset)], offset, offset, limits, now_ms, changed);
    }
  }
  advance();
  return changed;
}

std::vector<DeadLetters> SharePartition::dead_letters(const ShareLimits& limits) {
  std::vector<DeadLetters> out;
  if (!std::exchange(has_archiving_, false)) return out;
  for_each(start_offset_, next_new_offset_ - 1, [&](const DeliveryState& state, auto first, auto last) {
    if (state.state != RecordState::kArchiving) return;
    has_archiving_ = true;
    if (state.is_changing) return;
    const bool is_rejected = state.is_rejected || state.delivery_count < limits.delivery_count_limit;
    if (!out.empty() && out.back().last_offset + 1 == first &&
        out.back().delivery_count == state.delivery_count && out.back().is_rejected == is_rejected) {
      out.back().last_offset = last;
    } else {
      out.push_back({first, last, state.delivery_count, is_rejected});
    }
  });
  return out;
}

std::vector<StateBatch> SharePartition::archive(std::span<const DeadLetters> done) {
  std::vector<StateBatch> changed;
  for (const DeadLetters& letters : done) {
    give_up(letters.first_offset, letters.last_offset, RecordState::kArchiving);
    append_joined(changed, {letters.first_offset, letters.last_offset,
                            static_cast<std::int8_t>(RecordState::kArchived), letters.delivery_count});
  }
  advance();
  return changed;
}

void SharePartition::move_log_start(std::int64_t log_start_offset) {
  if (has_archiving_) {
    for_each(start_offset_, log_start_offset - 1, [&](const DeliveryState& state, std::int64_t first, auto) {
      if (state.state == RecordState::kArchiving) log_start_offset = std::min(log_start_offset, first);
    });
  }
  if (log_start_offset <= start_offset_) return;
  cut(log_start_offset);
  while (!in_flight_.empty() && in_flight_.begin()->second.last < log_start_offset) {
    in_flight_.erase(in_flight_.begin());
  }
  if (!in_flight_.empty() &&
      in_flight_.begin()->first < log_start_offset) {  // a split batch: cut() divides only others
    auto& [first, batch] = *in_flight_.begin();
    for (std::int64_t offset = first; offset < log_start_offset; ++offset) {
      DeliveryState& state = batch.each[index_of(first, offset)];
      state = DeliveryState();
      state.state = RecordState::kArchived;
    }
  }
  start_offset_ = log_start_offset;
  next_new_offset_ = std::max(next_new_offset_, start_offset_);
  count_complete();
  advance();
}

void SharePartition::advance() {
  while (!in_flight_.empty()) {
    auto& [first, batch] = *in_flight_.begin();
    std::int64_t offset = std::max(first, start_offset_);
    if (batch.is_split()) {
      while (offset <= batch.last && batch.each[index_of(first, offset)].is_settled()) ++offset;
    } else if (batch.whole.is_settled()) {
      offset = batch.last + 1;
    }
    complete_count_ -= offset - std::max(first, start_offset_);
    start_offset_ = offset;
    if (offset <= batch.last) break;
    in_flight_.erase(in_flight_.begin());
  }
  next_new_offset_ = std::max(next_new_offset_, start_offset_);
}

void SharePartition::count_complete() {
  complete_count_ = 0;
  for (const auto& [first, batch] : in_flight_) {
    const std::int64_t from = std::max(first, start_offset_);
    if (!batch.is_split()) {
      if (is_final(batch.whole.state)) complete_count_ += batch.last - from + 1;
      continue;
    }
    for (std::int64_t offset = from; offset <= batch.last; ++offset) {
      if (is_final(batch.each[index_of(first, offset)].state)) ++complete_count_;
    }
  }
}

InFlight::iterator SharePartition::batch_at(std::int64_t offset) {
  auto found = in_flight_.upper_bound(offset);
  if (found != in_flight_.begin()) --found;
  return found != in_flight_.end() && found->second.last < offset ? std::next(found) : found;
}

void SharePartition::cut(std::int64_t offset) {
  const auto at = batch_at(offset);
  if (at == in_flight_.end() || at->first >= offset || at->second.is_split()) return;
  InFlightBatch behind = at->second;
  at->second.last = offset - 1;
  in_flight_.emplace_hint(std::next(at), offset, std::move(behind));
}

}  // namespace barnabas::share
