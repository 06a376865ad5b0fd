// std::ranges::contains, which g++ 12 lacks.
#pragma once

#include <algorithm>

namespace barnabas {

// Searches linearly.
template <class Range, class Value>
constexpr bool contains(const Range& items, const Value& value) {
  return std::find(std::begin(items), std::end(items), value) != std::end(items);
}

}  // namespace barnabas
