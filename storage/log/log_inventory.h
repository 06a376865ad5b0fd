// Keeps the file with a log's inventory up to date.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "storage/log/segment_list.h"

namespace barnabas::storage {

class Log;
struct Inventory;

// Knows which offsets the file lists, and so when it must be written or synced. Thread-safe; owned by the
// log.
class LogInventory {
 public:
  explicit LogInventory(Log& log) : log_(log) {}

  // Brings the inventory up to date, and with it makes the log start offset durable.
  StorageResult<void> store() EXCLUDES(log_swap);
  StorageResult<void> refresh() REQUIRES(log_swap);
  // The log start offset that would hold after a crash. It is below the log's own until store() succeeds.
  std::int64_t stored_log_start() const;
  bool is_start_stored() const;
  // Call this before records from `offset` on are removed.
  StorageResult<void> unlist_from(std::int64_t offset) REQUIRES(log_swap);
  // Lists the synced records below `end`, but not the segments in `without`.
  StorageResult<void> write(std::int64_t end, std::span<const SegmentPtr> without, bool sync)
      REQUIRES(log_swap);
  // Creates an empty file unless there is one, and syncs the folder. A log does this before its second
  // segment: the file tells a recovery that no compaction has left a gap yet.
  StorageResult<void> begin() const;
  // The checkpoints may have offsets up to this one that do not describe the records, as after a truncation.
  void distrust_checkpoints_to(std::int64_t offset) {
    distrusted_end_ = std::max(distrusted_end_.load(), offset);
  }
  // Whether a recovery could accept a gap before a segment with this base offset.
  bool may_hide_gap_at(std::int64_t offset) const { return is_missing_ || offset <= distrusted_end_; }
  // The disk was too full for the file. Without it, a recovery takes any gap for a compaction's, so all
  // records must be synced before another segment follows them.
  bool is_missing() const { return is_missing_; }
  StorageResult<void> do_without() REQUIRES(log_swap);

  struct Offsets {
    std::int64_t start = 0;
    std::int64_t end = 0;
    std::optional<std::int64_t> remote_start = {};
    bool operator==(const Offsets&) const = default;
  };
  const Offsets& listed() const REQUIRES(log_swap) { return listed_; }
  // Call this with what a start has found.
  void assume(const Offsets& listed) REQUIRES(log_swap) {
    listed_ = listed;
    stored_log_start_ = listed.remote_start.value_or(listed.start);
  }
  // Call this when the file may list anything.
  void forget() REQUIRES(log_swap) {
    listed_.end = INT64_MAX;
    note_news();
  }
  // Call this when segments or snapshots have become durable.
  void note_news() { has_news_ = true; }
  bool has_news() const { return has_news_; }

 private:
  // Also syncs if a power loss could otherwise bring back deleted records, or hide damage. Removes the file
  // if the disk is too full for it.
  StorageResult<void> write_file(FileSystem& files, const std::string& directory, const Inventory& inventory,
                                 bool sync) REQUIRES(log_swap);

  Log& log_;
  Offsets listed_ GUARDED_BY(log_swap);
  std::int64_t highest_start_ GUARDED_BY(log_swap) = 0;
  std::atomic<std::int64_t> stored_log_start_{0};
  std::atomic<bool> has_news_{false};
  std::atomic<bool> is_missing_{false};
  std::atomic<std::int64_t> distrusted_end_{-1};
};

}  // namespace barnabas::storage
