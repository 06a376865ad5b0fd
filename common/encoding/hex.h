// Hexadecimal text, with lowercase letters.
#pragma once

#include <concepts>
#include <string>

#include "common/bytes.h"

namespace barnabas {

// Two digits for each byte of the type, the highest first.
std::string to_hex(std::unsigned_integral auto number) {
  std::string text(2 * sizeof number, '0');
  for (auto digit = text.rbegin(); digit != text.rend(); ++digit, number >>= 4)
    *digit = "0123456789abcdef"[number & 15];
  return text;
}

inline std::string to_hex(ByteView bytes) {
  std::string text;
  for (const std::uint8_t byte : bytes) text += to_hex(byte);
  return text;
}

// 32 digits in the groups of a UUID: 8-4-4-4-12.
inline std::string with_uuid_dashes(std::string digits) {
  for (const std::size_t at : {20u, 16u, 12u, 8u}) digits.insert(at, 1, '-');
  return digits;
}

}  // namespace barnabas
