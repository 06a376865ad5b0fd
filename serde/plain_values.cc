#include "serde/plain_values.h"

#include <openssl/bn.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <memory>

#include "common/strings/iso_time.h"
#include "serde/formats.h"

namespace barnabas::serde {
namespace {

using enum TimeUnit::Kind;
using BigNumber = std::unique_ptr<BIGNUM, decltype(&BN_free)>;

constexpr std::int64_t kSecondsOfDay = 86'400;
constexpr std::int64_t kFirstDay = -719'528, kLastDay = 2'932'896;  // of the years 0 and 9999

constexpr std::pair<std::string_view, TimeUnit> kTimeUnits[] = {
    {"date", {kDate}},
    {"time-millis", {kClock, 3}},
    {"time-micros", {kClock, 6}},
    {"timestamp-millis", {kInstant, 3}},
    {"timestamp-micros", {kInstant, 6}},
    {"timestamp-nanos", {kInstant, 9}},
    {"local-timestamp-millis", {kLocal, 3}},
    {"local-timestamp-micros", {kLocal, 6}},
    {"local-timestamp-nanos", {kLocal, 9}},
    {"org.apache.kafka.connect.data.Date", {kDate}},
    {"org.apache.kafka.connect.data.Time", {kClock, 3}},
    {"org.apache.kafka.connect.data.Timestamp", {kInstant, 3}},
    {"io.debezium.time.Date", {kDate}},
    {"io.debezium.time.Time", {kClock, 3}},
    {"io.debezium.time.MicroTime", {kClock, 6}},
    {"io.debezium.time.NanoTime", {kClock, 9}},
    {"io.debezium.time.Timestamp", {kLocal, 3}},
    {"io.debezium.time.MicroTimestamp", {kLocal, 6}},
    {"io.debezium.time.NanoTimestamp", {kLocal, 9}}};

std::int64_t parts_of_second(TimeUnit unit) {
  return IsoTime{.fraction = "1"}.fraction_in(unit.digits + 1);
}

// The remainder is never negative.
std::pair<std::int64_t, std::int64_t> divided(std::int64_t number, std::int64_t by) {
  const std::int64_t rest = number % by;
  return rest < 0 ? std::pair(number / by - 1, rest + by) : std::pair(number / by, rest);
}

void invert(std::string& bytes) {
  for (char& byte : bytes) byte = static_cast<char>(~byte);
}

// A negative number has the inverted bytes of its magnitude minus 1.
std::string twos_complement(const std::string& digits, bool is_negative) {
  BIGNUM* read = nullptr;
  BN_dec2bn(&read, digits.c_str());
  const BigNumber number(read, BN_free);
  if (is_negative) BN_sub_word(number.get(), 1);
  std::string bytes(static_cast<std::size_t>(BN_num_bits(number.get()) / 8 + 1), '\0');
  BN_bn2binpad(number.get(), reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  if (is_negative) invert(bytes);
  return bytes;
}

// The number `digits` / 10 ^ `scale`.
struct WrittenDecimal {
  bool is_negative = false;
  std::string digits = {};  // without zeros at the front; empty for 0
  std::int64_t scale = 0;
};

std::optional<WrittenDecimal> read_decimal(std::string_view text) {
  WrittenDecimal written{.is_negative = text.starts_with('-')};
  if (written.is_negative || text.starts_with('+')) text.remove_prefix(1);
  const std::size_t mark = std::min(text.find_first_of("eE"), text.size());
  std::string_view power = mark < text.size() ? text.substr(mark + 1) : "0";
  if (power.starts_with('+') && !power.starts_with("+-")) power.remove_prefix(1);
  const auto exponent = parse_number<std::int32_t>(power);
  written.digits = text.substr(0, mark);
  if (const std::size_t point = written.digits.find('.'); point != std::string::npos) {
    written.digits.erase(point, 1);
    written.scale = static_cast<std::int64_t>(written.digits.size() - point);
  }
  if (!exponent || written.digits.empty() ||
      written.digits.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  written.scale -= *exponent;
  written.digits.erase(0, written.digits.find_first_not_of('0'));
  return written;
}

}  // namespace

std::optional<TimeUnit> time_unit_named(std::string_view name) {
  for (const auto& [own, unit] : kTimeUnits)
    if (own == name) return unit;
  return std::nullopt;
}

std::optional<std::string> time_text(TimeUnit unit, std::int64_t number) {
  const auto [seconds, fraction] = divided(number, parts_of_second(unit));
  const auto [day, second] =
      unit.kind == kDate ? std::pair(number, std::int64_t{0}) : divided(seconds, kSecondsOfDay);
  if (unit.kind == kClock ? day != 0 : day < kFirstDay || day > kLastDay) return std::nullopt;
  if (unit.kind == kDate) return iso_date(day);
  const std::string clock = iso_clock(second, fraction, unit.digits);
  return unit.kind == kClock ? clock : concat(iso_date(day), "T", clock, unit.kind == kInstant ? "Z" : "");
}

Result<std::int64_t, std::string> time_number(TimeUnit unit, std::string_view text) {
  const auto time = parse_iso_time(text);
  if (!time || time->day.has_value() == (unit.kind == kClock) ||
      time->second.has_value() == (unit.kind == kDate) || time->zone.has_value() != (unit.kind == kInstant) ||
      time->second >= kSecondsOfDay) {
    constexpr std::string_view kExamples[] = {"a date such as 2024-01-31", "a time such as 12:30:00",
                                              "a time with a zone, such as 2024-01-31T12:30:00Z",
                                              "a time without a zone, such as 2024-01-31T12:30:00"};
    return unexpected(concat(shown(text), " is not ", kExamples[static_cast<std::size_t>(unit.kind)]));
  }
  if (unit.kind == kDate) return time->day.value_or(0);
  if (time->fraction.find_first_not_of('0', static_cast<std::size_t>(unit.digits)) != std::string_view::npos)
    return unexpected(concat(shown(text), " has more than ", unit.digits, " digits after the second"));
  const std::int64_t seconds =
      time->day.value_or(0) * kSecondsOfDay + time->second.value_or(0) - time->zone.value_or(0);
  // The whole seconds of the lowest numbers are too low by themselves.
  const std::int64_t parts = parts_of_second(unit), carry = seconds < 0 ? 1 : 0;
  std::int64_t number = 0;
  if (__builtin_mul_overflow(seconds + carry, parts, &number) ||
      __builtin_add_overflow(number, time->fraction_in(unit.digits) - carry * parts, &number))
    return unexpected(concat(shown(text), " does not fit into 64 bits"));
  return number;
}

Result<std::string, std::string> decimal_text(std::string_view unscaled, std::int32_t scale) {
  constexpr std::size_t kMaxBytes = 512;  // more than kMaxDecimalDigits need
  const bool is_negative = !unscaled.empty() && (unscaled[0] & 0x80) != 0;
  std::string bytes(unscaled);
  if (is_negative) invert(bytes);
  bytes.erase(0, bytes.find_first_not_of('\0'));
  if (bytes.size() > kMaxBytes)
    return unexpected(concat("a decimal has more than ", kMaxDecimalDigits, " digits"));
  const BigNumber number(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()), nullptr),
                         BN_free);
  if (is_negative) BN_add_word(number.get(), 1);
  char* const printed = BN_bn2dec(number.get());
  std::string digits = printed;
  OPENSSL_free(printed);
  if (scale < 0 || scale > kMaxDecimalDigits) {
    digits += concat(scale < 0 ? "E+" : "E", -std::int64_t{scale});
  } else if (const auto after_point = static_cast<std::size_t>(scale); after_point > 0) {
    if (digits.size() <= after_point) digits.insert(0, after_point + 1 - digits.size(), '0');
    digits.insert(digits.size() - after_point, ".");
  }
  return concat(is_negative ? "-" : "", digits);
}

Result<Decimal, std::string> parse_decimal(std::string_view text, std::optional<std::int32_t> scale,
                                           std::int32_t precision) {
  auto written = read_decimal(text);
  if (!written || written->scale > INT32_MAX || written->scale < INT32_MIN)
    return unexpected(concat(shown(text), " is not a decimal number"));
  std::string& digits = written->digits;
  Decimal decimal{std::string(1, '\0'), scale.value_or(static_cast<std::int32_t>(written->scale))};
  if (digits.empty()) return decimal;
  const std::int64_t length = std::ssize(digits) + decimal.scale - written->scale;
  if (length <= 0 || digits.find_first_not_of('0', static_cast<std::size_t>(length)) != std::string::npos)
    return unexpected(concat(shown(text), " has more digits than the scale ", decimal.scale, " allows"));
  if (const std::int32_t most = std::min(precision, kMaxDecimalDigits); length > most)
    return unexpected(
        concat(shown(text), " needs more than ", most, " digits with the scale ", decimal.scale));
  digits.resize(static_cast<std::size_t>(length), '0');
  decimal.unscaled = twos_complement(digits, written->is_negative);
  return decimal;
}

}  // namespace barnabas::serde
