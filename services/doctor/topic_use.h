// What clients have done with one topic, sorted out from the steps of the timeline for the rules.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "common/monitoring/client_events.h"
#include "services/admin/model.h"
#include "services/doctor/fetch_groups.h"
#include "services/doctor/finding.h"

namespace barnabas::services::doctor {

using Steps = std::vector<const ClientEvent*>;  // in the order of their beginnings

// The steps of one client id at one host, which can be several programs.
struct ClientUse {
  std::string name;                   // as client_text() writes it
  Steps steps = {};                   // those about the topic, and those about no topic
  std::set<std::string> groups = {};  // in which it has used the topic

  Steps all(ClientEvent::Kind kind) const;
  // Null without one.
  const ClientEvent* last(ClientEvent::Kind kind) const;
  std::int64_t count(ClientEvent::Kind kind) const;
  // Only if all its fetches are known to be those of that group.
  std::optional<std::string> only_group() const;
  bool is_gone() const;
};

struct LogEnds {
  std::int64_t start = 0, stable_end = 0, end = 0;
};

struct TopicUse {
  std::string name;
  std::vector<LogEnds> logs = {};  // one for each partition
  std::vector<ClientUse> clients = {};
  std::int64_t now_ms = 0;
  std::int64_t deleted_ms = 0;               // when an earlier topic of this name was deleted
  std::span<const ClientEvent> events = {};  // all that the brokers have observed; a proxy has none

  // A client that has just started is not in trouble yet.
  bool has_lasted(std::int64_t since_ms) const { return now_ms - since_ms >= 10'000; }
  // A note about this topic, the client and its only group.
  Finding note(std::string_view check, const ClientUse& client) const;
};

// Of the topics that the steps name, by name. They have no logs yet, and point into `steps`.
std::map<std::string, TopicUse> uses_of_topics(std::span<const ClientEvent> steps, std::int64_t now_ms);

// Who has fetched. It claims only the client id, because another program can fetch while a member pauses.
std::string reader_text(const std::optional<std::string>& group);

}  // namespace barnabas::services::doctor
