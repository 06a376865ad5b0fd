// The similarity of two names, for suggestions after a misspelled one.
#pragma once

#include <cstddef>
#include <string_view>

namespace barnabas {

// The number of insertions, removals, replacements and swaps of adjacent characters that turn one text into
// the other. Takes time proportional to the product of the lengths.
std::size_t edit_distance(std::string_view left, std::string_view right);

}  // namespace barnabas
