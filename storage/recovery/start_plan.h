// Decides what a start does with the files of a log. LogLoader carries the plan out, and `storage check`
// prints it. README.md has the faults that a log survives.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "storage/log/inventory.h"
#include "storage/log/log_config.h"
#include "storage/log/log_types.h"
#include "storage/recovery/file_finding.h"
#include "storage/recovery/planned_folder.h"
#include "storage/recovery/stored_segment.h"

namespace barnabas::storage {

struct StartPlan {
  PlannedFolder folder;    // with the steps
  LogOpenOptions options;  // corrected by the inventory
  FileFindings findings = {};

  std::optional<Inventory> inventory = {};
  std::int64_t synced_offset = INT64_MAX;  // Records below it cannot have been lost in a crash.
  std::optional<std::int64_t> remote_start = {};
  Uuid topic_id = {};                                       // zero if no file has it
  std::optional<LeaderEpochCache> epochs = {};              // nullopt: they are read from the batches
  std::map<std::int64_t, std::int64_t> segment_sizes = {};  // by base offset

  std::optional<Damage> known_damage = {};      // that an earlier run has found
  std::optional<Damage> removed_oldest = {};    // segments that were removed before the inventory listed them
  std::set<std::int64_t> unlisted_losses = {};  // see find_unlisted_losses
  std::string missing_segment = {};             // the first of those that an empty file stands in for

  bool has_found_swaps = false;  // the results of an interrupted compaction
  bool lists_its_gaps = false;   // The program that wrote the log lists its gaps in the inventory.
  bool may_have_gaps = false;    // The log is compacted, or no checkpoint tells which records were synced.

  // Takes the log as after a crash.
  void distrust_clean_stop();
  // `next_base` is that of the following segment.
  StoredSegment stored(std::int64_t base_offset, std::int64_t bytes,
                       std::optional<std::int64_t> next_base) const;
  // A crash can lose the end of a segment and keep the next one. The log must then end at the gap, because a
  // follower never asks for records below its end. False for a gap that may be such a one.
  bool accepts_gap_before(std::int64_t base_offset, const std::optional<Damage>& damage) const;
  // The inventory with a mark of the damage.
  Inventory inventory_with(const std::optional<Damage>& damage) const;
};

// Changes no file, and reads no clock. With `options.is_new`, it reads nothing either.
IoResult<StartPlan> plan_start(FileSystem& files, const std::string& directory, const LogOpenOptions& options,
                               const LogConfig& config);

}  // namespace barnabas::storage
