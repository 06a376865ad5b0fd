// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, 7677), also for delegation tokens (KIP-48).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "security/client_security.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/server.h"

namespace barnabas::security {

// The keys of a user; nullopt without one. Any thread.
using FindScramKeys = std::function<std::optional<ScramKeys>(const std::string& user)>;

// A delegation token. A client logs in with the token's id as its name and the HMAC in Base64 as its
// password.
struct TokenKeys {
  ScramKeys keys;
  std::string owner;  // the user that the client becomes
  std::int64_t expires_ms = 0;
};
// nullopt without a valid token. Any thread.
using FindTokenKeys = std::function<std::optional<TokenKeys>(const std::string& id)>;

// An unknown user gets a salt, too, and fails in the last step, as with a wrong password.
std::unique_ptr<SaslServer> scram_server(ScramHash hash, FindScramKeys find, FindTokenKeys find_token = {});
// `has_token`: the user and the password are those of a delegation token.
std::unique_ptr<SaslClient> scram_client(ScramHash hash, std::string user, std::string password,
                                         bool has_token = false);

}  // namespace barnabas::security
