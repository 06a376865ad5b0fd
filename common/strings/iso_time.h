// Dates and times in the extended format of ISO 8601.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace barnabas {

// The parts that a text has.
struct IsoTime {
  std::optional<std::int64_t> day = {};     // since 1970
  std::optional<std::int64_t> second = {};  // of the day
  std::string_view fraction = {};           // of the second: its digits in the text
  std::optional<std::int64_t> zone = {};    // seconds east of UTC

  // The first `digits` digits of the fraction, as a number.
  std::int64_t fraction_in(int digits) const;
  // Since 1970. Missing parts count as 0, so a time without a zone is UTC.
  std::int64_t epoch_ms() const;
};

// "2024-02-29", "12:30[:00[.5]]", or both with "T" or a space between them and an optional "Z" or "+01:00".
std::optional<IsoTime> parse_iso_time(std::string_view text);

// "2024-02-29" for a day since 1970.
std::string iso_date(std::int64_t day);
// "12:30:00.500" for a second of the day, and a fraction with so many digits.
std::string iso_clock(std::int64_t second, std::int64_t fraction, int digits);

}  // namespace barnabas
