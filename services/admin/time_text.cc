#include "services/admin/time_text.h"

#include <chrono>

#include "common/strings/iso_time.h"
#include "common/strings/text.h"

namespace barnabas::services {

std::string format_time(std::int64_t ms) {
  const std::chrono::milliseconds time(ms);
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::int64_t of_day = (time - day).count();
  return concat(iso_date(day.count()), "T", iso_clock(of_day / 1000, of_day % 1000, 3), "Z");
}

std::optional<std::int64_t> parse_time(std::string_view text) {
  if (const auto number = parse_number<std::int64_t>(text)) return number;
  const auto time = parse_iso_time(text);
  if (!time || !time->day || !time->second || !time->zone) return std::nullopt;
  return time->epoch_ms();
}

}  // namespace barnabas::services
