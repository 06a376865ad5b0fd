// Parts of the sentences in findings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace barnabas::services::doctor {

inline constexpr std::int64_t kMinuteMs = 60'000;
// In the evidence of a hot partition, keys of records follow these words. A bundle ends the text here.
inline constexpr std::string_view kBeforeKeys = " Of its last ";
// Likewise for invalid records, whose reason can quote a part of them.
inline constexpr std::string_view kBeforeReason = " Its reason: ";

// "1 replica", "2 replicas".
std::string counted(std::int64_t count, std::string_view noun);
// "3 minutes"; at least "1 second".
std::string duration_text(std::int64_t ms);
// Without the slash that groups put before it.
std::string_view plain_host(std::string_view host);
std::string client_text(std::string_view client_id, std::string_view host);

}  // namespace barnabas::services::doctor
