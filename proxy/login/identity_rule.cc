#include "proxy/login/identity_rule.h"

#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"

namespace barnabas::proxy {

Result<IdentityRule, std::string> parse_identity_rule(std::string_view text) {
  const auto equals = text.rfind('=');  // names of certificates contain others
  if (equals == std::string_view::npos || trim(text.substr(equals + 1)).empty())
    return unexpected(concat("'", text, "' is not PRINCIPAL=FILE"));
  IdentityRule rule{std::string(trim(text.substr(0, equals))), std::string(trim(text.substr(equals + 1)))};
  if (rule.principal != "*" && !rule.principal.starts_with("User:"))
    return unexpected(concat("'", rule.principal, "' is neither a principal such as User:alice nor *"));
  if (std::string error = check_principal(rule.principal); !error.empty())
    return unexpected(std::move(error));
  return rule;
}

}  // namespace barnabas::proxy
