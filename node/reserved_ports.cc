#include "node/reserved_ports.h"

#include <map>

#include "broker/configs/listeners.h"
#include "common/strings/joined.h"
#include "network/socket_address.h"

namespace barnabas::node {

Result<std::uint16_t, std::string> ReservedPorts::reserve(const std::string& host) {
  const auto addresses = network::resolve_for_binding(host, 0);
  if (!addresses) return unexpected(concat("Cannot resolve ", host, ": ", addresses.error()));
  for (const network::SocketAddress& address : *addresses) {
    network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (::bind(socket.get(), address.get(), address.size) != 0) continue;
    return network::local_address_of(sockets_.emplace_back(std::move(socket)).get()).port();
  }
  return unexpected(concat("No port of '", host, "' can be bound"));
}

Result<void, std::string> ReservedPorts::choose(broker::ConfigTexts& texts) {
  std::map<std::string, std::uint16_t> chosen;  // by listener
  // Backwards, so that `listeners` comes before advertised.listeners.
  for (auto at = texts.rbegin(); at != texts.rend(); ++at) {
    auto& [key, value] = *at;
    const bool is_advertised = key == "advertised.listeners";
    if (key != "listeners" && !is_advertised &&
        !(key.starts_with("barnabas.") && key.ends_with(".listeners")))
      continue;
    std::vector<std::string> items = split(value, ',');
    for (std::string& item : items) {
      const auto endpoint = broker::parse_endpoint(item);
      if (!endpoint || endpoint->port != 0) continue;
      const auto port = is_advertised ? chosen[endpoint->name] : reserve(endpoint->host);
      if (!port) return unexpected(concat(key, ": ", port.error()));
      if (key == "listeners") chosen[endpoint->name] = *port;
      item = concat(item.substr(0, item.rfind(':') + 1), *port);
    }
    value = joined(items);
  }
  return {};
}

}  // namespace barnabas::node
