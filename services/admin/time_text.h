// Times in the format of the HTTP endpoint.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace barnabas::services {

// "2021-02-05T19:14:42.123Z"
std::string format_time(std::int64_t ms_since_1970);
// Accepts the same format with or without a fraction, with "Z" or an offset such as "+02:00", or milliseconds
// since 1970 as a number.
std::optional<std::int64_t> parse_time(std::string_view text);

}  // namespace barnabas::services
