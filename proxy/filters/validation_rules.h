// The items of the setting validate.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::proxy {

// What a key or a value must be, unless it is null.
enum class Demand : std::uint8_t {
  kAny,
  kJson,     // well-formed
  kSubject,  // has the id of a schema of the topic's subject
  kPayload,  // that, and fits the schema
};

struct ValidationRule {
  std::string text;         // as given
  std::string topic = "*";  // a pattern
  Demand key = Demand::kAny;
  Demand value = Demand::kAny;
  bool reports_only = false;

  bool needs_registry() const { return key >= Demand::kSubject || value >= Demand::kSubject; }
  bool operator==(const ValidationRule&) const = default;
};

// Reads "topic=PATTERN key=DEMAND value=DEMAND report". The error is a sentence.
Result<ValidationRule, std::string> parse_validation_rule(std::string_view text);

}  // namespace barnabas::proxy
