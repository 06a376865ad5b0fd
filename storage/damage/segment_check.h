// Compares the batches of a segment with their checksums, offsets and leader epochs.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/log/damage.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log/sound_batches.h"

namespace barnabas::storage {

struct SegmentFindings {
  std::optional<Damage> damage;                   // covers all damaged ranges
  std::int64_t next_offset = 0;                   // after the last sound batch that was read
  std::int64_t bytes = 0;                         // that were read
  std::int64_t sound_bytes = 0;                   // up to the end of the last sound batch
  bool is_complete = true;                        // false: the check has stopped at one of its limits
  std::optional<std::uint32_t> offsets_sum = {};  // if all batches of the file were read and are sound

  // Notes damage if both sums are known and differ. It cannot be told which batch has moved.
  void compare_offsets(std::optional<std::uint32_t> expected_sum, std::int64_t base_offset);
};

// `name` is that of the file. A segment with messages of magic 0 or 1 has no findings from there on.
IoResult<SegmentFindings> check_segment(File& file, std::string_view name, const FileRange& range,
                                        const LeaderEpochCache& epochs, std::int64_t bytes_max = INT64_MAX,
                                        std::int64_t offset_max = INT64_MAX);

// Bytes after a segment's last offset belong to that segment, not to the next one.
void keep_inside(Damage& damage, std::int64_t last_offset);

}  // namespace barnabas::storage
