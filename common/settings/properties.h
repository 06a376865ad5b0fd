// Parser for Java's .properties format: "key=value" lines with comments, escapes and continuation lines.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace barnabas {

// Keys and values in file order, including duplicate keys. In Java the last one counts.
using Properties = std::vector<std::pair<std::string, std::string>>;

// Never fails. Invalid \uXXXX escapes, an error in Java, are kept unchanged. Input and output are UTF-8.
Properties parse_properties(std::string_view text);

// The last value of this key, or nullptr.
const std::string* find_property(const Properties& properties, std::string_view key);

}  // namespace barnabas
