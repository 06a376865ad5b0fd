// What an operator asks of the balancer, and its replies. The schemas of the two requests describe the
// fields.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/topic_partition.h"
#include "common/uuid.h"

namespace barnabas::controller::balance {

using NodeIds = std::vector<std::int32_t>;

// The values are stored in the metadata. Requests have those up to kThrottle.
enum class Change : std::int8_t {
  kRebalance = 1,
  kRemove = 2,
  kFactor = 3,
  kCancel = 4,
  kThrottle = 5,
  kRestore = 100,  // the replicas of a dead broker
  kRelieve = 101,  // filling and failed disks
};

struct ChangeCommand {
  Change change = Change::kRebalance;
  bool is_dry_run = false;
  std::int32_t node = -1;
  std::string topic = {};
  std::int16_t factor = 0;
  std::int64_t throttle = -1;
};

struct Move {
  TopicPartition name;
  Uuid topic_id;
  NodeIds from;
  NodeIds to;
  std::int64_t bytes = 0;  // to copy, when it was planned
  // By broker, the directories of the copies. A broker in both lists makes a copy in this other directory.
  // Those of new replicas are known only until the move starts.
  std::map<std::int32_t, Uuid> directories = {};
};

struct ChangeReply {
  std::vector<Move> moves;
  std::vector<std::string> notes;
  std::int64_t cancel_count = 0;
};

struct NodeStatus {
  std::int32_t id = -1;
  std::string rack;
  bool is_broker = false;
  bool is_voter = false;
  bool is_active_controller = false;
  bool is_alive = false;
  bool is_leaving = false;
  std::string set_aside_for;
  std::int32_t replicas = 0;
  std::int32_t in_sync_replicas = 0;
  std::int32_t leaders = 0;
  std::int64_t bytes = -1;
  std::int64_t free_bytes = -1;
  std::vector<std::string> stop_risks;
  std::vector<std::string> stop_notes;
};

struct ChangeStatus {
  ChangeCommand command;
  bool is_automatic = false;
  std::int32_t moves_left = 0;
  std::int64_t bytes_left = 0;
  std::string obstacle;
};

struct ClusterStatus {
  std::vector<NodeStatus> nodes;
  std::vector<ChangeStatus> changes;
  std::int64_t cancel_count = 0;
};

}  // namespace barnabas::controller::balance
