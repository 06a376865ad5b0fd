// Deletes the oldest segments of a log.
#pragma once

#include "storage/log/log.h"

namespace barnabas::storage {

// Deletes segments by time and size (cleanup.policy=delete) and below the log start offset. The metadata
// log sets no time and size, so that only its start offset counts. Returns the number of deleted segments.
StorageResult<std::size_t> enforce_retention(Log& log);

}  // namespace barnabas::storage
