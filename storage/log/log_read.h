// Reads from a log: find the segment, the position and the end. Recent small batches come from memory.
#pragma once

#include <cstdint>

#include "storage/log/log.h"

namespace barnabas::storage {

// As Log::read. Any thread.
StorageResult<ReadResult> read_from_log(const Log& log, std::int64_t offset, std::int64_t max_bytes,
                                        bool min_one_batch, ReadBound bound, Waiting waiting);

}  // namespace barnabas::storage
