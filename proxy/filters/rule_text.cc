#include "proxy/filters/rule_text.h"

#include <cctype>

#include "common/strings/text.h"

namespace barnabas::proxy {

std::string check_principal(std::string_view pattern) {
  if (std::string error = check_look_alikes(pattern); !error.empty())
    return concat("'", pattern, "': ", error);
  if (pattern == "*" || pattern == kHttpPrincipal || pattern.starts_with("User:")) return {};
  return concat("'", pattern, "' is not a principal such as User:alice");
}

bool is_topic_letter(char letter) {
  return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '.' || letter == '_' ||
         letter == '-';
}

}  // namespace barnabas::proxy
