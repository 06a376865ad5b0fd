// A snapshot of a client's connection to a node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace barnabas {

struct OpenConnection {
  std::uint64_t id = 0;
  std::string listener;
  std::string host;  // of the client
  std::uint16_t port = 0;
  std::int64_t opened_ms = 0;
  // None of these until the client has sent it.
  std::optional<std::string> principal, client_id, software_name, software_version;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
};

}  // namespace barnabas
