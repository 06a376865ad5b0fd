// The items of a range as one text.
#pragma once

#include <string>
#include <string_view>

#include "common/strings/text.h"

namespace barnabas {

// "a,b,c"
template <class Range>
std::string joined(const Range& parts, std::string_view separator = ",") {
  std::string out;
  bool first = true;
  for (const auto& part : parts) {
    if (!first) out += separator;
    first = false;
    out += concat(part);
  }
  return out;
}

}  // namespace barnabas
