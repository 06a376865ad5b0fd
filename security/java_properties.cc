#include "security/java_properties.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "common/strings/text.h"

namespace barnabas::security {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct OptionsVariable {
  const char* name;
  bool has_quotes;  // the JVM reads it and knows quotes; a shell only splits the others at blanks
};
// In the order in which the JVM gets them.
constexpr OptionsVariable kVariables[] = {{"JAVA_TOOL_OPTIONS", true},  {"JDK_JAVA_OPTIONS", true},
                                          {"KAFKA_HEAP_OPTS", false},   {"KAFKA_JVM_PERFORMANCE_OPTS", false},
                                          {"KAFKA_GC_LOG_OPTS", false}, {"KAFKA_JMX_OPTS", false},
                                          {"KAFKA_LOG4J_OPTS", false},  {"KAFKA_OPTS", false},
                                          {"EXTRA_ARGS", false},        {"_JAVA_OPTIONS", true}};

bool is_quote(char letter) {
  return letter == '"' || letter == '\'';
}

// Whether the quote with which `rest` begins is no part of the value that follows `word`. Quotes around a
// path or an address are a common mistake, and no JVM would start with a blank between quotes.
bool opens_value(std::string_view word, std::string_view rest) {
  if (word.empty() || word.find('=') + 1 != word.size()) return false;
  const std::size_t close = rest.find(rest.front(), 1);
  return word.starts_with("-Djava.security.") || word.starts_with("-Dorg.apache.kafka.") ||
         (close != std::string_view::npos && rest.find_first_of(kBlanks) < close &&
          !rest.substr(0, close).contains(" -"));
}

std::vector<std::string> words_of(std::string_view text, bool has_quotes) {
  text = trim(text);
  // In a list of a compose file, as in `- KAFKA_OPTS="..."`, the quotes are part of the value.
  if (!has_quotes && text.size() > 1 && is_quote(text.front()) && text.back() == text.front())
    text = text.substr(1, text.size() - 2);
  std::vector<std::string> words(1);
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == quote)
      quote = 0;
    else if (quote == 0 && is_quote(letter) && (has_quotes || opens_value(words.back(), text.substr(at))))
      quote = letter;
    else if (quote == 0 && kBlanks.contains(letter))
      words.emplace_back();
    else
      words.back() += letter;
  }
  return words;
}

std::optional<std::string> variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

std::optional<std::string> built_in(std::string_view name) {
  std::error_code ignored;
  if (name == "user.home") return variable("HOME");
  if (name == "user.name") return variable("USER");
  if (name == "user.dir") return std::filesystem::current_path(ignored).string();
  if (name == "java.io.tmpdir") return "/tmp";
  if (name == "file.separator" || name == "/") return "/";
  return std::nullopt;
}

}  // namespace

std::vector<std::string> java_options() {
  std::vector<std::string> all;
  for (const auto& [holder, has_quotes] : kVariables)
    for (std::string& word : words_of(variable(holder).value_or(""), has_quotes))
      all.push_back(std::move(word));
  return all;
}

std::optional<std::string> java_property(std::string_view name) {
  const std::string option = concat("-D", name);
  std::optional<std::string> value;
  for (const std::string& word : java_options())
    if (word.substr(0, word.find('=')) == option)
      value = word.substr(std::min(option.size() + 1, word.size()));
  return value ? value : built_in(name);
}

Result<std::string, std::string> expand_java_properties(std::string_view text) {
  std::string out;
  for (;;) {
    const std::size_t begin = text.find("${");
    const bool is_double = begin != std::string_view::npos && text.substr(begin).starts_with("${{");
    const std::size_t close = text.find(is_double ? "}}" : "}", begin);
    if (close == std::string_view::npos) return concat(out, text);
    const std::size_t end = close + (is_double ? 2 : 1);
    const std::string name(text.substr(begin + 2, close - begin - 2));
    const auto value = is_double ? std::string(text.substr(begin, end - begin)) : java_property(name);
    if (!value) return unexpected(name);
    out += concat(text.substr(0, begin), *value);
    text.remove_prefix(end);
  }
}

}  // namespace barnabas::security
