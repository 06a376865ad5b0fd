#include "dispatch/faults/rule_words.h"

#include <cctype>
#include <set>
#include <utility>

#include "common/encoding/hex.h"
#include "common/encoding/text_encoding.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::dispatch {

Result<std::vector<RuleWord>, std::string> rule_words(std::string_view text) {
  std::vector<RuleWord> words;
  bool in_word = false;
  char quote = 0;
  std::string unquoted;
  for (const char letter : text) {
    if (quote == 0) unquoted += letter;
    if (quote == 0 && std::isspace(static_cast<unsigned char>(letter)) != 0) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    std::string& word = words.back().text;
    if (quote != 0 && letter == quote) {
      quote = 0;
    } else if (quote == 0 && (letter == '"' || letter == '\'') && (word.empty() || word.ends_with('='))) {
      quote = letter;
    } else {
      word += letter;
    }
  }
  if (quote != 0) return unexpected(std::string("a quote is not closed; write * in the place of a comma"));
  if (std::string error = check_look_alikes(unquoted); !error.empty()) return unexpected(std::move(error));
  std::set<std::string_view> keys;
  for (const RuleWord& word : words)
    if (word.text.contains('=') && !keys.insert(word.key()).second)
      return unexpected(concat(word.key(), "= is there twice; write a rule for each value"));
  return words;
}

std::string check_look_alikes(std::string_view text) {
  constexpr std::pair<std::uint16_t, std::uint16_t> kRanges[] = {
      {0x85, 0x85},     {0xa0, 0xa0},     {0xad, 0xad},     {0x1680, 0x1680}, {0x2000, 0x200f},
      {0x2018, 0x201f}, {0x2028, 0x202f}, {0x205f, 0x2060}, {0x3000, 0x3000}, {0xfeff, 0xfeff}};
  if (!is_utf8(text)) return "the text is not UTF-8";
  for (const auto& [first, last] : kRanges) {
    for (std::uint16_t code = first; code <= last; ++code) {
      std::string letter;
      append_utf8(letter, code);
      if (text.contains(letter))
        return concat("it has the character U+", upper_case(to_hex(code)), "; write a plain space or quote");
    }
  }
  return {};
}

bool matches(std::string_view pattern, std::string_view text) {
  auto star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  if (!text.starts_with(pattern.substr(0, star))) return false;
  text.remove_prefix(star);
  pattern.remove_prefix(star + 1);
  for (; (star = pattern.find('*')) != std::string_view::npos; pattern.remove_prefix(star + 1)) {
    const auto at = text.find(pattern.substr(0, star));
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + star);
  }
  return text.ends_with(pattern);
}

}  // namespace barnabas::dispatch
