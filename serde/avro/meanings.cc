// Logical types, and their values in the plain form.
#include <algorithm>
#include <charconv>
#include <cstring>

#include "common/strings/letter_case.h"
#include "serde/avro/types.h"
#include "serde/framing.h"
#include "serde/varint.h"

namespace barnabas::serde::avro {
namespace {

using Means = Meaning::Kind;

constexpr std::size_t kUuidBytes = 16, kDurationBytes = 12;

const json::Value* property_of(const Type& type, std::string_view name) {
  const auto found = std::ranges::find(type.properties, name, &Properties::value_type::first);
  return found != type.properties.end() ? found->second : nullptr;
}

std::string_view text_property(const Type& type, std::string_view name) {
  const json::Value* value = property_of(type, name);
  return value != nullptr && value->is_string() ? std::string_view(value->get_ref<const std::string&>()) : "";
}

// Kafka Connect has its numbers in strings.
std::optional<std::int32_t> number_in(const json::Value* value) {
  if (value == nullptr) return std::nullopt;
  return parse_number<std::int32_t>(value->is_string() ? value->get<std::string>() : json::print(*value));
}

Meaning decimal_meaning(const Type& type) {
  auto scale = number_in(property_of(type, "scale"));
  if (const json::Value* parameters = property_of(type, "connect.parameters");
      !scale && parameters != nullptr)
    scale = number_in(json::member(*parameters, "scale"));
  const std::int32_t precision = number_in(property_of(type, "precision")).value_or(0);
  return {.kind = Means::kDecimal,
          .scale = scale.value_or(0),
          .precision = precision > 0 ? precision : kMaxDecimalDigits};
}

bool has_scale_and_value(const Type& type) {
  return type.fields.size() == 2 && type.fields[0].type->kind == Kind::kInt &&
         type.fields[1].type->kind == Kind::kBytes;
}

// "P1M2DT3.004S": months, days and milliseconds, each in four bytes with the lowest first.
std::string duration_text(std::string_view content) {
  std::uint32_t parts[3];
  std::memcpy(parts, content.data(), sizeof parts);
  return concat("\"P", parts[0], "M", parts[1], "DT", parts[2] / 1000, ".",
                concat(1000 + parts[2] % 1000).substr(1), "S\"");
}

std::optional<std::string> duration_content(std::string_view text) {
  struct Unit {
    bool is_of_time;
    char letter;
    std::size_t part;
    std::uint64_t factor;
  };
  constexpr Unit kUnits[] = {{false, 'Y', 0, 12}, {false, 'M', 0, 1},        {false, 'W', 1, 7},
                             {false, 'D', 1, 1},  {true, 'H', 2, 3'600'000}, {true, 'M', 2, 60'000},
                             {true, 'S', 2, 1}};
  if (!text.starts_with('P') || text.size() < 3 || text.ends_with('T')) return std::nullopt;
  const std::size_t mark = std::min(text.find('T'), text.size());
  std::string_view sides[] = {text.substr(1, mark - 1), text.substr(std::min(mark + 1, text.size()))};
  std::uint64_t sums[3] = {};
  for (const Unit& unit : kUnits) {
    std::string_view& rest = sides[unit.is_of_time ? 1 : 0];
    const std::size_t end = rest.find_first_not_of("0123456789.");
    if (end == std::string_view::npos || rest[end] != unit.letter) continue;
    const auto count = parse_decimal(rest.substr(0, end), unit.letter == 'S' ? 3 : 0, 10);
    if (!count) return std::nullopt;
    std::uint64_t number = 0;
    for (const char byte : count->unscaled) number = number << 8 | static_cast<std::uint8_t>(byte);
    sums[unit.part] += number * unit.factor;
    rest.remove_prefix(end + 1);
  }
  if (!sides[0].empty() || !sides[1].empty() || std::ranges::max(sums) > UINT32_MAX) return std::nullopt;
  std::string content;
  for (const std::uint64_t& sum : sums)
    content.append(reinterpret_cast<const char*>(&sum), sizeof(std::uint32_t));
  return content;
}

std::optional<std::string> uuid_content(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at + 1 < text.size() && bytes.size() < kUuidBytes; at += 2) {
    if (text[at] == '-') ++at;
    std::uint8_t byte = 0;
    std::from_chars(text.data() + at, text.data() + std::min(at + 2, text.size()), byte, 16);
    bytes += static_cast<char>(byte);
  }
  if (bytes.size() != kUuidBytes || guid_text(as_bytes(bytes)) != lower_case(text)) return std::nullopt;
  return bytes;
}

Result<std::string, std::string> big_decimal_text(std::string_view content) {
  ByteView rest = as_bytes(content);
  const std::int64_t size = take_zigzag(rest).value_or(-1);
  if (size >= 0 && size <= std::ssize(rest)) {
    ByteView after = rest.subspan(static_cast<std::size_t>(size));
    const std::int64_t scale = take_zigzag(after).value_or(INT64_MAX);
    if (scale >= INT32_MIN && scale <= INT32_MAX && after.empty())
      return decimal_text(as_text(rest.first(static_cast<std::size_t>(size))),
                          static_cast<std::int32_t>(scale));
  }
  return unexpected("the bytes are no big-decimal");
}

Result<std::string, std::string> decimal_content(const Type& type, std::string_view text) {
  const Meaning& meaning = type.meaning;
  const bool is_big = meaning.kind == Means::kBigDecimal;
  auto decimal = parse_decimal(text, is_big ? std::nullopt : std::optional(meaning.scale), meaning.precision);
  if (!decimal) return unexpected(std::move(decimal.error()));
  std::string& bytes = decimal->unscaled;
  if (is_big) {
    Buffer content;
    append_zigzag(content, std::ssize(bytes));
    content.insert(content.end(), bytes.begin(), bytes.end());
    append_zigzag(content, decimal->scale);
    return std::string(as_text(content));
  }
  if (type.kind != Kind::kFixed) return std::move(bytes);
  if (bytes.size() > type.size)
    return unexpected(concat(shown(text), " needs more than ", type.size, " bytes"));
  if (type.size > most_converted_bytes()) return unexpected("the fixed type is too large");
  return std::string(type.size - bytes.size(), (bytes[0] & 0x80) != 0 ? '\xff' : '\0') + bytes;
}

}  // namespace

const Type* Type::only_branch() const {
  if (branches.size() - indexes.count("null") != 1) return nullptr;
  return branches[branches[0]->kind == Kind::kNull ? 1 : 0];
}

// A logical type on a type that cannot have it means nothing, as the specification says.
Meaning meaning_of(const Type& type) {
  const bool is_binary = type.kind == Kind::kBytes || type.kind == Kind::kFixed;
  const std::string label = type.is_named() ? type.label() : "";
  for (const std::string_view name :
       {text_property(type, "logicalType"), text_property(type, "connect.name"), std::string_view(label)}) {
    if (name == kDebeziumDecimal && has_scale_and_value(type)) return {Means::kScaledDecimal};
    if (name.data() == label.data()) break;  // a type may have the name of a logical type
    if (const auto unit = time_unit_named(name)) {
      const bool is_short =
          unit->kind == TimeUnit::Kind::kDate || (unit->kind == TimeUnit::Kind::kClock && unit->digits == 3);
      if (type.kind == (is_short ? Kind::kInt : Kind::kLong)) return {Means::kTime, *unit};
    }
    if ((name == "decimal" || name == kConnectDecimal) && is_binary) return decimal_meaning(type);
    if (name == "big-decimal" && type.kind == Kind::kBytes) return {Means::kBigDecimal};
    if (name == "uuid" && (type.kind == Kind::kString || type.size == kUuidBytes)) return {Means::kUuid};
    if (name == "duration" && type.size == kDurationBytes) return {Means::kDuration};
  }
  return {};
}

Result<std::string, std::string> plain_text(const Type& type, std::string_view content) {
  if (type.meaning.kind == Means::kDecimal) return decimal_text(content, type.meaning.scale);
  if (type.meaning.kind == Means::kBigDecimal) return big_decimal_text(content);
  if (type.meaning.kind == Means::kDuration) return duration_text(content);
  return concat('"', guid_text(as_bytes(content)), '"');
}

Result<std::string, std::string> plain_content(const Type& type, std::string_view text) {
  const bool is_uuid = type.meaning.kind == Means::kUuid;
  if (!is_uuid && type.meaning.kind != Means::kDuration) return decimal_content(type, text);
  auto content = is_uuid ? uuid_content(text) : duration_content(text);
  if (!content)
    return unexpected(concat(shown(text), is_uuid ? " is no UUID" : " is no duration such as P1M2DT3.5S"));
  return type.kind == Kind::kString ? std::string(text) : std::move(*content);
}

}  // namespace barnabas::serde::avro
