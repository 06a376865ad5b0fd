// A follower's requests to become a voter, or to change its address among the voters (KIP-853).
#pragma once

#include "controller/driver/quorum_driver.h"

namespace barnabas::controller {

// Used on the controller's thread; the arguments must outlive it.
class VoterEnrollment {
 public:
  VoterEnrollment(QuorumDriver& quorum, const MetadataReplica& replica, storage::FileSystem& files,
                  const Clock& clock, const ControllerConfig& config)
      : quorum_(quorum), replica_(replica), files_(files), clock_(clock), config_(config) {}

  void start(const VoterSet& voters) { was_voter_ = voters.contains(replica_.own_key()); }
  // Sends the next request if one is needed and due.
  void ask_to_vote(bool trusts_leader);
  // The next leader may have other settings, so a refusal no longer counts.
  void leader_changed() { ask_to_vote_ms_ = 0; }
  bool is_joining() const { return is_joining_; }

 private:
  void follow_fixed_voters();

  QuorumDriver& quorum_;
  const MetadataReplica& replica_;
  storage::FileSystem& files_;
  const Clock& clock_;
  const ControllerConfig& config_;
  bool is_joining_ = config_.joins_voters;  // adds itself to the voters once
  bool was_voter_ = false;                  // by its own log at the start; until it has caught up
  std::int64_t ask_to_vote_ms_ = 0;         // monotonic
  std::optional<std::int64_t> warn_ms_;     // monotonic
  bool is_new_fixed_voter_ = false;
};

}  // namespace barnabas::controller
