// The names in certificates, and the principals that they stand for.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "common/strings/java_regex.h"
#include "security/tls/openssl.h"

namespace barnabas::security {

// "CN=alice,OU=users,O=Example", as Java writes it in RFC 2253.
std::string subject_of(const X509& certificate);

// ssl.principal.mapping.rules: "RULE:^CN=(.*?),.*$/$1/L,DEFAULT". Immutable; any thread.
class SubjectRules {
 public:
  static Result<SubjectRules, std::string> parse(std::string_view text);

  // The name by the first rule that matches the whole subject; nullopt if there is none, or if a rule fails.
  std::optional<std::string> name_of(const std::string& subject) const;

 private:
  struct Rule {
    std::optional<JavaRegex> pattern;  // none: DEFAULT, the subject itself
    std::string replacement;           // with $1
    char letters = 0;                  // L or U: to lower or upper case
  };
  std::vector<Rule> rules_;
};

}  // namespace barnabas::security
