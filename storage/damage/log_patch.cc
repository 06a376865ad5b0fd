#include "storage/damage/log_patch.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "storage/compaction/segment_swap.h"
#include "storage/damage/producer_replay.h"
#include "storage/damage/salvage.h"
#include "storage/log/log_parts.h"
#include "storage/log/partition_folder.h"

namespace barnabas::storage {
namespace {

const Logger log_patch_logger("storage.Log");

constexpr std::int64_t kPatchWriteBytes = 1 << 20;
constexpr std::int64_t kPatchStepBytes = 32 << 20;

records::BatchView first_batch_of(ByteView bytes) {
  records::BatchView batch;
  records::BatchSplitter(bytes).next(batch);
  return batch;
}

}  // namespace

LogPatch::LogPatch(Log& log, Damage damage, bool follows_guide)
    : log_(log),
      repair_(log),
      damage_(std::move(damage)),
      follows_guide_(follows_guide),
      own_until_(follows_guide ? 0 : INT64_MAX) {}

StorageResult<void> LogPatch::prepare() {
  until_ = follows_guide_ ? log_.log_end_offset() : std::max(damage_.to, damage_.from + 1);
  // Only closed segments can be replaced, and a recovery accepts their gaps only among synced records.
  if (const CleaningView view = log_.cleaning_view();
      !view.segments.empty() && view.segments.back()->base_offset() < until_)
    if (const auto rolled = log_.roll(); !rolled) return std::unexpected(rolled.error());
  if (auto done = log_.flush(); !done) return done;
  if (auto done = repair_.mark_removed(); !done) return done;
  view_ = log_.cleaning_view();
  epochs_ = log_.parts().epochs.copy();
  offset_ = follows_guide_ ? 0 : damage_.from;
  if (view_->segments.empty()) return {};
  skip_removed_segments();
  const std::int64_t first = view_->segments[view_->index_of(offset_)]->base_offset();
  const auto before = read_producers(repair_.files(), log_.directory(), first);
  if (!before) return log_.parts().folder.io_failure(before.error());
  if (!*before) return {};
  for (const ProducerEntry& entry : (*before)->entries())
    if (entry.transaction_first_offset >= 0) open_[entry.producer_id] = entry.epoch;
  return {};
}

// The disk may have no room for the removed oldest segments, so other damage is repaired first. The replica
// can then be in sync without them.
void LogPatch::skip_removed_segments() {
  const auto config = log_.config();
  if (damage_.removed_bytes > 0 || config->cleanup_compact || !config->cleanup_delete || config->is_tiered)
    return;
  const auto& segments = view_->segments;
  const std::size_t first = view_->index_of(view_->log_start_offset);
  std::size_t next = first;
  while (next + 1 < segments.size() && segments[next]->size() == 0) ++next;
  const std::int64_t end = segments[next]->base_offset();
  if (next == first || end <= damage_.from || end > damage_.to) return;
  offset_ = end;
  rest_ = Damage{damage_.from, end, damage_.cause};
  // Their size is no longer known.
  std::int64_t largest = next + 2 < segments.size() ? 1 : config->segment_bytes;
  for (const auto& segment : segments) largest = std::max(largest, segment->size());
  rest_->removed_bytes = static_cast<std::int64_t>(next - first) * largest;
}

StorageResult<LogPatch::State> LogPatch::end() {
  const auto is_done = repair_.end_patch(damage_, rest_);
  if (!is_done) return std::unexpected(is_done.error());
  if (!*is_done || !rest_) return *is_done ? State::kDone : State::kOutdated;
  if (const auto lost = repair_.find_fillers(rest_->to, damage_.to); lost && *lost) repair_.note_loss(**lost);
  return State::kOutdated;
}

StorageResult<LogPatch::State> LogPatch::advance() {
  if (log_.damage() != damage_) return State::kOutdated;
  if (!view_)
    if (auto done = prepare(); !done) return std::unexpected(done.error());
  for (const std::int64_t limit = written_bytes_ + kPatchStepBytes; written_bytes_ < limit;) {
    if (rewrite_ && rewrite_->end <= log_.local_start_offset()) rewrite_.reset();
    if (!rewrite_) {
      const std::size_t index = view_->index_of(std::max(offset_, log_.local_start_offset()));
      if (index + 1 >= view_->segments.size() || view_->segments[index]->base_offset() >= until_)
        return end();
      if (auto done = begin_segment(index); !done) return std::unexpected(done.error());
    }
    drop_passed();
    if (offset_ >= rewrite_->end) {
      if (const auto state = end_segment(); state != State::kGoesOn) return state;
      continue;
    }
    const auto is_taken = take_next();
    if (!is_taken) return std::unexpected(is_taken.error());
    if (!*is_taken) return State::kWants;
  }
  return State::kGoesOn;
}

void LogPatch::rest() {
  unused_ = {};
  offered_ = Buffer();
  own_ = nullptr;
  if (!rewrite_) return;
  offset_ = rewrite_->source->base_offset();
  open_ = std::move(rewrite_->content.open);
  unknown_ = std::move(rewrite_->unknown);
  rewrite_.reset();
}

StorageResult<void> LogPatch::begin_segment(std::size_t index) {
  const Segment& source = *view_->segments[index];
  if (auto done = check_room(repair_.files(), log_.directory(), source.size()); !done) return done;
  Rewrite& rewrite = rewrite_.emplace(log_, view_->segments[index], view_->end_of(index));
  offset_ = rewrite.written_end = source.base_offset();
  // Damage without lost records may be in what is known about the segment.
  rewrite.has_changed = damage_.from == damage_.to && index == view_->index_of(damage_.from);
  // A file that was removed can still be open.
  rewrite.has_changed |= !exists(repair_.files(), source.path(".log"));
  rewrite.content.open = open_;
  rewrite.unknown = unknown_;
  rewrite.aborted = source.aborted().value_or(std::vector<AbortedEntry>());
  const auto file = source.file();
  if (!file && (file.error().is_no_space() || file.error().is_too_many_files()))
    return std::unexpected(to_storage_error(file.error()));
  if (file) {
    rewrite.file = *file;
    // Bytes that were inserted while the broker ran have pushed intact batches beyond the known size.
    const std::int64_t bytes = std::max(source.size(), rewrite.file->size().value_or(0));
    rewrite.batches.emplace(*rewrite.file, FileRange{0, bytes, offset_, rewrite.end});
  }
  read_own();
  return rewrite.output.begin(offset_);
}

void LogPatch::read_own() {
  Rewrite& rewrite = *rewrite_;
  own_ = nullptr;
  if (rewrite.batches) {
    const auto batch = rewrite.batches->next();
    if (batch) own_ = *batch;
    if (!batch) rewrite.batches.reset();
  }
  const auto skipped = rewrite.batches ? rewrite.batches->skipped() : std::nullopt;
  if (skipped) rewrite.skipped.push_back(*skipped);
  rewrite.follows_damage = skipped || !rewrite.batches;
  rewrite.has_changed |= rewrite.follows_damage;
}

void LogPatch::drop_passed() {
  while (own_ != nullptr && (own_->next_offset() <= offset_ ||
                             (own_->base_offset() < rewrite_->written_end && !is_filler(*own_)))) {
    // A salvage has put this marker before the transaction's real end.
    if (own_->is_control() && !is_commit(*own_) && open_.contains(own_->producer_id()))
      unknown_.insert(own_->producer_id());
    rewrite_->has_changed = true;
    read_own();
  }
}

void LogPatch::note_transaction(const records::BatchView& batch) {
  if (!batch.is_transactional()) return;
  const std::int64_t producer = batch.producer_id();
  if (batch.is_control()) {
    open_.erase(producer);
    unknown_.erase(producer);
    return;
  }
  const bool was_salvaged = has_own_here() && (is_filler(*own_) || own_->is_control());
  if (open_.insert_or_assign(producer, batch.producer_epoch()).second &&
      (was_salvaged || rewrite_->source->size() == 0))
    unknown_.insert(producer);
}

std::int64_t LogPatch::own_change() const {
  if (own_ == nullptr) return rewrite_->end;
  return has_own_here() ? own_->next_offset() : own_->base_offset();
}

bool LogPatch::is_damaged(std::int64_t from, std::int64_t to) const {
  return std::max(from, damage_.from) < std::min(to, damage_.to);
}

bool LogPatch::lacks_records() const {
  if (has_own_here()) return is_filler(*own_);
  // A move to another directory puts the gap of removed segments inside a segment.
  return rewrite_->follows_damage ||
         ((own_ == nullptr || damage_.removed_bytes > 0) && is_damaged(offset_, own_change()));
}

StorageResult<bool> LogPatch::take_next() {
  const bool is_real = has_own_here() && !is_filler(*own_);
  const std::int64_t start = log_.local_start_offset();
  if (offset_ < start && !is_real) {
    offset_ = std::min(start, own_change());
    return true;
  }
  const bool keeps_own = offset_ < std::max(own_until_, start);
  // A salvage may have written a marker in place of a record. Another replica's records in a gap of
  // compaction could lack their tombstones here.
  const bool may_differ = has_own_here() ? !is_real || own_->is_control() : !log_.config()->cleanup_compact;
  const bool is_doubtful = offset_ >= start && ((may_differ && is_damaged(offset_, own_change())) ||
                                                (!has_own_here() && lacks_records()));
  if (!keeps_own || is_doubtful) return take_offered(keeps_own);
  if (!has_own_here()) {
    offset_ = std::min(own_change(), own_until_);
    return true;
  }
  const auto done =
      is_real ? add(*own_, rewrite_->batches->corrected_epoch(epochs_).value_or(own_->leader_epoch()))
              : do_without(own_until_, false);
  return done ? StorageResult<bool>(true) : std::unexpected(done.error());
}

bool LogPatch::fits(const records::BatchView& batch) const {
  return batch.base_offset() > offset_ ||
         (batch.base_offset() >= rewrite_->written_end && batch.next_offset() <= rewrite_->end);
}

bool LogPatch::offer(Buffer records, bool is_of_guide) {
  offered_ = std::move(records);
  is_guides_offer_ = is_of_guide;
  const records::BatchView first = first_batch_of(offered_);
  unused_ = first.next_offset() > offset_ && fits(first) ? ByteView(offered_) : ByteView();
  return !unused_.empty();
}

StorageResult<bool> LogPatch::take_offered(bool keeps_own) {
  while (!unused_.empty() && first_batch_of(unused_).next_offset() <= offset_)
    unused_ = unused_.subspan(first_batch_of(unused_).size_in_bytes());
  if (unused_.empty() || !(keeps_own || is_guides_offer_)) return false;
  const records::BatchView batch = first_batch_of(unused_);
  if (!fits(batch)) return false;
  StorageResult<void> done;
  if (batch.base_offset() <= offset_)
    done = add(batch, batch.leader_epoch());
  else if (keeps_own && has_own_here() && own_->is_control())
    done = add(*own_, own_->leader_epoch());  // the other replica has compacted it away
  else
    pass_gap(batch.base_offset());
  return done ? StorageResult<bool>(true) : std::unexpected(done.error());
}

// The other replica has no batch below `end_offset`.
void LogPatch::pass_gap(std::int64_t end_offset) {
  if (has_own_here() && own_->count() > 0 && !own_->is_control()) {
    std::vector<FileRange>& dropped = rewrite_->dropped;
    const SoundBatches& batches = *rewrite_->batches;
    if (dropped.empty() || dropped.back().end_position < batches.position())
      dropped.push_back({batches.position(), 0, own_->base_offset(), 0});
    dropped.back().end_position = batches.end_position();
    dropped.back().end_offset = own_->next_offset();
  }
  offset_ = std::min(end_offset, own_change());
}

StorageResult<void> LogPatch::set_aside_dropped() {
  const std::vector<FileRange>& dropped = rewrite_->dropped;
  if (dropped.empty()) return {};
  std::int64_t bytes = 0;
  for (const FileRange& range : dropped) bytes += range.end_position - range.position;
  if (auto done = check_room(repair_.files(), log_.directory(), bytes); !done) return done;
  if (auto kept = set_aside(repair_.files(), log_.directory(), *rewrite_->file, dropped); !kept)
    return std::unexpected(log_.parts().folder.report_io_error(kept.error()));
  const std::int64_t first = dropped.front().offset;
  log_patch_logger.warn(
      "The repair of ", log_.partition(), " has moved records between the offsets ", first, " and ",
      dropped.back().end_offset - 1, " to ", offset_name(first),
      ".damaged, because the leader lacks them. It has probably compacted them; if so, delete the file");
  return {};
}

StorageResult<void> LogPatch::do_without(std::int64_t until, bool infers_markers) {
  if (has_own_here() && !is_filler(*own_)) return add(*own_, own_->leader_epoch());
  std::int64_t end = std::clamp(until, offset_ + 1, std::min(own_change(), offset_ + INT32_MAX));
  if (!lacks_records()) {
    offset_ = end;
    return {};
  }
  rewrite_->has_lost = true;
  if (infers_markers) {
    rewrite_->has_changed = true;
    rewrite_->content.fillers.insert(offset_);
    for (const std::int64_t producer : unknown_) rewrite_->content.unknown.insert({offset_, producer});
  }
  const std::int32_t epoch = epochs_.epoch_of(offset_).value_or(-1);
  // As in a salvage, a filler ends with its epoch.
  if (epoch >= 0) end = std::clamp(epochs_.end_offset_for(epoch, end).end_offset, offset_ + 1, end);
  const Buffer filler = filler_batch(offset_, end, epoch);
  return add(records::BatchView(filler), epoch);
}

StorageResult<void> LogPatch::add(const records::BatchView& batch, std::int32_t leader_epoch) {
  Rewrite& rewrite = *rewrite_;
  note_transaction(batch);
  Buffer bytes(batch.bytes().begin(), batch.bytes().end());
  records::set_leader_epoch(bytes, leader_epoch);
  const bool is_own = own_ != nullptr && std::ranges::equal(bytes, own_->bytes());
  rewrite.has_changed |= !is_own;
  rewrite.unwritten_bytes += std::ssize(bytes);
  written_bytes_ += std::ssize(bytes);
  offset_ = rewrite.written_end = batch.next_offset();
  // These entries serve until end_patch() has derived them all again.
  const auto abort =
      std::ranges::lower_bound(rewrite.aborted, batch.base_offset(), {}, &AbortedEntry::last_offset);
  const bool aborts = batch.is_control() && abort != rewrite.aborted.end() &&
                      abort->last_offset == batch.base_offset() && abort->producer_id == batch.producer_id();
  if (is_own) read_own();
  if (auto done = rewrite.output.add(std::move(bytes)); !done) return done;
  if (aborts)
    if (auto done = rewrite.output.add_aborted(*abort); !done) return done;
  if (rewrite.unwritten_bytes < kPatchWriteBytes) return {};
  if (auto done = check_room(repair_.files(), log_.directory(), std::exchange(rewrite.unwritten_bytes, 0));
      !done)
    return done;
  return rewrite.output.write();
}

StorageResult<bool> LogPatch::replace_source() {
  Rewrite& rewrite = *rewrite_;
  if (auto done = rewrite.output.write(); !done) return std::unexpected(done.error());
  // A shared folder may not rename the source while it is open.
  own_ = nullptr;
  rewrite.batches.reset();
  rewrite.file.reset();
  if (!rewrite.content.fillers.empty() && rewrite.output.segments().size() == 1) {
    Segment& written = *rewrite.output.segments().front();
    // A start would take the result for incomplete beside these names.
    const auto renamed = written.files().change_suffix(".patch.deleted");
    auto file = renamed ? written.file() : std::unexpected(renamed.error());
    if (!file) return std::unexpected(log_.parts().folder.report_io_error(file.error()));
    rewrite.content.file = std::move(*file);
    rewrite.content.bytes = written.size();
    const auto replaced = repair_.replace_with_markers(*view_, rewrite.source, rewrite.content);
    rewrite.content.file.reset();
    return replaced;
  }
  if (auto done =
          rewrite.output.finish(rewrite.source->files().modified_ms().value_or(log_.clock().wall_ms()));
      !done)
    return std::unexpected(done.error());
  const auto replaced = replace_segments(log_, *view_, {&rewrite.source, 1}, rewrite.output.segments());
  // If the log has gone offline, the next start completes or undoes the replacement.
  if (replaced.value_or(log_.is_offline())) rewrite.output.release();
  return replaced;
}

StorageResult<LogPatch::State> LogPatch::end_segment() {
  Rewrite& rewrite = *rewrite_;
  if (rewrite.has_changed) {
    for (const FileRange& range : rewrite.has_lost ? rewrite.skipped : std::vector<FileRange>())
      if (auto kept = set_aside(repair_.files(), log_.directory(), range.offset, *rewrite.file,
                                range.position, range.end_position);
          !kept)
        return std::unexpected(log_.parts().folder.report_io_error(kept.error()));
    // Readers stay away from a segment until its transaction index is right.
    if (follows_guide_) {
      if (log_.damage() != damage_) return State::kOutdated;
      const auto wider = repair_.widen(rewrite.source->base_offset(), rewrite.end);
      if (!wider) return std::unexpected(wider.error());
      damage_ = *wider;
      if (auto done = set_aside_dropped(); !done) return std::unexpected(done.error());
    }
    const auto replaced = replace_source();
    if (!replaced) return std::unexpected(replaced.error());
    if (!*replaced) return State::kOutdated;
  }
  own_ = nullptr;
  rewrite_.reset();
  return State::kGoesOn;
}

}  // namespace barnabas::storage
