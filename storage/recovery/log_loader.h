// Opens a log: carries out the plan for its files, recovers it, and builds the state in memory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "storage/log/log.h"
#include "storage/log/log_parts.h"
#include "storage/log/producer_loader.h"
#include "storage/recovery/start_plan.h"

namespace barnabas::storage {

// Runs before any other thread has the log. After the steps of the plan, it looks for damage to synced
// records, verifies the batches from the recovery point on, and sets the offsets, epochs and producers.
class LogLoader {
 public:
  // `checkpointed_end`: the highest offset that the checkpoints of the log directory name for the log.
  LogLoader(Log& log, StartPlan plan, std::int64_t checkpointed_end)
      : log_(log), plan_(std::move(plan)), checkpointed_end_(checkpointed_end) {}

  StorageResult<void> load();

 private:
  class Recovery;  // log_recovery.h

  StorageResult<void> carry_out_plan();
  void open_segments();
  StoredSegment stored(std::span<const SegmentPtr> segments, std::size_t index) const;
  // The first segment that must be recovered; the number of segments if none.
  std::size_t first_to_recover() const REQUIRES(log_writer);
  StorageResult<void> recover(std::size_t first) REQUIRES(log_writer);
  bool accepts_gap_before(std::int64_t base_offset);
  // With `keeps_records`, their .log files get the ending ".damaged".
  StorageResult<void> drop_segments(std::size_t first, bool keeps_records) REQUIRES(log_writer);
  // Returns the first segment that must be recovered. If there is none, it also sets the end offset.
  StorageResult<std::size_t> find_end() REQUIRES(log_writer);
  StorageResult<void> set_offsets() REQUIRES(log_writer);

  // These compare the files with the inventory, and keep the recovery from cutting off synced records.
  bool has_sound_aborts(const Segment& segment) const;
  StorageResult<void> check_rebuilt_aborts();
  // Checks the segments that differ from the inventory. Salvages those from `first_recovered` on.
  StorageResult<void> find_damage(std::size_t first_recovered);
  StorageResult<void> store_damage(const Damage& found);
  StorageResult<void> update_inventory();

  Log& log_;
  StartPlan plan_;
  const LogOpenOptions& options_ = plan_.options;
  const std::optional<Inventory>& inventory_ = plan_.inventory;
  const std::int64_t checkpointed_end_;
  const bool has_clean_mark_ = options_.clean;
  FolderListing listing_{log_.parts().folder};
  ProducerLoader producers_{log_, listing_, options_, inventory_};
  std::int64_t end_offset_ = 0;
  std::size_t empty_front_ = 0;    // the number of closed segments without bytes at the start of the log
  bool has_accepted_gap_ = false;  // The inventory has the size of a recovered segment only after a sync.
  bool recovered_ = false;
  bool lacked_snapshot_ = false;  // at the start of the recovery
};

}  // namespace barnabas::storage
