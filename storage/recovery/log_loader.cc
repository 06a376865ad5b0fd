#include "storage/recovery/log_loader.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/salvage.h"
#include "storage/log/log_parts.h"
#include "storage/log/segment.h"
#include "storage/recovery/log_recovery.h"
#include "storage/recovery/open_log.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::storage {
namespace {

const Logger loader_logger("storage.LogLoader");

IoResult<void> take_step(FileSystem& files, const std::string& directory, const PlannedFolder::Step& step) {
  using enum PlannedFolder::Step::Kind;
  const std::string path = join_path(directory, step.name);
  switch (step.kind) {
    case kRemove:
      if (auto done = files.remove_file(path); !done && !done.error().is_not_found()) return done;
      return {};
    case kRename:
      return files.rename(path, join_path(directory, step.argument));
    case kCreate:
      if (const auto file = files.open(path, OpenMode::kCreate); !file) return std::unexpected(file.error());
      return {};
    case kWrite:
      return write_small_file(files, path, step.argument, true);
    case kSync:
      return files.sync_directory(directory);
  }
  std::unreachable();
}

}  // namespace

StorageResult<std::shared_ptr<Log>> open_log(LogEnvironment& environment, LogIdentity identity,
                                             std::shared_ptr<const LogConfig> config,
                                             const LogOpenOptions& options) {
  const Uuid topic_id = identity.topic_id;
  auto log = std::make_shared<Log>(environment, std::move(identity), std::move(config));
  LogOpenOptions known = options;
  if (!topic_id.is_zero()) known.topic_id = topic_id;
  auto plan = plan_start(environment.files, log->directory(), known, *log->config());
  if (!plan) return log->parts().folder.io_failure(plan.error());
  LogLoader loader(*log, std::move(*plan), std::max(options.recovery_point, options.cleaned_offset));
  if (auto done = loader.load(); !done) return std::unexpected(done.error());
  if (!topic_id.is_zero())
    if (auto done = log->parts().folder.set_topic_id(topic_id); !done) return std::unexpected(done.error());
  return log;
}

StorageResult<void> LogLoader::load() {
  if (auto done = carry_out_plan(); !done) return done;
  if (!options_.is_new) open_segments();
  std::size_t first = 0;  // to recover
  end_offset_ = options_.log_start_offset;
  {
    const MutexLock writer(log_.parts().locks.writer());
    const auto found = find_end();
    if (!found) return std::unexpected(found.error());
    first = *found;
  }
  if (auto done = find_damage(first); !done) return done;
  {
    const MutexLock writer(log_.parts().locks.writer());
    if (first < log_.parts().segments.for_writer().size())
      if (auto done = recover(first); !done) return done;
    if (auto done = set_offsets(); !done) return done;
  }
  if (auto done = check_rebuilt_aborts(); !done) return done;
  if (auto done = update_inventory(); !done) return done;
  if (const auto damage = log_.damage(); damage && damage->to > producers_.replayed_from()) {
    const MutexLock writer(log_.parts().locks.writer());
    log_.parts().producers.set_missed_batches(true);
  }
  return {};
}

StorageResult<void> LogLoader::carry_out_plan() {
  if (options_.refuses_damage && !plan_.missing_segment.empty())
    return fail(StorageErrorCode::kDamaged, plan_.missing_segment + " is missing");
  for (const FileFinding& finding : plan_.findings)
    loader_logger.warn(finding.path, ": ", finding.problem, ". ", finding.outcome);
  log_.parts().health.set_damage(plan_.known_damage);
  if (plan_.removed_oldest) log_.note_damage(*plan_.removed_oldest);
  for (const PlannedFolder::Step& step : plan_.folder.steps()) {
    if (auto done = take_step(log_.files(), log_.directory(), step); !done)
      return log_.parts().folder.io_failure(done.error());
    if (step.kind == PlannedFolder::Step::Kind::kRename || step.kind == PlannedFolder::Step::Kind::kCreate)
      log_.parts().folder.note_new_names();
  }
  if (options_.is_new) return {};
  listing_.assume(plan_.folder.names());
  if (plan_.has_found_swaps) log_.parts().inventory.note_news();
  // Without a readable id, the log gets the one that the controller has for its name.
  log_.parts().folder.assume_topic_id(plan_.topic_id);
  const MutexLock state(log_.parts().locks.state());
  plan_.epochs ? log_.parts().epochs.assume(*plan_.epochs) : log_.parts().epochs.mark_dirty();
  return {};
}

void LogLoader::open_segments() {
  LogEnvironment& environment = log_.environment();
  const auto config = log_.config();
  const auto& sizes = plan_.segment_sizes;
  std::int64_t total = 0;
  const auto directory = std::make_shared<const std::string>(log_.directory());
  std::vector<SegmentPtr> segments;
  for (const auto& [base, size] : sizes) {
    auto segment = std::make_shared<Segment>(environment.files, environment.descriptors, directory, base,
                                             config->index_interval_bytes, environment.clock.wall_ms());
    segment->set_size(size);
    if (environment.on_suspicion) segment->order().distrust_first(size);
    segment->set_durable(true);
    segment->set_offsets_sum(plan_.stored(base, size, {}).offsets_sum());
    total += size;
    // The loss of the oldest segments changes nothing that was derived from the later ones.
    if (total == 0 && !plan_.remote_start && base != sizes.rbegin()->first) {
      segment->start_empty();
      ++empty_front_;
    }
    segments.push_back(std::move(segment));
  }
  // Records appended to it later are not on disk when it is closed.
  if (!segments.empty()) segments.back()->set_durable(false);
  log_.parts().segments.set_bytes(total);
  const MutexLock writer(log_.parts().locks.writer());
  const MutexLock state(log_.parts().locks.state());
  log_.parts().segments.exchange(std::move(segments));
}

StoredSegment LogLoader::stored(std::span<const SegmentPtr> segments, std::size_t index) const {
  const auto next =
      index + 1 < segments.size() ? std::optional(segments[index + 1]->base_offset()) : std::nullopt;
  return plan_.stored(segments[index]->base_offset(), segments[index]->size(), next);
}

std::size_t LogLoader::first_to_recover() const {
  const auto& segments = log_.parts().segments.for_writer();
  std::size_t first = segments.size();
  if (!plan_.epochs) return 0;
  if (!options_.clean) {
    first = 0;
    for (std::size_t i = 0; i < segments.size(); ++i)
      if (segments[i]->base_offset() <= options_.recovery_point) first = i;
  }
  for (std::size_t i = empty_front_; i < first; ++i) {
    const std::int64_t base = segments[i]->base_offset();
    if (listing_.names().contains(file_name(base, ".index")) &&
        listing_.names().contains(file_name(base, ".timeindex")) && has_sound_aborts(*segments[i]))
      continue;
    // The producer snapshots of compacted segments have transactions whose markers are gone.
    return log_.config()->cleanup_compact && i + 1 < segments.size() ? 0 : i;
  }
  return first;
}

StorageResult<std::size_t> LogLoader::find_end() {
  const auto& segments = log_.parts().segments.for_writer();
  if (segments.empty()) return 0;
  if (!options_.clean) return first_to_recover();
  const auto end = segments.back()->find_end();
  // A clean stop records the end in the inventory and in the checkpoint. If the log goes beyond both, the
  // mark of that stop is an old copy, or the last offset is damaged.
  const std::int64_t reached = end.value_or(std::nullopt).value_or(segments.back()->base_offset());
  if (inventory_ && reached > std::max(inventory_->end, options_.recovery_point)) {
    loader_logger.warn("Recovering ", log_.partition(), ", because it ends later than at the clean stop");
    plan_.distrust_clean_stop();
    return first_to_recover();
  }
  std::size_t first = first_to_recover();
  if (first == segments.size()) {
    if (!end) return log_.parts().folder.io_failure(end.error());
    if (*end && (!inventory_ || **end == inventory_->end)) {
      end_offset_ = **end;
      return first;
    }
    first = segments.size() - 1;
  }
  loader_logger.warn("Recovering ", log_.partition(), " from segment ", segments[first]->base_offset(),
                     " although the last stop was clean");
  return first;
}

StorageResult<void> LogLoader::recover(std::size_t first) {
  recovered_ = true;
  log_.parts().segments.touch();
  const std::int64_t start = log_.parts().segments.for_writer()[first]->base_offset();
  end_offset_ = start;
  {
    // The file may have epochs that a truncation has removed. The batches have the right ones.
    const MutexLock state(log_.parts().locks.state());
    const std::int64_t known_end = inventory_ ? std::max(start, inventory_->end) : start;
    // An inventory without records matches any checkpoint of epochs, also one from before the log began
    // again.
    const bool knows_none = inventory_ && plan_.remote_start.value_or(inventory_->start) >= known_end;
    log_.parts().epochs.truncate_from_end(knows_none ? 0 : known_end);
  }
  // The producer state up to the first recovered segment comes from a snapshot. Later snapshots may include
  // records that recovery removes.
  const auto loaded = producers_.load_snapshot(start);
  if (!loaded) return std::unexpected(loaded.error());
  lacked_snapshot_ = !*loaded;
  if (auto done = producers_.replay(log_.parts().producers.end_offset(), start); !done) return done;
  const auto kept = Recovery(*this, first).run();
  if (!kept) return std::unexpected(kept.error());
  // The inventory has the sizes of the recovered segments again after the next flush.
  if (*kept > first + 1) log_.parts().flusher.note_roll();
  return drop_segments(*kept, true);
}

bool LogLoader::accepts_gap_before(std::int64_t base_offset) {
  const bool accepts = plan_.accepts_gap_before(base_offset, log_.damage());
  has_accepted_gap_ |= accepts;
  return accepts;
}

StorageResult<void> LogLoader::drop_segments(std::size_t first, bool keeps_records) {
  const auto& segments = log_.parts().segments.for_writer();
  for (std::size_t i = segments.size(); i-- > first;) {
    loader_logger.warn("Removing segment ", segments[i]->base_offset(), " of ", log_.partition(),
                       ", because records next to it are invalid or missing");
    log_.parts().segments.subtract_bytes(segments[i]->size());
    segments[i]->files().close();
    if (const std::string name = file_name(segments[i]->base_offset(), ".log");
        keeps_records && segments[i]->size() > 0)
      if (auto done = listing_.rename(name, name + ".damaged"); !done) return done;
    if (auto done = segments[i]->files().remove(); !done) return log_.parts().folder.io_failure(done.error());
    log_.parts().folder.note_new_names();
    const MutexLock state(log_.parts().locks.state());
    log_.parts().segments.pop_back();
  }
  return {};
}

StorageResult<void> LogLoader::set_offsets() {
  const auto& segments = log_.parts().segments.for_writer();
  if (!segments.empty() && end_offset_ < options_.log_start_offset) {
    loader_logger.warn(log_.partition(), " ends at ", end_offset_, ", below its log start offset ",
                       options_.log_start_offset, ": deleting its records and continuing there");
    if (auto done = drop_segments(0, false); !done) return done;
    if (auto done = listing_.delete_snapshots(); !done) return done;
    {
      const MutexLock state(log_.parts().locks.state());
      log_.parts().producers.state().clear();
    }
    end_offset_ = options_.log_start_offset;
    recovered_ = true;
  }
  const std::int64_t first = segments.empty() ? end_offset_ : segments.front()->base_offset();
  const std::int64_t local_start = std::max(options_.log_start_offset, first);
  const std::int64_t log_start = std::min(local_start, plan_.remote_start.value_or(local_start));
  std::int64_t point =
      std::min(options_.clean || inventory_ ? plan_.synced_offset : options_.recovery_point, end_offset_);
  // A checkpoint can name an offset inside a batch. As the end of an inventory, it would look like damage.
  if (!inventory_ && local_start < point && point < end_offset_) {
    const Segment& segment =
        **std::prev(std::ranges::upper_bound(segments, point, {}, &Segment::base_offset));
    const auto batch = segment.find(point, segment.size());
    if (!batch && batch.error().code != EBADMSG) return log_.parts().folder.io_failure(batch.error());
    if (batch && *batch) point = std::clamp((*batch)->base_offset, local_start, point);
  }
  {
    const MutexLock state(log_.parts().locks.state());
    log_.parts().offsets.reset(log_start, local_start, end_offset_, point);
  }
  if (!options_.is_new) {
    const MutexLock state(log_.parts().locks.state());
    log_.parts().epochs.truncate_from_end(end_offset_);
    log_.parts().epochs.truncate_from_start(log_.log_start_offset());
  }
  if (recovered_) {
    log_.parts().producers.set_end_offset(end_offset_);
    // The snapshot only shortens the next recovery, so a full disk does not keep the log from opening.
    const auto taken =
        segments.empty() ? StorageResult<void>() : log_.parts().producers.take_snapshot(end_offset_);
    if (!taken && taken.error().code != StorageErrorCode::kNoSpace) return taken;
  } else if (!segments.empty()) {
    if (auto done = producers_.rebuild(end_offset_); !done) return done;
  } else {
    log_.parts().producers.set_end_offset(end_offset_);
  }
  log_.set_high_watermark(options_.high_watermark);
  return {};
}

bool LogLoader::has_sound_aborts(const Segment& segment) const {
  const bool has_file = listing_.names().contains(file_name(segment.base_offset(), ".txnindex"));
  const auto aborted = has_file ? segment.aborted() : IoResult<std::vector<AbortedEntry>>();
  return aborted && lists_aborts(inventory_, segment.base_offset(), *aborted).value_or(true);
}

StorageResult<void> LogLoader::find_damage(std::size_t first_recovered) {
  CleaningView view = log_.cleaning_view();
  view.is_loading = true;
  const bool knows_aborts = std::ranges::all_of(
      view.segments, [this](const SegmentPtr& segment) { return has_sound_aborts(*segment); });
  const bool had_no_aborts =
      has_clean_mark_ && inventory_ && !log_.is_damaged() &&
      std::ranges::all_of(inventory_->segments, [this](const Inventory::Listed& listed) {
        return listed.aborted_crc == inventory_->crc_of(std::vector<AbortedEntry>());
      });
  for (std::size_t i = 0; i < view.segments.size(); ++i) {
    const SegmentPtr segment = view.segments[i];
    StoredSegment stored = this->stored(view.segments, i);
    if (std::max(stored.base_offset, options_.log_start_offset) >= plan_.synced_offset) break;
    stored.is_emptied &= i >= empty_front_;
    const Inventory::Listed* listed = stored.listed();
    const bool lacks_size = listed != nullptr && listed->bytes < 0 && stored.next_base == plan_.synced_offset;
    if (i < first_recovered && !stored.is_resized() && !lacks_size) continue;
    if (const auto known = log_.damage();
        i < empty_front_ && known && known->removed_bytes > 0 && view.end_of(i) <= known->to)
      continue;
    SalvagePlan plan{segment, stored.range(), plan_.synced_offset, stored.reached_offset(), {}, knows_aborts};
    if (inventory_) {
      const MutexLock state(log_.parts().locks.state());
      plan.epochs = log_.parts().epochs.cache();
    }
    auto file = segment->file();
    const auto findings = file ? stored.check(**file, plan.epochs) : std::unexpected(file.error());
    if (!findings) return log_.parts().folder.io_failure(findings.error());
    std::optional<Damage> found = findings->damage;
    if (!found) continue;
    const bool is_removed = i < empty_front_ && listed != nullptr;
    if (is_removed) {
      found->to = view.end_of(i);
      found->removed_bytes = std::max<std::int64_t>(listed->bytes, 1);
    }
    // Zeros after the known end, or damage to deleted records, lose nothing.
    const bool is_after_end = inventory_ && found->from >= inventory_->end && found->to == found->from;
    if (!is_after_end && found->to >= options_.log_start_offset) {
      if (options_.refuses_damage) return fail(StorageErrorCode::kDamaged, found->cause);
      if (auto done = store_damage(*found); !done) return done;
      log_.parts().health.set_lost_no_abort(had_no_aborts);
    }
    if (i < first_recovered || is_removed) continue;
    file->reset();  // a shared folder may not rename it while it is open
    if (const auto done = salvage_segment(log_, log_.environment(), view, plan); !done)
      return std::unexpected(done.error());
    // The salvage may have cut off unsynced records, so no later gap is known to be one of a compaction.
    if (plan.range.end_offset > plan_.synced_offset) plan_.may_have_gaps = false;
    view.segments = log_.parts().segments.copy();
  }
  return {};
}

// A recovery without a snapshot does not know the transactions that began in the remote records.
StorageResult<void> LogLoader::check_rebuilt_aborts() {
  const auto is_unchanged = [this](const SegmentPtr& segment) {
    const auto aborted = segment->aborted();
    return aborted && lists_aborts(inventory_, segment->base_offset(), *aborted).value_or(false);
  };
  if (!lacked_snapshot_ || !log_.tiering().has_remote_part() || log_.local_start_offset() == end_offset_ ||
      (options_.clean && std::ranges::all_of(log_.parts().segments.copy(), is_unchanged)))
    return {};
  return store_damage(
      {log_.local_start_offset(), end_offset_, "the producer snapshot of the first segment is lost"});
}

// The files will look sound once they are salvaged, so the damage must be on disk first.
StorageResult<void> LogLoader::store_damage(const Damage& found) {
  log_.note_damage(found);
  const auto done = plan_.inventory_with(log_.damage()).write(log_.files(), log_.directory(), true);
  return done ? StorageResult<void>() : log_.parts().folder.io_failure(done.error());
}

StorageResult<void> LogLoader::update_inventory() {
  if (const auto lost = find_lost_end(options_, end_offset_)) {
    if (auto done = store_damage(*lost); !done) return done;
    const Buffer filler =
        filler_batch(end_offset_, std::min(lost->to, end_offset_ + INT32_MAX), log_.latest_epoch());
    const records::BatchView batch(filler);
    if (auto done = log_.append_as_follower({&batch, 1}); !done) return std::unexpected(done.error());
  }
  const MutexLock swap(log_.parts().locks.swap());
  if (inventory_)
    log_.parts().inventory.assume({inventory_->start, inventory_->end, inventory_->remote_start});
  else
    log_.parts().inventory.assume({.start = log_.local_start_offset()});
  log_.parts().inventory.distrust_checkpoints_to(checkpointed_end_);
  const bool is_outdated =
      inventory_ && (recovered_ || inventory_->end > end_offset_ || inventory_->topic_id != plan_.topic_id);
  // Only with an inventory can the next recovery tell the gaps of this log from those of a crash.
  const bool accepts_gaps =
      log_.config()->cleanup_compact || (!options_.recovery_point_known && !options_.is_always_synced);
  const bool has_unknown_gaps =
      has_accepted_gap_ || (!plan_.lists_its_gaps && accepts_gaps && log_.parts().segments.copy().size() > 1);
  // An inventory that is still empty after a crash says that the log began at offset 0.
  const bool has_unknown_start =
      !inventory_ && !options_.is_always_synced && log_.local_start_offset() > 0 && !plan_.remote_start;
  const bool needs_first = has_unknown_gaps || has_unknown_start;
  if (!is_outdated && !needs_first && !log_.is_damaged()) return {};
  if (needs_first || log_.is_damaged())
    if (auto done = log_.flush(); !done)
      return log_.is_damaged() || done.error().code != StorageErrorCode::kNoSpace
                 ? done
                 : log_.parts().inventory.do_without();
  return log_.parts().inventory.write(INT64_MAX, {},
                                      needs_first || (inventory_ && inventory_->end > end_offset_));
}

}  // namespace barnabas::storage
