// Why the groups of one protocol in one shard have rebalanced. Lost in a restart.
#pragma once

#include <string>
#include <utility>

#include "common/client_events.h"
#include "coordinators/runtime/answerer.h"

namespace barnabas::groups {

class RebalanceCauses : public ClientEvents {
 public:
  using Kind = ClientEvent::Kind;

  // `client` is a member or its request. `reason` is a sentence.
  template <class Client>
  void note(Kind kind, const std::string& group_id, const Client& client, std::string reason,
            coordination::Instant now) {
    add({kind, now.wall_ms, group_id, client.client_id, client.client_host, std::move(reason)});
  }
  void note(const std::string& group_id, std::string reason, coordination::Instant now) {
    add({.time_ms = now.wall_ms, .subject = group_id, .detail = std::move(reason)});
  }
};

// Adds the reason that a request has given, if it has one (KIP-800).
inline std::string with_reason(std::string sentence, const std::string& of_client) {
  return of_client.empty() ? std::move(sentence) : sentence + " Its reason: " + of_client;
}

}  // namespace barnabas::groups
