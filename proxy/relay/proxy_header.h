// The PROXY protocol of HAProxy, versions 1 and 2: a header before the first byte of a connection names its
// true ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "proxy/address.h"

namespace barnabas::proxy {

enum class ProxyHeaderVersion : std::uint8_t { kNone, kText, kBinary };

// The client, and the address that it connected to. Both are IP addresses of the same family.
struct ConnectionEnds {
  Address client;
  Address server;
  bool operator==(const ConnectionEnds&) const = default;
};

struct ProxyHeader {
  enum class Status : std::uint8_t { kComplete, kNeedMore, kInvalid };
  Status status = Status::kNeedMore;
  std::size_t bytes = 0;  // with kComplete: the header's length
  std::optional<ConnectionEnds> ends =
      {};  // none: the connection was not made for a client, as in a health check
};

// `start` holds the first bytes of a connection, in either version. Headers have up to kMaxProxyHeader bytes.
ProxyHeader parse_proxy_header(ByteView start);
// `version` is not kNone.
Buffer make_proxy_header(ProxyHeaderVersion version, const ConnectionEnds& ends);
// For a connection that is not made for a client. Empty for kNone.
std::string make_local_header(ProxyHeaderVersion version);

constexpr std::size_t kMaxProxyHeader = 4096;

}  // namespace barnabas::proxy
