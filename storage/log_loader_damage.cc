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
  }
  if (inventory_) log_.set_damage(inventory_->damage);
  // The earlier start has ended before it knew which records were synced.
  if (inventory_ && inventory_->has_only_damage()) inventory_.reset();
  synced_ = apply_inventory(options_, inventory_);
  return {};
}

// An empty file stands in for each lost one, so that its offsets and indexes keep their place.
StorageResult<void> LogLoader::restore_missing_segments() {
  if (!inventory_) return {};
  for (const Inventory::Listed& listed : inventory_->segments) {
    const std::string name = name_of(listed.base_offset, ".log");
    if (!names_.insert(name).second) continue;
    if (options_.refuses_damage) return fail(StorageErrorCode::kDamaged, name + " is missing");
    if (auto made = log_.environment_.files.open(path_of(name), OpenMode::kCreate); !made)
      return log_.io_failure(made.error());
    log_.names_unsynced_.store(true);
  }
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
    if (i < first_recovered && !stored.is_resized()) continue;
    SalvagePlan plan{segment, stored.range(), synced_, stored.reached_offset(), {}, knows_aborts};
    if (inventory_) {
      const MutexLock state(log_.state_);
      plan.epochs = log_.epochs_;
    }
    const auto file = segment->file();
    const auto findings = file ? stored.check(**file, plan.epochs) : std::unexpected(file.error());
    if (!findings) return log_.io_failure(findings.error());
    const std::optional<Damage>& found = findings->damage;
    if (!found) continue;
    // Zeros after the known end, or damage to deleted records, lose nothing.
    const bool is_after_end = inventory_ && found->from >= inventory_->end && found->to == found->from;
    if (!is_after_end && found->to >= options_.log_start_offset) {
      if (options_.refuses_damage) return fail(StorageErrorCode::kDamaged, found->cause);
      log_.note_damage(*found);
      log_.lost_no_abort_ = had_no_aborts;
      if (auto done = store_damage(); !done) return done;
    }
    if (i < first_recovered) continue;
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
  if (inventory_) {
    log_.listed_start_ = inventory_->start;
    log_.listed_remote_start_ = inventory_->remote_start;
    log_.listed_end_ = inventory_->end;
  } else {
    log_.listed_start_ = log_.local_start_offset();
  }
  const bool is_outdated = inventory_ && (recovered_ || inventory_->end > end_offset_);
  if (!is_outdated && !log_.is_damaged()) return {};
  if (log_.is_damaged())
    if (auto done = log_.flush(); !done) return done;
  return log_.write_inventory(INT64_MAX, {}, inventory_ && inventory_->end > end_offset_);
}

}  // namespace barnabas::storage
