// A follower falls behind just when its leader asks the controller to add it to the in-sync replicas, and
// that request is late. Random faults almost never meet this moment.
#pragma once

#include <vector>

#include "node/simulation/system/sockets.h"

namespace barnabas::node::simulation {

class JoinTrap {
 public:
  explicit JoinTrap(int follower);
  ~JoinTrap() { the_network().taps.erase(tap_); }
  JoinTrap(const JoinTrap&) = delete;

  // Returns false if no leader has sent one for a while.
  bool await_proposal();
  // Lets the proposals arrive, and a little later the follower's fetches.
  void release();

 private:
  enum class Delay : std::uint8_t {
    kProposal,
    kAnswer,  // of the controller
    kCopy,    // The proposal arrives at once, and once more at the end, as an attempt that was given up.
    kFetched  // Already the answer to the follower's first fetch is late.
  };
  struct Proposal {
    Endpoint from, to;
    Buffer bytes;
  };

  void see(Socket& socket, ByteView bytes);

  const int follower_;
  const Delay delay_ = scheduler().dice().pick(
      {Delay::kProposal, Delay::kProposal, Delay::kAnswer, Delay::kCopy, Delay::kFetched});
  const decltype(Network::taps)::iterator tap_;
  bool has_fetched_ = false;
  std::vector<Proposal> proposals_;
  const std::shared_ptr<bool> holds_proposals_ = std::make_shared<bool>(true),
                              holds_fetches_ = std::make_shared<bool>(true);
};

}  // namespace barnabas::node::simulation
