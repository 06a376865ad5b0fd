// Fetched records in the message formats of old clients.
#pragma once

#include <cstdint>

#include "broker/partition/partition.h"
#include "common/result.h"
#include "protocol/error_code.h"
#include "storage/log/log.h"

namespace barnabas::broker {

// The position and the limit of a read for Fetch 0 to 3.
struct OldFormatRead {
  std::int8_t magic = 0;  // of the client's message sets: 0 or 1
  std::int64_t max_bytes = 0;
  storage::ReadBound bound = storage::ReadBound::kHighWatermark;
};

// Converts the records in `read`. If these clients cannot see any of them, for example transaction markers,
// reads the log further, because the client would repeat its fetch forever. The records are then empty only
// at the end of the log.
Result<storage::ReadResult, protocol::ErrorCode> to_old_format(const storage::Log& log,
                                                               storage::ReadResult&& read,
                                                               const OldFormatRead& how);

}  // namespace barnabas::broker
