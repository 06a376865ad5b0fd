// The producer id that all instances of the schema registry share. They look for it in fetched batches.
#pragma once

#include <cstdint>

namespace barnabas::records {

// Far above the ids that a cluster gives out.
inline constexpr std::int64_t kRegistryProducerId = 0x7363'6865'6d61'7300;

}  // namespace barnabas::records
