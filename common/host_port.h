// Parses "host:port".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/strings/text.h"

namespace barnabas {

struct HostPort {
  std::string host;  // may be empty; without the brackets of "[::1]"
  std::uint16_t port = 0;
};

// nullopt unless a port follows the last colon. Does not check the host.
inline std::optional<HostPort> parse_host_port(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
  if (!port) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return HostPort{std::string(host), *port};
}

}  // namespace barnabas
