// What other nodes ask of the controller: brokers that register here, and nodes that follow the metadata.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/topic_partition.h"
#include "common/uuid.h"
#include "controller/api_error.h"
#include "controller/image/topic_image.h"
#include "controller/quorum/voter_set.h"
#include "controller/vitals.h"

namespace barnabas::controller {

// --- brokers ---

// The end of a replica's log. It does not change while the partition has no leader.
struct LeaderlessLog {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::int32_t leader_epoch = -1;  // of the partition, without a leader
  std::int32_t last_epoch = -1;    // of the log
  std::int64_t last_epoch_start = 0;
  std::int64_t end_offset = 0;
  // Of a damaged log: the offsets that may be lost, and where the log would end if it followed another one.
  std::int64_t damage_from = 0;
  std::int64_t damage_to = 0;
  std::int64_t end_after_cut = 0;
  std::int64_t start_offset = -1;  // -1: the broker does not report it
  bool operator==(const LeaderlessLog&) const = default;
};

// An online log directory. Its space is -1 if unknown. Replicas that wait for their deletion count as free.
struct DirectorySpace {
  Uuid id;
  std::int64_t total_bytes = -1;
  std::int64_t free_bytes = -1;
  bool is_cordoned = false;
  bool operator==(const DirectorySpace&) const = default;
};

// A broker's answer to a survey (node_notes.h). The space is that of all its log directories, or -1.
struct DiskUsage {
  std::int64_t survey = -1;
  std::int64_t total_bytes = -1;
  std::int64_t free_bytes = -1;
  std::map<TopicPartition, std::int64_t> logs = {};  // the bytes of those that are not empty
  // Brokers up to 0.3.0 report nothing from here on.
  std::map<TopicPartition, std::int64_t> copies = {};  // the same for copies in another directory
  std::vector<DirectorySpace> directories = {};
  bool has_failed_directory = false;
  // Whether these throttles have held back a copy in the last seconds.
  bool throttles_receiving = false;
  bool throttles_sending = false;
  bool throttles_directory_moves = false;
  bool operator==(const DiskUsage&) const = default;
};

// What the metadata does not show of a broker's replicas. Each report replaces the previous one. Apache
// Kafka's brokers send none.
struct ReplicaReport {
  std::vector<LeaderlessLog> leaderless;
  std::vector<Uuid> full_directories;
  std::optional<DiskUsage> usage = {};  // once for each survey
  bool operator==(const ReplicaReport&) const = default;
};

struct BrokerHeartbeat {
  std::int32_t broker = -1;
  std::int64_t epoch = -1;
  std::int64_t metadata_offset = -1;  // of the last record that the broker has applied
  bool wants_fence = false;
  bool wants_shutdown = false;
  Vitals vitals;
  std::vector<Uuid> offline_directories;
  std::vector<Uuid> cordoned_directories;
  ReplicaReport replicas;
};

struct HeartbeatReply {
  bool is_caught_up = false;  // has applied its own registration
  bool is_fenced = true;
  bool may_shut_down = false;
  HealthVerdict health;
};

// --- in-sync replicas ---

struct InSyncReplica {
  std::int32_t broker = -1;
  std::int64_t epoch = -1;  // -1: unknown
};

// The state that a partition's leader proposes.
struct AlterPartition {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::int32_t leader_epoch = 0;
  std::int32_t partition_epoch = 0;
  std::int8_t recovery_state = 0;  // a LeaderRecoveryState
  std::vector<InSyncReplica> isr;
};

// The state after the change; only the error if it was refused.
struct AlteredPartition {
  Uuid topic_id;
  std::int32_t partition = 0;
  ApiError error;
  PartitionImage state;
};

// --- the metadata log ---

struct OffsetAndEpoch {
  std::int64_t offset = -1;
  std::int32_t epoch = -1;
};

struct MetadataFetch {
  ReplicaKey replica;
  std::int32_t leader_epoch = -1;  // that the node knows
  std::int64_t offset = 0;
  std::int32_t last_epoch = 0;  // of the record before `offset`
  std::int64_t bytes_max = 0;
  // The node waits for newer records, or for a higher watermark than this one.
  std::int64_t high_watermark = std::numeric_limits<std::int64_t>::max();
  std::int64_t wait_ms = 0;
};

// At most one of `snapshot`, `diverging` and `records` is set.
struct FetchedMetadata {
  protocol::ErrorCode error = protocol::ErrorCode::kBrokerNotAvailable;
  std::int32_t leader_id = -1;
  std::int32_t leader_epoch = -1;
  std::vector<VoterEndpoint> leader_endpoints;  // empty if they are unknown
  std::int64_t high_watermark = -1;
  std::int64_t start_offset = -1;
  std::optional<OffsetAndEpoch> snapshot;   // to load first: the log does not reach that far back
  std::optional<OffsetAndEpoch> diverging;  // where the node's log and this one part
  Buffer records;
};

struct SnapshotFetch {
  ReplicaKey replica;
  std::int32_t leader_epoch = -1;
  OffsetAndEpoch snapshot;
  std::int64_t position = 0;
  std::int64_t bytes_max = 0;
};

struct FetchedSnapshot {
  protocol::ErrorCode error = protocol::ErrorCode::kBrokerNotAvailable;
  std::int32_t leader_id = -1;
  std::int32_t leader_epoch = -1;
  std::int64_t size = 0;  // of the whole snapshot
  Buffer bytes;
};

}  // namespace barnabas::controller
