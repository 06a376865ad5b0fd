// Finds the groups for which connections fetch. A fetch names none, and programs share client ids and hosts.
#pragma once

#include <cstdint>
#include <span>

#include "common/monitoring/client_events.h"

namespace barnabas::services::doctor {

// The requests with which a consumer finds its position lie so close together.
inline constexpr std::int64_t kOneStartMs = 5000;
// Brokers tell their times as ages, so the order of closer steps is unknown.
inline constexpr std::int64_t kClocksMs = 200;

// A new member opens a connection for its fetches. So a connection belongs to a group if it began to fetch a
// partition right after a new member with its client id and host got it, and no other group or connection
// competes for that start. Sets the subject of all its kFetchedRange steps to the group.
void add_groups_to_fetches(std::span<ClientEvent> steps);

// Whether the range began right after that new member got its partition.
bool follows(const ClientEvent& range, const ClientEvent& member);

inline bool names_group(const ClientEvent& step) {
  return step.about() == ClientEvent::About::kGroup ||
         (step.kind == ClientEvent::Kind::kFetchedRange && !step.subject.empty());
}

// Java's consumers give a missed max.poll.interval.ms as their reason to leave.
inline bool has_timed_out(const ClientEvent& event) {
  return event.kind == ClientEvent::Kind::kLeft && (event.code != 0 || event.detail.contains("poll timeout"));
}

// Of a step of the kind kFetchedRange.
inline std::int64_t end_of(const ClientEvent& range) {
  return range.number + range.count;
}
inline std::pair<std::int32_t, std::string_view> connection_of(const ClientEvent& range) {
  return {range.broker_id, range.detail};
}

}  // namespace barnabas::services::doctor
