#include "serde/java_json.h"

#include <algorithm>
#include <bit>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "common/strings/java_number.h"
#include "common/strings/text.h"

namespace barnabas::serde {
namespace {

// A JSON number as Java's BigDecimal prints it: 1e3 becomes 1E+3, and 15e-1 becomes 1.5.
std::string java_decimal(std::string_view text) {
  const std::size_t mark = std::min(text.find_first_of("eE"), text.size()), point = text.find('.');
  std::string_view power = text.substr(std::min(mark + 1, text.size()));
  if (power.starts_with('+')) power.remove_prefix(1);
  const auto exponent = power.empty() ? 0 : parse_number<std::int32_t>(power);
  if (!exponent) return std::string(text);
  const std::int64_t scale = static_cast<std::int64_t>(point < mark ? mark - point - 1 : 0) - *exponent;
  std::string digits(text.substr(0, mark));
  std::erase_if(digits, [](char letter) { return letter == '-' || letter == '.'; });
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
  const char* const sign = text.starts_with('-') && digits != "0" ? "-" : "";
  const std::int64_t adjusted = std::ssize(digits) - 1 - scale;
  if (scale < 0 || adjusted < -6)
    return concat(sign, digits[0], digits.size() > 1 ? "." : "", digits.substr(1), adjusted < 0 ? "E" : "E+",
                  adjusted);
  if (adjusted < 0) digits.insert(0, static_cast<std::size_t>(-adjusted), '0');
  if (scale > 0) digits.insert(digits.size() - static_cast<std::size_t>(scale), ".");
  return sign + digits;
}

// Calls `take` with each character's first and second UTF-16 unit (0 if it has one), and with its bytes.
template <class Take>
void for_each_character(std::string_view utf8, Take take) {
  while (!utf8.empty()) {
    const auto first = static_cast<std::uint8_t>(utf8[0]);
    const auto length = static_cast<std::size_t>(std::max(std::countl_one(first), 1));
    const std::string_view bytes = utf8.substr(0, length);
    std::uint32_t point = length == 1 ? first : first & 0x7fU >> length;
    for (const char byte : bytes.substr(1)) point = point << 6 | (static_cast<std::uint8_t>(byte) & 0x3fU);
    if (point > 0xffff)
      take(0xd7c0 + (point >> 10), 0xdc00 + (point & 0x3ff), bytes);
    else
      take(point, 0U, bytes);
    utf8.remove_prefix(bytes.size());
  }
}

void append_text(std::string& out, std::string_view text, JsonStyle style) {
  if (!style.escapes_pairs) return append_quoted(out, text);
  std::string quoted;
  append_quoted(quoted, text);
  for_each_character(quoted, [&out](std::uint32_t high, std::uint32_t low, std::string_view bytes) {
    char escapes[24];
    if (low != 0) std::snprintf(escapes, sizeof escapes, "\\u%04X\\u%04X", high, low);
    out += low != 0 ? escapes : bytes;
  });
}

// Of a key in Java's HashMap with so many entries.
std::uint32_t hash_bucket(std::string_view name, std::size_t entries) {
  std::uint32_t hash = 0, buckets = 16;
  for_each_character(name, [&hash](std::uint32_t high, std::uint32_t low, std::string_view) {
    hash = hash * 31 + high;
    if (low != 0) hash = hash * 31 + low;
  });
  while (entries > std::size_t{buckets} / 4 * 3) buckets *= 2;
  return (hash ^ hash >> 16) & (buckets - 1);
}

}  // namespace

void append_quoted(std::string& out, std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  out += '"';
  for (const char letter : text) {
    if (static_cast<unsigned char>(letter) >= 0x20 && letter != '"' && letter != '\\') {
      out += letter;
    } else if (const std::size_t at = kEscaped.find(letter); at != std::string_view::npos) {
      out += {'\\', kLetters[at]};
    } else {
      out += {'\\', 'u', '0', '0', letter < 16 ? '0' : '1', "0123456789ABCDEF"[letter & 15]};
    }
  }
  out += '"';
}

void append_json(std::string& out, const json::Value& value, JsonStyle style) {
  if (value.is_string()) return append_text(out, value.get_ref<const std::string&>(), style);
  if (!value.is_structured()) {
    const std::string text = json::print(value);
    const bool is_fraction = !value.is_boolean() && text.find_first_of(".eE") != std::string::npos;
    out += !is_fraction               ? text
           : style.hashes_members     ? java_decimal(java_double(*json::number_of(value)))
           : style.rewrites_fractions ? java_double(*json::number_of(value))
                                      : java_decimal(text);
    return;
  }
  std::vector<std::pair<std::string_view, const json::Value*>> items;
  for (auto item = value.begin(); item != value.end(); ++item)
    items.emplace_back(value.is_object() ? std::string_view(item.key()) : "", &*item);
  if (style.sorts_members && value.is_object()) std::ranges::sort(items);
  if (style.hashes_members && value.is_object())
    std::ranges::stable_sort(items, {},
                             [&](const auto& item) { return hash_bucket(item.first, value.size()); });
  out += value.is_object() ? '{' : '[';
  for (const auto& item : items) {
    if (&item != items.data()) out += ',';
    if (value.is_object()) {
      append_text(out, item.first, style);
      out += ':';
    }
    append_json(out, *item.second, style);
  }
  out += value.is_object() ? '}' : ']';
}

}  // namespace barnabas::serde
