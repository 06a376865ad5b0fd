#include "tools/admin/client.h"

#include <thread>

#include "common/random.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

namespace barnabas::tools {
namespace {

using client::Error;
using protocol::ErrorCode;

constexpr std::chrono::milliseconds kLeastDelay{10};

protocol::DescribeClusterRequest describe_controllers() {
  protocol::DescribeClusterRequest request;
  request.endpoint_type = kControllerEndpoints;
  return request;
}

template <class Described>
std::vector<client::Node> nodes_of(const std::vector<Described>& described, std::int32_t Described::* id) {
  std::vector<client::Node> nodes;
  for (const Described& each : described)
    nodes.push_back({each.*id, {each.host, static_cast<std::uint16_t>(each.port)}, each.rack});
  std::ranges::sort(nodes, {}, &client::Node::id);
  return nodes;
}

}  // namespace

AdminClient::AdminClient(AdminSettings settings) : settings_(std::move(settings)) {
  client::ClusterOptions options = settings_.cluster;
  options.bootstrap_servers = settings_.bootstrap_servers;
  options.client_id = settings_.client_id;
  options.metadata_timeout = settings_.request_timeout;
  options.security = settings_.security;
  options.on_nodes_changed = [this](const client::ClusterNodes&) { has_nodes_ = true; };
  if (settings_.of_controllers)
    controllers_ = std::make_unique<client::Servers>(threads_, threads_.shared_loop(0), std::move(options));
  else
    cluster_ = std::make_unique<client::Cluster>(threads_, threads_.shared_loop(0), std::move(options));
}

void AdminClient::stop() {
  if (cluster_) cluster_->stop();
  if (controllers_) controllers_->stop();
}

Result<client::Address, Error> AdminClient::find_controller(Target target,
                                                            std::chrono::milliseconds timeout) {
  using Answer = Result<protocol::DescribeClusterResponse, Error>;
  const auto& known = settings_.bootstrap_servers;
  std::promise<Answer> promise;
  controllers_->send<protocol::DescribeClusterResponse>(
      known[bootstrap_turn_ % known.size()], describe_controllers(), {.timeout = timeout},
      [&promise](Answer answer) { promise.set_value(std::move(answer)); });
  Answer answer = await(promise.get_future());
  if (answer) {
    throw_if_error(answer->error_code, answer->error_message);
    has_nodes_ = true;
    nodes_ = {
        answer->cluster_id, answer->controller_id,
        nodes_of(answer->brokers, &protocol::DescribeClusterResponse::DescribeClusterBroker::broker_id)};
    const bool is_named = target.kind == Target::Kind::kNode;
    if (const client::Node* found = nodes_.find(is_named ? target.node : nodes_.controller_id))
      return found->address;
    answer = unexpected(
        Error{Error::Kind::kCannotConnect, is_named ? concat("the cluster has no controller ", target.node)
                                                    : "the cluster has no active controller"});
  }
  ++bootstrap_turn_;
  return unexpected(std::move(answer.error()));
}

bool AdminClient::is_busy_code(std::int16_t code) {
  switch (protocol::error_from_wire(code)) {
    case ErrorCode::kNotController:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
      return true;
    default:
      return false;
  }
}

AdminClient::Attempts AdminClient::begin(std::string_view call) const {
  return {.call = call,
          .deadline = std::chrono::steady_clock::now() + settings_.api_timeout,
          .timeout = std::min(settings_.request_timeout, settings_.api_timeout)};
}

bool AdminClient::prepare_next(Attempts& attempts, const Error* error) {
  ++attempts.count;
  if (stop_is_overdue()) {
    stop();
    return false;
  }
  if (!settings_.retries) return false;
  if (error != nullptr &&
      (error->kind == Error::Kind::kUnsupportedVersion || error->kind == Error::Kind::kMalformedResponse ||
       error->kind == Error::Kind::kNotAuthenticated || error->kind == Error::Kind::kStopped))
    return false;
  const client::Backoff backoff{settings_.retry_backoff,
                                std::max(settings_.retry_backoff, settings_.cluster.refresh.max)};
  // Without a connection, the cluster has already waited before its next round of attempts.
  const bool has_waited = cluster_ && error != nullptr && error->kind == Error::Kind::kCannotConnect;
  const auto delay = has_waited ? kLeastDelay : backoff.delay(attempts.count, *system_random());
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(attempts.deadline -
                                                                          std::chrono::steady_clock::now());
  if (left <= std::chrono::milliseconds(0)) return false;
  std::this_thread::sleep_for(std::min(delay, left));
  attempts.timeout =
      std::max(std::chrono::milliseconds(1), std::min(settings_.request_timeout, left - delay));
  return true;
}

void AdminClient::fail(const Attempts& attempts, const Error& error) const {
  switch (error.kind) {
    case Error::Kind::kUnsupportedVersion:
      throw Failure(ErrorCode::kUnsupportedVersion, error.message);
    case Error::Kind::kNotAuthenticated:
      throw Failure(ErrorCode::kSaslAuthenticationFailed, error.message);
    case Error::Kind::kMalformedResponse:
      throw Failure("org.apache.kafka.common.KafkaException", error.to_string());
    case Error::Kind::kStopped:
      throw Failure(ErrorCode::kRequestTimedOut,
                    concat("The tool was stopped before the cluster answered. Call: ", attempts.call));
    case Error::Kind::kCannotConnect:
    case Error::Kind::kDisconnected:
    case Error::Kind::kTimedOut:
      break;
  }
  if (!has_nodes_) {
    throw Failure(ErrorCode::kRequestTimedOut,
                  concat("Timed out waiting for a node assignment. Call: ", attempts.call));
  }
  throw Failure(ErrorCode::kRequestTimedOut, concat("Call(callName=", attempts.call, ") timed out after ",
                                                    attempts.count, " attempt(s): ", error.to_string()));
}

const client::ClusterNodes& AdminClient::nodes() {
  if (!nodes_.nodes.empty()) return nodes_;
  if (controllers_) {
    ask<protocol::DescribeClusterResponse>("listNodes", kAnyNode, describe_controllers());  // fills nodes_
    return nodes_;
  }
  const protocol::MetadataRequest request;  // no topics
  const auto response = ask<protocol::MetadataResponse>("listNodes", kAnyNode, request);
  nodes_ = {response.cluster_id.value_or(""), response.controller_id,
            nodes_of(response.brokers, &protocol::MetadataResponse::MetadataResponseBroker::node_id)};
  return nodes_;
}

void AdminClient::limit_time(std::chrono::milliseconds timeout) {
  settings_.api_timeout = timeout;
  settings_.request_timeout = std::min(settings_.request_timeout, timeout);
}

}  // namespace barnabas::tools
