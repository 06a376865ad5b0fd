// A pattern covers another one if it matches that one as a text.
#include "proxy/rule_review.h"

#include <algorithm>
#include <functional>

#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"

namespace barnabas::proxy {
namespace {

// "orders.*" is a usual pattern, and ".**" is the way to insist on a dot.
bool looks_like_regex(std::string_view pattern) {
  if (pattern.contains(".**")) return false;
  if (pattern.starts_with("User:")) pattern.remove_prefix(pattern.find(':') + 1);
  constexpr std::string_view kSigns[] = {"-.*", "_.*", "..*", "=.*", ".+", "\\.", "\\d", "\\w", "[", "|"};
  return pattern.starts_with(".*") || pattern.starts_with('^') || pattern.ends_with('$') ||
         std::ranges::any_of(kSigns, [pattern](std::string_view sign) { return pattern.contains(sign); });
}

std::string regex_finding(std::string_view key, std::string_view pattern) {
  return concat(key, ": '", pattern, "' looks like a regular expression, but only * stands for other text");
}

std::string hidden_finding(std::string_view key, std::string_view item, std::string_view earlier) {
  return concat(key, ": '", item, "' is hidden by '", earlier, "', which matches first");
}

bool covers_rule(const AccessRule& first, const AccessRule& later) {
  const auto has = [&first](dispatch::Operation one) {
    return std::ranges::count(first.operations, one) > 0;
  };
  return !first.reports_only && (!first.api || first.api == later.api) &&
         (!first.resource || (first.resource == later.resource && matches(first.name, later.name))) &&
         (!first.principal || matches(*first.principal, later.principal.value_or("*"))) &&
         (!first.client_id || matches(*first.client_id, later.client_id.value_or("*"))) &&
         (!first.address || (later.address && first.address->bits <= later.address->bits &&
                             first.address->contains(later.address->bytes))) &&
         (first.operations.empty() ||
          (!later.operations.empty() && std::ranges::all_of(later.operations, has)));
}

bool covers_rule(const dispatch::FaultRule& first, const dispatch::FaultRule& later) {
  const auto covers = [](const std::string& wide, const std::string& narrow) {
    return wide.empty() || (!narrow.empty() && matches(wide, narrow));
  };
  return first.rate >= 1 && first.left == INT64_MAX && (!first.api || first.api == later.api) &&
         covers(first.client_id, later.client_id) && covers(first.topic, later.topic);
}

bool covers_rule(const ValidationRule& first, const ValidationRule& later) {
  return matches(first.topic, later.topic);
}

bool covers_rule(const IdentityRule& first, const IdentityRule& later) {
  return matches(first.principal, later.principal);
}

// An item with {user} passes over some names.
bool covers_rule(const TenantRule& first, const TenantRule& later) {
  return !first.prefix.contains('{') && matches(first.principal, later.principal);
}

struct RuleFindings {
  template <class Rule, class... Patterns>
  void add_regexes(std::string_view key, const std::vector<Rule>& rules, Patterns... patterns) {
    for (const Rule& rule : rules)
      for (const auto& pattern : {std::optional<std::string>(std::invoke(patterns, rule))...})
        if (pattern && looks_like_regex(*pattern)) lines.push_back(regex_finding(key, *pattern));
  }

  template <class Rule, class Effect>
  void add_hidden(std::string_view key, const std::vector<Rule>& rules, std::string Rule::* text,
                  Effect Rule::* effect) {
    for (auto later = rules.begin(); later != rules.end(); ++later) {
      const Rule& rule = *later;
      const Rule& first =
          *std::find_if(rules.begin(), later, [&rule](const Rule& one) { return covers_rule(one, rule); });
      if (first.*effect != rule.*effect) lines.push_back(hidden_finding(key, rule.*text, first.*text));
    }
  }

  std::vector<std::string> lines;
};

}  // namespace

std::vector<std::string> review_rules(const ClusterSettings& cluster) {
  using dispatch::FaultRule;
  const FilterSettings& filters = cluster.filters;
  RuleFindings found;
  found.add_regexes("access", filters.access, &AccessRule::name, &AccessRule::client_id,
                    &AccessRule::principal);
  found.add_hidden("access", filters.access, &AccessRule::text, &AccessRule::allows);
  found.add_regexes("validate", filters.validation, &ValidationRule::topic);
  found.add_hidden("validate", filters.validation, &ValidationRule::text, &ValidationRule::text);
  found.add_regexes("tenants", filters.tenants, &TenantRule::principal);
  found.add_hidden("tenants", filters.tenants, &TenantRule::principal, &TenantRule::prefix);
  found.add_regexes("upstream_identities", cluster.upstream_identities, &IdentityRule::principal);
  found.add_hidden("upstream_identities", cluster.upstream_identities, &IdentityRule::principal,
                   &IdentityRule::file);
  found.add_regexes("faults", cluster.faults, &FaultRule::client_id, &FaultRule::topic);
  found.add_hidden("faults", cluster.faults, &FaultRule::text, &FaultRule::text);
  found.add_regexes("limits", filters.limits, &LimitRule::principal, &LimitRule::tenant);
  found.add_regexes("unmirrored_topics", cluster.unmirrored_topics, std::identity());
  found.add_regexes("decrypt", filters.encryption.readers, &DecryptRule::key, &DecryptRule::principal);
  found.add_regexes("encrypt", filters.encryption.rules, &EncryptRule::topic);
  const std::vector<std::string> prefixes = filters.prefixes();
  for (const EncryptRule& rule : filters.encryption.rules)
    if (const EncryptRule* first = filters.encryption.rule_for(rule.topic, prefixes);
        first != nullptr && first->key != rule.key)
      found.lines.push_back(hidden_finding("encrypt", rule.text, first->text));
  return std::move(found.lines);
}

}  // namespace barnabas::proxy
