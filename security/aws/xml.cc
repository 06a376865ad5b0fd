#include "security/aws/xml.h"

#include <charconv>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::security::aws {
namespace {

// The character of "&amp", "&#38" or "&#x26"; 0 for other texts.
char xml_character(std::string_view escape) {
  constexpr std::pair<std::string_view, char> kNamed[] = {
      {"&amp", '&'}, {"&lt", '<'}, {"&gt", '>'}, {"&quot", '"'}, {"&apos", '\''}};
  for (const auto& [name, letter] : kNamed)
    if (escape == name) return letter;
  if (!escape.starts_with("&#")) return 0;
  const bool is_hex = escape.starts_with("&#x");
  unsigned code = 0;
  std::from_chars(escape.data() + (is_hex ? 3 : 2), escape.data() + escape.size(), code, is_hex ? 16 : 10);
  return static_cast<char>(code < 128 ? code : 0);
}

}  // namespace

std::optional<std::string> next_xml_text(std::string_view& rest, std::string_view name) {
  constexpr std::size_t kMaxEscape = 8, kNowhere = std::string_view::npos;
  const std::string tag = concat("<", name, ">");
  const auto at = rest.find(tag);
  if (at == kNowhere) return std::nullopt;
  rest.remove_prefix(at + tag.size());
  std::string text;
  while (!rest.empty() && rest.front() != '<') {
    const auto end = rest.front() == '&' ? rest.substr(0, kMaxEscape).find(';') : kNowhere;
    const char escaped = end == kNowhere ? '\0' : xml_character(rest.substr(0, end));
    text += escaped != 0 ? escaped : rest.front();
    rest.remove_prefix(escaped != 0 ? end + 1 : 1);
  }
  return text;
}

std::string xml_text(std::string_view document, std::string_view name) {
  return std::string(trim(next_xml_text(document, name).value_or("")));
}

}  // namespace barnabas::security::aws
