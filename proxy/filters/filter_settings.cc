#include "proxy/filters/filter_settings.h"

#include <algorithm>

namespace barnabas::proxy {

bool FilterSettings::uses_principals() const {
  return !tenants.empty() || audit == AuditLevel::kAll ||
         std::ranges::any_of(access, [](const AccessRule& rule) { return rule.principal.has_value(); }) ||
         std::ranges::any_of(limits, [](const LimitRule& rule) {
           return rule.principal != "*" || rule.per == LimitRule::Per::kPrincipal;
         });
}

std::vector<std::string> FilterSettings::prefixes() const {
  std::vector<std::string> all{prefix};
  for (const TenantRule& rule : tenants) all.push_back(rule.prefix);
  std::erase(all, "");
  return all;
}

}  // namespace barnabas::proxy
