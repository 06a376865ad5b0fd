// Broker: which cluster a node belongs to, and who founds a new one.
#include <thread>

#include "broker/broker.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/served_apis.h"
#include "common/logging.h"
#include "controller/format.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {
namespace {

const Logger logger("kafka.server.BrokerServer");

// Some stacks start the other nodes only when the first one is ready.
constexpr std::chrono::seconds kTimeForOthers(10);
constexpr std::chrono::milliseconds kBetweenSurveys(20);

// For the first of the bootstrap servers. Returns the id of the others' cluster; nullopt: found one.
std::optional<std::string> find_earlier_cluster(RemoteCluster& others, std::size_t count) {
  const auto deadline = std::chrono::steady_clock::now() + kTimeForOthers;
  logger.info("Asking the other controllers whether they have a cluster");
  do {
    const RemoteCluster::Survey survey = others.survey();
    if (survey.cluster_id || survey.empty_nodes == count) return survey.cluster_id;
    std::this_thread::sleep_for(kBetweenSurveys);
  } while (std::chrono::steady_clock::now() < deadline);
  logger.warn(
      "Not all of controller.quorum.bootstrap.servers answer, so this node founds a cluster. If they "
      "turn out to have one, it joins them while it holds no data");
  return std::nullopt;
}

}  // namespace

// A broker joins the cluster of the quorum that it is configured with, unless its own controller is all of
// it.
Result<void, std::string> Broker::find_cluster() {
  const auto layers = configs_.layers();
  auto voters = static_voters(*layers);
  if (!voters) return unexpected(std::move(voters.error()));
  static_voters_ = std::move(*voters);
  controls_ = is_controller(*layers);
  const bool names_others =
      !static_voters_.empty() || !layers->list("controller.quorum.bootstrap.servers").empty();
  may_have_peers_ =
      static_voters_.size() > 1 || (static_voters_.empty() && layers->flag("barnabas.controllers.may.join"));
  if (controls_ && !names_others && !may_have_peers_) return {};
  auto quorum = names_others ? quorum_nodes(*layers, static_voters_) : own_quorum_node();
  if (!quorum) return unexpected(std::move(quorum.error()));
  if (controls_ && static_voters_.empty())
    if (auto found = find_founder(*quorum); !found) return found;
  if (controls_ && (!may_have_peers_ || !is_broker())) return {};
  if (controls_ && static_voters_.empty())
    if (const auto own = own_quorum_node()) quorum->push_back(own->front());  // it knows the others
  remote_ = std::make_unique<RemoteCluster>(environment_.scheduler, metadata_, std::move(*quorum),
                                            identity_.node_id, environment_.controller_security);
  if (controls_ || !identity_.cluster_id.empty()) return {};
  auto id = remote_->find_cluster_id(membership_settings(*layers).join_timeout);
  if (!id) return unexpected(std::move(id.error()));
  identity_.cluster_id = std::move(*id);
  return {};
}

// The controller of this node knows where the others are.
Result<std::vector<ControllerLocation::Node>, std::string> Broker::own_quorum_node() const {
  if (listeners_.advertised_controller.empty())
    return unexpected(std::string("barnabas.controllers.may.join needs a controller listener"));
  const ListenerEndpoint& own = listeners_.advertised_controller.front();
  return std::vector<ControllerLocation::Node>{
      {identity_.node_id, {own.host.empty() ? identity_.host_name : own.host, own.port}}};
}

// Of several new controllers with the same bootstrap servers, the first one founds the quorum, and the others
// join it. If it comes back with an empty disk, the others have the quorum, and it joins, too.
Result<void, std::string> Broker::find_founder(const std::vector<ControllerLocation::Node>& quorum) {
  bool is_first = false;
  std::vector<ControllerLocation::Node> other_nodes;
  for (const ControllerLocation::Node& node : quorum) {
    if (is_own_listener(node.address, listeners_, identity_.host_name)) {
      is_first |= &node == &quorum.front();
      continue;
    }
    controller::VoterEndpoint endpoint;
    endpoint.host = node.address.host;
    endpoint.port = node.address.port;
    bootstrap_nodes_.emplace_back().endpoints = {endpoint};
    other_nodes.push_back(node);
  }
  joins_quorum_ = storage::exists(environment_.files,
                                  storage::join_path(logs_->metadata_directory(), controller::kJoiningFile));
  if (bootstrap_nodes_.empty()) return {};
  may_have_peers_ = true;
  const auto formatted = controller::is_formatted(environment_.files, logs_->metadata_directory());
  if (!formatted) return unexpected(formatted.error());
  if (*formatted || joins_quorum_) return {};
  answer_surveys();
  RemoteCluster others(environment_.scheduler, metadata_, other_nodes, identity_.node_id,
                       environment_.controller_security);
  std::optional<std::string> id =
      is_first ? find_earlier_cluster(others, other_nodes.size()) : others.survey().cluster_id;
  if (!id && is_first) return {};
  if (!id) {
    auto found = others.find_cluster_id(membership_settings(*configs_.layers()).join_timeout);
    if (!found) return unexpected(std::move(found.error()));
    id = std::move(*found);
  }
  if (!identity_.cluster_id.empty() && identity_.cluster_id != *id)
    return unexpected(concat("The controllers in controller.quorum.bootstrap.servers belong to cluster ", *id,
                             ", but this node was started for cluster ", identity_.cluster_id));
  identity_.cluster_id = std::move(*id);
  joins_quorum_ = true;
  logger.info("Joining the controllers of cluster ", identity_.cluster_id);
  return {};
}

void Broker::answer_surveys() {
  survey_apis_.add<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse>(
      [](const auto&, auto&&, auto reply) {
        protocol::DescribeClusterResponse response;
        response.error_code = protocol::wire(kWaitsForCluster);
        response.error_message = "This controller has no cluster yet.";
        reply.send(response);
      });
  add_login_apis(survey_apis_);
  add_api_versions(survey_apis_, metadata_, client_metrics_, client_software_, unreached_);
  if (environment_.serve_survey) environment_.serve_survey(survey_dispatcher_);
}

void Broker::addressed_as_voter(const Uuid& directory) {
  if (bootstrap_nodes_.empty() || directory.is_zero() || directory == logs_->metadata_directory_id()) return;
  const auto image = controller_->image();
  if (image->controller_id() == identity_.node_id && image->controllers().size() == 1 &&
      environment_.found_other_cluster)
    environment_.found_other_cluster(
        "This node has founded a cluster, but the others of controller.quorum.bootstrap.servers have an "
        "older one");
}

}  // namespace barnabas::broker
