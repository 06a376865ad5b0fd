// Base64 with two alphabets: standard with padding (HTTP), and URL-safe without padding (Kafka's Uuid).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace barnabas {

enum class Base64 { kStandard, kUrlSafe };

std::string base64_encode(ByteView bytes, Base64 alphabet);
// nullopt if a character is not in the alphabet, or if the length or (standard) the padding is wrong.
std::optional<Buffer> base64_decode(std::string_view text, Base64 alphabet);

}  // namespace barnabas
