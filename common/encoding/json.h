// Parses and prints JSON, on nlohmann/json. A file that uses the values includes <nlohmann/json.hpp>, too,
// but calls neither its parse() nor its dump(): they take seconds to compile in each unit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace barnabas::json {

// Members keep their order. A number that a double would change, such as 1.50 or one of 30 digits, is a
// binary value with its text.
using Value = nlohmann::ordered_json;

struct Rules {
  std::string_view what = "The text";  // the subject of error messages
  std::size_t depth_max = 64;          // printing is recursive
  bool refuses_duplicates = true;      // otherwise the last member of a name counts
  bool allows_comments = false;
  bool allows_nested_duplicates = false;  // restricts refuses_duplicates to the outermost object
  bool keeps_number_text = true;          // otherwise such a number becomes the nearest double
};

// Exactly one value. The error is a sentence with line and column, both counted in characters from 1.
Result<Value, std::string> parse(std::string_view text, const Rules& rules = {});
// Consecutive values, with or without white space between them; at least one.
Result<std::vector<Value>, std::string> parse_stream(std::string_view text, const Rules& rules = {});
// For the documents of other programs, where the caller needs no reason: null if the text is not one value
// with at most 500 levels. The last member of a name counts, numbers are never kept as text, and the text
// ends at a zero byte.
Value parse_or_null(std::string_view text);
// Whether the text is one value, of any depth. Builds nothing.
bool is_valid(std::string_view text);
// Compact text; invalid UTF-8 is replaced.
std::string print(const Value& value);
// The same with a line for each member and item; compact if `indent` is negative. Requires that no number is
// kept as text.
std::string print_indented(const Value& value, int indent);

// Null if the value is no object or lacks the member. The search is linear.
const Value* member(const Value& object, std::string_view name);
// Null also if the member is no string.
const std::string* text_member(const Value& object, std::string_view name);
std::optional<double> number_of(const Value& value);
// Nothing if the value is not an integer or is out of range.
std::optional<std::int64_t> integer_in(const Value& value, std::int64_t min = INT64_MIN,
                                       std::int64_t max = INT64_MAX);

}  // namespace barnabas::json
