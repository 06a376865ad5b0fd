#include "proxy/address.h"

#include "common/host_port.h"
#include "common/text.h"

namespace barnabas::proxy {

Result<Address, std::string> parse_address(std::string_view text) {
  const auto address = parse_host_port(text);
  if (!address) return unexpected(concat("'", text, "' is not HOST:PORT"));
  const auto& [host, port] = *address;
  if (host.contains(':') && text.starts_with(host + ':'))
    return unexpected(concat("'", text, "' needs brackets around its IPv6 address: [", host, "]:", port));
  return Address{host, port};
}

}  // namespace barnabas::proxy
