// The rules about clients that a broker has refused. See rules.h for what all rules have in common.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "common/monitoring/client_events.h"
#include "services/doctor/finding.h"

namespace barnabas::services::doctor {

Findings missed_addresses(std::span<const ClientEvent> events, std::int64_t now_ms);

// One finding for each mistake of the last 15 minutes, however many clients have made it on however many
// brokers. It is an error for a minute after its last occurrence. `events`: the oldest first.
// `size_limits`: the present max.message.bytes of the topics with refused records that still exist.
Findings refused_clients(std::span<const ClientEvent> events,
                         const std::map<std::string, std::int64_t>& size_limits, std::int64_t now_ms);

}  // namespace barnabas::services::doctor
