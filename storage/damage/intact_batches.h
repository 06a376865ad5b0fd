// What a replica, which may be damaged itself, can give to the repair of another one.
#pragma once

#include <cstdint>

#include "storage/log/log.h"

namespace barnabas::storage {

struct IntactBatches {
  // Verified batches, from the one that contains the wanted offset on. Gaps before and between them are those
  // of compaction, and fillers stand for records that the log has given up.
  Buffer records = {};
  // Without records: the next offset that the log has, or its end.
  std::int64_t next_offset = 0;
};

// Reads about `max_bytes` from a local `offset` on, also above the high watermark and between damaged
// batches. May block for long.
StorageResult<IntactBatches> read_intact(Log& log, std::int64_t offset, std::int64_t max_bytes);

}  // namespace barnabas::storage
