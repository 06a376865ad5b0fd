// Delegation tokens (KIP-48). Times are milliseconds since 1970.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "common/bytes.h"
#include "common/strings/text.h"

namespace barnabas::client {

struct TokenPrincipal {
  std::string type;
  std::string name;

  std::string to_string() const { return concat(type, ":", name); }
};
using TokenPrincipals = std::vector<TokenPrincipal>;

struct DelegationToken {
  std::string id;
  Buffer hmac;
  TokenPrincipal owner;
  TokenPrincipal requester;
  TokenPrincipals renewers;
  std::int64_t issued = 0;
  std::int64_t expires = 0;
  std::int64_t last = 0;  // the latest time to which the token can be renewed
};

// Without an owner, the token belongs to this client's user.
AdminCall<DelegationToken> create_token(const std::optional<TokenPrincipal>& owner,
                                        const TokenPrincipals& renewers, std::int64_t max_lifetime_ms);
// Both have the new time of expiry. A period of -1 is the server's default for a renewal, and expires at
// once.
AdminCall<std::int64_t> renew_token(Buffer hmac, std::int64_t period_ms);
AdminCall<std::int64_t> expire_token(Buffer hmac, std::int64_t period_ms);
AdminCall<std::vector<DelegationToken>> describe_tokens(const TokenPrincipals& owners);

}  // namespace barnabas::client
