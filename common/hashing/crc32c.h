// CRC-32C (Castagnoli), the checksum of record batches and snapshots.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace barnabas {

// The CRC of `bytes`. To continue a computation, pass the CRC of the preceding bytes as `before`.
std::uint32_t crc32c(ByteView bytes, std::uint32_t before = 0);

}  // namespace barnabas
