// Characters that a terminal obeys or hides. Names from clients may contain them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace barnabas {

struct ControlCharacter {
  std::size_t bytes = 0;  // 0: there is none
  std::uint16_t code = 0;
};

// The one at the start of `text`, which is UTF-8: a character of C0 or C1, a line separator, a control of the
// text's direction, or an invisible one. The joiners U+200C and U+200D are ordinary parts of words.
inline ControlCharacter leading_control(std::string_view text) {
  constexpr std::pair<int, int> kRanges[] = {{0, 0x1F},        {0x7F, 0x9F},     {0x61C, 0x61C},
                                             {0x200B, 0x200B}, {0x200E, 0x200F}, {0x2028, 0x202E},
                                             {0x2060, 0x206F}, {0xFEFF, 0xFEFF}, {0xFFF9, 0xFFFB}};
  const int first = text.empty() ? 0x80 : static_cast<std::uint8_t>(text.front());
  const std::size_t bytes = first < 0x80 ? 1 : first >> 5 == 6 ? 2 : first >> 4 == 14 ? 3 : 0;
  if (bytes == 0 || bytes > text.size()) return {};
  int code = bytes == 1 ? first : first & (0x7F >> bytes);
  for (const char next : text.substr(1, bytes - 1)) code = code << 6 | (next & 0x3F);
  const auto has_it = [code](const auto& range) { return code >= range.first && code <= range.second; };
  if (std::ranges::none_of(kRanges, has_it)) return {};
  return {bytes, static_cast<std::uint16_t>(code)};
}

}  // namespace barnabas
