#include "schemas/java_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/java_number.h"

namespace barnabas::schemas {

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
  if (value.is_string()) return append_quoted(out, value.get_ref<const std::string&>());
  if (!value.is_structured()) {
    const std::string text = json::print(value);
    const bool is_fraction = !value.is_boolean() && text.find_first_of(".eE") != std::string::npos;
    out += is_fraction && style.rewrites_fractions ? java_double(*json::number_of(value)) : text;
    return;
  }
  std::vector<std::pair<std::string_view, const json::Value*>> items;
  for (auto item = value.begin(); item != value.end(); ++item)
    items.emplace_back(value.is_object() ? std::string_view(item.key()) : "", &*item);
  if (style.sorts_members && value.is_object()) std::ranges::sort(items);
  out += value.is_object() ? '{' : '[';
  for (const auto& item : items) {
    if (&item != items.data()) out += ',';
    if (value.is_object()) {
      append_quoted(out, item.first);
      out += ':';
    }
    append_json(out, *item.second, style);
  }
  out += value.is_object() ? '}' : ']';
}

}  // namespace barnabas::schemas
