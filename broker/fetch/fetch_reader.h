// Reads the available records of all partitions of a fetch in one pass.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/fetch/fetch_partition.h"
#include "broker/fetch/replica_selector.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/response_files.h"
#include "broker/replication_quota.h"
#include "protocol/error_code.h"
#include "storage/log/log.h"

namespace barnabas::broker {

struct FetchLimits {
  std::int32_t max_bytes = INT32_MAX;  // total for all partitions
  bool by_topic_id = false;            // version 13+
  // The first batch is returned even if it exceeds the limits: that of the first partition with records or,
  // if this is true, that of each partition. For versions up to 2, whose clients do not change the order of
  // the partitions.
  bool batch_of_each = false;
  std::optional<std::int8_t> old_magic;  // message format of the response; none: record batches (version 4+)
  storage::ReadBound bound = storage::ReadBound::kHighWatermark;  // kLogEnd: for a follower
  std::int32_t follower = -1;                                     // its broker id
  const ReplicationQuota* quota = nullptr;                        // holds back followers out of sync
  bool from_followers = false;                // the client can also read from a replica that does not lead
  const RackSelector* selector = nullptr;     // null: clients are not sent to other replicas
  std::string rack = {};                      // of the client
  std::shared_ptr<ResponseFiles> files = {};  // null: a response may keep any number of files open
  // No session changes the order of the partitions. If `files` cuts a read short, it is repeated from another
  // partition, because the client may send the same order each time.
  bool has_fixed_order = false;
};

struct FetchedPartition {
  FetchKey key;
  std::int64_t fetch_offset = 0;
  std::shared_ptr<Partition> partition;  // null if not found
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::optional<storage::EpochEndOffset> diverging;  // KIP-595
  std::optional<std::int32_t> preferred_replica;     // to read from instead (KIP-392)
  storage::ReadResult read;                          // offsets are -1 if the partition could not be read
  bool is_idle = false;                              // no error, no records, and none left to read
  bool is_out_of_sync = false;                       // the follower that fetches
  std::string message;                               // error message for the log
};

struct FetchPass {
  std::vector<FetchedPartition> partitions;
  std::int64_t bytes = 0;
  // There is an error or a diverging epoch, which must be returned immediately.
  bool has_news = false;
  // More records are available, but the size limits or the end of a segment cut the read short. Waiting is
  // pointless.
  bool has_more = false;
  // Not 0 if records are on their way from the object store: how long even a hurried fetch waits for them.
  std::int32_t remote_wait_ms = 0;
  bool lacks_files = false;  // FetchLimits::files cut the read short
};

bool is_current(const std::shared_ptr<Partition>& replica);
PartitionManager::PartitionResult find_partition(const PartitionManager& manager, const FetchKey& key);
// Compares the epoch and offset of the client's last fetch with the epochs of the log (KIP-595). If they
// diverge, the response contains the diverging epoch instead of records. Sets `error` if the epoch or the
// offset is unknown here.
std::optional<storage::EpochEndOffset> find_divergence(const storage::Log& log, const FetchPartition& wanted,
                                                       protocol::ErrorCode& error);

FetchPass read_partitions(const PartitionManager& manager, const std::vector<FetchPartition>& wanted,
                          const FetchLimits& limits);

}  // namespace barnabas::broker
