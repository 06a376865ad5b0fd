#include "node/simulation/resizer.h"

#include "controller/balance/changes.h"
#include "node/simulation/clients/requests.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"

namespace barnabas::node::simulation {
namespace {

using controller::balance::Change;

using Request = protocol::AlterPartitionReassignmentsRequest;

protocol::AlterPartitionReassignmentsResponse ask_for(Client& client, Change change, Request request = {}) {
  request.change = std::to_underlying(change);
  request.throttle = scheduler().dice().pick({-1, 50'000});
  auto response =
      client.exchange<protocol::AlterPartitionReassignmentsResponse>(client.any_broker(), request, 0);
  note_detail(concat("The operator asks for the change ", static_cast<int>(change), ": ",
                     response.error_message.value_or("")));
  return response;
}

}  // namespace

void Resizer::maybe_add_node() {
  joining_.reset();
  if (has_added_ || leaving_ || (plan_.brokers.size() > plan_.copies && dice_.one_in(2))) return;
  has_added_ = needs_rebalance_ = true;
  const int node = joining_.emplace(plan_.last_founder + 1);
  members_.nodes.push_back(node);
  members_.brokers.push_back(node);
  if (plan_.has_changing_voters && dice_.one_in(2)) members_.controllers.push_back(node);
  note_step(concat("node ", node, " joins", has(plan_.controllers, node) ? " with a vote" : ""));
  hosts_.try_emplace(node, plan_, node, store_, hosts_.begin()->second.observer()).first->second.start();
  reach("added_nodes");
}

void Resizer::maybe_remove_node(Mishaps& mishaps) {
  if (has_removed_ || (joining_ && dice_.one_in(3))) return;
  // The vote of a joining node may come after the removal.
  const std::size_t voters = plan_.controllers.size() - (joining_ && has(plan_.controllers, *joining_));
  Ids candidates = plan_.nodes;
  std::erase_if(candidates, [&](int node) {
    return node == joining_ || (has(plan_.brokers, node) && plan_.brokers.size() <= plan_.copies) ||
           (has(plan_.controllers, node) && voters <= (plan_.is_redundant ? 3 : 1));
  });
  if (candidates.empty()) return;
  has_removed_ = true;
  const int node = leaving_.emplace(dice_.element(candidates));
  if (has(plan_.controllers, node)) members_.has_changing_voters = true;
  is_lost_ = plan_.is_redundant && dice_.one_in(2) && mishaps.lose_machine(node);
  note_step(concat("node ", node, is_lost_ ? " is lost" : " should leave"));
}

bool Resizer::ask_for_removal(Client& client, int node) {
  Request request;
  request.node_id = node;
  const auto response = ask_for(client, Change::kRemove, request);
  // Internal topics grow with the cluster. The refusal names one, and advises a lower factor.
  if (response.error_code == protocol::wire(ErrorCode::kInvalidReplicationFactor)) {
    request.topic = split(response.error_message.value(), ' ').at(1);
    request.replication_factor = static_cast<std::int16_t>(plan_.copies);
    ask_for(client, Change::kFactor, request);
  }
  require_success(response.error_code, concat("the removal of node ", node));
  return response.notes.empty() || !response.notes[0].ends_with("was removed already.");
}

void Resizer::step() {
  if (leaving_) ask_for_removal(client_, *leaving_);
  if (!needs_rebalance_) return;
  std::size_t brokers = 0;
  client_.describe(client_.any_broker(), &brokers);
  if (brokers < plan_.brokers.size() && dice_.one_in(2)) return;
  require_success(ask_for(client_, Change::kRebalance).error_code, "the rebalance");
  needs_rebalance_ = brokers < plan_.brokers.size();
}

// If the other replicas have crashed, only the dead one is known to be complete. They have lost nothing, so
// the election must not either, once they all run.
void Resizer::follow_advice(Client& client) {
  const auto is_ready = [this](int node) { return node == leaving_ || hosts_.at(node).trouble().empty(); };
  if (!std::ranges::all_of(plan_.nodes, is_ready))
    ready_at_ = kNever;
  else
    ready_at_ = std::min(ready_at_, scheduler().now());
  if (scheduler().now() - 5s < ready_at_) return;
  protocol::ListPartitionReassignmentsRequest request;
  request.include_nodes = true;
  const auto status =
      client.ask<protocol::ListPartitionReassignmentsResponse>(client.any_broker(), request, 0);
  for (const auto& change : status.changes) {
    if (!change.obstacle.contains("--election-type unclean")) continue;
    note_step("the operator allows unclean elections");
    reach("advised_elections");
    return elect_leaders(client, Election::kUnclean);
  }
}

void Resizer::require_removed(Client& client, Mishaps& mishaps) {
  if (!leaving_) return;
  const int node = *leaving_;
  if (is_lost_) follow_advice(client);
  if (ask_for_removal(client, node)) throw Setback{concat("node ", node, " is still a member")};
  if (!is_lost_ && !hosts_.at(node).is_removed())
    throw Setback{concat("node ", node, " has not noticed its removal: ", hosts_.at(node).trouble())};
  leaving_.reset();
  mishaps.forget(node);
  hosts_.at(node).kill();
  former_hosts_.insert(hosts_.extract(node));
  for (Ids* ids : {&members_.nodes, &members_.brokers, &members_.controllers}) std::erase(*ids, node);
  note_step(concat("node ", node, " has left"));
  reach(is_lost_ ? "removed_dead_nodes" : "removed_nodes");
}

}  // namespace barnabas::node::simulation
