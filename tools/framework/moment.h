// Points in time and durations, as our own commands read them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas::tools {

inline constexpr std::string_view kMomentForms =
    "a time such as 2026-01-31 or 2026-01-31T12:00+01:00, an age such as 90s, 15m, 2h or 7d, or a Unix time "
    "of 10, 13 or 19 digits";

// A number with the unit ms, s, m, h or d.
std::optional<std::chrono::milliseconds> parse_age(std::string_view text);
// Milliseconds since 1970 for one of kMomentForms. A time without a zone is in UTC. An age counts back from
// `now_ms`, with or without a minus sign.
std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now_ms);

}  // namespace barnabas::tools
