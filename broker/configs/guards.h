// The settings without which a broker lets more clients in, and their misspellings.
#pragma once

#include <cstdlib>
#include <string_view>
#include <utility>

#include "common/settings/options.h"
#include "common/strings/edit_distance.h"

namespace barnabas::broker {

// The guard that `key` names or resembles, without a listener's prefix; empty if there is none.
inline std::string_view guard_like(std::string_view key) {
  constexpr std::pair<std::string_view, std::string_view> kGuards[] = {
      // and a frequent mistake for each
      {"admin.authentication", "admin.auth"},
      {"admin.read.only", "admin.readonly"},
      {"admin.token", "admin.auth.token"},
      {"authorizer.class.name", "authorizer.class"},
      {"ssl.client.auth", "ssl.client.authentication"},
      {"sasl.oauthbearer.expected.audience", "sasl.oauthbearer.audience"},
      {"sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.issuer"},
      {"sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.jwks.url"}};
  const std::string_view plain = without_listener_prefix(key);
  for (const auto& [guard, mistake] : kGuards) {
    // In a variable, the underscore of a listener such as SASL_SSL becomes a dot.
    const bool has_dotted_listener = plain != key && plain.ends_with(guard);
    // Each start asks for all its settings, so the lengths come first.
    const bool has_typo =
        std::abs(std::ssize(plain) - std::ssize(guard)) <= 2 && edit_distance(plain, guard) <= 2;
    if (plain == mistake || has_dotted_listener || has_typo) return guard;
  }
  return {};
}

}  // namespace barnabas::broker
