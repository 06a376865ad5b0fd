// The rules about the names of topics. See rules.h for what all rules have in common.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "common/monitoring/client_events.h"
#include "services/admin/model.h"
#include "services/doctor/finding.h"

namespace barnabas::services::doctor {

// Whether two names differ by a slip, as opposed to by a number or by a short tag such as "eu".
bool looks_like_typo(std::string_view name, std::string_view other);

// The topics of `events` that still exist, with a topic of a similar name that was not created by a later
// event. Singular and plural count only for the `awaited` topics: those that have stayed empty while a member
// waited for records. `topics` are sorted.
Findings misspelled_topics(std::span<const ClientEvent> events, std::span<const Topic> topics,
                           const std::set<std::string>& awaited);

// A member's subscription to a topic that does not exist.
struct Subscription {
  std::string topic, group, client_id, host;
  std::int64_t since_ms = 0;  // of the group's members
};
// One finding for each topic that clients ask for in vain. Without a similar name they must persist, because
// many applications start before their topics exist. `topics` are sorted.
Findings unknown_topics(std::span<const ClientEvent> events, std::span<const Subscription> subscriptions,
                        std::span<const Topic> topics, std::int64_t now_ms, std::int64_t patience_ms);

}  // namespace barnabas::services::doctor
