// A topic and its partitions in the metadata image.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/uuid.h"

namespace barnabas::controller {

inline constexpr std::int32_t kNoLeader = -1;

// Reserved directory ids (KIP-858).
inline constexpr Uuid kDirectoryMigrating = Uuid::reserved(0);
inline constexpr Uuid kDirectoryUnassigned = Uuid::reserved(1);
inline constexpr Uuid kDirectoryLost = Uuid::reserved(2);
// False while the controller does not know in which directory a replica is.
inline bool names_directory(const Uuid& id) {
  return id != kDirectoryMigrating && id != kDirectoryUnassigned;
}

enum class LeaderRecoveryState : std::int8_t { kRecovered = 0, kRecovering = 1 };

// Plain data, immutable once its image is published.
struct PartitionImage {
  std::vector<std::int32_t> replicas;  // in order of preference
  std::vector<Uuid> directories;       // the log directory of each replica; same size as `replicas`
  std::vector<std::int32_t> isr;
  std::vector<std::int32_t> removing_replicas;
  std::vector<std::int32_t> adding_replicas;
  std::vector<std::int32_t> elr;             // eligible leader replicas (KIP-966)
  std::vector<std::int32_t> last_known_elr;  // the last leader, if no replica is eligible
  std::int32_t leader = kNoLeader;
  LeaderRecoveryState recovery_state = LeaderRecoveryState::kRecovered;
  std::int32_t leader_epoch = 0;
  std::int32_t partition_epoch = 0;

  bool has_leader() const { return leader != kNoLeader; }
  bool has_replica(std::int32_t broker) const;
  // kDirectoryUnassigned if the broker has no replica.
  Uuid directory_of(std::int32_t broker) const;
  bool operator==(const PartitionImage&) const = default;
};

// Plain data, shared between images until it changes.
struct TopicImage {
  std::string name;
  Uuid id;
  // Indexed by partition number. Null if the log has no record of the partition; Kafka leaves no such gaps.
  std::vector<std::shared_ptr<const PartitionImage>> partitions;

  std::int32_t partition_count() const { return static_cast<std::int32_t>(partitions.size()); }
  // Null if there is no such partition.
  const PartitionImage* partition(std::int32_t number) const {
    if (number < 0 || number >= partition_count()) return nullptr;
    return partitions[static_cast<std::size_t>(number)].get();
  }
};

// Compares the content.
bool operator==(const TopicImage& left, const TopicImage& right);

}  // namespace barnabas::controller
