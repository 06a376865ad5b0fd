// Regular expressions for the names of a tenant.
#pragma once

#include <string>

namespace barnabas::proxy {

// An expression that matches `prefix` followed by what `pattern` matches. Brokers match whole names, so "^"
// at the start of a name is left out.
std::string add_prefix_to_pattern(const std::string& pattern, const std::string& prefix);
// False if `pattern` is no regular expression by itself. With the prefix it may be one that matches the names
// of other tenants, as "a)|(.*" does.
bool is_complete_pattern(const std::string& pattern);
// The opposite of add_prefix_to_pattern(). Other expressions stay unchanged.
std::string remove_prefix_from_pattern(const std::string& pattern, const std::string& prefix);

}  // namespace barnabas::proxy
