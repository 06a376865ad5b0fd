// A segment as a start finds it, and what must be in it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "storage/damage/segment_check.h"
#include "storage/log/inventory.h"
#include "storage/recovery/planned_folder.h"

namespace barnabas::storage {

struct LogOpenOptions;

struct StoredSegment {
  std::int64_t base_offset = 0;
  std::int64_t bytes = 0;
  std::optional<std::int64_t> next_base;  // of the following segment
  const Inventory* inventory = nullptr;   // null if the log has none
  // Records below this offset cannot have been lost in a crash. INT64_MAX after a clean stop.
  std::int64_t synced_offset = INT64_MAX;
  bool is_emptied = false;  // see find_unlisted_losses

  const Inventory::Listed* listed() const { return inventory ? inventory->find(base_offset) : nullptr; }
  bool is_resized() const;
  // What the inventory has for a file of this size.
  std::optional<std::uint32_t> offsets_sum() const;
  // The whole file, and the offsets that it may have.
  FileRange range() const;
  // The segment is known to have reached this offset.
  std::int64_t reached_offset() const;

  // Finds the damage below the synced offset. What is wrong above it is the usual result of a crash.
  IoResult<SegmentFindings> check(File& file, const LeaderEpochCache& epochs) const;
};

// For a log without an inventory: the base offsets of synced segments between two others that are missing or
// empty. A gap shows that in a log that this program has begun and never compacted. Otherwise the time index
// of the lost segment must have stayed.
std::set<std::int64_t> find_unlisted_losses(const PlannedFolder& folder,
                                            const std::optional<Inventory>& inventory,
                                            std::int64_t synced_offset, bool may_be_compacted);

// What a start learns from the result of an interrupted compaction.
struct SwapFindings {
  std::int64_t next_offset = 0;  // after the last sound batch
  bool is_damaged = false;
  bool is_confirmed = false;  // The inventory lists its size. Without an inventory: it is not empty.
};

// Reads a .log.swap file. Its offsets must end at or before `limit`.
IoResult<SwapFindings> examine_swap(File& file, std::int64_t base_offset, std::int64_t limit,
                                    const std::optional<Inventory>& inventory);

// True for a segment that is known not to be part of the log: an empty file, or one that a compaction or a
// truncation has removed and that has come back. It would hide records, revive them or move the log's end.
IoResult<bool> is_stray_segment(const PlannedFolder& folder, const std::optional<Inventory>& inventory,
                                const LogOpenOptions& options, std::int64_t base_offset, std::int64_t bytes);

}  // namespace barnabas::storage
