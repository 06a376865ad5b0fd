// The state of the nodes, and the changes that the controller plans.
#include "client/admin/nodes.h"

#include "services/admin/row.h"

namespace barnabas::services::operations {
namespace {

using client::NodeChange;

Json show_node_report(Job& job) {
  job.require_controller();
  return client::node_report_json(job.ask(client::describe_nodes()));
}

Json show_node_status(Job& job) {
  const std::int32_t id = job.number("node_id");
  job.require_controller();
  return client::node_status_json(job.find(job.ask(client::describe_nodes()).nodes, id,
                                           &client::NodeReport::NodeStatus::node_id, "Node"));
}

Json send_node_change(Job& job, NodeChange change) {
  change.is_dry_run = job.is_dry_run();
  change.throttle = job.body.integer("throttle", 0, NodeChange::kMaxThrottle).value_or(-1);
  job.require_controller();
  job.begin_change();
  return client::move_plan_json(job.ask(client::change_nodes(change)));
}

Json rebalance_nodes(Job& job) {
  return send_node_change(job, {.kind = NodeChange::Kind::kRebalance});
}

Json remove_one_node(Job& job) {
  const auto id = static_cast<std::int32_t>(job.required_integer("node_id", 0, INT32_MAX));
  return send_node_change(job, {.kind = NodeChange::Kind::kRemove, .node = id});
}

Json set_topic_replicas(Job& job) {
  const auto factor = static_cast<std::int16_t>(job.required_integer("replication_factor", 1, INT16_MAX));
  return send_node_change(
      job,
      {.kind = NodeChange::Kind::kSetReplicas, .topic = job.parameter("topic_name"), .replicas = factor});
}

Json cancel_node_changes(Job& job) {
  return send_node_change(job, {.kind = NodeChange::Kind::kCancel});
}

Json throttle_node_changes(Job& job) {
  job.required_integer("throttle", 0, NodeChange::kMaxThrottle);
  return send_node_change(job, {.kind = NodeChange::Kind::kThrottle});
}

}  // namespace

Rows node_change_rows() {
  return {
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/nodes", "describeNodes",
          "The brokers and controllers with their load, and the progress of changes.",
          Right{Operation::kDescribe}, show_node_report, "NodeReport"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/nodes/{node_id}", "describeNode",
          "One node, and whether it is safe to stop.", Right{Operation::kDescribe}, show_node_status,
          "NodeDetails"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/nodes:rebalance", "rebalanceNodes",
          "Begins to spread replicas and leaders evenly.", Right{Operation::kAlter}, rebalance_nodes,
          "MovePlan", "RebalanceNodesRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/nodes:remove", "removeNode",
          "Begins to remove a node with its replicas, vote and registration.", Right{Operation::kAlter},
          remove_one_node, "MovePlan", "RemoveNodeRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/topics/{topic_name}/replicas:set", "setReplicas",
          "Begins to change the replication factor of a topic.", Right{Operation::kAlter}, set_topic_replicas,
          "MovePlan", "SetReplicasRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/nodes:cancel", "cancelNodeChanges",
          "Cancels all rebalances, removals and changes of a replication factor.", Right{Operation::kAlter},
          cancel_node_changes, "MovePlan", "CancelNodeChangesRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/nodes:throttle", "throttleNodeChanges",
          "Sets the throttle of the running changes.", Right{Operation::kAlter}, throttle_node_changes,
          "MovePlan", "ThrottleNodeChangesRequest"),
  };
}

}  // namespace barnabas::services::operations
