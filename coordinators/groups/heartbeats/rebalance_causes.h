// Why the groups of one protocol in one shard have rebalanced. Lost in a restart.
#pragma once

#include <string>
#include <utility>

#include "common/monitoring/client_events.h"
#include "coordinators/runtime/answerer.h"

namespace barnabas::groups {

// The reason for a member that has left by itself. All other reasons are timeouts.
inline constexpr const char* kMemberLeft = "The member left.";

class RebalanceCauses : public ClientEvents {
 public:
  using Kind = ClientEvent::Kind;

  // `client` is a member or its request. `reason` is a sentence.
  template <class Client>
  void note(Kind kind, const std::string& group_id, const Client& client, std::string reason,
            coordinators::Instant now) {
    add({kind, now.wall_ms, group_id, client.client_id, client.client_host, std::move(reason)});
  }
  // `topics`: those that the member has subscribed to, if they are known.
  template <class Member, class Topics>
  void note_left(const std::string& group_id, const Member& member, const Topics& topics, std::string reason,
                 coordinators::Instant now) {
    ClientEvent event{Kind::kLeft, now.wall_ms, group_id, member.client_id, member.client_host};
    event.code = reason.starts_with(kMemberLeft) ? 0 : 1;
    event.detail = std::move(reason);
    if constexpr (requires { member.rebalance_timeout_ms; }) event.number = member.rebalance_timeout_ms;
    if (!topics.empty()) event.topic = *topics.begin();
    add(std::move(event));
  }
  void note(const std::string& group_id, std::string reason, coordinators::Instant now) {
    add({.time_ms = now.wall_ms, .subject = group_id, .detail = std::move(reason)});
  }
};

// Adds the reason that a request has given, if it has one (KIP-800).
inline std::string with_reason(std::string sentence, const std::string& of_client) {
  return of_client.empty() ? std::move(sentence) : sentence + " Its reason: " + of_client;
}

}  // namespace barnabas::groups
