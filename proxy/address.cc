#include "proxy/address.h"

#include "common/host_port.h"
#include "common/strings/text.h"

namespace barnabas::proxy {

Result<Address, std::string> parse_address(std::string_view text) {
  const auto address = parse_host_port(text);
  if (!address) return unexpected(concat("'", text, "' is not HOST:PORT"));
  const auto& [host, port] = *address;
  if (host.contains(':') && text.starts_with(host + ':'))
    return unexpected(concat("'", text, "' needs brackets around its IPv6 address: [", host, "]:", port));
  return Address{host, port};
}

std::string read_servers(std::string_view text, std::vector<Address>& servers) {
  servers.clear();
  for (const std::string& part : split(text, ',')) {
    auto address = parse_address(part);
    if (!address) return std::move(address.error());
    if (address->host.empty() || address->port == 0) return concat("'", part, "' needs a host and a port");
    servers.push_back(std::move(*address));
  }
  return servers.empty() ? "at least one HOST:PORT is needed" : std::string();
}

}  // namespace barnabas::proxy
