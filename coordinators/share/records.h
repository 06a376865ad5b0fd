// The records of __share_group_state and their encoding. A key starts with its type and a value with its
// version, both int16.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "common/bytes.h"
#include "coordinators/runtime/coordinator_log.h"
#include "coordinators/share/persister.h"

namespace barnabas::share {

// A snapshot: the complete state of a share partition.
struct ShareState {
  std::int32_t snapshot_epoch = 0;  // increases by one with each snapshot
  std::int32_t state_epoch = 0;
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = -1;
  std::int32_t delivery_complete_count = -1;
  std::int64_t create_ms = 0;
  std::int64_t write_ms = 0;  // differs from create_ms in a snapshot of unchanged state
  std::vector<StateBatch> batches = {};
  bool operator==(const ShareState&) const = default;
};

// An update: the changes of one write.
struct ShareUpdate {
  std::int32_t snapshot_epoch = 0;  // of the snapshot that it applies to
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = -1;  // -1: unchanged
  std::int32_t delivery_complete_count = -1;
  std::vector<StateBatch> batches = {};
  bool operator==(const ShareUpdate&) const = default;
};

struct ShareStateRecord {
  SharePartitionKey key;
  // std::monostate is a tombstone; its key has the type of a snapshot key.
  std::variant<std::monostate, ShareState, ShareUpdate> value = {};
  bool operator==(const ShareStateRecord&) const = default;
};

coordinators::EncodedRecord encode_record(const ShareStateRecord& record);
// nullopt if the bytes are malformed or of an unknown type.
std::optional<ShareStateRecord> decode_record(ByteView key, std::optional<ByteView> value);

}  // namespace barnabas::share
