#include "storage/backup/log_backup.h"

#include <algorithm>

#include "storage/backup/committed_batches.h"
#include "storage/log/log_tiering.h"

namespace barnabas::storage {
namespace {

constexpr std::size_t kMaxCommitters = 1000;
constexpr std::ptrdiff_t kMaxLooseRuns = 16;
constexpr std::int64_t kRunsInLog = 32, kMinRunBytes = 64 << 10;

void track_transactions(OpenTransactions& open, std::span<const records::BatchView> batches) {
  for (const records::BatchView& batch : batches)
    if (batch.is_control())
      open.erase(batch.producer_id());
    else if (batch.is_transactional() && batch.count() > 0)
      open.emplace(batch.producer_id(), batch.base_offset());
}

}  // namespace

LogBackup::LogBackup(const Log& log, std::int32_t broker, std::int32_t leader_epoch,
                     std::optional<BackedUpLog> stored)
    : log_(log), draft_(std::move(stored).value_or(BackedUpLog())), as_of_ms_(draft_.as_of_ms) {
  draft_.broker = broker;
  draft_.leader_epoch = leader_epoch;
  draft_.pending.clear();
  for (Run& run : draft_.runs) run.may_grow = false;
  for (auto& entry : draft_.committers) entry.second = -1;
  if (draft_.runs.empty()) restart();
}

StoreResult<bool> LogBackup::look(const RemoteLog* remote) {
  if (log_.is_damaged()) return unavailable(concat(log_.partition(), " waits for its repair"));
  const std::int64_t copied = log_.config()->is_tiered ? log_.tiering().copied_end() : 0;
  if (copied < 0)
    return unavailable(concat("The remote segments of ", log_.partition(), " are not confirmed yet"));
  const std::int64_t stable = log_.last_stable_offset(), target = log_.high_watermark();
  const std::int64_t from = std::max(log_.local_start_offset(), copied);
  // After `from`, or retention could leave a gap between them.
  const std::int64_t start = log_.log_start_offset();
  if (!is_checked_)
    if (auto done = drop_foreign_runs(); !done) return std::unexpected(done.error());
  if (from < draft_.from && !draft_.runs.empty() && from < draft_.runs.front().start) restart();
  const bool has_changed = target != looked_end_ || start != draft_.start;
  draft_.start = start;
  draft_.from = std::max(from, start);
  draft_.tiered_epoch = start < from ? log_.epoch_of(from - 1).value_or(-1) : -1;
  const auto last = start < from && remote != nullptr ? remote->at_or_after(from - 1) : std::nullopt;
  draft_.tiered_last = last ? last->id : Uuid();
  draft_.tiered_bytes = last ? remote->bytes_below(from) : 0;
  std::erase_if(draft_.runs, [this](const Run& run) { return run.end <= draft_.from; });
  looked_ms_ = log_.clock().wall_ms();
  if (draft_.runs.empty() || draft_.runs.front().start >= start)
    draft_.cut_ms = -1;
  else if (draft_.cut_ms < 0)
    draft_.cut_ms = looked_ms_;
  looked_end_ = target_ = target;
  looked_stable_ = stable;
  note_progress(false);
  return has_changed;
}

// After an unclean election or a start on older disks, the log has other records at the same offsets, and may
// even have them in the same epoch.
StoreResult<void> LogBackup::drop_foreign_runs() {
  while (!draft_.runs.empty()) {
    const auto fits = ends_like_log(draft_.runs.back());
    if (!fits) return std::unexpected(fits.error());
    if (*fits) break;
    if (!former_) former_ = draft_;
    draft_.runs.pop_back();
    as_of_ms_ = 0;
  }
  if (draft_.runs.empty()) restart();
  is_checked_ = true;
  return {};
}

StoreResult<bool> LogBackup::ends_like_log(const Run& run) const {
  if (!run.last_crc || run.end <= log_.local_start_offset() || run.end > log_.log_end_offset()) return false;
  if (run.end > log_.high_watermark())
    return unavailable(concat(log_.partition(), " waits for its followers"));
  const auto bytes = read_committed_batches(log_, run.end - 1, 1);
  if (!bytes) return std::unexpected(bytes.error());
  const auto batches = leading_batches(*bytes);
  return !batches.empty() && batches[0].next_offset() == run.end && batches[0].crc() == run.last_crc &&
         log_.epoch_of(run.end - 1).value_or(run.last_epoch) == run.last_epoch;
}

void LogBackup::restart() {
  if (!former_ && !draft_.runs.empty()) former_ = draft_;
  draft_.runs.clear();
  rewrite_.reset();
  note_cleaning();
  was_cleaned_ = false;
  draft_.whole_ms = as_of_ms_ = log_.clock().wall_ms();
}

void LogBackup::note_cleaning() {
  const auto now = log_.cleaning_view().segments;
  for (std::size_t i = 0; i < segments_.size(); ++i)
    if (i >= now.size() || segments_[i].lock() != now[i]) {
      was_cleaned_ = true;
      if (rewrite_) rewrite_->was_cleaned = true;
    }
  segments_.assign(now.begin(), now.end());
}

void LogBackup::note_progress(bool has_no_more) {
  is_complete_ = has_no_more || draft_.end() >= target_;
  draft_.reached = is_complete_ ? 0 : target_;
  if (former_ && is_complete_ && (draft_.end() >= former_->end() || target_ == log_.log_end_offset()))
    former_.reset();
  if (!is_complete_ || former_) return;
  as_of_ms_ = looked_ms_;
  stable_end_ = looked_stable_;
  if (draft_.as_of_ms == 0) draft_.as_of_ms = as_of_ms_;
}

bool LogBackup::rewrites(const Limits& limits) {
  const std::vector<Run>& runs = draft_.runs;
  if (rewrite_ || former_ || !is_complete_ || runs.empty()) return rewrite_.has_value();
  const auto config = log_.config();
  const std::int64_t now_ms = log_.clock().wall_ms();
  const auto index_of = [&runs](auto at) { return static_cast<std::size_t>(at - runs.begin()); };
  std::int64_t bytes = 0, shared_bytes = 0;
  for (const Run& run : runs) {
    if (run.start >= draft_.from) bytes += run.bytes;
    if (run.is_shared()) shared_bytes += run.bytes;
  }
  if (config->cleanup_compact) note_cleaning();
  const std::int64_t erase_ms =
      std::max(std::min(config->max_compaction_lag_ms, limits.history_ms), limits.merge_ms);
  const auto shared = std::ranges::find_if(runs, &Run::is_shared);
  if (config->cleanup_compact &&
      (bytes > 2 * log_.size_bytes() || (was_cleaned_ && now_ms - draft_.whole_ms >= erase_ms))) {
    begin_rewrite(0, runs.size());
  } else if (shared != runs.end() &&
             (now_ms - shared->shared_ms >= limits.merge_ms || shared_bytes >= limits.pack_bytes ||
              runs.end() - shared > kMaxLooseRuns)) {
    // Each start and each change of the leader leaves a run, which may be small.
    auto first = shared;
    while (first != runs.begin() && std::prev(first)->bytes < std::min(limits.pack_bytes, bytes / kRunsInLog))
      --first;
    const auto last = std::find_if(runs.rbegin(), runs.rend(), std::mem_fn(&Run::is_shared));
    begin_rewrite(index_of(shared - first > kMaxLooseRuns ? first : shared), index_of(last.base()));
  } else if (draft_.cut_ms >= 0 && now_ms - draft_.cut_ms >= limits.merge_ms) {
    begin_rewrite(0, 1);
  }
  return rewrite_.has_value();
}

void LogBackup::begin_rewrite(std::size_t first, std::size_t end) {
  std::vector<Run>& runs = draft_.runs;
  rewrite_.reset();
  note_cleaning();
  Rewrite rewrite{.from = runs[first].start,
                  .next = runs[first].start,
                  .until = runs[end - 1].end,
                  .begun_ms = log_.clock().wall_ms(),
                  .is_front = first == 0,
                  .is_whole = first == 0 && end == runs.size()};
  if (first > 0) {
    Run& before = runs[first - 1];
    rewrite.open = before.open;
    if (!before.is_shared() && before.may_grow && before.end == rewrite.next) {
      rewrite.runs.push_back(before);
      rewrite.from = before.start;
      before.may_grow = false;
    }
  }
  for (std::size_t i = first; i < end; ++i) runs[i].may_grow = false;
  rewrite_ = std::move(rewrite);
}

void LogBackup::end_rewrite() {
  Rewrite done = *std::exchange(rewrite_, std::nullopt);
  std::vector<Run>& runs = draft_.runs;
  std::erase_if(runs, [&done](const Run& run) { return run.start >= done.from && run.start < done.until; });
  std::erase_if(done.runs, [this](const Run& run) { return run.end <= draft_.from; });
  const auto later = std::ranges::lower_bound(runs, done.until, {}, &Run::start);
  runs.insert(later, done.runs.begin(), done.runs.end());
  if (!done.is_front) return;
  draft_.cut_ms = -1;
  if (!done.is_whole) return;
  draft_.whole_ms = done.begun_ms;
  was_cleaned_ = done.was_cleaned;
}

// Runs end with segments, so that retention takes whole runs.
std::int64_t LogBackup::end_of_run(std::int64_t start) const {
  const std::int64_t enough = std::max(log_.size_bytes() / kRunsInLog, kMinRunBytes);
  std::int64_t bytes = 0;
  for (const SegmentInfo& segment : log_.segments()) {
    if (segment.base_offset <= start) bytes = 0;
    if (bytes >= enough) return segment.base_offset;
    bytes += segment.size_bytes;
  }
  return INT64_MAX;
}

StoreResult<std::optional<Chunk>> LogBackup::read(Side side, std::int64_t max_bytes, bool is_shared) {
  const bool is_news = side == Side::kNews;
  for (;;) {
    if (!is_news && !rewrite_) return std::nullopt;
    if (is_news && draft_.runs.empty()) restart();
    const std::int64_t from = is_news ? draft_.end() : std::max(rewrite_->next, draft_.from);
    const std::int64_t until = is_news ? INT64_MAX : rewrite_->until;
    const Run* grown = growing_run(side, from);
    const std::int64_t stop = is_shared ? until : std::min(until, end_of_run(grown ? grown->start : from));
    note_cleaning();
    auto bytes = from < until ? read_committed_batches(log_, from, max_bytes, stop) : Buffer();
    if (!bytes) return std::unexpected(bytes.error());
    note_cleaning();
    auto batches = leading_batches(*bytes);
    while (!batches.empty() && batches.back().base_offset() >= until) {
      bytes->resize(bytes->size() - batches.back().size_in_bytes());
      batches.pop_back();
    }
    // A tombstone or a marker may be gone, which an earlier run needs. Half of the time is a margin for the
    // clocks of other leaders. The policy does not count, because it may have changed since.
    const bool has_gap = batches.empty() ? !is_news && from < until : lacks_offsets(batches, from);
    const auto is_too_old = [&](std::int64_t as_of_ms) {
      return log_.clock().wall_ms() - as_of_ms >= log_.config()->delete_retention_ms / 2;
    };
    if (has_gap && is_news && was_cleaned_ && is_too_old(as_of_ms_)) {
      restart();
      continue;
    }
    if (has_gap && !is_news && !draft_.runs.empty() &&
        (!rewrite_->is_front || (rewrite_->was_cleaned && is_too_old(rewrite_->begun_ms)))) {
      begin_rewrite(0, draft_.runs.size());
      continue;
    }
    // The records that have replaced the missing ones must be in the same point.
    if (has_gap && is_news) target_ = log_.high_watermark();
    if (batches.empty()) {
      is_news ? note_progress(true) : end_rewrite();
      return std::nullopt;
    }
    // No checksum covers a batch's epoch, and a wrong one would stop the restore.
    for (const records::BatchView& batch : batches)
      if (const auto epoch = log_.epoch_of(batch.last_offset()))
        records::set_leader_epoch(
            std::span(*bytes).subspan(static_cast<std::size_t>(batch.bytes().data() - bytes->data()),
                                      batch.size_in_bytes()),
            *epoch);
    return Chunk{{log_.topic_id(), log_.partition().partition}, from, std::move(*bytes)};
  }
}

bool LogBackup::reaches_aim(const Chunk& chunk) const {
  return leading_batches(chunk.batches).back().next_offset() >= target_;
}

// The run of this log alone that a chunk from this offset on would continue.
Run* LogBackup::growing_run(Side side, std::int64_t offset) {
  Run* last = runs_of(side).empty() ? nullptr : &runs_of(side).back();
  return last && !last->is_shared() && last->may_grow && last->end == offset &&
                 offset < end_of_run(last->start)
             ? last
             : nullptr;
}

std::optional<LogBackup::Place> LogBackup::next_place(Side side, const Chunk& chunk) {
  Run* run = growing_run(side, chunk.start);
  if (run == nullptr) return std::nullopt;
  run->may_grow = false;  // A request that fails may have arrived, so its key is not used again.
  return Place{run->series, run->last + 1};
}

void LogBackup::add(Side side, const Chunk& chunk, const Place& place) {
  std::vector<Run>& runs = runs_of(side);
  const auto batches = leading_batches(chunk.batches);
  if (runs.empty() || runs.back().series != place.series || runs.back().end != chunk.start ||
      (runs.back().is_shared() && !runs.back().may_grow)) {
    OpenTransactions open = side == Side::kNews ? OpenTransactions() : rewrite_->open;
    if (!runs.empty()) open = runs.back().open;
    runs.push_back({.series = place.series,
                    .first = place.pack,
                    .shared_ms = place.shared_ms,
                    .start = chunk.start,
                    .open = std::move(open)});
  }
  Run& run = runs.back();
  run.last = place.pack;
  run.end = batches.back().next_offset();
  run.bytes += std::ssize(chunk.batches);
  run.last_epoch = batches.back().leader_epoch();
  run.last_crc = batches.back().crc();
  run.may_grow = true;
  track_transactions(run.open, batches);
  if (side == Side::kRewrite) {
    rewrite_->next = run.end;
    if (run.end >= rewrite_->until) end_rewrite();
    return;
  }
  for (const records::BatchView& batch : batches) {
    if (!is_commit_marker(batch) || (former_ && batch.base_offset() < former_->end())) continue;
    draft_.committers[batch.producer_id()] = batch.base_offset() < looked_end_ ? news_ : next_news_;
    if (draft_.committers.size() > kMaxCommitters) draft_.committers.erase(draft_.committers.begin());
  }
  note_progress(false);
  draft_.as_of_ms = as_of_ms_;
}

void LogBackup::count_news(std::int64_t news, bool is_still, std::int64_t included) {
  news_ = is_still ? news : news + 1;
  next_news_ = news + 1;
  for (auto& entry : draft_.committers)
    if (entry.second < 0) entry.second = news;  // of a former leader
  std::erase_if(draft_.committers, [included](const auto& entry) { return entry.second <= included; });
}

std::optional<BackedUpLog> LogBackup::state() const {
  if (target_ < 0) return std::nullopt;
  BackedUpLog state = former_.value_or(draft_);
  if (former_) {
    state.pending = draft_.series();
    state.reached = std::max(target_, state.end() + 1);
  }
  if (rewrite_)
    for (const Run& run : rewrite_->runs) state.pending.push_back(run.series);
  return state;
}

}  // namespace barnabas::storage
