// The start offset of every leader epoch: the content of a partition's leader-epoch-checkpoint.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/files/storage_error.h"

namespace barnabas::storage {

inline constexpr std::string_view kEpochsName = "leader-epoch-checkpoint";

struct EpochEntry {
  std::int32_t epoch = 0;
  std::int64_t start_offset = 0;
  auto operator<=>(const EpochEntry&) const = default;
};

// The result of OffsetForLeaderEpoch: the epoch found and the offset after its last record. Both are -1 if
// the requested epoch is unknown.
struct EpochEndOffset {
  std::int32_t epoch = -1;
  std::int64_t end_offset = -1;
  auto operator<=>(const EpochEndOffset&) const = default;
};

// Entries are in ascending order of epoch and of offset. Owned by one Log and guarded by its state mutex.
// Does not access files.
class LeaderEpochCache {
 public:
  // Returns true if the entries changed. Removes entries with a higher epoch, or from this offset on.
  // Ignores negative epochs (batches of old formats).
  bool assign(std::int32_t epoch, std::int64_t start_offset);
  bool truncate_from_end(std::int64_t end_offset);
  // Keeps the epoch that contains `start_offset` and moves its start there.
  bool truncate_from_start(std::int64_t start_offset);
  void clear() { entries_.clear(); }

  std::optional<EpochEntry> latest() const;
  std::optional<std::int32_t> epoch_of(std::int64_t offset) const;
  EpochEndOffset end_offset_for(std::int32_t epoch, std::int64_t log_end_offset) const;
  std::span<const EpochEntry> entries() const { return entries_; }

  // The text format: "0
  // <count>
  // ", then a line "<epoch> <start offset>" per entry. parse() requires ascending entries.
  std::string to_text() const;
  static StorageResult<LeaderEpochCache> parse(std::string_view text);

 private:
  std::vector<EpochEntry> entries_;
};

}  // namespace barnabas::storage
