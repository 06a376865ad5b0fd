// The words and patterns in the rules of the settings.
#pragma once

#include <string>
#include <string_view>

#include "api/faults/rule_words.h"

namespace barnabas::proxy {

using api::matches;
using api::rule_words;
using api::RuleWord;

// The principals of clients that the proxy does not know, and of requests to its HTTP endpoint.
constexpr std::string_view kAnonymous = "User:ANONYMOUS";
constexpr std::string_view kHttpPrincipal = "Proxy:http";
// Returns what is wrong with a pattern for principals, or an empty string.
std::string check_principal(std::string_view pattern);

// Whether Kafka allows the letter in the name of a topic.
bool is_topic_letter(char letter);

}  // namespace barnabas::proxy
