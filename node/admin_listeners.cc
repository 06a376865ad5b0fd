#include "node/admin_listeners.h"

#include <algorithm>
#include <optional>
#include <set>

#include "client/metadata.h"
#include "common/strings/text.h"
#include "network/socket_address.h"
#include "network/unique_socket.h"

namespace barnabas::node {
namespace {

// The port of "auto" and "auto:PORT"; nullopt for other items.
std::optional<std::uint16_t> automatic_port(std::string_view item) {
  constexpr std::uint16_t kUsualPort = 9080;
  constexpr std::string_view kWithPort = "auto:";
  if (item == "auto") return kUsualPort;
  return item.starts_with(kWithPort) ? parse_number<std::uint16_t>(item.substr(kWithPort.size()))
                                     : std::nullopt;
}

const std::vector<broker::ListenerEndpoint>& served(const broker::ListenerSettings& listeners) {
  return listeners.broker.empty() ? listeners.controller : listeners.broker;
}

// The addresses that the listeners are bound to, and the loopback address for probes.
std::set<std::string> bound_hosts(const broker::ListenerSettings& listeners) {
  std::set<std::string> hosts{"127.0.0.1"};
  for (const broker::ListenerEndpoint& listener : served(listeners)) {
    const auto found = network::resolve_for_binding(listener.host, 0);
    if (!found) continue;
    const auto usable = std::ranges::find_if(*found, [](const network::SocketAddress& address) {
      const network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
      return ::bind(socket.get(), address.get(), address.size) == 0;
    });
    if (usable != found->end()) hosts.insert(usable->host());
  }
  for (const char* all : {"::", "0.0.0.0"})
    if (hosts.contains(all)) return {all};
  return hosts;
}

std::vector<std::string> http_addresses(std::vector<std::string> items,
                                        const broker::ListenerSettings& listeners, bool on_free_ports) {
  std::vector<std::string> addresses;
  for (std::string& item : items) {
    const auto port = automatic_port(item);
    if (!port) {
      addresses.push_back(std::move(item));
      continue;
    }
    for (const std::string& host : bound_hosts(listeners))
      addresses.push_back(concat("http://", client::Address{host, on_free_ports ? std::uint16_t{0} : *port}));
  }
  return addresses;
}

// A page of another site cannot have such a name, so it cannot reach the endpoint through a browser.
void allow_names_of_networks(const broker::ListenerSettings& listeners, http::Access& access) {
  http::allow_private_hosts(access);
  for (const auto* advertised : {&listeners.advertised, &listeners.advertised_controller})
    for (const broker::ListenerEndpoint& listener : *advertised)
      access.allowed_hosts.push_back(listener.host);
}

http::Access with_allowed_hosts(const broker::ConfigLayers& layers) {
  return {.allowed_hosts = layers.list("admin.allowed.hosts"),
          .hosts_hint = "Add it to admin.allowed.hosts."};
}

}  // namespace

http::ServerOptions admin_options(const broker::ConfigLayers& layers,
                                  const broker::ListenerSettings& listeners) {
  http::Access access = with_allowed_hosts(layers);
  access.token_hint = "The token is the value of the setting admin.token.";
  access.is_read_only = layers.flag("admin.read.only");
  if (const auto token = layers.find("admin.token")) access.token = std::get<std::string>(*token);
  const bool has_acls = !layers.text("authorizer.class.name").empty();
  const bool is_secured = std::ranges::any_of(
      served(listeners), [](const broker::ListenerEndpoint& one) { return one.protocol != "PLAINTEXT"; });
  if (!access.token.empty() || has_acls) access.readers = http::Readers::kThisMachine;
  if (!layers.list("barnabas.redpanda.listeners").empty() ||
      std::ranges::any_of(layers.list("admin.listeners"),
                          [](const std::string& item) { return automatic_port(item).has_value(); })) {
    allow_names_of_networks(listeners, access);
    const bool admits_few = layers.integer("max.connections.per.ip") == 0;
    access.hides_names = is_secured || has_acls || admits_few;
    // A controller does not know what the listeners of brokers demand.
    if (listeners.broker.empty() || admits_few) access.readers = http::Readers::kThisMachine;
    if (has_acls) access.readers = http::Readers::kNone;
  }
  // HTTP must not show what a listener with TLS or SASL protects.
  if (is_secured) access.readers = http::Readers::kNone;
  return {.listeners = http_addresses(layers.list("admin.listeners"), listeners, false),
          .access = std::move(access)};
}

std::vector<std::string> redpanda_addresses(const broker::ConfigLayers& layers,
                                            const broker::ListenerSettings& listeners) {
  return http_addresses(layers.list("barnabas.redpanda.listeners"), listeners, false);
}

http::Access service_access(const broker::ConfigLayers& layers, const broker::ListenerSettings& listeners) {
  http::Access access = with_allowed_hosts(layers);
  allow_names_of_networks(listeners, access);
  return access;
}

std::vector<std::string> admin_listeners_on_free_ports(const broker::ConfigLayers& layers,
                                                       const broker::ListenerSettings& listeners) {
  // Settings with ZooKeeper were written for Kafka, whose brokers share a machine without naming this port.
  if (!layers.is_set("admin.listeners") && layers.is_set("barnabas.controller.security.listener"))
    return {"http://127.0.0.1:0"};
  return http_addresses(layers.list("admin.listeners"), listeners, true);
}

}  // namespace barnabas::node
