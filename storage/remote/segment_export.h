// Prepares a segment for its upload.
#pragma once

#include <cstdint>

#include "storage/log/log.h"

namespace barnabas::storage {

// Syncs and verifies a closed segment, which ends before `end`. kDamaged if any part of the log is damaged.
StorageResult<ExportedSegment> export_segment(Log& log, const Segment& segment, std::int64_t end);

}  // namespace barnabas::storage
