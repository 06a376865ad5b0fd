// How to reach servers that cannot be reached at the addresses by which they are known.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace barnabas::network {

// A proxy server that opens TCP connections for its clients.
struct Tunnel {
  enum class Kind : std::uint8_t { kNone, kSocks5, kHttpConnect };
  Kind kind = Kind::kNone;
  std::string host = {};
  std::uint16_t port = 0;
  std::string user = {};  // empty: no login
  std::string password = {};
  bool operator==(const Tunnel&) const = default;
};

// Connections for `host` and `port` go to `to_host` and `to_port`.
struct Redirect {
  std::string host;
  std::uint16_t port = 0;  // 0: any
  std::string to_host;
  std::uint16_t to_port = 0;  // 0: the same
  bool operator==(const Redirect&) const = default;
};

struct Dialing {
  std::vector<Redirect> redirects = {};  // the first one that matches applies
  Tunnel tunnel = {};                    // connects to the address after the redirect
  bool operator==(const Dialing&) const = default;
};

}  // namespace barnabas::network
