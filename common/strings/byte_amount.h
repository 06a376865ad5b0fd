// Amounts of bytes with the units KiB, MiB and GiB.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace barnabas {

// Reads "512" or "10MiB". Empty for other text, and unless the amount is from 0 to `most`.
std::optional<std::int64_t> parse_byte_amount(std::string_view text, std::int64_t most);
// "512 B" or "10 MiB", rounded down to the largest unit that leaves two digits.
std::string byte_amount_text(std::int64_t bytes);

}  // namespace barnabas
