// LogLoader: compares the files with the inventory, and keeps recovery from cutting off synced records.
#include <algorithm>

#include "common/logging.h"
#include "common/text.h"
#include "storage/damage/salvage.h"
#include "storage/damage/stored_segment.h"
#include "storage/log_loader.h"
#include "storage/partition_metadata.h"
#include "storage/segment.h"
#include "storage/stored_logs.h"

namespace barnabas::storage {
namespace {

const Logger inventory_logger("storage.LogLoader");

}  // namespace

StorageResult<void> LogLoader::read_inventory() {
  if (const std::string name(kInventoryName); names_.contains(name)) {
    const auto content = read_file(log_.environment_.files, path_of(name));
    if (!content) return log_.io_failure(content.error());
    inventory_ = Inventory::parse(as_text(*content));
    knows_start_ = inventory_ ? !inventory_->has_only_damage() : content->empty();
    // A power loss can tear the file, but that of a compacted log only beside a checkpoint.
    syncs_gaps_ = inventory_ ? !inventory_->has_only_damage()
                             : options_.recovery_point_known || !log_.config()->cleanup_compact ||
                                   Inventory::is_blank(*content);
  }
  if (inventory_) log_.set_damage(inventory_->damage);
  // The earlier start has ended before it knew which records were synced.
  if (inventory_ && inventory_->has_only_damage()) inventory_.reset();
  synced_ = apply_inventory(options_, inventory_);
  return {};
}

// An empty file stands in for each lost one, so that its offsets and indexes keep their place.
StorageResult<void> LogLoader::restore_missing_segments() {
  for (const Inventory::Listed& listed : inventory_ ? inventory_->segments : std::vector<Inventory::Listed>())
    if (auto done = restore_segment(listed.base_offset); !done) return done;
  // The log start rises only after the inventory has, so segments that it did not list yet are missed, too.
  const auto is_segment = [this](const std::string& name) {
    return name == name_of(offset_of_name(name).value_or(0), ".log");
  };
  const auto first = std::ranges::find_if(names_, is_segment);
  const std::int64_t start = options_.log_start_offset;
  if (!knows_start_ || remote_start() || options_.is_always_synced || first == names_.end() ||
      offset_of_name(*first) <= start)
    return {};
  Damage found{start, offset_of_name(*first).value_or(start),
               concat(name_of(start, ".log"), " is missing or empty")};
  // Their size is unknown.
  found.removed_bytes =
      std::max<std::int64_t>(log_.environment_.files.info(path_of(*first)).value_or(FileInfo()).size, 1);
  log_.note_damage(found);
  if (auto done = store_damage(); !done) return done;
  return restore_segment(start);
}

StorageResult<void> LogLoader::restore_segment(std::int64_t base_offset) {
  const std::string name = name_of(base_offset, ".log");
  if (!names_.insert(name).second) return {};
  if (options_.refuses_damage) return fail(StorageErrorCode::kDamaged, name + " is missing");
  if (auto made = log_.environment_.files.open(path_of(name), OpenMode::kCreate); !made)
    return log_.io_failure(made.error());
  log_.names_unsynced_.store(true);
  return {};
}

// `found` is the id in partition.metadata, or zero. Corrects both if the file is damaged.
StorageResult<void> LogLoader::restore_topic_id(Uuid& found) {
  if (!inventory_ || inventory_->topic_id.is_zero() || inventory_->topic_id == found) return {};
  int different = 0;
  for (std::size_t i = 0; i < found.bytes.size(); ++i)
    different += found.bytes[i] != inventory_->topic_id.bytes[i] ? 1 : 0;
  // A wholly different id is no accident: an operator has given these records to another topic.
  if (!found.is_zero() && different > 2) return {};
  found = inventory_->topic_id;
  const std::string name(kPartitionMetadataName);
  inventory_logger.warn("Rewriting the damaged or missing ", path_of(name));
  const std::string text = partition_metadata_text(inventory_->topic_id);
  if (auto done = replace_file(log_.environment_.files, path_of(name), as_bytes(text)); !done)
    return log_.io_failure(done.error());
  return {};
}

bool LogLoader::has_sound_aborts(const Segment& segment) const {
  const bool has_file = names_.contains(name_of(segment.base_offset(), ".txnindex"));
  const auto aborted = has_file ? segment.aborted() : IoResult<std::vector<AbortedEntry>>();
  const Inventory::Listed* listed = inventory_ ? inventory_->find(segment.base_offset()) : nullptr;
  return aborted && (listed == nullptr || listed->aborted_crc == inventory_->crc_of(*aborted));
}

StorageResult<void> LogLoader::find_damage(std::size_t first_recovered) {
  CleaningView view = log_.cleaning_view();
  view.is_loading = true;
  const bool knows_aborts = std::ranges::all_of(
      view.segments, [this](const SegmentPtr& segment) { return has_sound_aborts(*segment); });
  const bool had_no_aborts =
      options_.clean && inventory_ && !log_.is_damaged() &&
      std::ranges::all_of(inventory_->segments, [this](const Inventory::Listed& listed) {
        return listed.aborted_crc == inventory_->crc_of(std::vector<AbortedEntry>());
      });
  for (std::size_t i = 0; i < view.segments.size(); ++i) {
    const SegmentPtr segment = view.segments[i];
    StoredSegment stored{
        segment->base_offset(), segment->size(), {}, inventory_ ? &*inventory_ : nullptr, synced_};
    if (i + 1 < view.segments.size()) stored.next_base = view.segments[i + 1]->base_offset();
    if (std::max(stored.base_offset, options_.log_start_offset) >= synced_) break;
    const Inventory::Listed* listed = inventory_ ? inventory_->find(segment->base_offset()) : nullptr;
    const bool lacks_size = listed != nullptr && listed->bytes < 0 && stored.next_base == synced_;
    if (i < first_recovered && !stored.is_resized() && !lacks_size) continue;
    if (const auto known = log_.damage();
        i < empty_front_ && known && known->removed_bytes > 0 && view.end_of(i) <= known->to)
      continue;
    SalvagePlan plan{segment, stored.range(), synced_, stored.reached_offset(), {}, knows_aborts};
    if (inventory_) {
      const MutexLock state(log_.state_);
      plan.epochs = log_.epochs_;
    }
    auto file = segment->file();
    const auto findings = file ? stored.check(**file, plan.epochs) : std::unexpected(file.error());
    if (!findings) return log_.io_failure(findings.error());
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
      log_.note_damage(*found);
      log_.lost_no_abort_ = had_no_aborts;
      if (auto done = store_damage(); !done) return done;
    }
    if (i < first_recovered || is_removed) continue;
    file->reset();  // a shared folder may not rename it while it is open
    if (const auto done = salvage_segment(log_, log_.environment_, view, plan); !done)
      return std::unexpected(done.error());
    if (plan.range.end_offset > synced_) may_have_cut_ = true;
    view.segments = log_.copy_segments();
  }
  return {};
}

// A recovery without a snapshot does not know the transactions that began in the remote records.
StorageResult<void> LogLoader::check_rebuilt_aborts() {
  const auto is_unchanged = [this](const SegmentPtr& segment) {
    const auto aborted = segment->aborted();
    const Inventory::Listed* listed = inventory_ ? inventory_->find(segment->base_offset()) : nullptr;
    return aborted && listed != nullptr && listed->aborted_crc == inventory_->crc_of(*aborted);
  };
  if (!lacked_snapshot_ || !log_.has_remote_part() || log_.local_start_offset() == end_offset_ ||
      (options_.clean && std::ranges::all_of(log_.copy_segments(), is_unchanged)))
    return {};
  const Damage found{log_.local_start_offset(), end_offset_,
                     "the producer snapshot of the first segment is lost"};
  log_.note_damage(found);
  return store_damage();
}

// The files will look sound once they are salvaged, so the damage must be on disk first.
StorageResult<void> LogLoader::store_damage() {
  Inventory inventory = inventory_.value_or(Inventory());
  if (!inventory_) {
    inventory.start = options_.log_start_offset;
    inventory.epochs_crc = inventory.crc_of(LeaderEpochCache());
  }
  inventory.damage = log_.damage();
  const auto done = inventory.write(log_.environment_.files, directory_, true);
  return done ? StorageResult<void>() : log_.io_failure(done.error());
}

StorageResult<void> LogLoader::settle_inventory() {
  if (const std::int64_t ended = checkpointed_end(options_); end_offset_ < ended) {
    log_.note_damage(
        {end_offset_, ended, concat("the log ends at offset ", end_offset_, ", but ended at ", ended)});
    if (auto done = store_damage(); !done) return done;
    const Buffer filler =
        filler_batch(end_offset_, std::min(ended, end_offset_ + INT32_MAX), log_.latest_epoch());
    const records::BatchView batch(filler);
    if (auto done = log_.append_as_follower({&batch, 1}); !done) return std::unexpected(done.error());
  }
  const MutexLock swap(log_.swap_);
  if (inventory_)
    log_.inventory_.assume({inventory_->start, inventory_->end, inventory_->remote_start});
  else
    log_.inventory_.assume({.start = log_.local_start_offset()});
  const bool is_outdated = inventory_ && (recovered_ || inventory_->end > end_offset_);
  // Only with an inventory can the next recovery tell the gaps of this log from those of a crash.
  const bool has_unknown_gaps = has_unsynced_gap_ || (!syncs_gaps_ && log_.config()->cleanup_compact &&
                                                      log_.copy_segments().size() > 1);
  // An inventory that is still empty after a crash says that the log began at offset 0.
  const bool has_unknown_start =
      !inventory_ && !options_.is_always_synced && log_.local_start_offset() > 0 && !remote_start();
  const bool needs_first = has_unknown_gaps || has_unknown_start;
  if (!is_outdated && !needs_first && !log_.is_damaged()) return {};
  if (needs_first || log_.is_damaged())
    if (auto done = log_.flush(); !done)
      return log_.is_damaged() || done.error().code != StorageErrorCode::kNoSpace ? done
                                                                                  : StorageResult<void>();
  return log_.write_inventory(INT64_MAX, {}, needs_first || (inventory_ && inventory_->end > end_offset_));
}

}  // namespace barnabas::storage
