#include "broker/configs/cluster_settings.h"

#include <algorithm>

#include "broker/configs/component_settings.h"
#include "common/host_port.h"
#include "common/strings/text.h"
#include "network/socket_address.h"

namespace barnabas::broker {
namespace {

std::chrono::milliseconds duration_of(const ConfigLayers& layers, std::string_view key) {
  return std::chrono::milliseconds(layers.integer(key));
}

}  // namespace

bool is_controller(const ConfigLayers& layers) {
  const auto roles = layers.find("process.roles");
  return !roles || std::ranges::count(std::get<OptionList>(*roles), "controller") > 0;
}

Result<std::vector<ControllerLocation::Node>, std::string> quorum_nodes(
    const ConfigLayers& layers, const std::vector<controller::Voter>& voters) {
  std::vector<ControllerLocation::Node> nodes;
  for (const controller::Voter& voter : voters)
    nodes.push_back({voter.key.id, {voter.endpoints.front().host, voter.endpoints.front().port}});
  if (!nodes.empty()) return nodes;
  for (const std::string& server : layers.list("controller.quorum.bootstrap.servers")) {
    const auto address = parse_host_port(server);
    if (!address)
      return unexpected(concat("Invalid value ", server,
                               " for configuration controller.quorum.bootstrap.servers: the expected form is "
                               "host:port"));
    nodes.push_back({-1, {address->host, address->port}});
  }
  if (nodes.empty()) return unexpected(std::string("No node of the controller quorum is configured"));
  return nodes;
}

bool is_own_listener(const client::Address& node, const ListenerSettings& listeners,
                     const std::string& host_name, bool is_only_entry) {
  const auto has_port = [&node](const ListenerEndpoint& own) { return own.port == node.port; };
  if (std::ranges::none_of(listeners.controller, has_port) &&
      std::ranges::none_of(listeners.advertised_controller, has_port))
    return false;
  // A name of this node counts even if it cannot be resolved yet, as that of a pod that is not ready.
  const auto has_host = [&node](const ListenerEndpoint& own) { return own.host == node.host; };
  const bool is_named = std::ranges::any_of(listeners.advertised_controller, has_host) ||
                        std::ranges::any_of(listeners.advertised, has_host);
  if (is_named || node.host == "localhost" || node.host == host_name ||
      node.host.starts_with(host_name + ".") || host_name.starts_with(node.host + "."))
    return true;
  // Nodes of one machine may have the same port at different loopback addresses.
  const auto is_beside = [&node](const ListenerEndpoint& own) {
    return own.host.starts_with("127.") && node.host.starts_with("127.") && own.host != node.host;
  };
  if (!is_only_entry && !listeners.controller.empty() && std::ranges::all_of(listeners.controller, is_beside))
    return false;
  const auto addresses = network::resolve_for_connecting(node.host, node.port);
  return addresses && std::ranges::any_of(*addresses, network::is_of_this_machine);
}

RemoteMembership::Settings membership_settings(const ConfigLayers& layers) {
  RemoteMembership::Settings settings;
  settings.interval = duration_of(layers, "broker.heartbeat.interval.ms");
  settings.session_timeout = duration_of(layers, "broker.session.timeout.ms");
  settings.join_timeout = duration_of(layers, "initial.broker.registration.timeout.ms");
  return settings;
}

FetcherSettings fetcher_settings(const ConfigLayers& layers, std::int32_t broker_id) {
  FetcherSettings settings;
  settings.broker_id = broker_id;
  settings.wait = duration_of(layers, "replica.fetch.wait.max.ms");
  settings.timeout = duration_of(layers, "replica.socket.timeout.ms");
  settings.backoff = duration_of(layers, "replica.fetch.backoff.ms");
  settings.bytes_min = static_cast<std::int32_t>(layers.integer("replica.fetch.min.bytes"));
  settings.bytes_max = static_cast<std::int32_t>(layers.integer("replica.fetch.response.max.bytes"));
  settings.partition_bytes_max = static_cast<std::int32_t>(layers.integer("replica.fetch.max.bytes"));
  return settings;
}

bool selects_by_rack(const ConfigLayers& layers) {
  const auto selector = layers.find("replica.selector.class");
  return selector && std::get<std::string>(*selector).ends_with("RackAwareReplicaSelector");
}

}  // namespace barnabas::broker
