// Which prefix the names of a client have in the upstream.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace barnabas::proxy {

// An item of the setting tenants.
struct TenantRule {
  std::string principal;  // "*" stands for any text
  std::string prefix;     // may contain "{user}"; empty: the client sees the whole cluster
  bool operator==(const TenantRule&) const = default;
};

// Reads "PRINCIPAL=PREFIX". The error is a sentence.
Result<TenantRule, std::string> parse_tenant_rule(std::string_view text);

// Whether only brokers write to the topic.
bool is_topic_of_kafka(std::string_view topic);

// These return what is wrong, or an empty string.
std::string check_prefix(std::string_view prefix);
// A prefix of `left` must not be the start of another one of `right`, or the other way round.
std::string check_apart(const std::vector<std::string>& left, const std::vector<std::string>& right);

// By the first rule that applies, or else `otherwise`. Nullopt if there are rules, but neither gives one;
// the holder of the token of the HTTP endpoint then sees the whole cluster.
std::optional<std::string> prefix_of(const std::vector<TenantRule>& rules, const std::string& otherwise,
                                     std::string_view principal);

// The name that a topic of the cluster has for its tenant. `prefixes` may have "{user}".
std::string_view without_any_prefix(const std::vector<std::string>& prefixes, std::string_view name);

}  // namespace barnabas::proxy
