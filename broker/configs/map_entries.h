// Settings of the form KEY:VALUE,KEY:VALUE.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/strings/text.h"

namespace barnabas::broker {

// As in Kafka, commas at the end of a map add no entries, unlike those at the end of a list.
inline std::vector<std::string> map_entries(std::string_view text) {
  std::vector<std::string> entries = split(text, ',');
  while (!entries.empty() && entries.back().empty()) entries.pop_back();
  return entries;
}

}  // namespace barnabas::broker
