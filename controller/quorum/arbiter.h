// A third party for a quorum of two voters, which lets one of them go on without the other.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "controller/quorum/quorum_core.h"

namespace barnabas::controller {

// Both voters of a pair have every committed record. So either can become the only voter, provided that the
// other does not, and that they are still the voters. A leader therefore names the pair here when it is
// committed, and withdraws it before the voters change. The default value permits nothing.
struct ArbiterState {
  std::int32_t epoch = 0;        // of the leader or candidate that has written it
  std::vector<ReplicaKey> pair;  // empty: withdrawn
  LogEnd committed;              // when the pair was named
  std::int32_t survivor = -1;    // may go on alone; -1: the first one to ask

  // Whether the candidate, whose voters are `voters`, may become the only voter.
  bool permits(const VoteRequest& request, const std::vector<ReplicaKey>& voters) const;
  // These two return whether the state has to be stored.
  bool vote(const VoteRequest& request, const std::vector<ReplicaKey>& voters);
  // Takes the state of a leader, unless a later epoch has begun.
  bool follow(const ArbiterState& of_leader);
};

// Keeps one ArbiterState for each cluster.
class Arbiter {
 public:
  using Rule = std::function<bool(ArbiterState&)>;
  using Done = std::move_only_function<void(std::optional<ArbiterState>)>;

  virtual ~Arbiter() = default;
  // Reads the state, and stores the result of `rule` if that returns true, in one atomic step. Does not
  // block. `done` gets the new state on any thread, or nullopt if the outcome is unknown.
  virtual void update(const std::string& cluster_id, Rule rule, Done done) = 0;
};

}  // namespace barnabas::controller
