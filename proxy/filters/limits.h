// Limits on the bytes and the new connections of clients.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::proxy {

// An item of the setting limits.
struct LimitRule {
  // Which of the rule's clients share the amounts.
  enum class Per : std::uint8_t { kAll, kPrincipal, kTenant, kAddress };

  std::string text;  // as given
  std::string principal = "*";
  std::string tenant = "*";  // its prefix
  Per per = Per::kAll;
  // In a second; 0: no limit.
  std::int64_t bytes_in = 0;   // of Produce requests
  std::int64_t bytes_out = 0;  // of the responses to Fetch and ShareFetch
  std::int64_t connections = 0;
  bool reports_only = false;
  bool operator==(const LimitRule&) const = default;
};

// Reads "[principal=User:NAME] [tenant=PREFIX] [per=principal|tenant|address] [bytes_in=N] [bytes_out=N]
// [connections=N] [report]". The error is a sentence.
Result<LimitRule, std::string> parse_limit_rule(std::string_view text);

}  // namespace barnabas::proxy
