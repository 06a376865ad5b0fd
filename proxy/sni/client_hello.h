// Finds the server name in the first bytes of a TLS connection (RFC 8446 4.1.2, RFC 6066 3).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "common/bytes.h"

namespace barnabas::proxy {

constexpr std::size_t kMaxHelloBytes = 32 * 1024;

// `start` may begin with a PROXY header. Nullopt: more bytes are needed. The name is in lower case. It is
// empty if there is no valid one within kMaxHelloBytes.
std::optional<std::string> server_name_in(ByteView start);

}  // namespace barnabas::proxy
