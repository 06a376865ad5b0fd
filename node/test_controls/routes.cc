#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/strings/text.h"
#include "node/test_controls/test_controls.h"
#include "services/route_row.h"

namespace barnabas::node {
namespace {

using Json = json::Value;
using http::Request;
using NodeState = TestControls::NodeState;
using Acted = TestControls::Outcome;
using ControlRow = services::RouteRow<Acted (*)(TestControls&, const Request&), services::TokenOnly>;

http::Response state_of(TestControls& controls) {
  Json nodes = Json::array(), snapshots = Json::array();
  for (const auto& [id, state] : controls.nodes()) {
    const char* name = state == NodeState::kRunning  ? "running"
                       : state == NodeState::kPaused ? "paused"
                                                     : "stopped";
    nodes.push_back({{"node_id", id}, {"state", name}});
  }
  for (const auto& [name, files] : controls.snapshots()) snapshots.push_back(name);
  const Json state{{"nodes", std::move(nodes)},
                   {"snapshots", std::move(snapshots)},
                   {"faults", controls.faults().rules()},
                   {"injected_faults", controls.faults().injected.value()},
                   {"clock_advanced_ms", controls.clock().total_ms()}};
  return {.body = json::print(state)};
}

// Continues with `text` as a number from 0 on.
template <class Next>
Acted with_number(std::string_view name, const std::optional<std::string>& text, Next next) {
  const std::int32_t number = parse_number<std::int32_t>(text.value_or("")).value_or(-1);
  if (number < 0) return unexpected(http::error_response(400, concat("'", name, "' must be a number.")));
  return next(number);
}

Acted set_faults(TestControls& controls, const Request& request) {
  auto rules = dispatch::parse_faults(request.query_values("rule"));
  if (!rules) return unexpected(http::error_response(400, rules.error()));
  return with_number("seed", request.query_value("seed").value_or("1"), [&](std::int32_t seed) {
    controls.faults().set(std::move(*rules), static_cast<std::uint64_t>(seed));
    return Acted();
  });
}

Acted advance_clock(TestControls& controls, const Request& request) {
  const auto ms = parse_number<std::int64_t>(request.query_value("ms").value_or(""));
  if (!ms || *ms < 0) return unexpected(http::error_response(400, "'ms' must be a number from 0 on."));
  return controls.advance_clock(*ms);
}

template <NodeState kWanted>
Acted change_node(TestControls& controls, const Request& request) {
  return with_number("node_id", request.parameter("node_id"),
                     [&](std::int32_t id) { return controls.change_node(id, kWanted); });
}

Acted set_leader(TestControls& controls, const Request& request) {
  return with_number("partition_id", request.parameter("partition_id"), [&](std::int32_t partition) {
    return with_number("node", request.query_value("node"), [&](std::int32_t id) {
      return controls.move_leader({request.parameter("topic_name"), partition}, id);
    });
  });
}

template <client::Coordinator::Kind kKind>
Acted set_coordinator(TestControls& controls, const Request& request) {
  return with_number("node", request.query_value("node"), [&](std::int32_t id) {
    return controls.move_coordinator({request.parameter("id"), kKind}, id);
  });
}

std::vector<ControlRow> control_rows() {
  const http::QueryParameter target{"node", "integer", "The id of the node.", true};
  return {
      ControlRow("GET", "/barnabas/v1/test", "getTestState",
                 "The nodes, snapshots and faults. All controls return this.",
                 [](TestControls&, const Request&) { return Acted(); }),
      ControlRow("POST", "/barnabas/v1/test/reset", "resetAll",
                 "Erases all data, and applies the seed file again.",
                 [](TestControls& controls, const Request&) { return controls.reset(); }),
      ControlRow(
          "POST", "/barnabas/v1/test/empty", "emptyTopics",
          "Deletes the records of all topics. Topics, groups and connections stay.",
          [](TestControls& controls, const Request& of) { return controls.empty(of.query_values("keep")); },
          {{"keep", "string", "A topic whose records stay.", false, true}}),
      ControlRow("POST", "/barnabas/v1/test/clock:advance", "advanceClock",
                 "Ages records, offsets and transactions, and removes what has expired.", advance_clock,
                 {{"ms", "integer", "The time to skip, in milliseconds.", true}}),
      ControlRow("PUT", "/barnabas/v1/test/snapshots/{name}", "takeSnapshot", "Copies all data into memory.",
                 [](TestControls& controls, const Request& of) {
                   return controls.take_snapshot(of.parameter("name"));
                 }),
      ControlRow(
          "POST", "/barnabas/v1/test/snapshots/{name}/restore", "restoreSnapshot",
          "Replaces all data by that of the snapshot.",
          [](TestControls& controls, const Request& of) { return controls.restore(of.parameter("name")); }),
      ControlRow("DELETE", "/barnabas/v1/test/snapshots/{name}", "deleteSnapshot",
                 "Frees the snapshot's memory.",
                 [](TestControls& controls, const Request& of) {
                   return controls.delete_snapshot(of.parameter("name"));
                 }),
      ControlRow("PUT", "/barnabas/v1/test/faults", "setFaults",
                 "Replaces the fault rules; without a rule, there are none.", set_faults,
                 {{"rule", "string", "A rule, as for the proxy.", false, true},
                  {"seed", "integer", "The same seed gives the same decisions."}}),
      ControlRow("POST", "/barnabas/v1/test/nodes/{node_id}/stop", "stopNode", "Shuts a node down cleanly.",
                 change_node<NodeState::kStopped>),
      ControlRow("POST", "/barnabas/v1/test/nodes/{node_id}/pause", "pauseNode",
                 "The node keeps its connections, but reads and sends nothing.",
                 change_node<NodeState::kPaused>),
      ControlRow("POST", "/barnabas/v1/test/nodes/{node_id}/start", "startNode",
                 "Starts a stopped node, or ends its pause.", change_node<NodeState::kRunning>),
      ControlRow("PUT", "/barnabas/v1/test/topics/{topic_name}/partitions/{partition_id}/leader",
                 "moveLeader", "Makes a node the leader of the partition.", set_leader, {target}),
      ControlRow("PUT", "/barnabas/v1/test/groups/{id}/coordinator", "moveGroupCoordinator",
                 "Makes a node the coordinator of the group.",
                 set_coordinator<client::Coordinator::Kind::kGroup>, {target}),
      ControlRow("PUT", "/barnabas/v1/test/transactions/{id}/coordinator", "moveTransactionCoordinator",
                 "Makes a node the coordinator of the transactional id.",
                 set_coordinator<client::Coordinator::Kind::kTransaction>, {target}),
  };
}

}  // namespace

http::Router test_routes(TestControls& controls) {
  http::Router router;
  for (const ControlRow& row : control_rows()) {
    auto handler = [&controls, act = row.run](http::RequestPtr request, http::Responder responder) {
      controls.run([&controls, act, asked = std::move(request), own = std::move(responder)]() mutable {
        Acted acted = act(controls, *asked);
        own.send(acted ? state_of(controls) : std::move(acted.error()));
      });
    };
    router.add(row.route(std::move(handler), http::Audience::kTokenHolders));
  }
  return router;
}

}  // namespace barnabas::node
