// Interface to the durable state of share partitions (KIP-932). The share coordinator implements it and
// stores the state in __share_group_state; share partitions and the group coordinator use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "coordinators/runtime/answerer.h"
#include "protocol/error_code.h"

namespace barnabas::share {

// A share partition: a topic partition in one share group.
struct SharePartitionKey {
  std::string group_id;
  Uuid topic_id;
  std::int32_t partition = 0;
  bool operator==(const SharePartitionKey&) const = default;
};

struct SharePartitionKeyHash {
  std::size_t operator()(const SharePartitionKey& key) const {
    const std::size_t group = std::hash<std::string>()(key.group_id);
    const std::size_t topic = std::hash<Uuid>()(key.topic_id);
    return (group * 31 + topic) * 31 + static_cast<std::size_t>(key.partition);
  }
};

// The records first_offset..last_offset (inclusive) with the same state: 0 available, 2 acknowledged, 3
// archiving, 4 archived.
struct StateBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int8_t delivery_state = 0;
  std::int16_t delivery_count = 0;
  bool operator==(const StateBatch&) const = default;
};

struct StateResult {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string error_message = {};
};

// start_offset is -1 if the state was initialized without one.
struct PartitionState {
  StateResult result = {};
  std::int32_t state_epoch = 0;
  std::int64_t start_offset = -1;
  std::vector<StateBatch> batches = {};
};

// delivery_complete_count is -1 if unknown.
struct StateSummary {
  StateResult result = {};
  std::int32_t state_epoch = 0;
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = -1;
  std::int32_t delivery_complete_count = -1;
};

struct StateWrite {
  std::int32_t state_epoch = 0;
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = -1;  // -1: unchanged
  std::int32_t delivery_complete_count = -1;
  std::vector<StateBatch> batches = {};
};

// Thread-safe. The answerer is called once, after the state that it reports is committed, from any thread,
// without holding a lock of the share coordinator, and possibly before the method returns. Retriable errors:
// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE. Others: FENCED_STATE_EPOCH,
// FENCED_LEADER_EPOCH, UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST.
class Persister {
 public:
  virtual ~Persister() = default;
  virtual void initialize(SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                          coordinators::Answerer<StateResult> answerer) = 0;
  // Also records the reader's leader epoch, which fences writers with older epochs.
  virtual void read(SharePartitionKey key, std::int32_t leader_epoch,
                    coordinators::Answerer<PartitionState> answerer) = 0;
  virtual void read_summary(SharePartitionKey key, std::int32_t leader_epoch,
                            coordinators::Answerer<StateSummary> answerer) = 0;
  virtual void write(SharePartitionKey key, StateWrite state,
                     coordinators::Answerer<StateResult> answerer) = 0;
  virtual void remove(SharePartitionKey key, coordinators::Answerer<StateResult> answerer) = 0;
};

}  // namespace barnabas::share
