// Messages of SASL mechanisms are text.
#pragma once

#include <string>
#include <string_view>

#include "common/bytes.h"

namespace barnabas::security {

inline Buffer message_of(std::string_view text) {
  return {text.begin(), text.end()};
}

// Between double quotes, with the escapes of JAAS and DIGEST-MD5.
inline std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char letter : text) {
    if (letter == '"' || letter == '\\') out += '\\';
    out += letter;
  }
  return out + '"';
}

}  // namespace barnabas::security
