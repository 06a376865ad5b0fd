// Arithmetic for the sequences of idempotent producers, which have 31 bits and wrap around.
#pragma once

#include <cstdint>

namespace barnabas::records {

// Negative if `to` is earlier.
inline std::int32_t sequence_distance(std::int32_t from, std::int32_t to) {
  return static_cast<std::int32_t>((std::int64_t{to} - from) * 2) / 2;
}

}  // namespace barnabas::records
