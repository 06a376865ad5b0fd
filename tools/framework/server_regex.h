// Regular expressions of RE2, with which brokers also compile the subscriptions of groups.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace barnabas::tools {

// Why RE2 rejects the expression, with the texts of its Java version; nullopt if it is valid.
std::optional<std::string> server_regex_error(const std::string& expression);

// If all of `text` matches, returns it and then its groups; a missing group is empty. Otherwise returns
// nothing.
std::vector<std::string> matched_groups(const char* expression, const std::string& text);

}  // namespace barnabas::tools
