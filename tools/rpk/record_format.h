// The formats in which records are read and printed as lines.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::tools::rpk {

// A part of a format such as "%k=%v\n": the letter of a field, if any, and the text that follows it.
struct Part {
  char field = '\0';
  std::string text;
};
using Format = std::vector<Part>;

// The first part has no field. Ends the call for a field whose letter is not in `fields`.
Format parse_format(std::string_view text, std::string_view fields);

struct Fields {
  std::string_view topic, key, value;
  std::int32_t partition = 0;
  std::int64_t offset = 0, timestamp = 0;
  std::string_view headers = {};
};

std::string formatted(const Format& format, const Fields& fields);

}  // namespace barnabas::tools::rpk
