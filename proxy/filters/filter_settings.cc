#include "proxy/filters/filter_settings.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::proxy {

bool FilterSettings::uses_principals() const {
  return !tenants.empty() || audit == AuditLevel::kAll || !encryption.readers.empty() ||
         std::ranges::any_of(access, [](const AccessRule& rule) { return rule.principal.has_value(); }) ||
         std::ranges::any_of(limits, [](const LimitRule& rule) {
           return rule.principal != "*" || rule.per == LimitRule::Per::kPrincipal;
         });
}

std::string FilterSettings::rule_for_logins() const {
  const auto needs_login = [](std::string_view principal) {
    return !matches(principal, kAnonymous) && !matches(principal, kHttpPrincipal);
  };
  for (const AccessRule& rule : access)
    if (!rule.allows && needs_login(rule.principal.value_or("*"))) return rule.text;
  for (const LimitRule& rule : limits)
    if (needs_login(rule.principal)) return rule.text;
  for (const TenantRule& rule : tenants)
    if (needs_login(rule.principal)) return concat(rule.principal, "=", rule.prefix);
  return {};
}

std::vector<std::string> FilterSettings::prefixes() const {
  std::vector<std::string> all{prefix};
  for (const TenantRule& rule : tenants) all.push_back(rule.prefix);
  std::erase(all, "");
  return all;
}

}  // namespace barnabas::proxy
