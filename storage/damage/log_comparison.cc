#include "storage/damage/log_comparison.h"

#include <algorithm>

namespace barnabas::storage {
namespace {

using PrintKind = RecordFingerprint::Kind;

void widen(std::optional<OffsetRange>& range, const OffsetRange& added) {
  range = range ? OffsetRange{std::min(range->from, added.from), std::max(range->to, added.to)} : added;
}

// Removes the first record from `records` if it has this offset.
const RecordFingerprint* take_print(std::span<const RecordFingerprint>& records, std::int64_t offset) {
  if (records.empty() || records.front().offset != offset) return nullptr;
  const RecordFingerprint* taken = &records.front();
  records = records.subspan(1);
  return taken;
}

}  // namespace

LogComparison::LogComparison(OffsetRange committed, bool is_compacted, std::size_t keys_max)
    : start_(committed.from), is_compacted_(is_compacted), keys_max_(keys_max), end_(committed.to) {
  restart_at(start_);
}

void LogComparison::restart_at(std::int64_t offset) {
  position_ = offset;
  for (Side& side : sides_) {
    side.next = offset;
    side.open.clear();
    side.unended.clear();
  }
}

void LogComparison::skip_to(std::int64_t offset, std::int64_t high_watermark) {
  if (offset <= position_) return;
  last_gap_ = offset - 1;
  restart_at(offset);
  next_stage(high_watermark);
}

void LogComparison::take(std::span<const RecordFingerprint> first, std::span<const RecordFingerprint> second,
                         std::int64_t to, std::int64_t high_watermark) {
  if (!is_compacted_ && first.empty() && second.empty()) restart_at(to);
  const auto front = [to](std::span<const RecordFingerprint> records) {
    return records.empty() ? to : records.front().offset;
  };
  for (std::int64_t offset = 0; (offset = std::min(front(first), front(second))) < to;) {
    const Pair pair{take_print(first, offset), take_print(second, offset)};
    if (offset > position_) last_gap_ = offset - 1;
    position_ = offset + 1;
    see(pair, pair[0] != nullptr ? *pair[0] : *pair[1]);
    for (std::size_t i = 0; i < sides_.size(); ++i) {
      Side& side = sides_[i];
      if (pair[i] != nullptr)
        side.next = position_;
      else if (!side.holes.empty() && side.holes.back().range.to > side.next)
        side.holes.back().range.to = position_;  // a repair must also bring the markers of these records
    }
  }
  if (to > position_) last_gap_ = to - 1;
  position_ = to;
  next_stage(high_watermark);
}

void LogComparison::next_stage(std::int64_t high_watermark) {
  if (position_ < end_) return;
  const bool has_suspects = !suspects_.empty() || !suspect_markers_.empty() || !sides_[0].unended.empty() ||
                            !sides_[1].unended.empty();
  if (!has_suspects || stage_ >= Stage::kConfirm) {
    stage_ = Stage::kDone;
  } else if (stage_ == Stage::kCollect && position_ < high_watermark) {
    stage_ = Stage::kResolve;
    end_ = high_watermark;
  } else {
    stage_ = Stage::kConfirm;
    last_gap_ = -1;
    for (Side& side : sides_) side.unended_before = side.unended;
    restart_at(start_);
  }
}

void LogComparison::see(const Pair& pair, const RecordFingerprint& record) {
  const bool is_in_both = pair[0] != nullptr && pair[1] != nullptr;
  if (is_in_both && (pair[0]->content != pair[1]->content || pair[0]->kind != pair[1]->kind))
    widen(conflict_, {record.offset, record.offset + 1});
  if (!is_compacted_) {
    if (!is_in_both) note_missing(pair[0] == nullptr ? 0 : 1, record, true);
    return;
  }
  if (record.producer_id >= 0) see_transaction(pair, record);
  const bool is_aborted = record.is_aborted || (is_in_both && pair[1]->is_aborted);
  if (is_aborted || record.kind == PrintKind::kMarker || record.kind == PrintKind::kWithoutKey) return;
  if (stage_ == Stage::kConfirm)
    confirm(pair, record);
  else
    collect(pair, record);
}

// A compaction removes a marker only after all records of its transaction.
void LogComparison::see_transaction(const Pair& pair, const RecordFingerprint& record) {
  for (std::size_t i = 0; i < sides_.size(); ++i) {
    Side& side = sides_[i];
    if (record.kind != PrintKind::kMarker) {
      if (pair[i] == nullptr || side.open.size() >= keys_max_) continue;
      side.open.insert(record.producer_id);
      if (pair[1 - i] == nullptr && stage_ != Stage::kResolve)
        side.unended.try_emplace(record.producer_id, record.offset);
      continue;
    }
    side.unended.erase(record.producer_id);
    if (side.open.erase(record.producer_id) == 0 || pair[i] != nullptr) continue;
    if (stage_ == Stage::kCollect && suspect_markers_.size() < keys_max_)
      suspect_markers_.insert(record.offset);
    if (stage_ != Stage::kConfirm || !suspect_markers_.contains(record.offset)) continue;
    side.lacks_marker = true;
    note_missing(i, record, true);
  }
}

void LogComparison::collect(const Pair& pair, const RecordFingerprint& record) {
  if (stage_ != Stage::kCollect || (pair[0] != nullptr && pair[1] != nullptr)) {
    suspects_.erase(record.key);
    return;
  }
  if ((record.key & ignored_bits_) != 0) return;
  suspects_[record.key] = {record.offset, pair[0] == nullptr ? 0U : 1U};
  if (suspects_.size() <= keys_max_) return;
  ignored_bits_ = 2 * ignored_bits_ + 1;
  std::erase_if(suspects_, [this](const auto& entry) { return (entry.first & ignored_bits_) != 0; });
}

void LogComparison::confirm(const Pair& pair, const RecordFingerprint& record) {
  const auto found = suspects_.find(record.key);
  if (found == suspects_.end() || record.offset > found->second.offset) return;
  Suspect& suspect = found->second;
  if (pair[suspect.lacking] != nullptr) {
    suspect.has_older = true;
  } else if (record.offset == suspect.offset && (suspect.has_older || record.kind == PrintKind::kValue)) {
    // The record of a transaction may have been aborted by a marker that is gone from both replicas.
    note_missing(suspect.lacking, record, suspect.has_older && record.producer_id < 0);
  }
}

void LogComparison::note_missing(std::size_t lacking, const RecordFingerprint& record, bool is_proven) {
  Side& side = sides_[lacking];
  if (side.holes.empty() || (is_compacted_ && side.holes.back().range.to <= side.next))
    side.holes.push_back({{side.next, 0}});
  Hole& hole = side.holes.back();
  hole.range.to = record.offset + 1;
  hole.last_missing = record.offset;
  hole.is_proven |= is_proven;
  hole.has_only_transactions &= record.producer_id >= 0 && record.kind != PrintKind::kMarker;
}

LogDifference LogComparison::difference() const {
  LogDifference difference{.conflict = conflict_};
  for (std::size_t i = 0; i < sides_.size(); ++i) {
    for (const Hole& hole : sides_[i].holes) {
      // Without the marker, the other replica keeps aborted records that this one has rightly removed.
      if (hole.has_only_transactions && sides_[1 - i].lacks_marker) continue;
      widen(difference.lacks[i], hole.range);
      // Otherwise a gap can hide a tombstone that this replica has applied, and the other one has missed.
      if (hole.is_proven || hole.last_missing > last_gap_) widen(difference.lost[i], hole.range);
    }
  }
  if (conflict_ || (difference.lacks[0] && difference.lacks[1])) difference.lost = {};
  if (!difference.is_empty()) return difference;
  // The other replica has compacted a record whose transaction never ends here, and then its marker.
  for (std::size_t i = 0; i < sides_.size(); ++i)
    for (const auto& [producer, offset] : sides_[i].unended_before)
      if (const auto found = sides_[i].unended.find(producer);
          found != sides_[i].unended.end() && found->second == offset)
        widen(difference.lacks_marker[i], {offset, end_});
  return difference;
}

}  // namespace barnabas::storage
