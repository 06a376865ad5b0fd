#include "broker/cluster/remote_cluster.h"

#include <future>
#include <thread>
#include <utility>

#include "common/logging.h"
#include "protocol/error_code.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {
namespace {

const Logger cluster_logger("kafka.server.BrokerServer");

constexpr std::int8_t kControllerEndpoints = 2;  // EndpointType
constexpr std::chrono::milliseconds kAnswerTimeout(2'000);
constexpr std::chrono::milliseconds kBetweenAttempts(50);
constexpr std::string_view kTooOldAdvice =
    "The controller does not tell the cluster's id yet. Below metadata.version 3.7-IV0 it never does: then "
    "set CLUSTER_ID, or format the directory with kafka-storage";

}  // namespace

RemoteCluster::RemoteCluster(network::IoThreads& threads, const MetadataCache& metadata,
                             std::vector<ControllerLocation::Node> quorum, std::int32_t broker_id,
                             std::shared_ptr<const security::ClientSecurity> security)
    : threads_(threads),
      broker_id_(broker_id),
      location_(std::move(quorum), std::move(security)),
      // The purpose is "changes". A controller of 0.3.0 checks the changes again without the word before it.
      changes_(threads, location_, "checked-changes", broker_id),
      heartbeats_(threads, location_, "heartbeats", broker_id),
      forwarding_(threads, location_, "forwarding", broker_id),
      controller_(changes_, threads, metadata) {}

Result<std::string, std::string> RemoteCluster::find_cluster_id(std::chrono::milliseconds timeout) {
  using Response = Result<protocol::DescribeClusterResponse, client::Error>;
  client::Servers servers(threads_, threads_.shared_loop(0),
                          Peers::options("start", broker_id_, location_.security()));
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  bool told = false;
  bool has_advised = false;
  while (true) {
    const client::Address node = location_.next_node();
    std::promise<Response> promise;
    protocol::DescribeClusterRequest request;
    request.endpoint_type = kControllerEndpoints;
    servers.send<protocol::DescribeClusterResponse>(
        node, request, {.timeout = kAnswerTimeout},
        [&promise](Response response) { promise.set_value(std::move(response)); });
    const Response response = promise.get_future().get();
    if (response && response->error_code == 0) return response->cluster_id;
    // Apache Kafka's controller also answers like this until it has read its metadata.
    const bool is_too_old =
        response && response->error_code == protocol::wire(protocol::ErrorCode::kUnsupportedVersion);
    if (is_too_old && !std::exchange(has_advised, true)) cluster_logger.info(kTooOldAdvice);
    const std::string why = response ? response->error_message.value_or("") : response.error().to_string();
    if (std::chrono::steady_clock::now() >= deadline)
      return unexpected(concat("No controller of the quorum has answered within ", timeout.count(),
                               " ms. The last attempt went to ", node.to_string(), why.empty() ? "" : ": ",
                               why, ". Start the controllers, and check their addresses and logs"));
    if (!std::exchange(told, true)) cluster_logger.info("Waiting for a controller of the quorum: ", why);
    std::this_thread::sleep_for(kBetweenAttempts);
  }
}

RemoteCluster::Probe RemoteCluster::probe(std::chrono::milliseconds timeout) {
  using Response = Result<protocol::DescribeClusterResponse, client::Error>;
  client::Servers servers(threads_, threads_.shared_loop(0),
                          Peers::options("start", broker_id_, location_.security()));
  std::vector<std::future<Response>> responses;
  for (const ControllerLocation::Node& node : location_.nodes()) {
    auto promise = std::make_shared<std::promise<Response>>();
    responses.push_back(promise->get_future());
    protocol::DescribeClusterRequest request;
    request.endpoint_type = kControllerEndpoints;
    servers.send<protocol::DescribeClusterResponse>(
        node.address, request, {.timeout = timeout},
        [promise](Response response) { promise->set_value(std::move(response)); });
  }
  Probe found;
  for (std::future<Response>& coming : responses) {
    const Response response = coming.get();
    if (response && response->error_code == 0) found.cluster_id = response->cluster_id;
    if (response && response->error_code == protocol::wire(kWaitsForCluster)) {
      ++found.empty_nodes;
      if (response->controller_id >= 0) found.founder = std::min(found.founder, response->controller_id);
    }
    if (response ? response->error_code == protocol::wire(protocol::ErrorCode::kClusterAuthorizationFailed)
                 : response.error().kind == client::Error::Kind::kNotAuthenticated)
      ++found.refusing_nodes;
    if (!response) found.failures += concat("; ", response.error().to_string());
  }
  return found;
}

Result<void, std::string> RemoteCluster::follow(MetadataFollower::Node node, controller::HistoryFile history,
                                                QuorumTraffic& traffic,
                                                controller::Controller::Publisher publisher) {
  follower_ =
      std::make_unique<MetadataFollower>(threads_, location_, std::move(node), std::move(history), traffic);
  return follower_->start(std::move(publisher));
}

std::unique_ptr<Membership> RemoteCluster::membership(RemoteMembership::Settings settings) {
  return std::make_unique<RemoteMembership>(
      RemoteMembership::Environment{heartbeats_, threads_, [this] { return follower_->published(); },
                                    [this](std::int64_t offset, std::chrono::milliseconds timeout) {
                                      return follower_->await(offset, timeout);
                                    }},
      std::move(settings));
}

void RemoteCluster::stop() {
  if (follower_) follower_->stop();
  for (ControllerClient* client : {&changes_, &heartbeats_, &forwarding_}) client->stop();
}

}  // namespace barnabas::broker
