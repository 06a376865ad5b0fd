// The user names of Kerberos principals.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "common/strings/java_regex.h"

namespace barnabas::security {

// sasl.kerberos.principal.to.local.rules: "RULE:[1:$1@$0](.*@OTHER.COM)s/@.*//,DEFAULT". Immutable; any
// thread.
class NameRules {
 public:
  // DEFAULT accepts the principals of `default_realm`.
  static Result<NameRules, std::string> parse(std::string_view text, std::string_view default_realm);

  // The name of "kafka/host@REALM" by the first rule that applies, or the reason why it has none.
  Result<std::string, std::string> name_of(std::string_view principal) const;

 private:
  struct Rule {
    std::size_t components = 0;          // of the principals to which it applies; 0: DEFAULT
    std::string format;                  // "$1@$0"
    std::optional<JavaRegex> condition;  // for the filled format
    std::optional<JavaRegex> replaced;
    std::string replacement;
    JavaRegex::Replace which = JavaRegex::Replace::kFirst;
    char letters = 0;  // L or U: to lower or upper case
  };
  // The error may be empty.
  static Result<Rule, std::string> parse_rule(std::string_view text);

  std::string text_;
  std::string default_realm_;
  std::vector<Rule> rules_;
};

}  // namespace barnabas::security
