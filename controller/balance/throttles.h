// Throttles the new replicas of running moves with Kafka's settings. Notes tell them from those of users.
#pragma once

#include "controller/balance/situation.h"

namespace barnabas::controller::balance {

inline constexpr const char* kThrottleNotes = "barnabas.throttles";
// The key in kFactNotes of the rate that a request has chosen.
inline constexpr const char* kChosenThrottle = "throttle";

// In bytes per second; 0 is none.
std::int64_t throttle_of(const Situation& now);
// Whether a user has set a rate for the broker, which then applies.
bool has_users_rate(const MetadataImage& image, std::int32_t broker);
// Sets what these moves need, and removes what the balancer has set for others.
void throttle_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records);

}  // namespace barnabas::controller::balance
