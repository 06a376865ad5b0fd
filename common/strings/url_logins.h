// Hides the users and passwords of the URLs in a text.
#pragma once

#include <string>
#include <string_view>

namespace barnabas {

// A login reaches from "://" to the last "@" of that word.
inline std::string without_url_logins(std::string_view text) {
  std::string out;
  for (std::size_t scheme = 0; (scheme = text.find("://")) != std::string_view::npos;) {
    out += text.substr(0, scheme + 3);
    text.remove_prefix(scheme + 3);
    const std::string_view word = text.substr(0, text.find_first_of(" \t\r\n"));
    const std::size_t at = word.rfind('@');
    if (at == std::string_view::npos) {
      out += word;
    } else {
      out += "(hidden)";
      out += word.substr(at);
    }
    text.remove_prefix(word.size());
  }
  return out += text;
}

}  // namespace barnabas
