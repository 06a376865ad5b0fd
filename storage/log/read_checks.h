// Applies the checks of offset_order.h to a read, and has the log examined if they find something.
#pragma once

#include <cstdint>

#include "storage/log/log.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

// A segment as a read has found it.
struct SegmentRead {
  const Log& log;
  const Segment& segment;
  std::int64_t offset = 0;  // requested
  std::int64_t size = 0;
  std::int64_t next_base = 0;  // the offset after the segment's last record
  bool is_last = true;
  bool is_damaged = false;  // It has known damage, which the read leaves out.
};

// EILSEQ if a batch between these positions has a wrong offset or leader epoch.
IoResult<void> check_read(const SegmentRead& read, std::int64_t start, std::int64_t stop);

}  // namespace barnabas::storage
