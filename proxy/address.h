// Host and port of a server, as settings give them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/metadata.h"
#include "common/result.h"

namespace barnabas::proxy {

using client::Address;

// Reads "host:port" and "[ipv6]:port"; an empty host is allowed. The error is a sentence that quotes `text`.
Result<Address, std::string> parse_address(std::string_view text);
// Reads "host:port,host:port" into `servers`. Returns an error or an empty string.
std::string read_servers(std::string_view text, std::vector<Address>& servers);

}  // namespace barnabas::proxy
