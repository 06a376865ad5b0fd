// Searches an open log for damage. Any thread.
#pragma once

#include <cstdint>

#include "storage/log/log.h"

namespace barnabas::storage {

struct CheckedPart {
  std::int64_t next_offset = 0;
  std::int64_t bytes = 0;
};

// Verifies about `max_bytes` of one segment from `offset` on, and notes damage. Rebuilds damaged indexes.
StorageResult<CheckedPart> check_records(Log& log, std::int64_t offset, std::int64_t max_bytes);

}  // namespace barnabas::storage
