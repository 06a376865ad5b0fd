#include "services/doctor/wording.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::services::doctor {

std::string counted(std::int64_t count, std::string_view noun) {
  return concat(count, " ", noun, count == 1 ? "" : "s");
}

std::string duration_text(std::int64_t ms) {
  if (ms < 2 * kMinuteMs) return counted(std::max<std::int64_t>(ms / 1000, 1), "second");
  constexpr std::int64_t kWholeDayMs = kMinuteMs * 60 * 24;
  if (ms >= 2 * kWholeDayMs) return counted(ms / kWholeDayMs, "day");
  return ms < 120 * kMinuteMs ? counted(ms / kMinuteMs, "minute") : counted(ms / (60 * kMinuteMs), "hour");
}

std::string_view plain_host(std::string_view host) {
  return host.substr(host.starts_with('/') ? 1 : 0);
}

std::string client_text(std::string_view client_id, std::string_view host) {
  return concat(client_id.empty() ? "A client without an id" : client_id, " at ", plain_host(host));
}

}  // namespace barnabas::services::doctor
