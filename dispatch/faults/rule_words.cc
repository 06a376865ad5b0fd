#include "dispatch/faults/rule_words.h"

#include <cctype>
#include <utility>

namespace barnabas::dispatch {

Result<std::vector<RuleWord>, std::string> rule_words(std::string_view text) {
  std::vector<RuleWord> words;
  bool in_word = false;
  char quote = 0;
  for (const char letter : text) {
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
  return words;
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
