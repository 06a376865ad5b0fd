// The values of Form::kPlain that differ from their stored numbers and bytes. Errors are parts of sentences.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas::serde {

// What a stored integer counts: days, or parts of a second.
struct TimeUnit {
  enum class Kind : std::uint8_t { kDate, kClock, kInstant, kLocal };
  Kind kind = Kind::kDate;
  int digits = 0;  // of a second's fraction
};

// By Avro's logicalType, or by the name of a schema of Kafka Connect or Debezium.
std::optional<TimeUnit> time_unit_named(std::string_view name);
// ISO 8601; nothing outside the years 0 to 9999, or outside a day. Such a value stays a number.
std::optional<std::string> time_text(TimeUnit unit, std::int64_t number);
// Rounds nothing.
Result<std::int64_t, std::string> time_number(TimeUnit unit, std::string_view text);

inline constexpr std::int32_t kMaxDecimalDigits = 1000;
inline constexpr std::string_view kConnectDecimal = "org.apache.kafka.connect.data.Decimal";
inline constexpr std::string_view kDebeziumDecimal = "io.debezium.data.VariableScaleDecimal";

// The number `unscaled` / 10 ^ `scale`.
struct Decimal {
  std::string unscaled;  // big-endian two's complement, without bytes that only repeat the sign
  std::int32_t scale = 0;
};

// A JSON number with all digits of the scale.
Result<std::string, std::string> decimal_text(std::string_view unscaled, std::int32_t scale);
// With `scale`, or else with that of the text. Rounds nothing. `precision` limits the digits.
Result<Decimal, std::string> parse_decimal(std::string_view text, std::optional<std::int32_t> scale,
                                           std::int32_t precision = kMaxDecimalDigits);

}  // namespace barnabas::serde
