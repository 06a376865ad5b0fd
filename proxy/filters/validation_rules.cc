#include "proxy/filters/validation_rules.h"

#include <algorithm>

#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"

namespace barnabas::proxy {

Result<ValidationRule, std::string> parse_validation_rule(std::string_view text) {
  constexpr std::string_view kDemands[] = {"any", "json", "subject", "payload"};
  const auto words = rule_words(text);
  if (!words) return unexpected(concat("'", text, "': ", words.error()));
  ValidationRule rule{.text = std::string(text)};
  bool has_demand = false;
  for (const auto& word : *words) {
    if (word.text == "report") {
      rule.reports_only = true;
    } else if (word.key() == "topic" && !word.value().empty()) {
      rule.topic = word.value();
      if (!std::ranges::all_of(rule.topic, [](char one) { return one == '*' || is_topic_letter(one); }))
        return unexpected(
            concat("no topic can have the name '", rule.topic, "'; only * stands for other text"));
    } else if (word.key() == "key" || word.key() == "value") {
      const auto* const found = std::ranges::find(kDemands, word.value());
      if (found == std::end(kDemands))
        return unexpected(concat("'", word.value(), "' is not any, json, subject or payload"));
      (word.key() == "key" ? rule.key : rule.value) = static_cast<Demand>(found - kDemands);
      has_demand = true;
    } else {
      return unexpected(concat("'", word.text, "' is not topic=PATTERN, key=..., value=... or report"));
    }
  }
  if (!has_demand) return unexpected(concat("'", text, "' has neither key=... nor value=..."));
  return rule;
}

}  // namespace barnabas::proxy
