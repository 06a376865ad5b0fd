// Zigzag varints, as in Avro's data and in the path to a Protobuf message.
#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace barnabas::serde {

inline void append_zigzag(Buffer& out, std::int64_t number) {
  auto bits = static_cast<std::uint64_t>(number) << 1 ^ static_cast<std::uint64_t>(number >> 63);
  for (; bits >= 0x80; bits >>= 7) out.push_back(static_cast<std::uint8_t>(bits | 0x80));
  out.push_back(static_cast<std::uint8_t>(bits));
}

// Removes the number from the front of `bytes`. Nothing if it is cut off or has more than ten bytes.
inline std::optional<std::int64_t> take_zigzag(ByteView& bytes) {
  std::uint64_t bits = 0;
  for (std::size_t at = 0; at < bytes.size() && at < 10; ++at) {
    bits |= (bytes[at] & std::uint64_t{0x7f}) << (7 * at);
    if (bytes[at] >= 0x80) continue;
    bytes = bytes.subspan(at + 1);
    return static_cast<std::int64_t>(bits >> 1) ^ -static_cast<std::int64_t>(bits & 1);
  }
  return std::nullopt;
}

}  // namespace barnabas::serde
