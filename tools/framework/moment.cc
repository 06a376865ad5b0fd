#include "tools/framework/moment.h"

#include <algorithm>
#include <utility>

#include "common/strings/iso_time.h"
#include "common/strings/text.h"

namespace barnabas::tools {

std::optional<std::chrono::milliseconds> parse_age(std::string_view text) {
  constexpr std::pair<std::string_view, std::int64_t> kUnits[] = {
      {"ms", 1}, {"s", 1'000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  for (const auto& [unit, ms] : kUnits)
    if (text.ends_with(unit))
      if (const auto count = parse_number<std::uint32_t>(text.substr(0, text.size() - unit.size())))
        return std::chrono::milliseconds(*count * ms);
  return std::nullopt;
}

std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now_ms) {
  if (const auto age = parse_age(text.substr(text.starts_with('-') ? 1 : 0)))
    return std::max<std::int64_t>(now_ms - age->count(), 0);
  if (const auto time = parse_iso_time(text); time && time->day)
    return std::max<std::int64_t>(time->epoch_ms(), 0);
  // The number of digits tells seconds, milliseconds and nanoseconds apart.
  const std::int64_t number = parse_number<std::int64_t>(text).value_or(-1);
  if (number < 0 || (text.size() != 10 && text.size() != 13 && text.size() != 19)) return std::nullopt;
  return text.size() == 10 ? number * 1000 : text.size() == 13 ? number : number / 1'000'000;
}

}  // namespace barnabas::tools
