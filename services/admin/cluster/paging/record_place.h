// The order of records that are merged from several partitions.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>

#include "services/admin/cluster/paging/committed_records.h"
#include "services/admin/cluster/paging/readable_log.h"
#include "services/admin/model.h"

namespace barnabas::services::cluster {

// A partition to read, with the start and end offsets it had when the request arrived.
struct PartitionRange {
  const ReadableLog* log = nullptr;
  PartitionOffsets offsets = {};  // next_offset: where to begin; after the read, where to continue
};

// Orders by time, then partition, then offset. Each partition still keeps its offset order: a record that is
// older than a previous one counts as if it had the time of that one. This is the order of a merge that
// always takes the oldest of the partitions' next records, so that the merge can continue from any offsets it
// has reached.
struct RecordPlace {
  std::int64_t time_ms = INT64_MIN;
  std::size_t range = 0;  // index of the partition among those read
  std::int64_t offset = -1;

  auto operator<=>(const RecordPlace&) const = default;
  // Moves to the partition's next record.
  void advance(const CommittedRecord& record) {
    time_ms = std::max(time_ms, record.timestamp_ms);
    offset = record.offset;
  }
};

}  // namespace barnabas::services::cluster
