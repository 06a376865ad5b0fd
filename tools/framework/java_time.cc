#include "tools/framework/java_time.h"

#include "common/strings/text.h"
#include "tools/framework/failure.h"
#include "tools/framework/server_regex.h"

namespace barnabas::tools {
namespace {

using std::chrono::milliseconds;

// A part of a regular expression as a number; 0 if it is missing or has too many digits.
std::int64_t number(std::string text) {
  if (text.starts_with('+')) text.erase(0, 1);
  return parse_number<std::int64_t>(text).value_or(0);
}

[[noreturn]] void refuse_time(std::string_view message) {
  throw runtime_exception("java.text.ParseException: ", message);
}

}  // namespace

std::int64_t parse_time(const std::string& text) {
  if (text.find('T') == std::string::npos || text.ends_with('T'))
    refuse_time("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  const auto parts = matched_groups(
      R"((\d{1,4})-(\d\d?)-(\d\d?)T(\d\d?):(\d\d?):(\d\d?)\.(\d{1,3})(?:Z|([+-])(\d\d):?(\d\d)?)?)", text);
  const auto refuse = [&text] { refuse_time(concat("Unparseable date: \"", text, "\"")); };
  if (parts.empty()) refuse();
  const std::chrono::year_month_day day(std::chrono::year(static_cast<int>(number(parts[1]))),
                                        std::chrono::month(static_cast<unsigned>(number(parts[2]))),
                                        std::chrono::day(static_cast<unsigned>(number(parts[3]))));
  const std::chrono::hours hours(number(parts[4]));
  const std::chrono::minutes minutes(number(parts[5]));
  const std::chrono::seconds seconds(number(parts[6]));
  if (!day.ok() || hours.count() > 23 || minutes.count() > 59 || seconds.count() > 59) refuse();
  const std::chrono::minutes zone =
      (std::chrono::hours(number(parts[9])) + std::chrono::minutes(number(parts[10]))) *
      (parts[8] == "-" ? -1 : 1);
  const auto time =
      std::chrono::sys_days(day) + hours + minutes + seconds + milliseconds(number(parts[7])) - zone;
  return std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
}

milliseconds parse_duration(const std::string& text) {
  const auto parts =
      matched_groups(R"((?i)([-+]?)P(?:([-+]?\d{1,9})D)?(T(?:([-+]?\d{1,9})H)?(?:([-+]?\d{1,9})M)?)"
                     R"((?:([-+]?\d{1,12})(?:[.,](\d{0,9}))?S)?)?)",
                     text);
  const bool has_time = !parts.empty() && !(parts[4] + parts[5] + parts[6]).empty();
  if (parts.empty() || (parts[3].empty() ? parts[2].empty() : !has_time))
    throw Failure("java.time.format.DateTimeParseException", "Text cannot be parsed to a Duration");
  milliseconds fraction(number(parts[7]) * 1000);
  for (auto digits = parts[7].length(); digits > 0; --digits) fraction /= 10;
  if (parts[6].starts_with('-')) fraction = -fraction;
  const milliseconds duration = std::chrono::days(number(parts[2])) + std::chrono::hours(number(parts[4])) +
                                std::chrono::minutes(number(parts[5])) +
                                std::chrono::seconds(number(parts[6])) + fraction;
  return parts[1] == "-" ? -duration : duration;
}

}  // namespace barnabas::tools
