// The escape \uXXXX of Java and JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas {

constexpr bool is_surrogate(std::uint32_t code) {
  return code >= 0xD800 && code < 0xE000;
}

// Takes an escape from the front of `rest`, or the two escapes of a surrogate pair, and returns the code
// point. Half a pair is returned as it is. Takes nothing if `rest` does not begin with an escape.
std::optional<std::uint32_t> take_unicode_escape(std::string_view& rest);

}  // namespace barnabas
