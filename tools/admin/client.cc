#include "tools/admin/client.h"

#include <algorithm>

#include "client/admin/cluster.h"

namespace barnabas::tools {

using client::Error;
using protocol::ErrorCode;

Failure failure_of(const Error& error) {
  switch (error.kind) {
    case Error::Kind::kRefused:
      return Failure(error.code, error.message.empty() ? std::nullopt : std::optional(error.message));
    case Error::Kind::kUnsupportedVersion:
      return Failure(ErrorCode::kUnsupportedVersion, error.message);
    case Error::Kind::kNotAuthenticated:
      return Failure(ErrorCode::kSaslAuthenticationFailed, error.message);
    case Error::Kind::kMalformedResponse:
      return {"org.apache.kafka.common.KafkaException", error.message};
    case Error::Kind::kStopped:
      return Failure(ErrorCode::kRequestTimedOut, "The tool was stopped before the cluster answered.");
    case Error::Kind::kTimedOut:
      return Failure(ErrorCode::kRequestTimedOut, error.to_string());
    case Error::Kind::kCannotConnect:
    case Error::Kind::kDisconnected:
      break;
  }
  return Failure(ErrorCode::kNetworkException, error.to_string());
}

AdminClient::AdminClient(AdminSettings settings) : settings_(std::move(settings)) {
  client::ClusterOptions options = settings_.cluster;
  options.bootstrap_servers = settings_.bootstrap_servers;
  options.client_id = settings_.client_id;
  options.metadata_timeout = settings_.request_timeout;
  options.security = settings_.security;
  options.on_nodes_changed = [this](const client::ClusterNodes&) { has_nodes_ = true; };
  if (settings_.of_controllers || settings_.has_one_server)
    controllers_ = std::make_unique<client::Controllers>(threads_, threads_.shared_loop(0),
                                                         std::move(options), settings_.has_one_server);
  else
    cluster_ = std::make_unique<client::Cluster>(threads_, threads_.shared_loop(0), std::move(options));
}

client::Sender& AdminClient::sender() const {
  if (cluster_) return *cluster_;
  return *controllers_;
}

client::Admin AdminClient::admin() const {
  return {sender(),
          {settings_.api_timeout,
           settings_.request_timeout,
           {settings_.retry_backoff, std::max(settings_.retry_backoff, settings_.cluster.refresh.max)},
           [retries = settings_.retries] { return retries && !stop_is_overdue(); }}};
}

void AdminClient::wait_for(const std::future<void>& arrival) {
  const auto began = std::chrono::steady_clock::now();
  while (arrival.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready)
    if (stop_is_overdue(began)) stop();
}

bool AdminClient::is_live(std::int32_t broker) {
  return std::ranges::count(nodes().nodes, broker, &client::Node::id) != 0;
}

bool AdminClient::wait_while_live(std::int32_t broker, const std::future<void>& arrival) {
  const auto began = std::chrono::steady_clock::now();
  while (arrival.wait_for(std::chrono::milliseconds(500)) != std::future_status::ready) {
    if (stop_is_overdue(began)) stop();
    nodes_ = call(client::find_brokers());
    if (!is_live(broker)) return false;
  }
  return true;
}

void AdminClient::stop() {
  if (cluster_) cluster_->stop();
  if (controllers_) controllers_->stop();
}

void AdminClient::fail(std::string_view call, const Error& error) const {
  if (!error.is_of_connection()) throw failure_of(error);
  if (!has_nodes_)
    throw Failure(ErrorCode::kRequestTimedOut,
                  concat("Timed out waiting for a node assignment. Call: ", call));
  throw Failure(ErrorCode::kRequestTimedOut, concat("Call(callName=", call, ") timed out after ",
                                                    error.attempts, " attempt(s): ", error.to_string()));
}

const client::ClusterNodes& AdminClient::nodes() {
  if (!nodes_.nodes.empty()) return nodes_;
  if (!uses_controllers()) return nodes_ = call(client::find_brokers());
  return nodes_ = client::nodes_in(call(client::describe_cluster({.of_controllers = true})));
}

void AdminClient::limit_time(std::chrono::milliseconds timeout) {
  settings_.api_timeout = timeout;
  settings_.request_timeout = std::min(settings_.request_timeout, timeout);
}

}  // namespace barnabas::tools
