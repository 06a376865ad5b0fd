// Finds where a truncation cuts a segment.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/segment.h"

namespace barnabas::storage {

struct CutPoint {
  std::int64_t position = 0;
  std::int64_t offset = 0;                  // of the first removed batch, but at most the wanted one
  std::optional<std::int64_t> damage = {};  // the first offset of damaged bytes that stay
};

// The cut that removes all records from `offset` on. No CRC covers the offset of a batch, so only sound
// batches decide. Damaged bytes that may have earlier records stay; otherwise their loss would look like a
// gap.
IoResult<CutPoint> find_cut_point(const Segment& segment, std::int64_t offset, std::int64_t end_offset);

}  // namespace barnabas::storage
