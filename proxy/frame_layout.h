// Positions in frames that include their four-byte length.
#pragma once

#include <cstddef>

namespace barnabas::proxy {

constexpr std::size_t kFrameLengthBytes = 4;

// Of requests.
constexpr std::size_t kApiKeyAt = 4;
constexpr std::size_t kApiVersionAt = 6;
constexpr std::size_t kRequestCorrelationIdAt = 8;
constexpr std::size_t kClientIdAt = 12;  // two bytes for its length, then the text

// Of responses.
constexpr std::size_t kResponseCorrelationIdAt = 4;
constexpr std::size_t kResponseBodyAt = 8;  // in header version 0

}  // namespace barnabas::proxy
