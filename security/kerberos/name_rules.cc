#include "security/kerberos/name_rules.h"

#include <optional>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

using NameParts = std::vector<std::string_view>;  // the realm, then the components of the name

// Puts the parts into a text such as "$1@$0"; nullopt if one does not exist.
std::optional<std::string> fill(std::string_view format, const NameParts& parts) {
  std::string text;
  while (!format.empty()) {
    const std::size_t dollar = format.find('$');
    text += format.substr(0, dollar);
    if (dollar == std::string_view::npos) break;
    format.remove_prefix(dollar + 1);
    const std::size_t digits = std::min(format.find_first_not_of("0123456789"), format.size());
    const auto index = parse_number<std::size_t>(format.substr(0, digits));
    if (!index || *index >= parts.size()) return std::nullopt;
    text += parts[*index];
    format.remove_prefix(digits);
  }
  return text;
}

// A principal has a realm and at most two components.
std::optional<NameParts> parts_of(std::string_view principal) {
  const std::size_t at = principal.find('@');
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view name = principal.substr(0, at), realm = principal.substr(at + 1);
  const std::size_t slash = name.find('/');
  if (realm.find_first_of("/@") != std::string_view::npos) return std::nullopt;
  if (slash == std::string_view::npos) return NameParts{realm, name};
  if (name.find('/', slash + 1) != std::string_view::npos) return std::nullopt;
  return NameParts{realm, name.substr(0, slash), name.substr(slash + 1)};
}

}  // namespace

// RULE:[COMPONENTS:FORMAT](CONDITION)s/FROM/TO/g/L, where everything after the bracket is optional.
Result<NameRules::Rule, std::string> NameRules::parse_rule(std::string_view text) {
  bool is_complete = true;
  const auto take = [&text](std::string_view start) {
    const bool is_next = text.starts_with(start);
    if (is_next) text.remove_prefix(start.size());
    return is_next;
  };
  const auto take_until = [&](char end) {
    const std::string_view taken = text.substr(0, text.find(end));
    text.remove_prefix(taken.size());
    is_complete &= take({&end, 1});
    return taken;
  };
  std::string error;
  const auto take_pattern = [&](char end) -> std::optional<JavaRegex> {
    auto pattern = JavaRegex::compile(take_until(end));
    if (!pattern) error = pattern.error();
    return pattern ? std::optional(std::move(*pattern)) : std::nullopt;
  };
  Rule rule;
  if (text == "DEFAULT") return rule;
  if (!take("RULE:[")) return unexpected(error);
  rule.components = parse_number<std::size_t>(take_until(':')).value_or(0);
  rule.format = take_until(']');
  if (take("(")) rule.condition = take_pattern(')');
  if (take("s/")) {
    rule.replaced = take_pattern('/');
    rule.replacement = take_until('/');
    if (take("g")) rule.which = JavaRegex::Replace::kAll;
  }
  take("/");
  rule.letters = take("L") ? 'L' : take("U") ? 'U' : '\0';
  if (!is_complete || !text.empty() || !error.empty()) return unexpected(error);
  if (rule.components == 0) return unexpected(std::string("no principal has 0 components"));
  return rule;
}

// As in Kafka, a comma always ends a rule.
Result<NameRules, std::string> NameRules::parse(std::string_view text, std::string_view default_realm) {
  NameRules rules;
  rules.text_ = text;
  rules.default_realm_ = default_realm;
  for (const std::string& word : split(text, ',')) {
    auto rule = parse_rule(word);
    if (!rule)
      return unexpected(concat("Invalid rule: `", word, "`", rule.error().empty() ? "" : ": ", rule.error()));
    rules.rules_.push_back(std::move(*rule));
  }
  return rules;
}

Result<std::string, std::string> NameRules::name_of(std::string_view principal) const {
  const auto parts = parts_of(principal);
  if (!parts) return unexpected(concat("Malformed Kerberos name: ", principal));
  for (const Rule& rule : rules_) {
    std::string name;
    if (rule.components == 0) {
      if (parts->front() != default_realm_) continue;
      name = (*parts)[1];
    } else {
      if (rule.components != parts->size() - 1) continue;
      auto filled = fill(rule.format, *parts);
      if (!filled)
        return unexpected(concat("the rule for ", principal, " has a wrong format: ", rule.format));
      const auto applies = rule.condition ? rule.condition->matches(*filled) : true;
      if (applies == false) continue;
      auto changed = rule.replaced ? rule.replaced->replace(*filled, rule.replacement, rule.which) : *filled;
      if (!applies || !changed)
        return unexpected(
            concat("the rule for ", principal, " fails: ", applies ? changed.error() : applies.error()));
      name = std::move(*changed);
    }
    if (name.empty() || name.find_first_of("/@") != std::string::npos)
      return unexpected(concat("Non-simple name '", name, "' for ", principal));
    if (rule.letters != 0) name = rule.letters == 'L' ? unicode_lower_case(name) : unicode_upper_case(name);
    return name;
  }
  return unexpected(
      concat("No rules apply to ", principal, ", rules [", text_, "], default realm '", default_realm_, "'"));
}

}  // namespace barnabas::security
