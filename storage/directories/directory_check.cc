#include "storage/directories/directory_check.h"

#include <algorithm>
#include <cerrno>
#include <map>

#include "common/strings/text.h"
#include "storage/damage/segment_check.h"
#include "storage/directories/log_directory.h"
#include "storage/log/producer_state.h"
#include "storage/log/segment.h"
#include "storage/recovery/kept_batches.h"
#include "storage/recovery/start_plan.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::storage {
namespace {

using FindingKind = FileFinding::Kind;

constexpr std::string_view kOutcomeOfLoss =
    "The node finds this at its start or in its background check, and copies the records from another "
    "replica. Without one, it keeps the intact batches and moves the damaged bytes to a file *.damaged.";
constexpr std::string_view kOutcomeOfMove =
    "The node finds this before it serves the segment, and copies the records from another "
    "replica. Without one, the batch keeps its records at the changed offset.";
constexpr std::string_view kOutcomeOfIoError =
    "The node cannot use this file. Check the disk and the rights.";

// The entries of an offset or time index, compared one by one with the batches of its segment.
template <class Entry>
class IndexWalk {
 public:
  explicit IndexWalk(Buffer bytes) : bytes_(std::move(bytes)) {}

  // Takes the entries for which `is_due` holds. `fits` gets each of them, and the one before it, if any.
  template <class IsDue, class Fits>
  void take(IsDue is_due, Fits fits) {
    for (; at_ + Entry::kBytes <= bytes_.size(); at_ += Entry::kBytes) {
      const Entry entry = Entry::decode(bytes_.data() + at_);
      if (!is_due(entry)) return;
      all_fit_ = all_fit_ && fits(entry, last_);
      last_ = entry;
    }
  }
  bool is_sound() const { return all_fit_ && at_ == bytes_.size(); }
  const std::optional<Entry>& last() const { return last_; }

 private:
  const Buffer bytes_;
  std::size_t at_ = 0;
  std::optional<Entry> last_;
  bool all_fit_ = true;
};

// One run of examine_log().
class LogExamination {
 public:
  LogExamination(const std::string& path, const StartPlan& plan) : path_(path), plan_(plan) {}

  ExaminedLog run() {
    result_.findings = plan_.findings;
    result_.has_inventory = plan_.inventory.has_value();
    if (std::optional<Damage> mark = plan_.known_damage) {
      mark->cause = "an earlier run has found that " + mark->cause;
      add_records(*mark);
    }
    if (plan_.removed_oldest) add_records(*plan_.removed_oldest);
    check_segments();
    check_producer_snapshots();
    return std::move(result_);
  }

 private:
  void add(FindingKind kind, std::string_view name, std::string problem, std::string_view outcome) {
    result_.findings.push_back({kind, join_path(path_, name), std::move(problem), outcome});
  }

  void add_records(const Damage& damage) {
    const bool has_loss = damage.from < damage.to && damage.to > known_.log_start_offset;
    result_.findings.push_back(
        {has_loss ? FindingKind::kLostRecords : FindingKind::kRebuilt, path_, damage.cause,
         damage.copying ? "The log was cut before the damage. A start goes on copying from the leader."
         : has_loss     ? kOutcomeOfLoss
                        : "No record is affected. The node repairs the segment when it finds this.",
         damage.from, has_loss ? damage.to : damage.from});
  }

  // Reports a failure. Returns whether there is a value.
  template <class T>
  bool is_readable(std::string_view name, const IoResult<T>& result) {
    if (!result) add(FindingKind::kUnusable, name, result.error().to_string(), kOutcomeOfIoError);
    return result.has_value();
  }

  // A missing file is empty. Nullopt after a failure, which is reported.
  std::optional<Buffer> content_of(std::string_view name) {
    auto content = plan_.folder.read(name);
    return is_readable(name, content) ? std::optional(std::move(*content)) : std::nullopt;
  }

  void check_segments() {
    const auto& sizes = plan_.segment_sizes;
    const std::int64_t start = known_.log_start_offset;
    result_.start_offset = sizes.empty() ? start : std::max(start, sizes.begin()->first);
    result_.end_offset = result_.start_offset;
    for (auto at = sizes.begin(); at != sizes.end() && !is_torn_; ++at) {
      const auto next = std::next(at) == sizes.end() ? std::nullopt : std::optional(std::next(at)->first);
      if (next && *next <= (plan_.removed_oldest ? plan_.removed_oldest->to : start))
        result_.end_offset = std::max(result_.end_offset, *next);
      else
        check_one_segment(plan_.stored(at->first, at->second, next));
    }
    if (const auto lost = find_lost_end(known_, result_.end_offset)) add_records(*lost);
  }

  void check_one_segment(const StoredSegment& stored) {
    const std::int64_t base = stored.base_offset;
    const std::optional<std::int64_t> next = stored.next_base;
    const std::string name = file_name(base, ".log");
    if (base > result_.end_offset && !plan_.accepts_gap_before(base, plan_.known_damage))
      return add_torn_end(name, result_.end_offset);
    result_.end_offset = std::max({result_.end_offset, base, stored.reached_offset()});
    const auto file = plan_.folder.open(name);
    if (!is_readable(name, file)) return;
    const auto found =
        stored.check(**file, plan_.inventory && plan_.epochs ? *plan_.epochs : LeaderEpochCache());
    if (!is_readable(name, found)) return;
    const std::int64_t end = found->next_offset;
    std::optional<Damage> damage = found->damage;
    // Without an inventory, only the checkpoint tells how far a damaged end reached.
    if (damage && !next && known_.clean && damage->from >= end)
      damage->to = std::max(damage->to, known_.recovery_point);
    result_.end_offset = std::max({result_.end_offset, end, damage ? damage->to : 0});
    if (damage) add_records(*damage);
    if (const auto sum = stored.offsets_sum(); sum && found->offsets_sum.value_or(*sum) != *sum)
      result_.findings.back().outcome = kOutcomeOfMove;

    if (!found->is_complete)
      check_unsynced(name, damage ? KeptBatches(**file, stored, found->bytes, end)
                                  : KeptBatches(**file, stored, 0, base));
    // A start rebuilds the indexes of segments above the recovery point, so they need no check.
    if (next.value_or(INT64_MAX) > settled_) return;
    check_aborts(base);
    if (!damage && stored.bytes > 0) check_indexes(**file, {0, stored.bytes, base, end});
  }

  void check_unsynced(const std::string& name, KeptBatches batches) {
    auto batch = batches.next();
    while (batch && *batch != nullptr) batch = batches.next();
    if (!batch && batch.error().code == ENOTSUP)
      return add(FindingKind::kUnusable, name, "it has messages of magic 0 or 1",
                 "The partition stays offline.");
    if (!is_readable(name, batch)) return;
    if (!batches.fault().empty()) return add_torn_end(name, batches.next_offset());
    result_.end_offset = std::max(result_.end_offset, batches.next_offset());
  }

  void add_torn_end(const std::string& name, std::int64_t offset) {
    is_torn_ = true;
    result_.end_offset = std::max(result_.end_offset, offset);
    add(FindingKind::kTornEnd, name, concat("the data from offset ", offset, " on is incomplete"),
        "It was not known to be synced when the node stopped. A start ends the log there.");
  }

  void check_aborts(std::int64_t base) {
    const std::string name = file_name(base, ".txnindex");
    const auto bytes = content_of(name);
    if (!bytes) return;
    const auto aborted = parse_aborted(*bytes);
    if (!aborted)
      add(FindingKind::kRebuilt, name, "an entry is invalid", kOutcomeOfRebuild);
    else if (!lists_aborts(plan_.inventory, base, *aborted).value_or(true))
      add(FindingKind::kRebuilt, name, "the aborted transactions differ from the inventory",
          kOutcomeOfRebuild);
  }

  void check_indexes(File& file, const FileRange& range) {
    const std::int64_t base = range.offset;
    const std::string offsets_name = file_name(base, ".index"), times_name = file_name(base, ".timeindex");
    auto offset_bytes = content_of(offsets_name), time_bytes = content_of(times_name);
    if (!offset_bytes || !time_bytes) return;
    IndexWalk<OffsetEntry> offsets(std::move(*offset_bytes));
    IndexWalk<TimeEntry> times(std::move(*time_bytes));
    std::int64_t largest = -1;
    BatchScanner scanner(file, 0, range.end_position, BatchScanner::Depth::kHeaders, 1 << 16);
    for (;;) {
      const auto outcome = scanner.next();
      if (!is_readable(file_name(base, ".log"), outcome)) return;
      if (*outcome == ScanOutcome::kEnd) break;
      if (*outcome != ScanOutcome::kBatch) return;  // messages of magic 0 or 1
      const records::BatchView& batch = scanner.batch();
      largest = std::max(largest, batch.max_timestamp());
      // Apache Kafka's entry may have the last offset of several batches that it has appended together.
      offsets.take([&](const OffsetEntry& entry) { return entry.position <= scanner.position(); },
                   [&](const OffsetEntry& entry, const std::optional<OffsetEntry>& before) {
                     return entry.position == scanner.position() &&
                            entry.relative_offset >= batch.base_offset() - base &&
                            entry.relative_offset < range.end_offset - base &&
                            (!before || before->relative_offset < entry.relative_offset);
                   });
      times.take([&](const TimeEntry& entry) { return entry.relative_offset < batch.next_offset() - base; },
                 [&](const TimeEntry& entry, const std::optional<TimeEntry>& before) {
                   return entry.timestamp == batch.max_timestamp() &&
                          (!before || before->timestamp < entry.timestamp);
                 });
    }
    judge_index(offsets_name, offsets.is_sound());
    judge_index(times_name, times.is_sound() && times.last().value_or(TimeEntry()).timestamp == largest);
  }

  void judge_index(const std::string& name, bool is_sound) {
    if (!plan_.folder.has(name))
      add(FindingKind::kRebuilt, name, "the file is missing", kOutcomeOfRebuild);
    else if (!is_sound)
      add(FindingKind::kRebuilt, name, "the entries do not match the segment",
          "The node rebuilds the file when it finds this. If you delete the file, a start rebuilds it.");
  }

  void check_producer_snapshots() {
    for (const std::string& name : plan_.folder.names()) {
      const auto offset = offset_of_file(name, ".snapshot");
      if (!offset || *offset >= settled_) continue;
      const auto bytes = content_of(name);
      if (!bytes) continue;
      if (const auto loaded = ProducerState().load_snapshot(*bytes, 0, INT64_MAX); !loaded)
        add(FindingKind::kRebuilt, name, loaded.error().message,
            "If the node needs this snapshot, it deletes it and reads the producers from the log.");
    }
  }

  const std::string& path_;
  const StartPlan& plan_;
  const LogOpenOptions& known_ = plan_.options;
  // The indexes and snapshots below this offset were on disk. A compaction replaces such files one by one.
  const std::int64_t settled_ = plan_.has_found_swaps ? -1 : known_.clean ? INT64_MAX : known_.recovery_point;
  bool is_torn_ = false;
  ExaminedLog result_;
};

OffsetMap examine_checkpoint(FileSystem& files, const std::string& directory, std::string_view name,
                             ExaminedDirectory& result) {
  auto offsets = LogDirectory(files, directory).read_offsets(name);
  if (offsets) return std::move(*offsets);
  const std::string path = join_path(directory, name);
  if (offsets.error().code != StorageErrorCode::kInvalidFile) {
    result.findings.push_back({FindingKind::kUnusable, path, offsets.error().message, kOutcomeOfIoError});
    return {};
  }
  result.is_clean &= name == LogDirectory::kCleanerOffsets;
  result.findings.push_back({FindingKind::kRebuilt, path, "the text is invalid",
                             name == LogDirectory::kCleanerOffsets
                                 ? "The node compacts the logs of this directory from their beginning."
                                 : "A start recovers the logs of this directory, as after a crash."});
  return {};
}

}  // namespace

ExaminedLog examine_log(FileSystem& files, const std::string& path, const LogOpenOptions& options) {
  // The topic's settings are in the metadata. They matter only to a log without an inventory.
  LogConfig config;
  config.cleanup_compact = options.cleaned_offset > 0;
  const auto plan = plan_start(files, path, options, config);
  if (!plan) return {{{FindingKind::kUnusable, path, plan.error().to_string(), kOutcomeOfIoError}}};
  return LogExamination(path, *plan).run();
}

IoResult<ExaminedDirectory> examine_directory(FileSystem& files, const std::string& path) {
  auto entries = files.list(path);
  if (!entries) return std::unexpected(entries.error());
  std::ranges::sort(*entries, {}, &DirectoryEntry::name);
  ExaminedDirectory result;
  result.is_clean = exists(files, join_path(path, ".kafka_cleanshutdown"));
  Checkpoints known{examine_checkpoint(files, path, LogDirectory::kRecoveryPoints, result),
                    examine_checkpoint(files, path, LogDirectory::kLogStartOffsets, result),
                    examine_checkpoint(files, path, LogDirectory::kHighWatermarks, result),
                    examine_checkpoint(files, path, LogDirectory::kCleanerOffsets, result)};
  std::map<TopicPartition, std::int64_t> absent(known.recovery_points.begin(), known.recovery_points.end());
  std::map<std::pair<TopicPartition, bool>, std::string> folders;  // The copy of a move has `true`.
  for (const DirectoryEntry& entry : *entries) {
    const auto partition = entry.is_directory ? partition_of_directory(entry.name) : std::nullopt;
    if (!partition || entry.name == kMetadataLog) continue;
    if (!absent.contains(*partition) && is_foreign_folder(files, join_path(path, entry.name))) continue;
    ++result.logs;
    if (const auto [first, is_new] =
            folders.try_emplace({*partition, entry.name.ends_with("-future")}, entry.name);
        !is_new)
      result.findings.push_back(
          {FindingKind::kUnusable, join_path(path, entry.name),
           concat("the folder ", first->second, " has the same partition"),
           "The node does not start with two copies. Move one out of the log directory."});
    absent.erase(*partition);
    const LogOpenOptions options = known.options_of(*partition, result.is_clean);
    std::ranges::move(examine_log(files, join_path(path, entry.name), options).findings,
                      std::back_inserter(result.findings));
  }
  // After a crash, the checkpoint may still name partitions that were deleted.
  for (const auto& [partition, end] : absent)
    if (result.is_clean && end > known.log_starts[partition])
      result.findings.push_back({FindingKind::kLostRecords, join_path(path, partition.to_string()),
                                 "the directory is missing",
                                 "A start copies the records from another replica or the backup. Without "
                                 "these, new records follow the lost offsets.",
                                 known.log_starts[partition], end});
  const auto identity = LogDirectory(files, path).read_identity();
  const std::string identity_path = join_path(path, "meta.properties");
  if (!identity)
    result.findings.push_back({FindingKind::kUnusable, identity_path, identity.error().message,
                               "The node does not use this directory until you restore the file."});
  else if (!*identity && (result.logs > 0 || exists(files, join_path(path, kMetadataLog))))
    result.findings.push_back({FindingKind::kUnusable, identity_path, "the file is missing",
                               "A start gives the directory a new id, and needs the cluster's id from "
                               "elsewhere. Restore the file."});
  return result;
}

}  // namespace barnabas::storage
