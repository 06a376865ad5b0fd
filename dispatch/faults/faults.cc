#include "dispatch/faults/faults.h"

#include <algorithm>

#include "common/strings/name_hint.h"
#include "common/strings/text.h"
#include "dispatch/faults/rule_words.h"
#include "dispatch/fields/message.h"
#include "protocol/api_list.h"
#include "protocol/error_code.h"

namespace barnabas::dispatch {
namespace {

constexpr std::int16_t kMaxErrorCodes = 200;  // beyond Kafka's last code
constexpr std::int64_t kMaxMilliseconds = 3'600'000;

std::optional<std::int16_t> error_by_name(std::string_view name) {
  for (std::int16_t code = -1; code < kMaxErrorCodes; ++code) {
    // Unknown codes have the name of the first one.
    if (protocol::wire(protocol::error_from_wire(code)) == code &&
        protocol::error_name(protocol::error_from_wire(code)) == name)
      return code;
  }
  return std::nullopt;
}

// Reads the value of `key`. Returns an error or an empty string.
std::string read_milliseconds(std::string_view key, std::string_view value, std::chrono::milliseconds& into) {
  const auto ms = parse_number<std::int64_t>(value);
  if (!ms || *ms < 1 || *ms > kMaxMilliseconds)
    return concat(key, " needs milliseconds from 1 to ", kMaxMilliseconds);
  into = std::chrono::milliseconds(*ms);
  return {};
}

// Reads one word of a rule. Returns an error or an empty string.
std::string read_word(FaultRule& rule, const RuleWord& next) {
  const std::string_view word = next.text, key = next.key(), value = next.value();
  if (word == "disconnect") {
    rule.fault.disconnects = true;
  } else if (word == "drop") {
    rule.fault.drops = true;
  } else if (key == "delay") {
    return read_milliseconds(key, value, rule.fault.delay);
  } else if (key == "throttle") {
    return read_milliseconds(key, value, rule.fault.throttle);
  } else if (key == "error") {
    const auto code = error_by_name(value);
    if (!code || *code == 0)
      return concat("'", value, "' is not an error of Kafka, such as NOT_LEADER_OR_FOLLOWER");
    rule.fault.error_code = *code;
  } else if (key == "client") {
    rule.client_id = value;
  } else if (key == "rate") {
    const auto rate = parse_number<double>(value);
    if (!rate || !(*rate > 0 && *rate <= 1)) return "rate needs a number above 0, up to 1";
    rule.rate = *rate;
  } else if (key == "count") {
    const auto count = parse_number<std::int64_t>(value);
    if (!count || *count < 1) return "count needs a number from 1 on";
    rule.left = *count;
  } else {
    const auto api = std::ranges::find(protocol::kApis, word, &protocol::ApiInfo::name);
    if (api == protocol::kApis.end()) {
      std::vector<std::string_view> known{"disconnect", "drop",   "delay", "throttle",
                                          "error",      "client", "rate",  "count"};
      for (const protocol::ApiInfo& one : protocol::kApis) known.push_back(one.name);
      const std::string hint = name_hint(key, known, "words");
      return concat("unknown word '", word, "'. ", hint.substr(0, hint.find(" Known")));
    }
    if (rule.api) return "a rule can have one API; write a rule for each";
    rule.api = static_cast<std::int16_t>(api->key);
  }
  return {};
}

// Those of the items, or that of the response itself if it has none.
void override_errors(Message& response, std::int16_t code) {
  bool has_items = false;
  response.root().for_each([&](const Field& field) {
    for_each_error(field, [&](const Field& error) {
      error.set(code);
      has_items = true;
    });
  });
  if (!has_items) response["error_code"].set(code);
  response.is_changed = true;
}

}  // namespace

void Fault::apply(Message& response) const {
  if (error_code != 0) override_errors(response, error_code);
  if (throttle.count() > 0) name_throttle(response, throttle);
}

Result<FaultRule, std::string> parse_fault(std::string_view text) {
  FaultRule rule{.text = std::string(text), .api = {}, .client_id = {}, .fault = {}};
  const auto words = rule_words(text);
  if (!words) return unexpected(concat("'", text, "': ", words.error()));
  for (const RuleWord& word : *words) {
    if (const std::string error = read_word(rule, word); !error.empty())
      return unexpected(concat("'", text, "': ", error));
  }
  if (rule.fault == Fault())
    return unexpected(concat("'", text, "' needs disconnect, drop, delay=MS, throttle=MS or error=NAME"));
  return rule;
}

Result<std::vector<FaultRule>, std::string> parse_faults(const std::vector<std::string>& texts) {
  std::vector<FaultRule> rules;
  for (const std::string& text : texts) {
    auto rule = parse_fault(text);
    if (!rule) return unexpected(std::move(rule.error()));
    rules.push_back(std::move(*rule));
  }
  return rules;
}

void Faults::set(std::vector<FaultRule> rules, std::uint64_t seed) {
  const MutexLock lock(mutex_);
  rules_ = std::move(rules);
  random_ = seeded_random(seed);
  active_ = !rules_.empty();
}

std::vector<std::string> Faults::rules() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> texts;
  for (const FaultRule& rule : rules_) texts.push_back(rule.text);
  return texts;
}

Fault Faults::next(std::int16_t api, std::string_view client_id) {
  const MutexLock lock(mutex_);
  for (FaultRule& rule : rules_) {
    if (rule.left == 0 || (rule.api && *rule.api != api)) continue;
    if (!rule.client_id.empty() && !matches(rule.client_id, client_id)) continue;
    constexpr std::uint64_t kScale = 1'000'000;
    if (static_cast<double>(random_->below(kScale)) >= rule.rate * static_cast<double>(kScale)) continue;
    --rule.left;
    injected.add();
    return rule.fault;
  }
  return {};
}

}  // namespace barnabas::dispatch
