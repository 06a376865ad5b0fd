// Conversion of text files to UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/result.h"

namespace barnabas {

void append_utf8(std::string& out, std::uint32_t code_point);

// Removes byte order marks and converts UTF-16 to UTF-8. Only its mark shows that a text is UTF-16. Other
// bytes stay unchanged. Errors: UTF-32, truncated or invalid UTF-16, zero bytes.
Result<std::string, std::string> text_of_file(std::string bytes);

// The length of the longest prefix that is well-formed UTF-8.
std::size_t utf8_prefix(std::string_view bytes);
inline bool is_utf8(std::string_view bytes) {
  return utf8_prefix(bytes) == bytes.size();
}
// Not UTF-8, or with control characters other than tabs and line breaks. The console shows these in hex.
bool is_binary(std::string_view bytes);

// Converts ISO-8859-1 to UTF-8. Java's Properties.load(InputStream) reads files as ISO-8859-1.
std::string latin1_to_utf8(std::string_view bytes);

}  // namespace barnabas
