#include "proxy/filters/limits.h"

#include <utility>
#include <vector>

#include "common/strings/byte_amount.h"
#include "common/strings/name_hint.h"
#include "common/strings/text.h"
#include "proxy/filters/rule_text.h"

namespace barnabas::proxy {
namespace {

constexpr std::int64_t kMaxAmount = std::int64_t{1} << 40;

// These return an error or an empty string.
std::string read_amount(const RuleWord& word, std::int64_t& amount) {
  const auto parsed = word.key() == "connections" ? parse_number<std::int64_t>(word.value())
                                                  : parse_byte_amount(word.value(), kMaxAmount);
  if (!parsed || *parsed < 1 || *parsed > kMaxAmount)
    return concat(word.key(), " needs an amount for a second from 1 to 2^40; bytes may have KiB, MiB or GiB");
  amount = *parsed;
  return {};
}

std::string read_limit_word(LimitRule& rule, const RuleWord& word) {
  const std::string_view key = word.key(), value = word.value();
  if (key == "bytes_in") return read_amount(word, rule.bytes_in);
  if (key == "bytes_out") return read_amount(word, rule.bytes_out);
  if (key == "connections") return read_amount(word, rule.connections);
  if (key == "principal") {
    rule.principal = value;
    return check_principal(value);
  }
  if (key == "tenant") {
    rule.tenant = value;
    return value.empty() ? "a prefix is missing after tenant=" : "";
  }
  if (key == "per") {
    rule.per = value == "principal" ? LimitRule::Per::kPrincipal
               : value == "tenant"  ? LimitRule::Per::kTenant
               : value == "address" ? LimitRule::Per::kAddress
                                    : LimitRule::Per::kAll;
    return rule.per == LimitRule::Per::kAll ? "per needs principal, tenant or address" : "";
  }
  if (word.text == "report") {
    rule.reports_only = true;
    return {};
  }
  const std::vector<std::string_view> known{"bytes_in", "bytes_out", "connections", "principal",
                                            "tenant",   "per",       "report"};
  return concat("unknown word '", word.text, "'. ", name_hint(key, known, "words"));
}

}  // namespace

Result<LimitRule, std::string> parse_limit_rule(std::string_view text) {
  LimitRule rule{.text = std::string(text)};
  const auto words = rule_words(text);
  if (!words) return unexpected(concat("'", text, "': ", words.error()));
  for (const RuleWord& word : *words)
    if (const std::string error = read_limit_word(rule, word); !error.empty())
      return unexpected(concat("'", text, "': ", error));
  if (rule.bytes_in + rule.bytes_out + rule.connections == 0)
    return unexpected(concat("'", text, "' needs bytes_in=N, bytes_out=N or connections=N"));
  return rule;
}

}  // namespace barnabas::proxy
