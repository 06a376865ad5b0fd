#include "storage/damage/log_repair.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/producer_replay.h"
#include "storage/damage/salvage.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_truncation.h"
#include "storage/log/partition_folder.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

const Logger log_repair_logger("storage.Log");

// The ending of segments that a repair has cut off.
constexpr std::string_view kCutSuffix = ".cut";
// One line: the first offset, the offset after the last one, and the cause.
constexpr std::string_view kLossName = "barnabas.lost";

}  // namespace

StorageResult<void> LogRepair::store(std::optional<Damage> damage) {
  log_.parts().health.set_damage(std::move(damage));
  return log_.parts().inventory.write(INT64_MAX, {}, true);
}

StorageResult<std::int64_t> LogRepair::first_record() const {
  const Damage known = log_.damage().value_or(Damage());
  const CleaningView view = log_.cleaning_view();
  for (std::size_t i = view.index_of(known.from); i < view.segments.size(); ++i) {
    const Segment& segment = *view.segments[i];
    if (segment.base_offset() >= known.to) break;
    if (segment.size() == 0) continue;
    const auto file = segment.file();
    if (!file) return fail(StorageErrorCode::kDamaged, file.error().to_string());
    SoundBatches batches(**file, {0, segment.size(), segment.base_offset(), view.end_of(i)}, 4096);
    for (auto batch = batches.next(); !batch || *batch != nullptr; batch = batches.next()) {
      if (!batch) return fail(StorageErrorCode::kDamaged, batch.error().to_string());
      // A salvage may have written markers between its fillers.
      if (!is_filler(**batch) && !(*batch)->is_control() && (*batch)->next_offset() > view.log_start_offset)
        return std::min((*batch)->base_offset(), known.to);
    }
  }
  return known.to;
}

StorageResult<void> LogRepair::mark_removed() {
  if (!lacks_only_oldest(log_)) return {};
  const std::string text = concat(log_.damage().value_or(Damage()).to, '\n');
  const MutexLock swap(log_.parts().locks.swap());  // keeps the directory in its place
  if (log_.parts().folder.is_closed()) return {};
  const auto done = replace_file(files(), join_path(log_.directory(), kRemovedName), as_bytes(text));
  return done || done.error().is_no_space() ? StorageResult<void>()
                                            : log_.parts().folder.io_failure(done.error());
}

StorageResult<void> LogRepair::begin_at(std::int64_t offset) {
  offset = std::min(offset, log_.log_end_offset());
  const bool were_removed = lacks_only_oldest(log_);
  if (auto done = mark_removed(); !done) return done;
  log_.raise_high_watermark(offset);
  if (auto done = log_.delete_records_before(offset); !done) return std::unexpected(done.error());
  // The empty segments go at once, because retention would delete files that are put back in their place.
  if (were_removed)
    if (auto done = enforce_retention(log_); !done) return std::unexpected(done.error());
  return log_.store_inventory();
}

bool LogRepair::can_patch() const {
  if (!log_.tiering().has_remote_part()) return true;
  const CleaningView view = log_.cleaning_view();
  return ProducerReplay(files(), log_.directory(), view)
      .begin_before(log_.damage().value_or(Damage()).from)
      .value_or(false);
}

StorageResult<Damage> LogRepair::widen(std::int64_t from, std::int64_t to) {
  const MutexLock swap(log_.parts().locks.swap());
  const auto known = log_.damage();
  if (log_.parts().folder.is_closed() || !known)
    return fail(StorageErrorCode::kClosed, "the log has changed");
  Damage wider = *known;
  wider.from = std::min(wider.from, from);
  if (wider.copying) wider.copying->from = wider.from;
  wider.to = std::max(wider.to, to);
  // The log now withholds more than its removed segments, so it must not count as in sync.
  if (wider.to > known->to) wider.removed_bytes = 0;
  if (wider != *known)
    if (auto done = store(wider); !done) return std::unexpected(done.error());
  return wider;
}

StorageResult<bool> LogRepair::replace_with_markers(const CleaningView& view,
                                                    const std::shared_ptr<Segment>& segment,
                                                    const PatchedContent& content) {
  const CleaningView now = log_.cleaning_view();
  if (now.truncations != view.truncations || std::ranges::count(now.segments, segment) == 0) return false;
  const std::int64_t end = now.end_of(now.index_of(segment->base_offset()));
  SalvagePlan plan{
      segment, {0, content.bytes, segment->base_offset(), end}, end, end, log_.parts().epochs.copy()};
  plan.patched = &content;
  return salvage_segment(log_, log_.environment(), now, plan);
}

StorageResult<bool> LogRepair::end_patch(const Damage& patched, const std::optional<Damage>& rest) {
  const CleaningView before = log_.cleaning_view();
  CleaningView view = before;
  const std::string directory = log_.directory();
  ProducerReplay replay(files(), directory, view);
  // The snapshots of compacted segments have transactions whose markers are gone.
  if (!log_.config()->cleanup_compact)
    if (const auto begun =
            replay.begin_before(std::max(rest ? rest->to : patched.from, view.log_start_offset));
        !begun)
      return log_.parts().folder.io_failure(begun.error());
  const ProducerReplay::Limits limits{patched.to, log_.clock().wall_ms(),
                                      log_.environment().producer_expiration_ms};
  // This can take long, so only the segments that are new by then are read under the locks.
  auto is_settled = replay.read_closed(limits);
  const MutexLock swap(log_.parts().locks.swap());
  const MutexLock writer(log_.parts().locks.writer());
  view = log_.cleaning_view();
  if (log_.parts().folder.is_closed() || log_.damage() != patched || view.truncations != before.truncations ||
      log_.directory() != directory ||
      std::ranges::mismatch(before.segments, view.segments).in1 != before.segments.end())
    return false;
  if (is_settled && !*is_settled) is_settled = replay.read_closed(limits);
  const auto read = is_settled && !*is_settled ? replay.read_active(limits) : IoResult<void>();
  if (!is_settled || !read) {
    const IoError& error = is_settled ? read.error() : is_settled.error();
    if (error.code != EBADMSG) return log_.parts().folder.io_failure(error);
    log_.note_damage({replay.offset(), view.end_of(view.index_of(replay.offset())), error.to_string()});
    return false;
  }
  if (auto done = replay.store(); !done) return log_.parts().folder.io_failure(done.error());
  if (!*is_settled) {
    log_.parts().producers.set_snapshot_offset(
        std::min(log_.parts().producers.snapshot_offset(), view.segments.back()->base_offset()));
    const MutexLock state(log_.parts().locks.state());
    if (!replay.agrees_with(log_.parts().producers.state())) {
      log_.parts().producers.state() = replay.producers();
      log_.parts().producers.state().set_end_offset(view.log_end_offset);
      log_.parts().producers.state().on_log_start_offset(log_.log_start_offset());
      log_.parts().producers.state().on_high_watermark(log_.high_watermark());
      update_stable_offset(log_);
    }
  }
  note_truncation(log_, patched.from);  // compaction looks at these segments again
  if (patched.removed_bytes > 0 && view.log_start_offset <= patched.from)
    (void)files().remove_file(join_path(directory, kRemovedName));  // a leftover only keeps deleted segments
  if (auto done = store(rest); !done) return std::unexpected(done.error());
  return true;
}

StorageResult<bool> LogRepair::salvage() {
  const std::optional<Damage> known = log_.damage();
  if (!known) return true;
  const std::int64_t until = std::max(known->to, known->from + 1);
  // Only closed segments can be replaced.
  if (const auto all = log_.parts().segments.copy(); !all.empty() && all.back()->base_offset() < until)
    if (const auto rolled = log_.roll(); !rolled) return std::unexpected(rolled.error());
  CleaningView view = log_.cleaning_view();
  const LeaderEpochCache known_epochs = log_.parts().epochs.copy();
  std::map<std::int64_t, ProducerEntry> unended;
  for (std::size_t i = view.index_of(known->from); i + 1 < view.segments.size(); ++i) {
    if (view.segments[i]->base_offset() >= until) break;
    const std::int64_t end = view.end_of(i);
    if (end <= log_.log_start_offset()) continue;
    // Bytes that were inserted while the broker ran have pushed intact batches beyond the known size.
    const auto info = files().info(view.segments[i]->path(".log"));
    const std::int64_t bytes = std::max(view.segments[i]->size(), info ? info->size : 0);
    SalvagePlan plan{
        view.segments[i], {0, bytes, view.segments[i]->base_offset(), end}, end, end, known_epochs};
    if (log_.tiering().has_remote_part()) plan.split_offset = view.log_start_offset;
    for (const ProducerEntry& entry : open_in_copies(plan.range.offset)) unended[entry.producer_id] = entry;
    plan.unended = &unended;
    const auto unended_before = unended;
    plan.lost_no_abort = log_.parts().health.lost_no_abort();
    const auto replaced = salvage_segment(log_, log_.environment(), view, plan);
    if (!replaced || !*replaced) return replaced;
    if (auto done = add_to_snapshot(plan.range.offset, unended_before); !done)
      return std::unexpected(done.error());
    const CleaningView now = log_.cleaning_view();
    if (now.truncations != view.truncations ||
        now.segments.front()->base_offset() != view.segments.front()->base_offset())
      return false;
    view = now;
  }
  return true;
}

StorageResult<bool> LogRepair::give_up(std::int64_t offset) {
  const std::optional<Damage> known = log_.damage();
  if (!known) return true;
  if (const auto is_salvaged = salvage(); !is_salvaged || !*is_salvaged) return is_salvaged;
  const MutexLock swap(log_.parts().locks.swap());
  if (log_.parts().folder.is_closed() || log_.damage() != known) return false;
  if (log_.tiering().has_remote_part())
    if (auto done = store_first_snapshot(); !done) return std::unexpected(done.error());
  note_truncation(log_, known->from);  // compaction looks at these segments again
  std::optional<Damage> rest;
  if (offset > known->from) rest = Damage{known->from, std::min(offset, known->to), known->cause};
  if (rest) rest->removed_bytes = known->removed_bytes;
  if (auto done = store(std::move(rest)); !done) return std::unexpected(done.error());
  return true;
}

StorageResult<void> LogRepair::leave_to_copies() {
  {
    const MutexLock swap(log_.parts().locks.swap());
    std::optional<Damage> rest = log_.damage();
    if (log_.parts().folder.is_closed() || !rest || rest->copying) return {};
    const std::int64_t end = std::max(rest->to, rest->from + 1);
    std::int64_t start = -1;
    for (const auto& segment : log_.parts().segments.copy())
      if (start < end && segment->base_offset() <= log_.tiering().copied_end())
        start = segment->base_offset();
    // The copies may end inside a damaged segment, which the salvage then splits.
    const bool has_rest = start < end;
    if (has_rest) start = log_.tiering().copied_end();
    if (start <= rest->from) return {};
    {
      const MutexLock state(log_.parts().locks.state());
      log_.parts().offsets.advance_local_start(start);
    }
    rest->from = start;
    rest->last_from = std::max(rest->last_from, start);
    rest->to = std::max(rest->to, start);
    if (auto done = store(has_rest ? std::move(rest) : std::nullopt); !done) return done;
  }
  if (const auto deleted = enforce_retention(log_); !deleted) return std::unexpected(deleted.error());
  return {};
}

std::vector<ProducerEntry> LogRepair::open_in_copies(std::int64_t offset) const {
  std::vector<ProducerEntry> open;
  if (ProducerState copied; copied.load_snapshot(log_.tiering().copied_producers_at(offset), 0, INT64_MAX))
    for (const ProducerEntry& entry : copied.entries())
      if (entry.transaction_first_offset >= 0) open.push_back(entry);
  return open;
}

StorageResult<void> LogRepair::store_first_snapshot() {
  const std::int64_t start = log_.local_start_offset();
  const auto prefix = log_.tiering().prefix_until(start);
  if (!prefix) return std::unexpected(prefix.error());
  const Buffer copied = log_.tiering().copied_producers_at(start);
  const auto done = replace_file(files(), snapshot_path(log_.directory(), start),
                                 copied.empty() ? prefix->producers : copied);
  return done ? StorageResult<void>() : log_.parts().folder.io_failure(done.error());
}

StorageResult<void> LogRepair::add_to_snapshot(std::int64_t offset,
                                               const std::map<std::int64_t, ProducerEntry>& open) {
  if (open.empty()) return {};
  auto stored = read_producers(files(), log_.directory(), offset);
  if (!stored) return log_.parts().folder.io_failure(stored.error());
  std::optional<ProducerState>& producers = *stored;
  if (!producers) return {};  // no recovery uses it
  for (const auto& [id, entry] : open)
    if (const ProducerEntry* known = producers->find(id);
        known == nullptr || known->transaction_first_offset != entry.transaction_first_offset)
      producers->add_open_transaction(id, entry.transaction_first_offset);
  const auto done = replace_file(files(), snapshot_path(log_.directory(), offset), producers->to_snapshot());
  return done ? StorageResult<void>() : log_.parts().folder.io_failure(done.error());
}

std::int64_t LogRepair::end_after_truncation() const {
  const std::optional<Damage> known = log_.damage();
  const CleaningView view = log_.cleaning_view();
  if (!known || known->copying || view.segments.empty()) return view.log_end_offset;
  // In a compacted log, the leader may have removed the tombstones of older records that would stay here.
  return view.segments[log_.config()->cleanup_compact ? 0 : view.index_of(known->from)]->base_offset();
}

StorageResult<void> LogRepair::truncate() {
  const MutexLock swap(log_.parts().locks.swap());
  const MutexLock writer(log_.parts().locks.writer());
  if (auto done = log_.parts().folder.check_open(); !done) return done;
  const std::optional<Damage> known = log_.damage();
  if (!known || known->copying) return {};
  const CleaningView view = log_.cleaning_view();
  const std::int64_t offset = end_after_truncation();
  const std::size_t first = view.index_of(offset);
  std::int64_t needed = 0;
  for (std::size_t i = first; i < view.segments.size(); ++i) needed += view.segments[i]->size();
  if (auto done = check_room(files(), log_.directory(), needed); !done) return done;
  if (auto done = log_.parts().journal.leave(); !done) return done;
  Damage truncated = *known;
  truncated.committed_end = std::max(truncated.committed_end, log_.high_watermark());
  truncated.removed_bytes = 0;
  // Keeps all readers away meanwhile.
  log_.parts().health.set_damage(Damage{std::min(offset, truncated.from), view.log_end_offset,
                                        truncated.cause, std::nullopt, truncated.last_from,
                                        truncated.committed_end});
  if (auto done = log_.parts().inventory.write(offset, {}, true); !done) return done;
  for (std::size_t i = view.segments.size(); i-- > first;) {
    Segment& segment = *view.segments[i];
    const std::int64_t bytes = segment.size();
    // An empty segment may have the indexes of the records that it has lost.
    if (auto done = segment.move_records_to(bytes > 0 ? segment.path(kCutSuffix) : std::string()); !done)
      return log_.parts().folder.fatal_failure(done.error());
    log_.parts().segments.subtract_bytes(bytes);
  }
  if (auto done = truncate_locked(log_, offset); !done) return done;
  {
    // After a power loss, the damaged records must not return to a log that counts as cut.
    const MutexLock flusher(log_.parts().locks.flusher());
    // The replica then starts from the object store, which knows the open transactions.
    if (first == 0 && log_.tiering().has_remote_part() && log_.parts().producers.snapshot_offset() < offset)
      if (auto done = restart_at(log_, log_.log_start_offset()); !done) return done;
    log_.parts().folder.note_new_names();
    if (auto done = log_.parts().flusher.flush_locked(FlushExtent::kActiveIndexes); !done) return done;
  }
  truncated.copying = Copying{offset};
  return store(std::move(truncated));
}

StorageResult<void> LogRepair::end_copying(bool is_complete) {
  const MutexLock swap(log_.parts().locks.swap());
  if (const auto known = log_.damage(); log_.parts().folder.is_closed() || !known || !known->copying)
    return {};
  const auto entries = files().list(log_.directory());
  if (!entries) return log_.parts().folder.io_failure(entries.error());
  // The old segments go only when their copies are on disk.
  if (auto done = log_.flush(); !done) return done;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.name.ends_with(kCutSuffix)) continue;
    const std::string path = join_path(log_.directory(), entry.name);
    if (is_complete) {
      log_.environment().deletions.add_file(path, log_.clock().monotonic_ms());
      continue;
    }
    if (auto done = files().rename(path, path + ".damaged"); !done)
      return log_.parts().folder.io_failure(done.error());
    log_repair_logger.warn("Keeping ", path, ".damaged, which may have records that the other replicas lack");
  }
  return store(std::nullopt);
}

StorageResult<std::optional<Damage>> LogRepair::find_fillers(std::int64_t from, std::int64_t to) const {
  const MutexLock swap(log_.parts().locks.swap());
  const CleaningView view = log_.cleaning_view();
  from = std::max(from, log_.log_start_offset());
  std::optional<Damage> fillers;
  for (std::size_t i = view.index_of(from); i < view.segments.size(); ++i) {
    const Segment& segment = *view.segments[i];
    if (segment.base_offset() >= to) break;
    const auto file = segment.file();
    if (!file) return log_.parts().folder.io_failure(file.error());
    BatchScanner scanner(**file, 0, segment.size(), BatchScanner::Depth::kHeaders, 64 << 10);
    for (auto outcome = scanner.next(); !outcome || *outcome == ScanOutcome::kBatch;
         outcome = scanner.next()) {
      if (!outcome) return log_.parts().folder.io_failure(outcome.error());
      const records::BatchView& batch = scanner.batch();
      if (is_filler(batch) && batch.next_offset() > from && batch.base_offset() < to)
        add_damage(fillers, {batch.base_offset(), batch.next_offset(), "records were lost earlier"});
    }
  }
  return fillers;
}

std::optional<Damage> LogRepair::loss() const {
  const auto content = read_file(files(), join_path(log_.directory(), kLossName));
  if (!content) return std::nullopt;
  std::string_view line = trim(as_text(*content));
  const auto take_offset = [&line] {
    const std::string_view word = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(word.size() + 1, line.size()));
    return parse_number<std::int64_t>(word);
  };
  const auto from = take_offset();
  const auto to = take_offset();
  if (!from || !to || *to <= log_.log_start_offset()) return std::nullopt;
  return Damage{*from, *to, std::string(line)};
}

void LogRepair::note_loss(const Damage& lost) {
  std::optional<Damage> all = loss();
  add_damage(all, {lost.from, lost.to, lost.cause});
  const std::string text = concat(all->from, ' ', all->to, ' ', all->cause, '\n');
  if (auto done = replace_file(files(), join_path(log_.directory(), kLossName), as_bytes(text)); !done)
    log_repair_logger.warn("Cannot note the lost offsets of ", log_.partition(), ": ",
                           done.error().to_string());
}

StorageResult<void> append_copies(Log& log, std::span<const records::BatchView> batches, Waiting waiting) {
  if (waiting != Waiting::kAllowed) {
    if (batches.empty()) return {};
    const std::int64_t end = log.log_end_offset();
    std::int64_t bytes = 0;
    for (const records::BatchView& batch : batches) bytes += std::ssize(batch.bytes());
    if (batches.front().base_offset() < end || batches.back().last_offset() - end > INT32_MAX ||
        (batches.size() > 1 && bytes > log.config()->segment_bytes) ||
        std::ranges::any_of(batches, is_filler))
      return fail(StorageErrorCode::kWouldWait, "these batches need more than one append");
    const auto written =
        log.append_as_follower(batches, {.origin = AppendOrigin::kReplication, .waiting = waiting});
    return written ? StorageResult<void>() : std::unexpected(written.error());
  }
  std::optional<Damage> lost;
  for (const records::BatchView& batch : batches)
    if (is_filler(batch))
      add_damage(lost, {std::max(batch.base_offset(), log.log_end_offset()), batch.next_offset(),
                        "the copied log had lost records"});
  // A log under repair reports its loss when the repair ends.
  const Damage known = lost ? log.damage().value_or(Damage()) : Damage();
  if (lost && !known.copying && (lost->from < known.from || lost->to > known.to)) {
    LogRepair(log).note_loss(*lost);
    log.parts().health.report_damage();
  }
  if (!batches.empty() && batches.front().base_offset() < log.log_end_offset() &&
      batches.front().next_offset() > log.log_end_offset()) {
    const records::BatchView& first = batches.front();
    if (is_filler(first)) {
      // The source has lost records that this log has.
      const Buffer rest = filler_batch(log.log_end_offset(), first.next_offset(),
                                       std::max(first.leader_epoch(), log.latest_epoch()));
      const records::BatchView filler(rest);
      if (auto done = log.append_as_follower({&filler, 1}); !done) return std::unexpected(done.error());
      batches = batches.subspan(1);
    } else {
      // The source starts inside the batch, which is stored whole.
      const bool keeps_some = first.base_offset() > log.log_start_offset();
      auto done = keeps_some ? log.truncate_to(first.base_offset())
                             : log.truncate_fully_and_start_at(first.base_offset());
      if (!done) return done;
    }
  }
  const auto limit = static_cast<std::size_t>(log.config()->segment_bytes);
  for (std::size_t from = 0; from < batches.size();) {
    std::size_t to = from, bytes = 0;
    while (to < batches.size() && (to == from || bytes + batches[to].size_in_bytes() <= limit))
      bytes += batches[to++].size_in_bytes();
    const bool jumps =
        batches[to - 1].last_offset() - log.log_end_offset() > INT32_MAX;  // see Log::make_room
    if (auto written = log.append_as_follower(batches.subspan(from, to - from)); !written)
      return std::unexpected(written.error());
    if (jumps) {
      const MutexLock swap(log.parts().locks.swap());
      const MutexLock flusher(log.parts().locks.flusher());
      if (auto done = log.parts().flusher.sync_gap(); !done) return done;
    }
    from = to;
  }
  return {};
}

}  // namespace barnabas::storage
