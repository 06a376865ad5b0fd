// The records of the topic __remote_log_metadata.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::broker {

struct SegmentEvent {
  storage::RemotePartition partition;
  std::optional<storage::RemoteSegment> segment;  // none: all objects of the partition were deleted
  bool operator==(const SegmentEvent&) const = default;
};

Buffer encode_event(const SegmentEvent& event, std::int32_t broker_id, std::int64_t now_ms);
// Nullopt for a valid record that changes nothing here.
Result<std::optional<SegmentEvent>, std::string> decode_event(ByteView value);

// The partition of the metadata topic that has the events of `partition`.
std::int32_t event_partition(const storage::RemotePartition& partition, std::int32_t count);

}  // namespace barnabas::broker
