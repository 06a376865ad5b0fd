#include "node/quorum_search.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "common/logging.h"
#include "controller/format.h"
#include "network/socket_address.h"
#include "storage/files/file_system.h"

namespace barnabas::node {
namespace {

using Nodes = std::vector<broker::ControllerLocation::Node>;

const Logger search_logger("kafka.server.BrokerServer");

constexpr std::chrono::seconds kTimeForOthers(10);
constexpr std::chrono::milliseconds kProbeInterval(20);
constexpr std::chrono::milliseconds kQuickAnswer(300);
constexpr std::chrono::milliseconds kSlowAnswer(3'000);  // with a login, from far away

// Finds the nodes whose names exist, with one look-up at a time for each. DNS may take many seconds for an
// absent name, so each look-up has a thread outside of the pool. Owned by the starting thread.
class ResolvedNodes {
 public:
  explicit ResolvedNodes(const Nodes& nodes) {
    for (const auto& node : nodes) {
      const bool is_numeric = network::numeric_address(node.address.host, node.address.port).has_value();
      nodes_.emplace_back(node,
                          std::make_shared<std::atomic<State>>(is_numeric ? State::kFound : State::kAbsent));
    }
  }

  // Does not block.
  Nodes poll() {
    Nodes found;
    for (const auto& [node, state] : nodes_) {
      if (*state == State::kFound) found.push_back(node);
      if (*state != State::kAbsent) continue;
      *state = State::kAsked;
      std::thread([address = node.address, result = state] {
        *result =
            network::resolve_for_connecting(address.host, address.port) ? State::kFound : State::kAbsent;
      }).detach();
    }
    return found;
  }

 private:
  enum class State : std::uint8_t { kAbsent, kAsked, kFound };

  std::vector<std::pair<Nodes::value_type, std::shared_ptr<std::atomic<State>>>> nodes_;
};

// Asks the other controllers until one tells the id of its cluster, or until `is_new` accepts the answers.
// `is_late` is true after kTimeForOthers, and `waits` then gets the reason for the wait, again and again.
using IsNew = FunctionRef<bool(const broker::RemoteCluster::Probe& answers, bool is_late)>;
std::optional<std::string> ask_for_cluster(broker::SharedParts& shared, const Nodes& nodes, IsNew is_new,
                                           FunctionRef<void(const std::string&)> waits) {
  std::chrono::milliseconds timeout = kQuickAnswer;
  auto deadline = std::chrono::steady_clock::now() + kTimeForOthers;
  std::string addresses;
  for (const auto& node : nodes) addresses += concat(addresses.empty() ? "" : ", ", node.address.to_string());
  search_logger.info("Asking the other controllers whether they have a cluster: ", addresses);
  ResolvedNodes resolved(nodes);
  for (;; std::this_thread::sleep_for(kProbeInterval)) {
    broker::RemoteCluster others(shared.environment.scheduler, shared.metadata, resolved.poll(),
                                 shared.identity.node_id, shared.environment.controller_security);
    const broker::RemoteCluster::Probe probe = others.probe(timeout);
    const auto left = deadline - std::chrono::steady_clock::now();
    if (probe.cluster_id || is_new(probe, left.count() <= 0)) return probe.cluster_id;
    if (left < 2 * kSlowAnswer) timeout = kSlowAnswer;
    if (left.count() > 0) continue;
    const std::string reason =
        concat("Waiting for the other controllers, because they may have a cluster already. Of ", addresses,
               ", ", probe.empty_nodes, " have answered that they have none", probe.failures);
    search_logger.warn(reason,
                       ". Start them, or correct the list of controllers. In Compose, let them depend on "
                       "this node with service_started");
    waits(reason);
    deadline += kTimeForOthers;
  }
}

// The controller of this node knows where the others are.
Result<Nodes, std::string> own_quorum_node(const broker::SharedParts& shared) {
  if (shared.listeners.advertised_controller.empty())
    return unexpected(std::string("barnabas.controllers.may.join needs a controller listener"));
  const controller::Endpoint own = shared.registered(shared.listeners.advertised_controller.front());
  return Nodes{{shared.identity.node_id, {own.host, own.port}}};
}

bool is_joining(const broker::SharedParts& shared) {
  return storage::exists(shared.environment.files,
                         storage::join_path(shared.logs.metadata_directory(), controller::kJoiningFile));
}

// Of several new controllers with the same bootstrap servers, the first one founds the quorum, and the others
// join it. It may also have lost its disk, so it founds nothing until all others have said that they are new.
// If the lists are in different orders, the lowest id of the first ones wins.
Result<void, std::string> find_founder(broker::SharedParts& shared, const Nodes& quorum, QuorumPlace& place,
                                       const SearchHooks& hooks) {
  bool is_first = false;
  Nodes other_nodes;
  for (const auto& node : quorum) {
    // The first node starts before the names of the others exist, and must not wait for DNS.
    const bool may_be_own = !is_first || node.address.host == quorum.front().address.host ||
                            network::numeric_address(node.address.host, node.address.port);
    if (may_be_own && broker::is_own_listener(node.address, shared.listeners, shared.identity.host_name,
                                              quorum.size() == 1)) {
      is_first |= &node == &quorum.front();
      continue;
    }
    controller::VoterEndpoint endpoint;
    endpoint.host = node.address.host;
    endpoint.port = node.address.port;
    place.bootstrap_nodes.emplace_back().endpoints = {endpoint};
    other_nodes.push_back(node);
  }
  place.joins = is_joining(shared);
  if (place.bootstrap_nodes.empty()) return {};
  place.may_have_peers = true;
  const auto formatted = controller::is_formatted(shared.environment.files, shared.logs.metadata_directory());
  if (!formatted) return unexpected(formatted.error().message);
  if (*formatted || place.joins) return {};
  hooks.answer_probes(is_first);
  std::optional<std::string> id;
  if (other_nodes.size() < quorum.size()) {
    const auto is_new = [&](const broker::RemoteCluster::Probe& answers, bool) {
      return is_first && answers.empty_nodes == other_nodes.size() &&
             answers.founder >= shared.identity.node_id;
    };
    id = ask_for_cluster(shared, other_nodes, is_new, hooks.waits);
    if (!id) return {};
  } else {  // no founder waits for this node, so it may give up
    auto found = broker::RemoteCluster(shared.environment.scheduler, shared.metadata, other_nodes,
                                       shared.identity.node_id, shared.environment.controller_security)
                     .find_cluster_id(broker::membership_settings(*shared.configs.layers()).join_timeout);
    if (!found) return unexpected(std::move(found.error()));
    id = std::move(*found);
  }
  if (!shared.identity.cluster_id.empty() && shared.identity.cluster_id != *id)
    return unexpected(concat("The controllers in controller.quorum.bootstrap.servers belong to cluster ", *id,
                             ", but this node was started for cluster ", shared.identity.cluster_id,
                             ". Check these addresses, this node's volume, and barnabas.cluster.id or "
                             "CLUSTER_ID (docs/troubleshooting.md)"));
  shared.identity.cluster_id = std::move(*id);
  place.joins = true;
  search_logger.info("Joining the controllers of cluster ", shared.identity.cluster_id);
  return {};
}

bool has_no_identity(const broker::SharedParts& shared) {
  std::vector<std::string> directories = broker::log_manager_config(*shared.configs.layers()).directories;
  directories.push_back(shared.logs.metadata_directory());
  return std::ranges::all_of(directories, [&](const std::string& one) {
    const auto read =
        storage::read_file(shared.environment.files, storage::join_path(one, "meta.properties"));
    return !read && read.error().is_not_found();
  });
}

// Gives an empty controller the id of barnabas.new.cluster.id, if that is set. One of several fixed voters
// may have lost its disk, or be added to a cluster, so it asks the others first. With ACLs or passwords, they
// may refuse that question, so the voters of a new cluster derive an id. A broker with a chosen id keeps it,
// and asks only to give a voter with data the time to start.
void name_new_cluster(broker::SharedParts& shared, const QuorumPlace& place,
                      FunctionRef<void(bool)> answer_probes) {
  const auto layers = shared.configs.layers();
  std::string id = layers->text("barnabas.new.cluster.id");
  const bool is_chosen = !shared.identity.cluster_id.empty();
  if ((is_chosen && !shared.is_broker()) || !has_no_identity(shared)) return;
  if (auto others = broker::quorum_nodes(*layers, place.static_voters);
      others && place.static_voters.size() > 1) {
    if (!layers->text("authorizer.class.name").empty() ||
        shared.listeners.controller_protocol.contains("SASL"))
      id.clear();
    std::erase_if(*others, [&](const auto& one) { return one.id == shared.identity.node_id; });
    answer_probes(false);
    // Fewer voters than a majority cannot elect a leader, so a broker would wait anyway. A mere controller
    // starts without one, and a script may start the next one only then. A chosen id must also work with
    // controllers that are too old to answer.
    const bool needs_majority = !is_chosen && (shared.is_broker() || !id.empty());
    const std::size_t enough = needs_majority ? place.static_voters.size() / 2 : 0;
    const auto is_new = [&](const broker::RemoteCluster::Probe& answers, bool is_late) {
      return answers.empty_nodes + answers.refusing_nodes >= (is_late ? enough : others->size());
    };
    id = ask_for_cluster(shared, *others, is_new, [](const std::string&) {}).value_or(id);
  }
  if (!is_chosen) shared.identity.cluster_id = std::move(id);
}

// If the metadata log names the voters, the setting does not make a new node one of them.
Result<void, std::string> join_as_fixed_voter(const broker::SharedParts& shared, QuorumPlace& place) {
  const auto formatted = controller::is_formatted(shared.environment.files, shared.logs.metadata_directory());
  if (!formatted) return unexpected(formatted.error().message);
  place.joins = !*formatted || is_joining(shared);
  return {};
}

}  // namespace

// A broker joins the cluster of the quorum that it is configured with, unless its own controller is all of
// it.
Result<FoundQuorum, std::string> find_quorum(broker::SharedParts& shared, const SearchHooks& hooks) {
  const auto layers = shared.configs.layers();
  auto voters = broker::static_voters(*layers);
  if (!voters) return unexpected(std::move(voters.error()));
  FoundQuorum found;
  QuorumPlace& place = found.place;
  place.static_voters = std::move(*voters);
  place.controls = broker::is_controller(*layers);
  const bool is_dynamic = place.static_voters.empty();
  const bool names_others = !is_dynamic || !layers->list("controller.quorum.bootstrap.servers").empty();
  place.may_have_peers =
      place.static_voters.size() > 1 || (is_dynamic && layers->flag("barnabas.controllers.may.join"));
  if (place.controls && (!is_dynamic || !names_others)) name_new_cluster(shared, place, hooks.answer_probes);
  if (place.controls && place.static_voters.size() > 1)
    if (auto known = join_as_fixed_voter(shared, place); !known) return unexpected(std::move(known.error()));
  if (place.controls && !names_others && !place.may_have_peers) return found;
  auto quorum = names_others ? broker::quorum_nodes(*layers, place.static_voters) : own_quorum_node(shared);
  if (!quorum) return unexpected(std::move(quorum.error()));
  if (place.controls && is_dynamic)
    if (auto known = find_founder(shared, *quorum, place, hooks); !known)
      return unexpected(std::move(known.error()));
  if (place.controls && is_dynamic && !place.joins) name_new_cluster(shared, place, hooks.answer_probes);
  if (place.controls && (!place.may_have_peers || !shared.is_broker())) return found;
  if (place.controls && is_dynamic)
    if (const auto own = own_quorum_node(shared)) quorum->push_back(own->front());  // it knows the others
  place.follows_leader = true;
  found.remote = std::make_unique<broker::RemoteCluster>(shared.environment.scheduler, shared.metadata,
                                                         std::move(*quorum), shared.identity.node_id,
                                                         shared.environment.controller_security);
  if (place.controls || !shared.identity.cluster_id.empty()) return found;
  auto id = found.remote->find_cluster_id(broker::membership_settings(*layers).join_timeout);
  if (!id) return unexpected(std::move(id.error()));
  shared.identity.cluster_id = std::move(*id);
  return found;
}

}  // namespace barnabas::node
