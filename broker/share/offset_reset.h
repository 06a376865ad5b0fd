// The initial offset of a share group in a partition for which it has no state (share.auto.offset.reset).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/log/log.h"

namespace barnabas::share {

// Converts an ISO 8601 duration "PnDTnHnMn.nS" to milliseconds. Nullopt if the text is invalid.
std::optional<std::int64_t> iso_duration_ms(std::string_view text);

// `reset` is "earliest", "latest" or "by_duration:" with a duration. The last form returns the first record
// that is not older than the duration, or the log end offset if there is none.
storage::StorageResult<std::int64_t> reset_offset(const storage::Log& log, std::string_view reset,
                                                  std::int64_t now_wall_ms);

}  // namespace barnabas::share
