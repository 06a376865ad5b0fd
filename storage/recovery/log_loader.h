// Opens a log: reads its directory, repairs what a crash damaged, and builds the state in memory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "storage/log/inventory.h"
#include "storage/log/log.h"
#include "storage/log/producer_loader.h"

namespace barnabas::storage {

// Opens the log in `identity.directory`, which must exist; an empty directory gives a new log. Recovers the
// log unless `options.clean`.
StorageResult<std::shared_ptr<Log>> open_log(LogEnvironment& environment, LogIdentity identity,
                                             std::shared_ptr<const LogConfig> config,
                                             const LogOpenOptions& options);

// Runs before any other thread has the log. The steps are those of Kafka's LogLoader: leftovers of deletions
// and compactions, segments, recovery from the recovery point on, log start, epochs, producers. Before the
// recovery, it looks for damage to synced records.
class LogLoader {
 public:
  LogLoader(Log& log, const LogOpenOptions& options)
      : log_(log), options_(options), directory_(log.directory()) {}

  StorageResult<void> load();

 private:
  class Recovery;  // log_recovery.h

  StorageResult<void> sync();
  StorageResult<void> remove_all(const std::vector<std::string>& unwanted);
  StorageResult<void> finish_compaction();
  // `swaps` is a complete set of .swap files; `last_base` is the base offset of the last segment.
  StorageResult<void> settle_swaps(const std::vector<std::string>& swaps, std::int64_t last_base);
  StorageResult<void> read_topic_id();
  StorageResult<void> read_epochs();
  StorageResult<void> set_aside_returned(std::map<std::int64_t, std::int64_t>& sizes);
  StorageResult<void> open_segments();
  // The first segment that must be recovered; the number of segments if none.
  std::size_t first_to_recover() const REQUIRES(log_writer);
  StorageResult<void> recover(std::size_t first) REQUIRES(log_writer);
  // False if a gap between this segment and the previous one means that a crash has lost records.
  bool accepts_gap_before(std::int64_t base_offset);
  // With `keeps_records`, their .log files get the ending ".damaged".
  StorageResult<void> drop_segments(std::size_t first, bool keeps_records) REQUIRES(log_writer);
  // Returns the first segment that must be recovered. If there is none, it also sets the end offset.
  StorageResult<std::size_t> find_end() REQUIRES(log_writer);
  std::optional<std::int64_t> remote_start() const;
  StorageResult<void> settle_offsets() REQUIRES(log_writer);

  // These compare the files with the inventory, and keep the recovery from cutting off synced records.
  StorageResult<void> read_inventory();
  StorageResult<void> restore_missing_segments();
  StorageResult<void> restore_segment(std::int64_t base_offset);
  StorageResult<void> restore_topic_id(Uuid& found);
  bool has_sound_aborts(const Segment& segment) const;
  StorageResult<void> check_rebuilt_aborts();
  // Checks the segments that differ from the inventory. Salvages those from `first_recovered` on.
  StorageResult<void> find_damage(std::size_t first_recovered);
  StorageResult<void> store_damage();
  StorageResult<void> settle_inventory();

  Log& log_;
  LogOpenOptions options_;  // corrected by the inventory
  const std::string directory_;
  FolderListing listing_{log_.folder()};
  const std::int64_t checkpointed_end_ = std::max(options_.recovery_point, options_.cleaned_offset);
  const bool has_clean_mark_ = options_.clean;
  std::int64_t end_offset_ = 0;
  std::optional<Inventory> inventory_;
  std::set<std::int64_t> unlisted_losses_;
  std::int64_t synced_ = INT64_MAX;  // records below it cannot have been lost in a crash
  bool may_have_truncated_ = false;  // a salvaged segment had unsynced records
  bool syncs_gaps_ = false;          // the log was written by a program that lists its gaps in the inventory
  bool has_unsynced_gap_ = false;    // that was accepted
  std::size_t empty_front_ = 0;      // the number of closed segments without bytes at the start of the log
  bool knows_start_ = false;         // from the inventory, which is empty until the start has changed
  bool epochs_lost_ = false;
  bool recovered_ = false;
  bool lacked_snapshot_ = false;  // at the start of the recovery
  ProducerLoader producers_{log_, listing_, options_, inventory_};
};

}  // namespace barnabas::storage
