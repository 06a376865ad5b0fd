#include "client/admin/nodes.h"

#include <nlohmann/json.hpp>

namespace barnabas::client {
namespace {

json::Value null_below(std::int64_t least, std::int64_t number) {
  return number < least ? json::Value() : json::Value(number);
}

json::Value null_if_blank(const std::string& text) {
  return text.empty() ? json::Value() : json::Value(text);
}

}  // namespace

std::string_view node_change_name(std::int64_t change) {
  constexpr std::string_view kNames[] = {"REBALANCE", "REMOVE", "SET_REPLICAS", "CANCEL", "THROTTLE"};
  return change >= 1 && change <= std::ssize(kNames) ? kNames[change - 1] : "OTHER";
}

json::Value node_status_json(const NodeReport::NodeStatus& status) {
  return {{"node_id", status.node_id},
          {"rack", null_if_blank(status.rack)},
          {"is_broker", status.is_broker},
          {"is_voter", status.is_voter},
          {"is_active_controller", status.is_active_controller},
          {"is_alive", status.is_alive},
          {"is_leaving", status.is_leaving},
          {"set_aside_for", null_if_blank(status.set_aside_for)},
          {"replicas_count", status.replicas},
          {"in_sync_count", status.in_sync_replicas},
          {"leaders_count", status.leaders},
          {"size_bytes", null_below(0, status.bytes)},
          {"usable_bytes", null_below(0, status.free_bytes)},
          {"is_safe_to_stop", status.stop_risks.empty()},
          {"stop_risks", status.stop_risks},
          {"stop_notes", status.stop_notes}};
}

json::Value node_report_json(const NodeReport& report) {
  json::Value nodes = json::Value::array(), changes = json::Value::array();
  for (const auto& status : report.nodes) nodes.push_back(node_status_json(status));
  for (const auto& one : report.changes)
    changes.push_back({{"type", node_change_name(one.change)},
                       {"node_id", null_below(0, one.node_id)},
                       {"topic_name", null_if_blank(one.topic)},
                       {"replication_factor", null_below(1, one.replication_factor)},
                       {"throttle", null_below(0, one.throttle)},
                       {"is_automatic", one.is_automatic},
                       {"moves_left", one.moves_left},
                       {"bytes_left", null_below(0, one.bytes_left)},
                       {"obstacle", null_if_blank(one.obstacle)}});
  return {{"nodes", std::move(nodes)}, {"changes", std::move(changes)}};
}

json::Value move_plan_json(const MovePlan& plan) {
  json::Value moves = json::Value::array();
  for (const auto& one : plan.moves)
    moves.push_back({{"topic_name", one.topic},
                     {"partition_id", one.partition},
                     {"old_replicas", one.old_replicas},
                     {"new_replicas", one.new_replicas},
                     {"bytes_to_copy", null_below(0, one.bytes_to_copy)}});
  return {{"moves_count", plan.move_count},
          {"bytes_to_copy", null_below(0, plan.bytes_to_copy)},
          {"moves", std::move(moves)},
          {"notes", plan.notes}};
}

}  // namespace barnabas::client
