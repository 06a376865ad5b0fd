// Two voters with an arbiter (quorum/arbiter.h).
#pragma once

#include "controller/driver/quorum_driver.h"

namespace barnabas::controller {

// Sends this node's updates to the arbiter, and does nothing in other quorums. Used on the controller's
// thread; the arguments must outlive it.
class Arbitration {
 public:
  Arbitration(QuorumDriver& quorum, const MetadataReplica& replica, const Clock& clock,
              const ControllerConfig& config)
      : quorum_(quorum), replica_(replica), clock_(clock), config_(config) {}

  // On a candidate: asks whether it may go on alone.
  void ask_arbiter(const VoteRequest& request);
  // On the leader: names or withdraws the pair, if that is due.
  void inform_arbiter();
  // An error until the arbiter lets neither voter go on alone.
  ApiError withdraw_pair();

 private:
  struct Notices {
    std::int64_t next_ms = 0;             // monotonic: when the leader informs the arbiter again
    std::int64_t withdraws_until_ms = 0;  // monotonic: a change of the voters is wanted
    std::int32_t informed_epoch = -1;
    std::int32_t withdrawn_epoch = -1;  // in which the arbiter is known to have no pair
  };

  bool is_arbitrated() const;

  QuorumDriver& quorum_;
  const MetadataReplica& replica_;
  const Clock& clock_;
  const ControllerConfig& config_;
  bool is_busy_ = false;  // one update at a time
  Notices notices_;
};

}  // namespace barnabas::controller
