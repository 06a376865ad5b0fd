// Host names that lead to each broker through one port, because clients name their server in TLS (SNI).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::proxy {

struct BrokerNames {
  std::string pattern = {};  // "broker-{id}.kafka.example"; empty: each broker has a port
  std::uint16_t port = 0;    // that clients connect to; 0: as for advertised_port_offset

  explicit operator bool() const { return !pattern.empty(); }
  bool operator==(const BrokerNames&) const = default;
  // The broker's id; nullopt for all other names. Ignores the case of letters.
  std::optional<std::int32_t> find(std::string_view server_name) const;
  // Requires a pattern.
  std::string name_of(std::int32_t id) const;
};

// Whether clients can resolve this name and send it in TLS, which they do not with addresses.
bool is_host_name(std::string_view name);
// Reads "broker-{id}.kafka.example:9093"; the port may be missing. The error is a sentence.
Result<BrokerNames, std::string> parse_broker_names(std::string_view text);

}  // namespace barnabas::proxy
