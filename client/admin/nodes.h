// The state of the nodes, and the changes that the controller plans itself. With a controller of Apache Kafka
// or of an older Barnabas, the operations change nothing and fail with Error::Kind::kUnsupportedVersion.
#pragma once

#include <cstdint>
#include <string>

#include "client/admin/admin.h"
#include "common/encoding/json.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::client {

struct NodeChange {
  // The values of the request's field Change.
  enum class Kind : std::int8_t { kRebalance = 1, kRemove = 2, kSetReplicas = 3, kCancel = 4, kThrottle = 5 };
  static constexpr std::int64_t kMaxThrottle = std::int64_t{1} << 40;

  Kind kind = Kind::kRebalance;
  bool is_dry_run = false;
  std::int32_t node = -1;     // of kRemove
  std::string topic = {};     // of kSetReplicas
  std::int16_t replicas = 0;  // of kSetReplicas
  // In bytes per second and broker. 0 is no limit, and -1 is the cluster's setting.
  std::int64_t throttle = -1;
};

// Only their tagged fields are set.
using NodeReport = protocol::ListPartitionReassignmentsResponse;
using MovePlan = protocol::AlterPartitionReassignmentsResponse;

// replicas.cc has these two, beside the other uses of their requests.
AdminCall<NodeReport> describe_nodes();
// Returns when the change has begun.
AdminCall<MovePlan> change_nodes(const NodeChange& change);

// Such as "REBALANCE", for a value of the field Change.
std::string_view node_change_name(std::int64_t change);

// What both the routes and the commands print.
json::Value node_status_json(const NodeReport::NodeStatus& status);
json::Value node_report_json(const NodeReport& report);
json::Value move_plan_json(const MovePlan& plan);

}  // namespace barnabas::client
