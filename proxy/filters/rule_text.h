// The words and patterns in the rules of the settings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace barnabas::proxy {

// A word "KEY=VALUE", or one without a value.
struct RuleWord {
  std::string text;  // without quotes
  std::string_view key() const { return std::string_view(text).substr(0, text.find('=')); }
  std::string_view value() const {
    return text.contains('=') ? std::string_view(text).substr(text.find('=') + 1) : std::string_view();
  }
};

// White space separates words, except within single or double quotes, which may begin a word or its value.
Result<std::vector<RuleWord>, std::string> rule_words(std::string_view text);

// "*" in `pattern` stands for any text.
bool matches(std::string_view pattern, std::string_view text);

// The principals of clients that the proxy does not know, and of requests to its HTTP endpoint.
constexpr std::string_view kAnonymous = "User:ANONYMOUS";
constexpr std::string_view kHttpPrincipal = "Proxy:http";
// Returns what is wrong with a pattern for principals, or an empty string.
std::string check_principal(std::string_view pattern);

// Whether Kafka allows the letter in the name of a topic.
bool is_topic_letter(char letter);

}  // namespace barnabas::proxy
