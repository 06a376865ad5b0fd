// Descriptions of topologies (KIP-1331): the sources, processors and sinks of an application. They are only
// in memory, as with Kafka's InMemoryTopologyDescriptionPlugin, so a new coordinator asks for them again.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "common/bytes.h"

namespace barnabas::groups::streams {

inline constexpr std::size_t kMaxDescriptionBytes = std::size_t{1} << 20;
inline constexpr std::size_t kDescriptionMemoryBytes = std::size_t{64} << 20;

// The struct TopologyDescription as requests and responses encode it.
using EncodedDescription = std::shared_ptr<const Buffer>;

// Limits the bytes of all descriptions of a broker. Thread-safe. Shared by the shards and the descriptions.
class DescriptionMemory : public std::enable_shared_from_this<DescriptionMemory> {
 public:
  explicit DescriptionMemory(std::size_t bytes = kDescriptionMemoryBytes) : free_bytes_(bytes) {}

  // Null if there is no room. The room is free again when the last copy of the pointer is gone.
  EncodedDescription keep(ByteView description);

 private:
  std::atomic<std::size_t> free_bytes_;
};

// The description of one group, and when to ask a member for it. Used under the shard's lock.
class DescriptionSlot {
 public:
  // Null unless it is of this topology epoch.
  EncodedDescription of(std::int32_t topology_epoch) const {
    return topology_epoch == epoch_ ? description_ : nullptr;
  }
  // Whether to ask the member of this heartbeat. As in Kafka, the pauses double from 30 seconds to an hour.
  bool asks(std::int32_t topology_epoch, std::int64_t now_ms);
  // Ends the asking for this epoch. Null stands for a description that is refused for good.
  void settle(std::int32_t topology_epoch, EncodedDescription description);

 private:
  std::int32_t epoch_ = -1;
  EncodedDescription description_;
  std::int64_t next_request_ms_ = 0;
  std::int64_t pause_ms_ = 0;  // 0 before the first request
};

// StreamsGroupTopologyDescriptionUpdate.
struct DescriptionCommand {
  std::string group_id;
  std::string member_id;
  std::int32_t topology_epoch = 0;
  Buffer description;  // encoded
  std::string fault;   // why the description is invalid; Kafka reports this after it has checked the member
};

}  // namespace barnabas::groups::streams
