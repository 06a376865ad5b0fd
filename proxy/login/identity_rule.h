// The setting upstream_identities.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::proxy {

// An item of upstream_identities.
struct IdentityRule {
  std::string principal;  // "User:alice"; "*" stands for any text
  std::string file;       // settings of a Kafka client
  bool operator==(const IdentityRule&) const = default;
};

// Reads "User:alice=/etc/proxy/alice.properties", or "*=FILE" for all others. The error is a sentence.
Result<IdentityRule, std::string> parse_identity_rule(std::string_view text);

}  // namespace barnabas::proxy
