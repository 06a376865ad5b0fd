#include "storage/recovery/start_plan.h"

#include <algorithm>

#include "common/strings/text.h"
#include "storage/damage/log_repair.h"
#include "storage/log/folder_listing.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

constexpr std::string_view kLogSuffix = ".log";
constexpr std::string_view kSwapSuffix = ".swap";

bool is_index_name(std::string_view name) {
  return name.ends_with(".index") || name.ends_with(".timeindex") || name.ends_with(".txnindex");
}

std::string without_swap(const std::string& name) {
  return name.substr(0, name.size() - kSwapSuffix.size());
}

// One run of plan_start().
class StartPlanner {
 public:
  StartPlanner(StartPlan& plan, const LogConfig& config)
      : plan_(plan), folder_(plan.folder), config_(config) {}

  IoResult<void> run() {
    if (auto done = folder_.list(); !done) return done;
    remove_if(awaits_deletion);
    for (const auto step :
         {&StartPlanner::read_inventory, &StartPlanner::finish_compaction, &StartPlanner::read_topic_id,
          &StartPlanner::read_epochs, &StartPlanner::stand_in_for_missing, &StartPlanner::choose_segments,
          &StartPlanner::set_aside_returned})
      if (auto done = (this->*step)(); !done) return done;
    remove_uploaded();
    remove_if([this](const std::string& name) {
      const auto offset = is_index_name(name) ? offset_of_name(name) : std::nullopt;
      return offset && !plan_.segment_sizes.contains(*offset);
    });
    return {};
  }

 private:
  using Kind = FileFinding::Kind;

  void report(Kind kind, std::string_view name, std::string problem, std::string_view outcome) {
    plan_.findings.push_back({kind, folder_.path_of(name), std::move(problem), outcome});
  }
  // A crash may tear the small files of a log until its first sync.
  void report_rebuilt(std::string_view name, std::string problem,
                      std::string_view outcome = kOutcomeOfRebuild) {
    report(plan_.synced_offset > 0 ? Kind::kRebuilt : Kind::kTornEnd, name, std::move(problem), outcome);
  }

  template <class IsUnwanted>
  void remove_if(IsUnwanted is_unwanted) {
    for (auto at = folder_.names().begin(); at != folder_.names().end();)
      if (const std::string& name = *at++; is_unwanted(name)) folder_.remove(name);
  }
  void remove_durably(const std::vector<std::string>& names) {
    for (const std::string& name : names) folder_.remove(name);
    if (!names.empty()) folder_.sync();
  }
  void set_aside(const std::string& name, std::int64_t bytes) {
    bytes == 0 ? folder_.remove(name) : folder_.rename(name, name + ".damaged");
  }

  IoResult<void> read_inventory() {
    LogOpenOptions& options = plan_.options;
    auto& inventory = plan_.inventory;
    if (folder_.has(kInventoryName)) {
      const auto content = folder_.read(kInventoryName);
      if (!content) return std::unexpected(content.error());
      inventory = Inventory::parse(as_text(*content));
      // It is overwritten in place, so a crash can tear it.
      if (!inventory && (options.clean || !content->empty()))
        report(options.clean ? Kind::kRebuilt : Kind::kTornEnd, kInventoryName, "the checksum is wrong",
               "The node writes a new inventory. Files that are missing go unnoticed.");
      // An empty inventory says that the log has begun at offset 0.
      knows_start_ = inventory ? !inventory->has_only_damage() : content->empty();
      // The inventory of a compacted log can be torn only if there is a checkpoint of recovery points.
      plan_.lists_its_gaps = inventory ? !inventory->has_only_damage()
                                       : options.recovery_point_known || !config_.cleanup_compact ||
                                             Inventory::is_blank(*content);
    }
    if (inventory) plan_.known_damage = inventory->damage;
    // The earlier start has ended before it knew which records were synced.
    if (inventory && inventory->has_only_damage()) inventory.reset();
    // The inventory has a checksum, and changes before the log does. The settings may be those of old
    // metadata.
    if (inventory) {
      options.log_start_offset = inventory->start;
      plan_.remote_start = inventory->remote_start;
    }
    if (!options.clean) plan_.distrust_clean_stop();
    plan_.unlisted_losses = find_unlisted_losses(folder_, inventory, plan_.synced_offset,
                                                 config_.cleanup_compact || options.cleaned_offset > 0);
    return {};
  }

  // A compaction renames its output from .cleaned to .swap and then to the plain name. .cleaned files are
  // incomplete and deleted. .swap files are complete and replace their sources, unless they are damaged.
  IoResult<void> finish_compaction() {
    std::int64_t first_cleaned = INT64_MAX, last_base = -1;
    std::vector<std::string> cleaned, incomplete, swaps, indexes;
    for (const std::string& name : folder_.names()) {
      const auto offset = offset_of_name(name);
      if (offset && name.ends_with(kLogSuffix)) last_base = std::max(last_base, *offset);
      if (!offset || !name.ends_with(".cleaned")) continue;
      first_cleaned = std::min(first_cleaned, *offset);
      cleaned.push_back(name);
    }
    for (const std::string& name : folder_.names()) {
      const auto offset = name.ends_with(kSwapSuffix) ? offset_of_name(name) : std::nullopt;
      if (!offset) continue;
      plan_.has_found_swaps = true;
      // An index may belong to a file that is lost. A segment without its .index is checked and recovered.
      const bool is_alone =
          is_index_name(without_swap(name)) && !folder_.has(file_name(*offset, ".log.swap"));
      if (is_alone && *offset < first_cleaned) indexes.push_back(file_name(*offset, ".index"));
      (is_alone || *offset >= first_cleaned ? incomplete : swaps).push_back(name);
    }
    // The .cleaned files go last, since they show that the .swap files behind them are an incomplete set.
    for (const auto* unwanted : {&indexes, &incomplete, &cleaned}) remove_durably(*unwanted);
    return swaps.empty() ? IoResult<void>() : choose_swaps_or_sources(swaps, last_base);
  }

  // `swaps` is a complete set of .swap files; `last_base` is the base offset of the last segment.
  IoResult<void> choose_swaps_or_sources(const std::vector<std::string>& swaps, std::int64_t last_base) {
    std::int64_t from = INT64_MAX, to = -1;
    std::set<std::int64_t> bases;
    std::vector<std::string> damaged;
    bool is_doubtful = false;
    for (const std::string& name : swaps) {
      const auto base = offset_of_file(name, ".log.swap");
      if (!base) continue;
      const auto file = folder_.open(name);
      // No checksum covers the offsets. They end before the last segment, which the cleaner leaves alone.
      const auto found =
          file ? examine_swap(**file, *base, last_base > *base ? last_base : INT64_MAX, plan_.inventory)
               : std::unexpected(file.error());
      if (!found) return std::unexpected(found.error());
      if (found->is_damaged) damaged.push_back(name);
      is_doubtful |= found->is_damaged || !found->is_confirmed;
      bases.insert(*base);
      from = std::min(from, *base);
      to = std::max(to, found->next_offset);
    }
    is_doubtful |= to > last_base;  // a salvage of the last segment, which is repeated
    // The first source goes first, so all are still there. The cleaner repeats its work.
    if (is_doubtful && folder_.has(file_name(from, kLogSuffix))) {
      for (const std::string& name : damaged)
        report_rebuilt(name, "the file is damaged", "A start deletes the file, and keeps its sources.");
      return keep_sources(bases);
    }
    for (const std::string& name : std::set(folder_.names())) {
      const auto offset = offset_of_name(name);
      if (!offset || *offset < from || (*offset >= to && *offset > from)) continue;
      if (name.ends_with(kLogSuffix) || name.ends_with(kSnapshotSuffix) || is_index_name(name))
        remove_durably({name});
    }
    for (const std::string& name : swaps)
      is_doubtful&& name.ends_with(".index.swap") ? remove_durably({name})
                                                  : folder_.rename(name, without_swap(name));
    folder_.sync();
    return {};
  }

  // `bases` are the base offsets of the .swap files.
  IoResult<void> keep_sources(const std::set<std::int64_t>& bases) {
    const auto is_result = [&](const auto& one) { return one.bytes >= 0 && bases.contains(one.base_offset); };
    const bool is_damaged = plan_.known_damage && !plan_.known_damage->copying;
    if (plan_.inventory && !is_damaged && std::erase_if(plan_.inventory->segments, is_result) > 0) {
      plan_.inventory->is_whole = false;
      // A power loss may have taken the transaction index of the first source.
      remove_durably({file_name(*bases.begin(), ".index")});
      folder_.write(kInventoryName, plan_.inventory->to_text());
    }
    folder_.rename(file_name(*bases.begin(), ".log.swap"), file_name(*bases.begin(), ".log.cleaned"));
    folder_.sync();
    return finish_compaction();
  }

  // If two files name different topics, the cluster's metadata tells which of them is right.
  IoResult<void> read_topic_id() {
    const auto content = folder_.read(kPartitionMetadataName);
    if (!content) return std::unexpected(content.error());
    const auto stated = parse_partition_metadata(as_text(*content));
    const Uuid listed = plan_.inventory ? plan_.inventory->topic_id : Uuid();
    const bool is_there = folder_.has(kPartitionMetadataName);
    plan_.topic_id = stated.value_or(Uuid());
    if (listed.is_zero() ? stated || !is_there : plan_.topic_id == listed) return {};
    if (stated)
      report_rebuilt(kPartitionMetadataName, "the topic id differs from the inventory",
                     "A start keeps the id in this file, unless the cluster's metadata has the other one.");
    else
      report_rebuilt(kPartitionMetadataName, is_there ? stated.error().message : "the file is missing");
    if (listed.is_zero() || (stated && listed != plan_.options.topic_id)) return {};
    plan_.topic_id = listed;
    folder_.write(kPartitionMetadataName, partition_metadata_text(listed));
    return {};
  }

  IoResult<void> read_epochs() {
    const auto content = folder_.read(kEpochsName);
    if (!content) return std::unexpected(content.error());
    auto epochs = folder_.has(kEpochsName) ? LeaderEpochCache::parse(as_text(*content)) : LeaderEpochCache();
    if (auto& inventory = plan_.inventory;
        epochs && inventory && inventory->crc_of(*epochs) != inventory->epochs_crc) {
      inventory->is_whole = false;  // It may be a copy from before a truncation.
      epochs = fail(StorageErrorCode::kInvalidFile, "the leader epochs differ from the inventory");
    }
    if (epochs)
      plan_.epochs = std::move(*epochs);
    else
      report_rebuilt(kEpochsName, epochs.error().message);
    return {};
  }

  void stand_in_for(std::int64_t base_offset) {
    const std::string name = file_name(base_offset, kLogSuffix);
    if (folder_.has(name)) return;
    if (plan_.missing_segment.empty()) plan_.missing_segment = name;
    folder_.create(name);
  }

  // An empty file stands in for each lost segment, so that its offsets and indexes keep their place.
  IoResult<void> stand_in_for_missing() {
    if (plan_.inventory)
      for (const Inventory::Listed& listed : plan_.inventory->segments) stand_in_for(listed.base_offset);
    for (const std::int64_t base : plan_.unlisted_losses) stand_in_for(base);
    // The log start rises only after the inventory has, so segments that it did not list yet are missed, too.
    const auto is_segment = [](const std::string& name) {
      return offset_of_file(name, kLogSuffix).has_value();
    };
    const auto first = std::ranges::find_if(folder_.names(), is_segment);
    const std::int64_t start = plan_.options.log_start_offset;
    if (!knows_start_ || plan_.remote_start || plan_.options.is_always_synced ||
        first == folder_.names().end() || offset_of_name(*first) <= start)
      return {};
    Damage& removed =
        plan_.removed_oldest.emplace(start, offset_of_name(*first).value_or(start),
                                     concat(file_name(start, kLogSuffix), " is missing or empty"));
    removed.removed_bytes = std::max<std::int64_t>(folder_.size_of(*first).value_or(0), 1);  // an estimate
    std::optional<Damage> all = plan_.known_damage;
    add_damage(all, removed);
    folder_.write(kInventoryName, plan_.inventory_with(all).to_text());
    stand_in_for(start);
    return {};
  }

  IoResult<void> choose_segments() {
    for (auto at = folder_.names().begin(); at != folder_.names().end();) {
      const std::string name = *at++;
      const auto base = offset_of_file(name, kLogSuffix);
      if (!base) continue;
      const auto bytes = folder_.size_of(name);
      const auto is_stray = bytes ? is_stray_segment(folder_, plan_.inventory, plan_.options, *base, *bytes)
                                  : std::unexpected(bytes.error());
      if (!is_stray) return std::unexpected(is_stray.error());
      if (!*is_stray) {
        plan_.segment_sizes[*base] = *bytes;
        continue;
      }
      report(Kind::kRebuilt, name, "the segment is not part of the log",
             *bytes == 0 ? "A start deletes the file." : "A start gives the file the ending .damaged.");
      set_aside(name, *bytes);
    }
    return {};
  }

  // Whether the first segment ends at or before this offset.
  bool is_first_below(std::int64_t offset) const {
    return plan_.segment_sizes.size() > 1 && std::next(plan_.segment_sizes.begin())->first <= offset;
  }

  // Segments that an operator has put back are below the log start offset, so retention would delete them.
  IoResult<void> set_aside_returned() {
    const auto text = folder_.read(kRemovedName);
    if (!text) return std::unexpected(text.error());
    const std::int64_t end = parse_number<std::int64_t>(trim(as_text(*text))).value_or(0);
    for (auto& sizes = plan_.segment_sizes;
         is_first_below(plan_.options.log_start_offset) && sizes.begin()->first < end;
         sizes.erase(sizes.begin())) {
      const auto [base, bytes] = *sizes.begin();
      set_aside(file_name(base, kLogSuffix), bytes);
      if (bytes > 0)
        report(
            Kind::kRebuilt, file_name(base, kLogSuffix),
            "the segment was put back after the log had begun later",
            "A start gives the file the ending .damaged. To serve it again, stop all replicas, give each the "
            "file under its old name, and delete barnabas.inventory.deleted and barnabas.removed there.");
    }
    return {};
  }

  // Completes the deletion of segments that the object store has. A recovery that began in them would discard
  // the snapshot at the local start.
  void remove_uploaded() {
    std::vector<std::string> uploaded;
    for (auto& sizes = plan_.segment_sizes;
         plan_.inventory && plan_.remote_start && is_first_below(plan_.inventory->start);
         sizes.erase(sizes.begin()))
      uploaded.push_back(file_name(sizes.begin()->first, kLogSuffix));
    remove_durably(uploaded);
  }

  StartPlan& plan_;
  PlannedFolder& folder_;
  const LogConfig& config_;
  bool knows_start_ = false;  // from the inventory
};

}  // namespace

void StartPlan::distrust_clean_stop() {
  options.clean = false;
  if (inventory) options.recovery_point = std::min(options.recovery_point, inventory->end);
  synced_offset = inventory                  ? inventory->end
                  : options.is_always_synced ? INT64_MAX - 1
                                             : options.recovery_point;
}

StoredSegment StartPlan::stored(std::int64_t base_offset, std::int64_t bytes,
                                std::optional<std::int64_t> next_base) const {
  return {base_offset,   bytes,
          next_base,     inventory ? &*inventory : nullptr,
          synced_offset, unlisted_losses.contains(base_offset)};
}

bool StartPlan::accepts_gap_before(std::int64_t base_offset, const std::optional<Damage>& damage) const {
  // A compaction syncs the log first, and the topic's policy may have changed since.
  if (base_offset <= std::max(synced_offset, options.cleaned_offset)) return true;
  if (damage && damage->removed_bytes > 0 && base_offset <= damage->to) return true;
  // Apache Kafka does not list its gaps.
  return may_have_gaps && !lists_its_gaps;
}

Inventory StartPlan::inventory_with(const std::optional<Damage>& damage) const {
  Inventory marked = inventory.value_or(Inventory());
  if (!inventory) {
    marked.start = options.log_start_offset;
    marked.epochs_crc = marked.crc_of(LeaderEpochCache());
  }
  marked.damage = damage;
  return marked;
}

IoResult<StartPlan> plan_start(FileSystem& files, const std::string& directory, const LogOpenOptions& options,
                               const LogConfig& config) {
  StartPlan plan{{files, directory}, options};
  plan.may_have_gaps = config.cleanup_compact || !options.recovery_point_known;
  if (config.is_tiered) plan.remote_start = options.log_start_offset;
  if (options.is_new) {
    plan.epochs.emplace();
  } else if (auto done = StartPlanner(plan, config).run(); !done) {
    return std::unexpected(done.error());
  }
  return plan;
}

}  // namespace barnabas::storage
