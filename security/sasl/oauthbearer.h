// OAUTHBEARER (RFC 7628): a token that an identity provider has issued.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "common/result.h"
#include "security/client_security.h"
#include "security/sasl/server.h"

namespace barnabas::security {

struct AcceptedToken {
  std::string user;
  std::int64_t expires_ms = 0;  // since 1970
};
// Checks a token; the error is for the log. Any thread; must not block.
using CheckToken = std::function<Result<AcceptedToken, std::string>(std::string_view token)>;
// Returns a token for a login. Any thread; must not block.
using GetToken = std::function<Result<std::string, std::string>()>;

// Names and values that a client sends with its token (KIP-342). The server checks only their form.
using Extensions = std::map<std::string, std::string>;
bool is_extension(std::string_view name, std::string_view value);

std::unique_ptr<SaslServer> oauthbearer_server(CheckToken check);
std::unique_ptr<SaslClient> oauthbearer_client(GetToken get, const Extensions& extensions = {});

}  // namespace barnabas::security
