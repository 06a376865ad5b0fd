// The state of the nodes, and the changes that the controller plans.
#include "client/admin/nodes.h"

#include "common/contains.h"
#include "common/hashing/xxhash.h"
#include "common/strings/joined.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/row.h"

namespace barnabas::services::operations {
namespace {

using client::NodeChange;

std::string id_of_text(const std::string& text) {
  return concat(xxh3_64(as_bytes(text)));
}

std::string changes_id_of(const client::NodeReport& report) {
  std::string text = concat(report.cancel_count);
  for (const auto& one : report.changes)
    text += concat(';', one.change, ' ', one.node_id, ' ', one.topic, ' ', one.replication_factor);
  return id_of_text(text);
}

Json show_node_report(Job& job) {
  job.require_controller();
  const client::NodeReport report = job.ask(client::describe_nodes());
  Json json = client::node_report_json(report);
  json["changes_id"] = changes_id_of(report);
  return json;
}

Json show_node_status(Job& job) {
  const std::int32_t id = job.number("node_id");
  job.require_controller();
  return client::node_status_json(job.find(job.ask(client::describe_nodes()).nodes, id,
                                           &client::NodeReport::NodeStatus::node_id, "Node"));
}

// A rebalance ends with their election.
bool has_unpreferred_leaders(const std::vector<Topic>& topics) {
  for (const Topic& topic : topics)
    for (const Partition& one : topic.partitions)
      if (!one.replicas.empty() && one.leader != one.replicas.front() &&
          contains(one.isr, one.replicas.front()))
        return true;
  return false;
}

// Of what a plan is made from. It leaves out what changes all the time, or no preview could be confirmed: the
// sizes, and the places of replicas while the controller moves them.
std::string plan_id_of(const client::NodeReport& report, const std::vector<Topic>& topics) {
  std::string text = changes_id_of(report);
  for (const auto& one : report.nodes) text += concat(';', one.node_id, one.is_alive, one.rack);
  for (const Topic& topic : topics) {
    text += concat(';', topic.id, ' ', topic.partitions.size());
    if (!report.changes.empty()) continue;
    for (const Partition& one : topic.partitions) text += concat(' ', joined(one.replicas));
  }
  return id_of_text(text);
}

Json send_node_change(Job& job, NodeChange change) {
  using enum NodeChange::Kind;
  change.is_dry_run = job.is_dry_run();
  change.throttle = job.body.integer("throttle", 0, NodeChange::kMaxThrottle).value_or(-1);
  const auto previewed = job.body.text("plan_id");
  job.require_controller();
  const auto names = change.kind == kSetReplicas ? std::optional(std::vector{change.topic}) : std::nullopt;
  const auto topics = job.call(cluster::describe_topics, names, cluster::Reassignments::kOmitted);
  const std::string plan_id = plan_id_of(job.ask(client::describe_nodes()), topics);
  if (previewed && previewed != plan_id)
    job.conflict("The nodes or the partitions have changed since the preview.");
  job.begin_change();
  const client::MovePlan plan = job.ask(client::change_nodes(change));
  Json json = client::move_plan_json(plan);
  json["plan_id"] = plan_id;
  json["changes_nothing"] =
      plan.move_count == 0 &&
      (change.kind == kSetReplicas || (change.kind == kRebalance && !has_unpreferred_leaders(topics)));
  Json& warnings = json["warnings"] = Json::array();
  if (change.kind == kRemove && job.service.node != nullptr && job.service.node->id() == change.node)
    warnings.push_back(
        concat("Node ", change.node,
               " serves this console, which ends with it. Follow the removal at another node."));
  return json;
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
  job.require_controller();
  if (const auto shown = job.body.text("changes_id");
      shown && shown != changes_id_of(job.ask(client::describe_nodes())))
    job.conflict("The running changes are no longer those that were shown.");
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
